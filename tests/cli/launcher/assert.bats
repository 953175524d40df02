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
    assert_output --partial "note: $condition is true, but there is no node n9 in cluster "
  done
  run -0 raftctl wait 'not up n9'
  assert_output --partial "note: not up n9 is true, but "
  run -0 raftctl run - <<< $'assert not up n9\nexpect =\nassert up n1'
  assert_line --index 1 --partial "raftctl: run: stdin:1: note: not up n9 is true, but "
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

@test "outage and failovers cover the run, show the offending rows, and are unknown below a second" {
  run -0 raftctl assert 'outage<10m' failovers=0
  run -11 raftctl assert 'outage<999ms' --after "$(seq_of rate 1)"
  assert_output --partial "use 'outage<1s'"
  run -2 raftctl assert 'outage<2'
  assert_output --partial 'with a unit'

  # No event marks the moment at which the open outage passes the bound.
  seq=$(seq_of kill n2)
  raftctl wait 'outage>1100ms' --after "$seq"
  run -1 raftctl assert 'outage<1s'
  assert_line --regexp ' s  no majority: n2 was down; ongoing$'
  run -1 raftctl wait healthy --or-fail 'outage>1s'
  assert_line --partial 'outage>1s: '

  raftctl start n2
  until raftctl assert leader; do raftctl campaign n1 && poll_pause; done
  wait_for converged
  run -1 raftctl assert failovers=0
  assert_line --regexp '^[0-9:.]+ +n2 down +n1 '
  refute_output --partial 'handed over'
  run -0 raftctl assert 'outage<1s' failovers=0 --after "$(seq_of rate 1)"
}

@test "a limit in --or-fail that could not be checked does not pass" {
  run -11 raftctl wait leader --or-fail 'outage>900ms' --after "$(seq_of rate 1)"
  run -0 raftctl wait leader --or-fail 'outage>10m | failovers>0'
}
