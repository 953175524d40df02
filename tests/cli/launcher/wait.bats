#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# bats file_tags=launcher,quick
load ../cli.bash

setup() { cluster_up 3; }
teardown() { cluster_down; }

@test "wait returns at once when it is true already" {
  run -0 raftctl wait leader quorum "up all" healed
  run -0 raftctl wait not no-leader
  run -0 raftctl wait no-leader '|' leader
}

@test "wait -v says who leads" {
  run -0 raftctl wait leader
  assert_output ""
  run -0 raftctl -v wait leader
  assert_output --regexp '^leader: n[123]'
}

@test "wait --after sees what followed a command: no race" {
  old=$(leader)
  seq=$(seq_of kill "$old")
  run -0 raftctl wait "leader!=$old" --after "$seq"
  run -0 raftctl wait "event became leader|leader" --after "$seq"
}

@test "wait gives up with 124 and the last value of every term" {
  run -124 raftctl wait --timeout 0.2 "term>=99999" "down n1"
  assert_output --partial "not true within 0.2 s"
  assert_line --regexp '^term>=99999: [0-9]+$'
  assert_line "down n1: n1 up"
  RAFTCTL_TIMEOUT=100ms run -124 raftctl wait down n1
}

@test "wait --or-fail ends it with 1" {
  run -1 raftctl wait "down all" --or-fail leader
}

@test "wait ends with 20 when a node dies, unless the condition expects it" {
  seq=$(raftctl status --json | json '["seq"]')
  pid=$(node_pid n3)
  kill -9 "$pid"
  run -20 raftctl wait "term>=99999" --after "$seq"
  assert_output --partial "n3 died unexpectedly"
  run -0 raftctl wait down n3 --after "$seq"
  run -0 raftctl start n3
  run -0 raftctl kill n3
  run -20 raftctl wait "term>=99999" --after "$seq" # The later exit does not hide the death.
  kill -9 "$(node_pid n2)"
  run -0 raftctl wait down n2
}

@test "wait ignores the exit of a node that was stopped by a command" {
  seq=$(seq_of kill n3)
  run -124 raftctl wait "term>=99999" --timeout 0.2
  raftctl start n3
  run -124 raftctl wait "term>=99999" --after "$seq" --timeout 0.01
}

@test "wait sees a death even without a supervisor" {
  kill -9 "$(supervisor_pid)"
  raftctl wait down n3 3>&- &
  kill -9 "$(node_pid n3)"
  wait $!
}

@test "wait down lets a slow supervisor report the exit, but does not fail without that" {
  supervisor=$(supervisor_pid)
  kill -STOP "$supervisor"
  kill -9 "$(node_pid n3)"
  until raftctl assert down n3; do poll_pause; done
  raftctl wait down n3 && raftctl events > "$RAFTCTL_HOME/events" &
  run raftctl wait down n1 --timeout 0.2 # Time for the first wait to end too early.
  run raftctl wait down n3 --timeout 0.1
  kill -CONT "$supervisor"
  wait $!
  assert_success
  grep 'n3 .*killed by signal 9' "$RAFTCTL_HOME/events"
}

@test "wait stable and --hold" {
  run -0 raftctl wait stable
  keep_leader
  run -0 raftctl wait leader --hold 50ms
  run -0 raftctl assert stable --hold 10ms
  run -1 raftctl assert stable --hold 1h
  run -0 raftctl wait 'stable & quorum' --hold 50ms
  run -124 raftctl wait 'stable | quorum' --hold 1h --timeout 0.1
}

@test "wait stable knows the election in a frozen cluster" {
  keep_leader
  raftctl wait stable --hold 10ms
  raftctl freeze
  run -0 raftctl wait stable --hold 10ms --timeout 0
  assert_output ""
}

@test "wait commit+N counts from its beginning" {
  keep_leader
  must_put a 1
  before=$(raftctl status leader -o commit)
  raftctl wait commit+2 3>&- &
  while kill -0 $! 2>/dev/null; do must_put a 1; done # It may begin late.
  wait $!
  assert [ "$(raftctl status leader -o commit)" -ge $((before + 2)) ]
}

@test "wait converged after a restart" {
  raftctl kill n1
  must_put key value
  raftctl start n1
  wait_for converged
  assert_equal "$(raftctl status -o digest | sort -u | wc -l)" 1
}

@test "wait refuses bad conditions" {
  run -2 raftctl wait
  run -2 raftctl wait bogus
  assert_output --partial 'unknown condition: "bogus"'
  run -2 raftctl wait up minority
  run -2 raftctl wait leader '&'
  run -2 raftctl wait leader --after soon
  run -4 raftctl -c nosuch wait leader
  raftctl down
  run -3 raftctl wait leader
}

@test "wait ends with 3 when the cluster goes down" {
  raftctl wait "term>=99999" 2> /dev/null 3>&- &
  raftctl down
  status=0; wait $! || status=$?
  assert_equal "$status" 3
}

@test "wait frozen and wait break" {
  run -1 raftctl assert frozen
  raftctl break add role=leader
  raftctl kill leader
  run -0 raftctl wait break
  run -0 raftctl wait frozen "not break=b2"
  raftctl thaw
  run -1 raftctl assert "frozen | break"
  assert_line --partial "break: b1 role=leader: "
  run -2 raftctl wait break=x
}

@test "wait can ask for the log of a node" {
  must_put key value
  run -0 raftctl wait 'last all>=2'
  run -124 raftctl wait 'last n1>=9' --timeout 100ms
  assert_line --regexp 'last n1>=9: n1 up, last entry [2-8]' # Each election adds an entry.
  run -2 raftctl wait 'last n1'
  assert_output --partial 'expected a comparison such as >=7 in "last n1"'
}
