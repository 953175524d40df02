#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# raftctl allow. helpers_strict.bats and helpers_runners.bats test its effect in bats and pytest.
# bats file_tags=cmd
load ../cli.bash

setup() { cluster_home; }
teardown() { cluster_down; }

@test "allow excuses only the problems that it names" {
  export RAFTCTL_TEST_ARTIFACTS=$BATS_TEST_TMPDIR/failures
  mistake='raftctl put colour blue; raftctl load --rte 50; raftctl allow'
  run -11 raftctl test 1 -- sh -c "$mistake crash violation unused"
  run -0 raftctl test 1 -- sh -c "$mistake warning"
  assert_line --regexp '^allowed: .*--rte'
}

@test "allow refuses an unknown problem, and a call outside a test" {
  run -2 raftctl allow crashes
  RAFTCTL_TEST_WARNINGS='' run -5 raftctl allow crash
}
