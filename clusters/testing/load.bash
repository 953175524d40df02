# SPDX-License-Identifier: MIT
# The library for bats: the functions of raftctl.bash, which lists them, with raftctl as a program in PATH.
# So $! is the pid of `raftctl load &`, and timeout, xargs and scripts find the same raftctl as the test.

# shellcheck source=clusters/testing/raftctl.bash
source "${BASH_SOURCE[0]%/*}/raftctl.bash"
unset -f raftctl

# Only a test's own process knows its jobs, so it lists them for the cluster_down of a shared cluster.
# The trap has one line and calls no function, or bats would blame it for a failed teardown.
if [[ $0 == */bats-exec-test && -n ${RAFTCTL_TEST_WARNINGS:-} ]]; then
  _RAFTCTL_JOBS=$RAFTCTL_TEST_WARNINGS.jobs.$$
  trap '[[ ${FUNCNAME:-} != teardown ]] || LC_ALL=C jobs 2> /dev/null > "$_RAFTCTL_JOBS" || true' RETURN
fi

_raftctl_put_in_path() {
  local program folder
  if ! program=$(type -P "$RAFTCTL_BIN"); then
    echo "raftctl: RAFTCTL_BIN is \"$RAFTCTL_BIN\", which is not an executable; set it to a path such as CHECKOUT/bin/raftctl" >&2
    return 1
  fi
  [[ ! $program -ef $(type -P raftctl) ]] || return 0
  folder=$(mktemp -d "${BATS_RUN_TMPDIR:-${TMPDIR:-/tmp}}/raftctl-bin.XXXXXX") || return
  ln -s "$(realpath "$program")" "$folder/raftctl" || return
  PATH=$folder:$PATH
}

[[ -z ${RAFTCTL_BIN:-} ]] || _raftctl_put_in_path
