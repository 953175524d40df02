# SPDX-License-Identifier: MIT
# The library for bats: the functions of raftctl.bash, which lists them, with raftctl as a program in PATH.
# So $! is the pid of `raftctl load &`, and timeout, xargs and scripts find the same raftctl as the test.

# shellcheck source=clusters/testing/raftctl.bash
source "${BASH_SOURCE[0]%/*}/raftctl.bash"
unset -f raftctl

# A bare `wait` discards the exit codes of the jobs, so this keeps the failures, as PID=EXIT_CODE, for the review.
wait() {
  local _raftctl_job
  if (($# == 0)); then
    for _raftctl_job in $(jobs -p); do
      builtin wait "$_raftctl_job" || _RAFTCTL_DISCARDED+="$_raftctl_job=$?"$'\n'
    done
  fi
  builtin wait "$@"
}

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

[[ -z ${RAFTCTL_BIN:-} ]] || _raftctl_put_in_path || return
_raftctl_enter_scope
