#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# bats file_tags=launcher
load ../cli.bash
load ../calm.bash

setup() { cluster_home; }
teardown() { cluster_down; }

@test "rate changes the speed of time, and no election follows" {
  calm_up 3
  before=$(raftctl status leader -o id,term)
  assert_equal "$(raftctl rate)" 1
  run -0 raftctl rate 0.1
  assert_output --regexp '^rate 0.1, it was 1  seq [0-9]+$'
  run -0 raftctl status
  assert_line --index 0 --partial ", rate 0.1, "
  must_put speed slow
  run -0 raftctl rate 5x
  assert_output --partial "rate 5, it was 0.1"
  must_put speed fast
  assert_equal "$(raftctl status leader -o id,term)" "$before"
  assert_equal "$(raftctl rate --json | json "['rate']")" 5.0
  raftctl rate 1
  run -0 raftctl status
  refute_line --index 0 --partial rate
  raftctl freeze
  assert_equal "$(raftctl rate)/$(raftctl -q rate)/$(raftctl rate --json | json "['frozen']")" "1, frozen/1/True"
}

@test "rate refuses what is no rate, or out of bounds" {
  cluster_up 1
  for word in fast 0,5 -1 "" 1/2 nan 5xx; do
    run -2 raftctl rate -- "$word"
    assert_output "raftctl: rate: invalid rate \"$word\": expected a number, such as 0.1 for slow motion or 1 for real time"
  done
  run -2 raftctl rate 0
  assert_output "raftctl: rate: the rate must be greater than 0; to stop time, use raftctl freeze"
  run -2 raftctl rate 100
  assert_output --partial "100 is out of range: expected 0.001 to 16.666 with an election timeout of 500 ms"
  assert_equal "$(raftctl rate)" 1
}
