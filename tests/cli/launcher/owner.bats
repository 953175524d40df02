#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# up --owner: a cluster that belongs to a process.
# bats file_tags=launcher,quick
load ../cli.bash

setup() {
  cluster_home
  tail -f /dev/null 3>&- &
  owner=$!
}

teardown() {
  end_started "$owner"
  cluster_down
}

@test "a cluster stops when its owner is killed, even if it is frozen, and keeps its data" {
  cluster_up 2 --owner "$owner"
  must_put colour blue
  supervisor=$(supervisor_pid)
  raftctl freeze
  raftctl pause n1
  end_started "$owner"
  await_exit "$supervisor"
  assert_equal "$(cluster_processes)" ''
  assert grep -q 'owner of the cluster has exited' <(raftctl events --previous)
  run -3 raftctl status
  assert_output --partial 'its owner'

  # The owner belonged to that run only.
  RAFTCTL_OWNER='' raftctl up -d
  assert_equal "$(raftctl get colour)" blue
  raftctl down
  run -3 raftctl status
  refute_output --partial 'its owner'
}

@test "a supervisor that replaces a killed one keeps the owner" {
  cluster_up 1 --owner "$owner"
  slay "$(supervisor_pid)"
  raftctl up -d
  supervisor=$(supervisor_pid)
  end_started "$owner"
  await_exit "$supervisor"
  assert_equal "$(cluster_processes)" ''
}

@test "the nodes stop with their owner even if the supervisor was killed" {
  cluster_up 2 --owner "$owner"
  nodes=$(raftctl status all -o pid)
  slay "$(supervisor_pid)"
  end_started "$owner"
  for pid in $nodes; do await_exit "$pid"; done
}

@test "--owner refuses a process that has ended, and does not take over a running cluster" {
  cluster_up 1 --owner "$owner"
  raftctl up -d --owner "$owner"
  run -2 raftctl up -d --owner $$
  assert_output --partial 'different owner'

  raftctl down
  end_started "$owner"
  run -2 raftctl up -d --owner "$owner"
  assert_output --partial "process $owner is not running"
}
