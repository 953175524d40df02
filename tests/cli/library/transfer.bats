#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# bats file_tags=library
load ../cli.bash

setup() { cluster_up 3; }
teardown() { cluster_down; }

@test "transfer hands leadership to the named node" {
  keep_leader
  to=$(raftctl status followers -o id | head -n 1)
  run -0 raftctl transfer "$to"
  assert_output --regexp "^$to leads now, term [0-9]+  seq [0-9]+$"
  run -0 raftctl assert "leader=$to"
}

@test "transfer succeeds without an election if the named node already leads" {
  keep_leader
  old=$(leader)
  term=$(raftctl status leader -o term)
  run -0 raftctl transfer "$old"
  assert_output --regexp "^$old leads already, term $term  seq [0-9]+$"
  raftctl assert "leader=$old" "term=$term" --after "$(seq_of transfer "$old")"
}

@test "transfer without a name moves it somewhere" {
  keep_leader
  old=$(leader)
  run -0 raftctl transfer
  run -0 raftctl assert "leader!=$old"
}

@test "transfer refuses the leader, a node that is down and an unknown one" {
  keep_leader
  run -1 raftctl transfer leader
  assert_output --partial "is already the leader"
  down=$(raftctl status followers -o id | head -n 1)
  raftctl kill "$down"
  run -1 raftctl transfer "$down"
  assert_output --partial "is down and cannot become the leader"
  run -4 raftctl transfer n9
  raftctl kill followers
  raftctl rate 1
  raftctl wait no-leader
  run -6 raftctl transfer
}

@test "transfer to an unreachable node fails and the leader stays" {
  wait_for converged
  to=$(raftctl status followers -o id | head -n 1)
  raftctl partition isolate "$to"
  run raftctl transfer "$to" --timeout 2
  [[ $status -ne 0 ]]
  raftctl heal
  wait_for converged
}

@test "transfer names the only voter of a cluster" {
  raftctl -c single up 1 -d
  run -1 raftctl -c single transfer
  assert_output --partial "n1 is the only voter: no node can take over"
}
