#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# bats file_tags=launcher
load ../cli.bash

setup() { cluster_up 3; }
teardown() { cluster_down; }

@test "faults lists id, kind, target, age and end" {
  run -0 --separate-stderr raftctl faults
  assert_output ""
  raftctl partition cut n1-n2 --for 10m
  run -0 raftctl faults
  assert_line --index 0 --regexp '^ID +KIND +TARGET +AGE +ENDS$'
  assert_line --index 1 --regexp '^f[0-9]+ +cut +n1-n2 +[0-9.]+ s +in [0-9.]+ s$'
  # Age and rest add up to the duration. Each is rounded to 0.1 s.
  until run -0 raftctl faults && [[ ${lines[1]} != *" 0."[0-2]" s "* ]]; do poll_pause; done
  read -r _ _ _ age _ _ rest _ <<< "${lines[1]}"
  assert_regex "$((10#${age/./} + 10#${rest/./}))" '^(5999|6000|6001)$'
  run -0 raftctl faults --json
  assert_equal "$(json '["faults"][0]["kind"]' <<< "$output")" cut
}

@test "faults prints nothing without faults" {
  run -2 raftctl faults f1
  assert_line 'raftctl: faults: unexpected argument "f1"; usage: raftctl faults'
  run -4 raftctl -c nosuch faults
  raftctl down
  run -3 raftctl faults
}
