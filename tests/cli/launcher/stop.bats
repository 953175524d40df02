#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# bats file_tags=launcher,quick
load ../cli.bash

setup() { cluster_up 3; }
teardown() { cluster_down; }

@test "stop ends a node cleanly and it stays down" {
  run -0 raftctl stop n2
  assert_output --regexp '^stopped n2  seq [0-9]+$'
  run -0 raftctl assert down n2
  assert_equal "$(raftctl status n2 -o json | json '["nodes"][0]["exit"]["asked"]')" True
}

@test "a leader hands over before it stops" {
  keep_leader
  seq=$(seq_of stop leader)
  wait_for --after "$seq" 'event asked to take over' leader
  run -0 raftctl put colour blue
}

@test "a leader hands over to a node that stays" {
  export RAFTCTL_CLUSTER=five
  raftctl up 5 --detach
  keep_leader
  read -r first _ <<< "$(followers | xargs)"
  seq=$(seq_of stop leader "$first")
  wait_for --after "$seq" 'event asked to take over' leader
}

@test "a leader ends by itself when nobody takes over" {
  node=$(leader)
  raftctl partition isolate "$node"
  raftctl rate 0.01 # The leader itself gives up after a minute.
  run -0 raftctl stop "$node"
  assert_equal "$(raftctl status "$node" -o json | json '["nodes"][0]["exit"]["reason"]')" stopped
}

@test "nodes that stop together do not wait for each other" {
  run -0 raftctl stop all
  run -0 raftctl assert down all
  run -0 raftctl start all
  wait_for leader
}

@test "stop ends a paused node too" {
  raftctl pause n2
  run -0 raftctl stop n2 -t 1
  run -0 raftctl assert down n2
}

@test "stop takes several nodes" {
  run -0 raftctl stop n1 n2
  assert_output --regexp '^stopped n1, n2  seq [0-9]+$'
  run -0 raftctl assert down n1,n2
}
