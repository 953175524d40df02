#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# How the bats library reports warnings, violations and rejected commands, with and without --strict.
# bats file_tags=cmd
load ../cli.bash
load ../helpers.bash

@test "a recorded warning is shown once for a passing test, and fails a strict one" {
  write_tests my.bats << 'END'
setup() { cluster_up 1; }
teardown() { cluster_down $option; }
ATtest "warns" { option=--fail-on-crash; raftctl assert up n1 --hold 10; run raftctl assert up n1 --hold 10; }
ATtest "fails" { option=--strict; raftctl -q assert up n1 --hold 20; }
ATtest "crashes" { option=--strict; kill -ABRT "$(node_pid n1)"; wait_for down n1; }
ATtest "passes" { option=--strict; raftctl assert up n1 --hold 10ms; }
END
  run -1 as_user "$BATS_ROOT/bin/bats" --tap my.bats
  assert_equal "$(grep -c '^# raftctl: assert: warning: --hold 10 means 10 milliseconds' <<< "$output")" 1
  assert_line --partial '--hold 20 means 20 milliseconds'
  assert_equal "$(grep -E '^(not )?ok' <<< "$output" | paste -sd,)" "ok 1 warns,not ok 2 fails,not ok 3 crashes,ok 4 passes"
}

# results: the results in the output of `run bats --tap`, on one line.
results() { grep -E '^(not )?ok' <<< "$output" | paste -sd,; }

@test "a violated invariant is shown even after down, and fails a strict test that has not found it" {
  write_unsafe_node
  write_tests my.bats << 'END'
setup() {
  cluster_up 3 -- python3 "$BATS_TEST_DIRNAME/unsafe.py"
  until raftctl status 2>&1 | grep -q UNSAFE; do raftctl put colour blue || :; done
}
teardown() { cluster_down ${option---strict}; }
ATtest "runs" { :; }
ATtest "restarted" { raftctl down; raftctl up -d --frozen || :; }
ATtest "deleted" { raftctl down --wipe --yes; }
ATtest "expects" { run raftctl check; [ "$status" = 10 ]; }
ATtest "lenient" { option=--fail-on-crash; }
END
  run -1 as_user "$BATS_ROOT/bin/bats" --tap my.bats
  assert_equal "$(results)" "not ok 1 runs,not ok 2 restarted,not ok 3 deleted,ok 4 expects,ok 5 lenient"
  assert_output --regexp $'ok 3 deleted.*UNSAFE, as the test has found.*ok 4 expects\n# cluster default is UNSAFE: '
}

@test "a rejected command is shown after the test, and does not fail it" {
  write_tests my.bats << 'END'
setup() { cluster_up 1; }
teardown() { cluster_down --strict; }
ATtest "mistakes" { raftctl load --rte 50 3>&- & wait $! || run raftctl kill n9; }
ATtest "none" { run raftctl get nothing; raftctl down; }
END
  run -0 as_user "$BATS_ROOT/bin/bats" --tap my.bats
  assert_line --index 1 --partial '# raftctl load --rte 50: rejected with exit code 2: '
  assert_line --index 2 --partial '# raftctl kill n9: rejected with exit code 4: '
  assert_equal "${#lines[@]}" 5
}

@test "a client that exec cannot start is shown after the test, but not one that fails by itself" {
  write_tests my.bats << 'END'
setup() { cluster_up 1; }
teardown() { cluster_down --strict; }
ATtest "typo" { raftctl exec app -- ./missing 3>&- & wait $! || true; }
ATtest "fails" { raftctl exec app -- sh -c 'exit 127' || true; }
END
  run -0 as_user "$BATS_ROOT/bin/bats" --tap my.bats
  assert_line --index 1 --partial '# raftctl exec app -- ./missing: rejected with exit code 127: '
  assert_equal "${#lines[@]}" 4
}

@test "strict mode fails a test or a file whatever follows it in the teardown" {
  write_tests my.bats << 'END'
make_mistake() { cluster_up 1; raftctl assert up n1 --hold 10; }
setup_file() { make_mistake; }
teardown_file() { cluster_down --strict; touch cleaned-file; }
teardown() { cluster_down --strict; touch cleaned-test; }
ATtest "fails" { make_mistake; }
ATtest "passes" { :; }
END
  run -1 as_user "$BATS_ROOT/bin/bats" --tap my.bats
  assert_equal "$(results)" "not ok 1 fails,ok 2 passes,not ok 3 teardown_file failed"
  assert [ -e cleaned-file -a -e cleaned-test ]
}

@test "a cluster from setup_suite keeps its logs after a failed test" {
  write_tests setup_suite.bash << 'END'
setup_suite() { cluster_up 1; }
teardown_suite() { cluster_down; }
END
  echo '@test "fails" { false; }' > my.bats
  run -1 as_user "$BATS_ROOT/bin/bats" --tap my.bats
  assert_line --partial 'The logs and a report are in'
}

@test "a wait that is left in the background is shown after the test" {
  write_tests my.bats << 'END'
setup() { cluster_up 1; }
teardown() { cluster_down --strict; }
ATtest "forgets" {
  env "${RAFTCTL_BIN:-raftctl}" wait 'term>=1000' --timeout 10m 3>&- &
  until [[ $(readlink /proc/$!/exe) == */raftctl ]]; do kill -0 $!; done
}
END
  run -0 as_user "$BATS_ROOT/bin/bats" --tap my.bats
  assert_line --regexp '^# .*wait term>=1000 .* still running'
}
