#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# bats file_tags=library
load ../cli.bash

setup() { cluster_up 3; }
teardown() { cluster_down; }

@test "del removes a key, once" {
  must_put key value
  run -0 raftctl del key
  assert_output --regexp '^ok  '
  run -1 raftctl get key
  run -1 raftctl del key
  assert_output --partial 'no key "key"'
}
