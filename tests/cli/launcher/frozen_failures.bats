#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# What dies, is killed or runs out of room while time stands still: each case has a defined end.
# bats file_tags=launcher

load ../cli.bash

setup() { cluster_home; }
teardown() { cluster_down; }

@test "the supervisor is killed while frozen: nothing moves, and thaw starts another one" {
  cluster_up 3 --timing wan # The leader must stay.
  must_put key value
  before=$(raftctl status leader -o id,term)
  raftctl freeze
  slay "$(supervisor_pid)"
  run -0 raftctl assert frozen
  run -0 raftctl get key --stale
  assert_output value
  run -0 raftctl thaw
  assert_output --partial thawed
  run -0 raftctl get key
  assert_equal "$(raftctl status leader -o id,term)" "$before"
  assert_not_equal "$(supervisor_pid)" ""
}

@test "a node is killed while frozen: the others stay parked, and it can start again in the same freeze" {
  cluster_up 3 --timing fast
  must_put key value
  raftctl freeze
  slay "$(node_pid n2)"
  run -0 raftctl wait "down n2" frozen
  run -0 raftctl start n2
  run -0 raftctl wait "frozen n2" frozen
  raftctl thaw
  run -0 raftctl wait converged
}

@test "the supervisor and a node are killed while frozen: thaw lets the others go on" {
  cluster_up 3 --timing fast
  must_put key value
  raftctl freeze
  slay "$(supervisor_pid)" "$(node_pid n1)"
  run -0 raftctl thaw
  must_put key other
  raftctl start n1
  run -0 raftctl wait converged
}

@test "everything is killed while frozen: up starts a cluster whose time runs" {
  cluster_up 3 --timing fast
  must_put key value
  raftctl freeze
  # shellcheck disable=SC2046 # one word for each process
  slay $(cluster_processes)
  run -0 raftctl up -d
  refute_output --partial FROZEN
  run -0 raftctl get key
  assert_output value
}

@test "down while frozen, also without a supervisor, leaves nothing behind" {
  cluster_up 3 --timing fast
  for victims in none supervisor; do
    raftctl freeze
    run raftctl put key "$victims" --timeout 0.1
    assert_regex "$status" '^[67]$' # 6 if the freeze came before the leader's first commit
    [[ $victims == none ]] || slay "$(supervisor_pid)"
    run -0 raftctl down
    assert_equal "$(cluster_processes)" ""
    assert [ ! -e "$RAFTCTL_HOME/run" ]
    raftctl up -d
    run -0 raftctl put key after
  done
}

@test "a command is killed while it freezes or thaws: the next one finds a defined state" {
  cluster_up 3 --timing fast
  for i in {1..10}; do
    for command in freeze thaw; do
      "$RAFTCTL_BIN" "$command" 3>&- &
      kill -9 $! || true
      wait $! || true
    done
  done
  run -0 raftctl freeze
  run -0 raftctl assert frozen
  run -0 raftctl thaw
  must_put key value
}

@test "a request whose deadline passes while frozen is done once after thaw, or never" {
  cluster_up 3 --timing fast
  must_put count 0
  raftctl freeze
  run -7 raftctl cas count 0 1 --timeout 0.1
  run -7 raftctl cas count 0 1 --timeout 0.1
  raftctl thaw
  run -0 raftctl get count
  assert_output --regexp '^[01]$'
  run raftctl cas count 1 2
  run -0 raftctl wait converged
}

@test "HTTP: the time of a request stands still too, so it is answered after thaw" {
  cluster_up 1 # No other node can take the lead.
  endpoint=$(raftctl status leader -o http)
  raftctl freeze
  seq=$(raftctl events --json | tail -n 1 | json '["seq"]')
  curl -sS -o "$RAFTCTL_HOME/answer" -w '%{http_code}' -X PUT --data-binary blue "http://$endpoint/kv/colour" > "$RAFTCTL_HOME/code" 3>&- &
  until [[ $(raftctl status leader -o held) != 0 ]]; do raftctl wait "event never" --after "$seq" -t 0.05 2> /dev/null || true; done
  # More than the time limit of a request in a running cluster.
  run -124 raftctl wait "not frozen" -t 1
  raftctl thaw
  wait $!
  assert_equal "$(cat "$RAFTCTL_HOME/code")" 204
  run -0 raftctl get colour
  assert_output blue
}

@test "members, snapshots and transfers are refused while frozen, and say what to do" {
  cluster_up 3 --timing wan # The leader must stay.
  raftctl freeze
  for command in "member add" "member remove n3" "transfer" "snapshot n1"; do
    # shellcheck disable=SC2086 # words of a command
    run -5 raftctl $command
    assert_output --partial "raftctl thaw"
  done
  run -0 raftctl member ls
  refute_output --partial n4
  run -0 raftctl campaign "$(followers | head -n 1)"
  raftctl thaw
  run -0 raftctl wait leader
}

@test "messages for a frozen node beyond its room are lost, counted and shown" {
  printf '%s\n' 'election_timeout_ms: 2000' 'heartbeat_ms: 2' > "$RAFTCTL_HOME/busy.yaml"
  cluster_up 3 -f "$RAFTCTL_HOME/busy.yaml"
  node=$(followers | head -n 1)
  raftctl freeze "$node"
  must_put key value
  until [[ $(raftctl status "$node" -o held) == *lost ]]; do poll_pause; done
  run -0 raftctl status "$node" -o held
  assert_output --regexp '^10[0-9][0-9], [1-9][0-9]* lost$'
  raftctl thaw "$node"
  run -0 raftctl wait converged
}

@test "a paused node does not delay freeze and thaw" {
  cluster_up 3 --timing fast
  raftctl pause n2
  run -0 raftctl freeze
  assert_output --partial "2 nodes parked"
  run -0 raftctl thaw
  raftctl freeze
  run -0 raftctl resume n2
  run -0 raftctl wait "frozen n2"
  raftctl thaw
  run -0 raftctl wait "up all" converged
}
