#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# bats file_tags=launcher
load ../cli.bash

setup() { cluster_home; }
teardown() { cluster_down; }

@test "use chooses the current cluster" {
  raftctl -c a up 1 -d
  raftctl -c b up 1 -d
  run -0 raftctl use b
  run -0 raftctl status
  assert_line --partial 'b: '
  RAFTCTL_CLUSTER=a run -0 raftctl status
  assert_line --partial 'a: '
  RAFTCTL_CLUSTER=b run -0 raftctl -c a status
  assert_line --partial 'a: '
}

@test "a file with the current cluster may be empty or have a CR at the end" {
  raftctl -c a up 1 -d
  : > "$RAFTCTL_HOME/current" # as after a power cut
  run -4 raftctl status
  assert_output --partial "cluster default does not exist"
  printf 'a\r\n' > "$RAFTCTL_HOME/current"
  run -0 raftctl status
}

@test "use tells what overrides the current cluster" {
  raftctl -c a up 1 -d
  raftctl -c b up 1 -d
  RAFTCTL_CLUSTER=a run -0 raftctl use b
  assert_line --index 1 "however, RAFTCTL_CLUSTER takes precedence here and selects cluster a"
  cd "$RAFTCTL_HOME"
  echo 'name: a' > raftctl.yaml
  run -0 raftctl use b
  assert_line --index 1 "however, the cluster file takes precedence here and selects cluster a"
  run -0 raftctl use a
  assert_output "a is now the current cluster"
}

@test "use --json says which one" {
  raftctl -c a up 1 -d
  run -0 --separate-stderr raftctl use a --json
  assert_equal "$(json '["schema"], value["cluster"]' <<< "$output")" "('raftctl.use/1', 'a')"
  assert_equal "$stderr" ""
}

@test "use of an unknown or impossible name changes nothing" {
  raftctl -c a up 1 -d
  raftctl use a
  run -4 raftctl use nosuch
  assert_output --partial "cluster nosuch does not exist. Clusters: a. Select one with -c NAME or raftctl use NAME, or create it with: raftctl -c nosuch up"
  run -2 raftctl use ../a
  run -2 raftctl use
  run -0 raftctl status
  assert_line --partial 'a: '
}
