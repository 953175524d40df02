#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# Runs one drill of clusters/testing/operations.bats on etcd. `bin/soak prerelease operations` runs all of them.
# bats file_tags=programs,needs:etcd
load ../cli.bash
load ../helpers.bash

@test "the drill of a restore passes" {
  run as_user RAFTCTL_TEST_TIMEOUT=60 "$BATS_ROOT/bin/bats" --tap --filter restore "$testing/operations.bats"
  assert_success
  assert_line 1..1
}
