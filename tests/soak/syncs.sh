#!/bin/bash
# SPDX-License-Identifier: MIT
# syncs [N]
#     makes syncs suddenly take longer than the election timeout, N times (20) on the leader and on all nodes; the
#     leader must stay

# shellcheck source=tests/soak/common.bash
source "$(dirname "$0")/common.bash"
make_work_folder
export RAFTCTL_HOME=$work/home

# A node creates its journal after some writes, and activates it with the next one. That takes five syncs, once for each
# directory, so on a slow disk it would look like a stalled write.
await_journals() {
  local node
  for node in n1 n2 n3; do
    until [[ -e $RAFTCTL_HOME/data/default/$node/journal ]]; do "$raftctl" put key early -t 30 >/dev/null; done
  done
  "$raftctl" put key early -t 30 >/dev/null

  local last
  last=$("$raftctl" status leader -o commit)
  for node in n1 n2 n3; do
    until (($("$raftctl" inspect "$node" | awk '$1 == "durable" { print $2 }') >= last)); do
      "$raftctl" put key early -t 30 >/dev/null
    done
  done
}

for ((run = 1; run <= ${1:-20}; run++)); do
  for target in leader all; do
    "$raftctl" up 3 -d --timing 1000 --disk-faults >/dev/null
    await_journals

    # After quick writes, the nodes write on the threads of their event loops.
    "$raftctl" load --rate 200 --for 1s >/dev/null 2>&1
    term=$("$raftctl" status leader -o term)

    "$raftctl" disk "$target" delay=1500ms >/dev/null
    "$raftctl" put key slow -t 30 >/dev/null
    "$raftctl" load --rate 5 --for 2s >/dev/null 2>&1 || true # Its writes may time out.
    "$raftctl" heal >/dev/null
    "$raftctl" put key quick -t 30 >/dev/null

    if [[ $("$raftctl" status leader -o term) != "$term" ]]; then
      "$raftctl" events
      fail "syncs: slow syncs on \"$target\" deposed the leader in run $run"
    fi
    "$raftctl" down --wipe --yes >/dev/null 2>&1
  done
done
echo "syncs: no leader was deposed in ${1:-20} runs for each target"
