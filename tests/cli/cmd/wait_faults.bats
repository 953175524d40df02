#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# The conditions of wait and assert after a fault. Time stands still, so the old leader keeps its role.
# bats file_tags=cmd
load ../cli.bash
load ../calm.bash

setup() { cluster_up 3; }
teardown() { cluster_down; }

# An election may begin just before the freeze.
freeze_with_leader() {
  while true; do
    raftctl wait stable --hold 10ms
    freeze_converged
    raftctl assert stable --hold 10ms && break
    raftctl thaw
  done
  old=$(leader)
}

@test "a leader that is cut off is not stable, and --hold counts from the latest fault" {
  freeze_with_leader
  raftctl link all delay=1ms
  run -0 raftctl assert stable --hold 10ms
  run -124 raftctl wait stable --hold 10ms -t 0
  assert_output --partial '--hold counts from the latest fault, 0 ms ago'

  raftctl partition isolate "$old"
  run -1 raftctl assert stable --hold 10ms
  assert_output --partial 'it cannot reach a majority'

  raftctl thaw
  raftctl wait stable --hold 10ms
  raftctl wait "leader!=$old"
  raftctl events --type role | grep -v "$old" | grep -q -- '-> leader'
}

@test "a leader whose followers were killed is not stable" {
  freeze_with_leader
  raftctl kill followers
  run -1 raftctl assert stable --hold 10ms
}

@test "for new-leader, a loss on the leader alone is a hit, but no delay and no loss on all" {
  raftctl kill leader --wait
  raftctl start down
  freeze_with_leader
  other=$(followers | head -n 1)
  for fault in 'all loss=90%' "$old delay=1s" "$other loss=90%" "$old-$other loss=90%"; do
    # shellcheck disable=SC2086 # The fault has two words.
    raftctl link $fault
    run -0 raftctl assert new-leader
    raftctl heal
  done

  raftctl link leader loss=90%
  run -1 raftctl assert new-leader
  assert_output --partial "the former leader is $old"
}

@test "not quorum names the condition that sees partitions" {
  raftctl partition n1
  run -1 raftctl assert not quorum
  refute_output --partial no-leader

  raftctl partition isolate n1,n2
  run -124 raftctl wait not quorum -t 0
  assert_output --partial 'quorum ignores partitions: use the condition no-leader'
}

@test "--wait ends early in a frozen cluster, unless it has a time limit" {
  freeze_with_leader
  run -124 raftctl partition isolate leader --wait
  assert_output --partial 'no leader can be elected while the cluster is frozen'
  run -124 raftctl partition isolate "$old" --wait -t 2.2
  assert_output --partial 'no new leader within 2.2 s'
}
