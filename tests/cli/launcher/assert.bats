#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# bats file_tags=launcher
load ../cli.bash
load ../calm.bash

setup() { calm_up 2; }
teardown() { cluster_down; }

@test "assert is true or false now" {
  run -0 raftctl assert leader "up all"
  run -1 raftctl assert "term>=99999"
  assert_output --partial "not true"
  assert_output --partial "term>=99999: "
  run -1 raftctl assert not leader
  for condition in 'not down n9' 'leader!=n9'; do
    run -0 raftctl assert "$condition"
    assert_output --partial "warning: $condition is true, but there is no node n9 in cluster "
  done
  run -0 raftctl wait 'not up n9'
  assert_output --partial "warning: not up n9 is true, but "
  run -0 raftctl run - <<< $'assert not up n9\nexpect =\nassert up n1'
  assert_line --index 1 --partial "raftctl: run: stdin:1: warning: not up n9 is true, but "
  assert_equal "${#lines[@]}" 4
  run -0 raftctl assert 'not down down' 'up n9 | up n1'
  assert_output ""
}

@test "assert --json" {
  assert_equal "$(raftctl assert leader --json | json '["holds"]')" True
  run -1 --separate-stderr raftctl assert no-leader --json
  assert_equal "$(json '["holds"]' <<< "$output")" False
}

@test "assert looks at events after a seq" {
  seq=$(seq_of pause n1)
  run -0 raftctl assert "event n1 process" --after "$seq"
  run -1 raftctl assert "event n2 process" --after "$seq"
}

@test "assert refuses bad conditions" {
  run -2 raftctl assert
  run -2 raftctl assert "state n1=boss"
  run -4 raftctl -c nosuch assert leader
}
