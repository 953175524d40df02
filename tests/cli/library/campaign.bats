#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# bats file_tags=library
load ../cli.bash
load ../calm.bash

setup() { cluster_home; }
teardown() { cluster_down; }

@test "campaign starts an election at once" {
  calm_up 3
  node=$(raftctl status followers -o id | head -n 1)
  seq=$(seq_of campaign "$node")
  run -0 raftctl wait "event $node (role|substate|trace)" --after "$seq"
  wait_for leader
  run -0 raftctl events
  assert_line --regexp " $node +trace +election timeout: forced by a command$"
}

@test "campaign refuses the leader, a paused node and an unknown one" {
  calm_up 3
  run -1 raftctl campaign leader
  assert_output --partial "is already the leader"
  node=$(raftctl status followers -o id | head -n 1)
  raftctl pause "$node"
  run -1 raftctl campaign "$node"
  assert_output --partial "is paused"
  run -4 raftctl campaign n9
  run -2 raftctl campaign
  run -2 raftctl campaign n1,n2
}

@test "campaign refuses a learner" {
  cluster_up 1
  raftctl member add --learner
  run -1 raftctl campaign n2
  assert_output "raftctl: campaign: n2 cannot begin an election: it is not a voter"
}

@test "campaign of a frozen node says so if its own vote still waits" {
  raftctl up 1 --frozen -d
  run -0 raftctl campaign n1
  assert_output "n1 is in an election already: the write of its vote for term 1 waits"
  run -0 raftctl step
  assert_line --index 1 "  learns that term 1 and the vote for n1 are on disk"
}
