#!/bin/bash
# SPDX-License-Identifier: MIT
# load [SECONDS]
#     kills leaders while HTTP clients use the queue (60), and checks that the results are linearizable

# shellcheck source=tests/soak/common.bash
source "$(dirname "$0")/common.bash"
make_work_folder

# kill_for SECONDS: kills and starts the leader again and again, every fifth time all nodes. Waits for served requests before
# each kill. Prints the number of kills.
kill_for() {
  local end=$((SECONDS + $1)) kills=0 victims
  while [[ $SECONDS -lt $end ]]; do
    "$raftctl" wait commit+50 >/dev/null
    victims=$("$raftctl" status -o id leader 2>/dev/null | tail -n 1)
    kills=$((kills + 1))
    [[ $((kills % 5)) -ne 0 && -n $victims ]] || victims=all
    "$raftctl" kill "$victims" >/dev/null
    [[ $victims == all ]] || "$raftctl" wait leader >/dev/null
    "$raftctl" start "$victims" >/dev/null
  done
  "$raftctl" wait commit+50 >/dev/null
  echo "$kills"
}

# load_once SECONDS OPTION..: runs load_queue with these options.
load_once() {
  local seconds=$1 clients kills status=0
  shift
  : >"$work/storm"
  # shellcheck disable=SC2046 # a list of ports
  "$dir/bin/load_queue" -w "$work/storm" -o "$work/history" "$@" \
    $("$raftctl" status -o http | grep -oE '[0-9]+$') >"$work/sums" &
  clients=$!
  kills=$(kill_for "$seconds") || status=$?
  rm -f "$work/storm"
  wait "$clients" || fail "load: the clients gave up"
  [[ $status -eq 0 ]] || fail "load: the cluster did not come back"
  echo "load_queue $*: $kills kills"
  cat "$work/sums"
  "$dir/bin/check_history" "$work/history" || fail "load: what the clients saw is not linearizable"
}

seconds=${1:-60}
dir=$build/load
build_target "$dir" load_queue -DCMAKE_BUILD_TYPE=Release
build_target "$dir" check_history -DCMAKE_BUILD_TYPE=Release
export RAFTCTL_HOME=$work/home RAFTCTL_CLUSTER=load
"$raftctl" up 5 -d --app queue >/dev/null
load_once "$seconds" -c 16 -t 16
"$raftctl" down --wipe --yes >/dev/null
"$raftctl" up 5 -d --app queue >/dev/null
load_once "$seconds" -p -c 16 -t 300
"$raftctl" down --wipe --yes >/dev/null
echo "load: held"
