#!/bin/bash
# SPDX-License-Identifier: MIT
# rounds [N]
#     kills a node and checks all acknowledged writes, N times (200)

# shellcheck source=tests/soak/common.bash
source "$(dirname "$0")/common.bash"
make_work_folder

# put_value KEY VALUE: records an acknowledged write and counts an unknown outcome.
put_value() {
  local status=0
  "$raftctl" put "$1" "$2" >/dev/null 2>"$work/put.err" || status=$?
  case $status in
  0) acknowledged[$1]=$2 ;;
  7) unknown=$((unknown + 1)) ;;
  *)
    cat "$work/put.err" >&2
    "$raftctl" status >&2 || true
    fail "rounds: put $1 ended with $status"
    ;;
  esac
}

rounds=${1:-200}
start=$SECONDS
declare -A acknowledged=()
unknown=0
export RAFTCTL_HOME=$work/home RAFTCTL_CLUSTER=rounds
RANDOM=${RAFTCTL_SEED:-1}
"$raftctl" up 5 -d >/dev/null
for ((round = 1; round <= rounds; round++)); do
  put_value "before-$round" "$round"
  victim=n$((RANDOM % 5 + 1))
  [[ $((RANDOM % 2)) -eq 0 ]] || victim=$("$raftctl" status -o id leader 2>/dev/null | tail -n 1)
  "$raftctl" kill "$victim" >/dev/null
  "$raftctl" wait leader >/dev/null
  put_value "after-$round" "$round"
  "$raftctl" start "$victim" >/dev/null
  "$raftctl" wait converged >/dev/null
  [[ $((round % 20)) -ne 0 ]] || echo "round $round: ${#acknowledged[@]} acknowledged, $unknown unknown"
done
for key in "${!acknowledged[@]}"; do
  [[ $("$raftctl" get "$key") == "${acknowledged[$key]}" ]] || fail "rounds: lost $key"
done
"$raftctl" assert converged || fail "rounds: not converged at the end"
"$raftctl" status
"$raftctl" down --wipe --yes >/dev/null
echo "rounds: $rounds rounds in $((SECONDS - start)) s, ${#acknowledged[@]} acknowledged writes, all there; $unknown of unknown outcome"
