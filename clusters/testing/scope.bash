# SPDX-License-Identifier: MIT
# scope.bash: a part of raftctl.bash. In a home from setup_file or setup_suite, each test or file has a scope, which
# has its own allowances and problems. bats runs each in a new shell that may not load the library, so this file is also
# its BASH_ENV.

# bash lists a job until the test waits for it. This script turns the lines of `jobs -l` into PID=EXIT_CODE.
_RAFTCTL_JOBS='s/^[^ ]* +([0-9]+) (Running|Stopped|Exit ([0-9]+)).*/\1=\3/p'

_raftctl_pass_on_scopes() {
  [[ $0 == */bats-exec-file || $0 == */bats-exec-suite ]] || return 0
  [[ -z ${_RAFTCTL_BASH_ENV+set} ]] || return 0
  export _RAFTCTL_BASH_ENV=${BASH_ENV:-}
  BASH_ENV=$(realpath "${BASH_SOURCE[0]}")
  export BASH_ENV
}

# Saves why this test has failed, for the artifacts of the home in $1. An older bats lacks the first function.
# shellcheck disable=SC2154 # bats sets `output`.
_raftctl_save_failure() {
  local _raftctl_trace=()
  {
    echo "$BATS_TEST_DESCRIPTION"
    bats_get_failure_stack_trace _raftctl_trace
    { bats_print_stack_trace "${_raftctl_trace[@]}" && bats_print_failed_command "${_raftctl_trace[@]}"; } | sed 's/^# //'
    echo
    [[ -z ${output:-} ]] || printf 'The output of the last run:\n%s\nThe output of the test:\n' "$(tail -c 4000 <<< "$output")"
    tail -c 16000 "$BATS_OUT"
  } > "$1/.test-warnings.failure.$$" 2> /dev/null || true
}

# Fails a test for the problems of its scope, which are in $_RAFTCTL_FOUND. No line of the test is to blame for them.
_raftctl_fail_test() {
  [[ $_RAFTCTL_LAST == teardown && -n $_RAFTCTL_FOUND ]] || return 0
  echo "$_RAFTCTL_FOUND" >> "$BATS_OUT"
  [[ -n ${BATS_TEST_COMPLETED:-} ]] || return 0
  trap - DEBUG
  # shellcheck disable=SC2034 # bats reads them.
  BATS_TEST_COMPLETED='' BATS_DEBUG_LAST_STACK_TRACE=() BATS_DEBUG_LASTLAST_STACK_TRACE=()
}

# The trap has one line and calls no function in a test that has passed, or bats would blame it for a failed teardown.
_raftctl_enter_scope() {
  [[ ${RAFTCTL_TEST_WARNINGS:-} == "${RAFTCTL_HOME:-}/.test-warnings" ]] || return 0
  _raftctl_pass_on_scopes
  case $0 in
  */bats-exec-test) _RAFTCTL_LAST=teardown ;;
  */bats-exec-file) _RAFTCTL_LAST=teardown_file ;;
  *) return 0 ;;
  esac

  [[ ${_RAFTCTL_LIST:-} != *".$$" ]] || return 0 # A test may come here twice.
  export RAFTCTL_TEST_SCOPE=$$
  _RAFTCTL_LIST=$RAFTCTL_HOME/.test-jobs.$$
  _RAFTCTL_REVIEW=(env "RAFTCTL_HOME=$RAFTCTL_HOME" "RAFTCTL_TEST_WARNINGS=$RAFTCTL_TEST_WARNINGS" "RAFTCTL_TEST_SCOPE=$$"
    "$(type -P "${RAFTCTL_BIN:-raftctl}")" review)
  "${_RAFTCTL_REVIEW[@]}" enter
  # shellcheck disable=SC2016 # The trap expands it.
  _RAFTCTL_LEAVE='[[ ${FUNCNAME:-} != "$_RAFTCTL_LAST" ]] || { [[ $_RAFTCTL_LAST != teardown || -n ${BATS_TEST_COMPLETED:-} ]] || _raftctl_save_failure "${_RAFTCTL_LIST%/*}"; LC_ALL=C jobs -l > "$_RAFTCTL_LIST" || _RAFTCTL_DISCARDED=--lost-jobs; _RAFTCTL_FOUND=$("${_RAFTCTL_REVIEW[@]}" leave --title="${BATS_TEST_DESCRIPTION:-${BATS_TEST_FILENAME##*/}}" ${_RAFTCTL_DISCARDED:-} $(sed -nE "$_RAFTCTL_JOBS" "$_RAFTCTL_LIST")) || _raftctl_fail_test; } 2> /dev/null || true'
  # shellcheck disable=SC2064
  trap "$_RAFTCTL_LEAVE" RETURN
}

# This runs when a new shell reads its BASH_ENV, and not when the library is loaded.
if [[ ${BASH_SOURCE[1]:-} != */raftctl.bash ]]; then
  # shellcheck source=/dev/null
  [[ -z ${_RAFTCTL_BASH_ENV:-} ]] || source "$_RAFTCTL_BASH_ENV"
  _raftctl_enter_scope

  # The scripts that a test runs do not need it.
  if [[ $0 == */bats-exec-test ]]; then
    BASH_ENV=${_RAFTCTL_BASH_ENV:-}
    unset _RAFTCTL_BASH_ENV
  fi
fi
