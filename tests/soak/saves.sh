#!/bin/bash
# SPDX-License-Identifier: MIT
# saves [slow|errors|bugs..]
#     ways to save in virtual time, with SEEDS (300) seeds each. slow: correct ones pass slow disks and power cuts.
#     errors: correct reactions to a disk error pass --faults all,io. bugs: the search finds the wrong ones

# shellcheck source=tests/soak/common.bash
source "$(dirname "$0")/common.bash"
make_work_folder
cd "$work"
export RAFTCTL_HOME=$work/home
own=$root/tests/programs/own
servers=$root/tests/programs/servers
failed=()

# search CODE FAULTS PROGRAM ARGUMENT..
search() {
  local code=0 subject=(-- /usr/bin/python3 -B "$own/$3.py")
  [[ $3 != committer ]] || subject=(-f "$servers/committer.yaml" -- /usr/bin/python3 -B "$servers/committer.py" '{port}')

  "$raftctl" sim --seeds "1..${SEEDS:-300}" --faults "$2" --shrink 20 "${subject[@]}" "${@:4}" >output 2>&1 || code=$?
  grep -E '^(UNSAFE|NOT LIVE|CRASHED|No finding|Cut short)' output | sed "s/^/${*:3} ($2): /"
  if [[ $code != "$1" ]]; then
    cat output
    failed+=("${*:3}")
  fi
}

run_part() {
  local name
  case $1 in
    slow)
      for name in sqlite-full sqlite-wal-full lmdb; do search 0 all storage "$name"; done
      for name in O_DSYNC preallocated; do search 0 all journal "$name" exit; done
      for name in append preallocated; do search 0 all committer "$name"; done
      ;;
    errors)
      for name in exit hang refuse; do search 0 all,io journal append "$name"; done
      search 0 all,io journal O_DSYNC exit_later
      for name in sqlite-wal-full lmdb; do search 0 all,io storage "$name"; done
      for name in append preallocated; do search 0 all,io committer "$name"; done
      ;;
    bugs)
      for name in append preallocated; do search 10 all committer "$name" late; done
      for name in ignore_vote ignore_log; do search 10 all,io journal append "$name"; done
      ;;
    *) fail "saves: expected slow, errors or bugs, not $1" ;;
  esac
}

[[ $# -gt 0 ]] || set -- bugs slow errors
for part; do run_part "$part"; done
[[ ${#failed[@]} -eq 0 ]] || fail "saves: failed: ${failed[*]}"
