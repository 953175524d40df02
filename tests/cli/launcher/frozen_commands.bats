#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# The commands that stop time, when they are interrupted or collide. frozen_failures.bats covers the processes behind them.
# bats file_tags=launcher
load ../cli.bash

setup() { cluster_home; }
teardown() { cluster_down; }

@test "a node that a breakpoint kills stays down, and the others go on" {
  cluster_up 3 --timing wan # The followers of a slow leader must not campaign.
  node=$(followers | head -n 1)
  raftctl break add before-persist --node "$node" --then kill --count 1
  must_put colour blue
  wait_for "down $node"
  raftctl start "$node"
  wait_for converged
  assert_equal "$(raftctl get colour --stale --at "$node")" blue
}

@test "a node is killed while frozen: its messages can be listed no more, and step goes on with the others" {
  raftctl up 3 --frozen -d
  raftctl step n1
  raftctl kill n2
  run -1 raftctl held n2
  assert_output "raftctl: held: n2: not running; use raftctl start or raftctl resume, which also work while the cluster is frozen"
  run -1 raftctl step n2
  run -4 raftctl held drop n1.99
  run -0 raftctl step --until leader=n1
  raftctl start n2
  run -0 raftctl step --until converged
  raftctl thaw
  must_put colour blue
}

@test "all nodes are killed while frozen: step, held and poke say so" {
  raftctl up 3 --frozen -d
  raftctl kill all
  for command in step held "poke n1 term=3"; do
    # shellcheck disable=SC2086
    run raftctl $command
    assert_equal "$status" 1
    assert_output --partial "not running"
  done
  raftctl start all
  run -0 raftctl assert frozen
  raftctl thaw
  run -0 raftctl wait leader
}

@test "several steps at the same time: each processes another input" {
  raftctl up 5 --frozen -d
  raftctl step n1
  pids=()
  for node in n2 n3 n4 n5; do
    raftctl step "$node" > "$RAFTCTL_HOME/$node" 3>&- &
    pids+=($!)
  done
  for pid in "${pids[@]}"; do wait "$pid"; done
  for node in n2 n3 n4 n5; do
    run -0 head -n 1 "$RAFTCTL_HOME/$node"
    assert_output --regexp "$node (votes|would vote) for n1"
  done
  run -0 raftctl step --until leader=n1
}

@test "step is killed in the middle: the nodes stay parked, and the next step goes on" {
  raftctl up 3 --frozen -d
  "$RAFTCTL_BIN" step --until 'term>=1000000' --count 1000000 > /dev/null 2>&1 3>&- &
  killed=$!
  wait_for "commit>=1"
  slay $killed
  run -0 raftctl assert frozen
  run -0 raftctl step
  raftctl thaw
  must_put colour blue
}

@test "freeze and thaw at the same time from many commands: time goes on at last" {
  cluster_up 3
  pids=()
  for round in 1 2 3 4 5 6; do
    raftctl freeze > /dev/null 3>&- &
    pids+=($!)
    raftctl thaw > /dev/null 3>&- &
    pids+=($!)
  done
  # A command may find that another one was faster, which is no success.
  for pid in "${pids[@]}"; do wait "$pid" || true; done
  raftctl thaw
  run -0 raftctl assert not frozen
  must_put "colour $round" blue
}

@test "up, restart and stop while frozen" {
  cluster_up 3
  raftctl freeze
  run -0 raftctl up -d
  assert_output --partial "FROZEN"
  run -0 raftctl restart n1
  run -0 raftctl wait "frozen n1"
  run -0 raftctl stop n2
  run -0 raftctl start n2
  run -0 raftctl assert frozen
  raftctl thaw
  run -0 raftctl wait leader
  must_put colour blue
}
