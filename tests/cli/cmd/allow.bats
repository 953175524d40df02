#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# raftctl allow. helpers_strict.bats and helpers_runners.bats test its effect in bats and pytest.
# bats file_tags=cmd
load ../cli.bash

setup() {
  cluster_home
  export RAFTCTL_TEST_ARTIFACTS=$BATS_TEST_TMPDIR/failures
}
teardown() { cluster_down; }

@test "allow excuses only the problems that it names" {
  mistake='raftctl put colour blue; raftctl load --rte 50 || true'
  run -11 raftctl test 1 -- sh -c "raftctl allow crash violation unused; $mistake"
  run -0 raftctl test 1 -- sh -c "raftctl allow warning; $mistake"
  assert_line --regexp '^allowed: .*--rte'
}

@test "under raftctl test, allow excuses one later crash, and allow --always excuses all" {
  # shellcheck disable=SC2016
  crash='ulimit -c 0; raftctl put colour blue; crash() { kill -ABRT "$(raftctl status $1 -o pid)"; raftctl wait down $1; }'
  run -20 raftctl test 3 -- sh -ec "$crash; crash n1; raftctl allow crash; crash n2; crash n3"
  assert_equal "$(grep -oP '^(allowed: )?n.(?= of cluster)' <<< "$output" | paste -sd,)" 'n1,allowed: n2,n3'
  run -0 raftctl test 3 -- sh -ec "$crash; crash n1; raftctl allow crash --always; crash n2; crash n3"
}

@test "a check that is killed before its verdict fails the test, but not one that timeout ends" {
  # shellcheck disable=SC2016
  check='raftctl put colour blue; raftctl wait "term>99" & until grep -q "wait" "$RAFTCTL_TEST_WARNINGS.ledger"; do :; done'
  run -11 raftctl test 1 -- sh -c "$check; kill -KILL \$!; wait"
  assert_line --partial 'without a verdict'
  run -0 raftctl test 1 -- sh -c "$check; kill -TERM \$!; wait"
}

@test "allow refuses an unknown problem, and a call outside a test" {
  run -2 raftctl allow crashes
  RAFTCTL_TEST_WARNINGS='' run -5 raftctl allow crash
}
