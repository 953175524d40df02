#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# bats file_tags=launcher
load ../cli.bash

setup() { cluster_home; }
teardown() { cluster_down; }

@test "ls without clusters prints a notice to stderr" {
  run -0 --separate-stderr raftctl ls
  assert_output ""
  [[ $stderr == *"no clusters yet"* ]]
}

@test "ls marks the current cluster and tells the stopped ones" {
  raftctl -c a up 1 -d
  raftctl -c b up 1 -d
  raftctl -c b down
  raftctl use a
  run -0 raftctl ls
  assert_line --regexp '^\* +a +(healthy|degraded) +1/1 +n1 +kv +lan$'
  assert_line --regexp '^ +b +stopped +0/1 +- +kv +lan$'
  raftctl -c a kill n1
  run -0 raftctl ls
  assert_line --regexp '^\* +a +(no quorum|down) +0/1 +- +kv +lan$'
}

@test "ls --json" {
  raftctl -c a up 1 -d
  raftctl -c a freeze
  run -0 raftctl ls
  assert_line --partial ", FROZEN"
  run -0 --separate-stderr raftctl ls --json
  assert_output --partial '"frozen":true,"nodes":1,"up":1,"leader":"n1",'
  assert_equal "$(json '["clusters"][0]["name"]' <<< "$output")" a
  assert_equal "$(json '["clusters"][0]["running"]' <<< "$output")" True
}

@test "ls shows what it cannot read as unknown" {
  mkdir -p "$RAFTCTL_HOME/data/a"
  echo broken > "$RAFTCTL_HOME/data/a/cluster.json"
  run -0 raftctl ls
  assert_line --regexp ' a +stopped +0/\? +- +\? +\?$'
  assert_output --partial "a/cluster.json:1"
  assert_equal "$(raftctl ls --json | json '["clusters"][0]["nodes"]')" None
  ln -s table "$RAFTCTL_HOME/data/a/table" # A table that cannot be opened.
  run -0 raftctl ls
  assert_line --regexp ' a +unknown +-/\? '
  assert_equal "$(raftctl ls --json | json '["clusters"][0]["running"]')" None
  rm -r "$RAFTCTL_HOME/data/a"
}
