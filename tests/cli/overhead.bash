# SPDX-License-Identifier: MIT
# Reduces what bats itself costs in each test.

# bats runs a trap before each command, to know the line of a failure. That takes ten times as long as the command, so
# only the test's own lines, its setup and its teardown get the trap. A failure in another function adds its place to the
# test's output. `bats --trace` still traces everything. A test file may load this one twice.
if [[ $0 == */bats-exec-test ]] && ((BATS_TRACE_LEVEL == 0)) && ! declare -F original_bats_setup_tracing > /dev/null; then
  eval "original_$(declare -f bats_setup_tracing)"
  bats_setup_tracing() {
    set +T
    declare -ft "$BATS_TEST_NAME" setup teardown bats_{test_begin,teardown_trap,error_trap,check_status_from_trap} || true
    original_bats_setup_tracing
    trap 'bats_error_trap; show_failed_function "$LINENO"' ERR
  }
fi

# For --timing, bats would start date(1) twice in each test.
get_mills_since_epoch() { echo $((${EPOCHREALTIME/[^0-9]/} / 1000)); }

show_failed_function() {
  [[ ${FUNCNAME[1]} =~ ^(test_|bats_|setup$) || ${BASH_SOURCE[1]} == */@(asserts|test_functions).bash ]] ||
    echo "(in ${FUNCNAME[1]}, line $1 of ${BASH_SOURCE[1]/#"$BATS_TEST_SOURCE"/$BATS_TEST_FILENAME})" >> "$BATS_OUT"
}
