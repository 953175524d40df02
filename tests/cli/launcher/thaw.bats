#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# bats file_tags=launcher
load ../cli.bash

setup() { cluster_home; }
teardown() { cluster_down; }

@test "freeze and thaw one node: time goes on for the others" {
  cluster_up 3
  node=$(followers | head -n 1)
  run -0 raftctl freeze "$node"
  assert_output --partial "frozen $node: 1 node parked"
  run -0 raftctl status
  assert_line --index 0 --partial ", $node FROZEN, "
  must_put colour blue
  run -0 raftctl assert "frozen $node"
  run -0 raftctl thaw "$node"
  assert_output --partial "thawed: $node"
  run -0 raftctl wait "converged"
}

@test "a second freeze and a second thaw say that there was nothing to do" {
  cluster_up 3
  raftctl freeze
  run -0 raftctl freeze
  assert_output --partial "frozen already: 3 nodes"
  run -1 raftctl thaw n1
  assert_output --partial "the whole cluster is frozen; run raftctl thaw without a node to resume it"
  raftctl thaw
  run -0 raftctl thaw
  assert_output --partial "not frozen"
}
