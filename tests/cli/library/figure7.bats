#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# Starts clusters/figure7.yaml: a leader and the six followers of Figure 7 in the Raft paper.
# bats file_tags=library
load ../cli.bash

setup() { cluster_home; }
teardown() { cluster_down; }

# The terms of a node's log, in one line.
terms() { raftctl log "$1" | awk 'NR > 1 { printf "%s%s", between, $2; between = " " }'; }

@test "the first entry of the new leader repairs the logs of figure 7" {
  raftctl up -f "$CHECKOUT/clusters/figure7.yaml" --detach --frozen > /dev/null 2>&1
  raftctl rate 0.1 # n1 stays the leader, also if a node starts late or stalls.
  raftctl thaw
  wait_for leader=n1
  wait_for substate n5=synced
  run -0 raftctl status
  assert_line --index 0 --partial "leader n1, term 8, commit 0"
  assert_equal "$(terms n1)" "1 1 1 4 4 5 5 6 6 6"
  assert_equal "$(terms n5)" "1 1 1 4 4 5 5 6 6 6 7 7"
  run -0 raftctl logs n1
  assert_output --partial "start state: leader of term 8, voted for n1, log of 10 entries"
  assert_output --partial "forced by the start state: leader of term 8"
  refute_output --partial "election"
  raftctl member promote n2 # It is a voter, and this leader has no entry of its term to wait for.
  must_put anything 1
  wait_for converged
  for node in n1 n2 n3 n4 n5 n6 n7; do
    assert_equal "$(terms "$node")" "1 1 1 4 4 5 5 6 6 6 8"
  done
  # The nodes have the names of the paper.
  assert_equal "$(raftctl status b,f -o id,name)" $'n3\tb\nn7\tf'
  assert_equal "$(terms f)" "1 1 1 4 4 5 5 6 6 6 8"
  # A restart uses the stored data and not the start state.
  raftctl rate 1
  raftctl kill n1 > /dev/null
  wait_for leader
  raftctl start n1 > /dev/null
  wait_for converged
  run -0 raftctl get anything
  assert_output 1
  run -0 raftctl logs n1
  assert_equal "$(grep -c "forced by the start state" <<< "$output")" 1
}
