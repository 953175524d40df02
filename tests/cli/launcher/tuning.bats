#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# A stopped cluster of built-in nodes takes another timing, --paper or the way back.
# bats file_tags=launcher
load ../cli.bash

setup() { cluster_home; }
teardown() { cluster_down; }

assert_stored() { # TIMING PRE_VOTE CHECK_QUORUM
  local stored
  stored=$(json '["timing"], value["pre_vote"], value["check_quorum"]' < "$(raftctl path)/cluster.json")
  assert_equal "$stored" "('$1', $2, $3)"
}

@test "up changes the timing and --paper of a stopped cluster, and keeps its data" {
  raftctl up 3 -d --timing fast
  raftctl put colour blue
  run -2 raftctl up -d --paper
  assert_output --partial "raftctl -c default down"
  raftctl down

  run -2 raftctl up 5 -d --paper
  assert_stored fast True True
  run -0 raftctl up -d --paper --timing lan
  assert_stored lan False False
  assert_equal "$(raftctl status --json | json '["election_timeout_ms"]')" 500
  assert_equal "$(raftctl get colour)" blue
  raftctl down

  RAFTCTL_TIMING=wan run -0 raftctl up -d --no-paper
  assert_line --regexp "warning: .*RAFTCTL_TIMING"
  assert_stored lan True True
  assert_equal "$(raftctl get colour)" blue
}

@test "an edited cluster file changes the timing, and an unchanged one does not undo an option" {
  cd "$RAFTCTL_HOME"
  printf 'nodes: 1\ntiming: lan\n' > raftctl.yaml
  raftctl up -d
  raftctl down
  printf 'nodes: 1\ntiming: fast\npre_vote: false\n' > raftctl.yaml
  raftctl up -d
  assert_stored fast False True
  raftctl down
  raftctl up -d --timing lan
  raftctl down
  raftctl up -d
  assert_stored lan False True
}

@test "--paper stays refused for a cluster with lease reads" {
  raftctl up 1 -d --timing fast --lease-reads
  raftctl down
  run -2 raftctl up -d --paper
  assert_output --partial lease_reads
  assert_stored fast True True
}
