#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# bats file_tags=launcher
load ../cli.bash

setup() { cluster_home; }
teardown() { cluster_down; }

@test "up --frozen starts all nodes, and no election follows" {
  run -0 raftctl up 3 --frozen -d
  assert_line --index 0 --partial "3/3 up"
  run -0 raftctl assert "frozen all" no-leader "not term>=1"
}

@test "freeze stops time: no election, and the same leader after thaw" {
  cluster_up 3 --timing fast
  raftctl rate 0.05 # A stall before or after the freeze begins no election.
  must_put colour blue
  before=$(raftctl status leader -o id,term)
  run -0 raftctl freeze
  assert_output --regexp '^frozen: 3 nodes parked in .* ms  seq [0-9]+$'
  raftctl rate 1
  # Six election timeouts pass.
  run -124 raftctl wait "not leader" --timeout 0.9
  run -0 raftctl status
  assert_line --index 0 --partial ", FROZEN, leader"
  raftctl rate 0.05
  run -0 raftctl thaw
  assert_output --regexp '^thawed  seq [0-9]+$'
  run -0 raftctl put colour green
  assert_equal "$(raftctl status leader -o id,term)" "$before"
}

@test "a frozen cluster answers what only reads; a command waits for thaw" {
  cluster_up 3
  raftctl rate 0.1 # The leader stays.
  must_put colour blue
  wait_for converged
  raftctl freeze
  commit=$(raftctl status leader -o commit)
  assert_equal "$(raftctl get colour --stale)" blue
  run -0 raftctl log leader
  assert_line --partial "put colour blue"
  run -0 raftctl inspect leader
  run -7 raftctl put colour red --timeout 0.2
  assert_line "cluster default is FROZEN: the request will wait until you run raftctl thaw or step"
  assert_line "  the cluster is FROZEN: resume it with raftctl thaw"
  raftctl thaw
  # The request waited at the leader, so it was processed once time went on.
  wait_for "commit>$commit"
  run -0 raftctl get colour
  assert_output red
}

@test "a cluster that is stopped while a write waits is not called frozen" {
  cluster_up 3
  wait_for converged
  raftctl freeze
  raftctl put a 1 -t 6 2> "$RAFTCTL_HOME/said" 3>&- &
  local client=$!
  until raftctl held | grep -q client || ! kill -0 "$client"; do poll_pause; done
  raftctl down
  wait "$client" || true
  run -0 tail -n 1 "$RAFTCTL_HOME/said"
  assert_output "  0 of 3 nodes are up, a quorum is 2."
}

@test "freeze --json" {
  cluster_up 3
  run -0 raftctl freeze --json
  assert_equal "$(json "['parked']" <<< "$output")" 3
  assert_equal "$(raftctl status --json | json "['frozen']")" True
  run -0 raftctl thaw --json
  assert_equal "$(json "['thawed']" <<< "$output")" 3
}

@test "freeze without a cluster, of an unknown node, and resume instead of thaw" {
  run -4 raftctl freeze
  assert_output --partial "cluster default does not exist"
  cluster_up 3
  run -4 raftctl freeze n9
  run -2 raftctl freeze now
  raftctl freeze
  run -1 raftctl resume
  assert_output "raftctl: resume: the cluster is frozen, not paused; use raftctl thaw to resume time"
}

@test "a frozen follower makes the cluster degraded before it misses a heartbeat" {
  cluster_up 3
  raftctl rate 0.05
  raftctl wait healthy converged
  raftctl freeze follower
  run -1 raftctl assert healthy
  assert_line "healthy: degraded"

  raftctl thaw
  raftctl rate 1
  raftctl wait healthy
}
