#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# The bats library for the tests of users, in clusters/testing.
# bats file_tags=cmd,quick
load ../cli.bash
load ../helpers.bash

# write_tests FILE: the head of `help bats`, then stdin. bats would take a line with @test for one of this file.
write_tests() { { raftctl help bats | sed '/^setup/,$d' && sed 's/^AT/@/'; } > "$1"; }

@test "help bats names a path only if the test could not find raftctl otherwise" {
  refute grep / <<< "$(raftctl help bats)"
  refute grep / <<< "$(env -u RAFTCTL_BIN PATH="${RAFTCTL_BIN%/*}" raftctl help bats)"
  env -u RAFTCTL_BIN PATH=/nowhere "$RAFTCTL_BIN" help bats > first.bats
  run -0 as_user -u RAFTCTL_BIN PATH=/usr/bin:/bin "$BATS_ROOT/bin/bats" --tap first.bats
  assert_line "ok 1 a value outlives its leader"
  assert [ ! -e raftctl-failures ]
}

@test "a failed bats test shows the status once, and keeps logs and reports but no key" {
  write_tests my.bats << 'END'
teardown() { cluster_down; }
ATtest "a/b: fails" {
  cluster_up 1 -c stopped
  raftctl -c stopped down
  cluster_up 1
  cd /
  wait_for no-leader -t 10ms
}
ATtest "passes" { cluster_up 1; cluster_down; }
END
  run -1 as_user "$BATS_ROOT/bin/bats" --tap my.bats
  assert_equal "$(grep -c PROCESS <<< "$output")" 1
  assert [ "${#lines[@]}" -le 30 ]
  assert_line "# The logs and a report are in $(echo "$PWD"/raftctl-failures/*)"
  cd raftctl-failures/my-a-b--fails.*
  assert_equal "$(echo ./*/*)" "$(echo ./{default,stopped}/{events.txt,n1.log,report.html,status.txt,supervisor.log})"
}

@test "a crash of a node gives a warning and keeps the logs, or fails the test; a kill does neither" {
  write_tests my.bats << 'END'
end_node() { cluster_up 1; kill "-$1" "$(node_pid n1)"; wait_for down n1; }
teardown() { cluster_down $option; }
ATtest "warns" { end_node SEGV; raftctl down; }
ATtest "fails" { option=--fail-on-crash; end_node ABRT; }
ATtest "kills" { option=--fail-on-crash; end_node KILL; }
END
  run -1 as_user "$BATS_ROOT/bin/bats" --tap my.bats
  assert_line --partial "# cluster_down: n1 of cluster default crashed: killed by signal 11"
  assert_equal "$(grep -E '^(not )?ok' <<< "$output" | paste -sd,)" "ok 1 warns,not ok 2 fails,ok 3 kills"
  assert_equal "$(find raftctl-failures -name n1.log | wc -l)" 2
}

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

@test "the cluster of a killed test stops, and that of setup_file lasts as long as the file" {
  write_tests my.bats << 'END'
setup_file() { cluster_up 1; supervisor_pid > file.pid; }
ATtest "killed" { cluster_up 1; supervisor_pid > test.pid; kill -9 $$; }
ATtest "shared" { tail --pid="$(< test.pid)" -s 0.01 -f /dev/null; raftctl put colour blue; }
END
  run as_user "$BATS_ROOT/bin/bats" --tap my.bats
  assert_line 'ok 2 shared'
  await_exit "$(< file.pid)"
}

@test "a bats test gets the timing of CI and the pid of a command, and its servers get little time to end" {
  write_tests my.bats << 'END'
teardown() { cluster_down; }
ATtest "settings" {
  cluster_up 1
  cluster_up 1 -c own --timing fast
  raftctl -c own up -d
  [[ $(raftctl ls) == *default*wan*own*fast && $RAFTCTL_TIMEOUT == 77 ]]
  raftctl load 3>&- &
  wait_for commit+2
  [ "/proc/$!/exe" -ef "$RAFTCTL_BIN" ]
  raftctl() { echo "$*" >> commands; command raftctl "$@"; }
}
END
  run -0 as_user RAFTCTL_TIMING=fast RAFTCTL_TEST_TIMING=wan RAFTCTL_TEST_TIMEOUT=77 "$BATS_ROOT/bin/bats" my.bats
  grep -x 'down --all --timeout 2' commands
}

@test "a bats test of version 0.4 loads the helper from tests/cli, and exports its function" {
  printf '%s\n' "load '$CHECKOUT/tests/cli/raftctl.bash'" '@test "old" { export -f raftctl; bash -c "raftctl version"; }' > old.bats
  run -0 as_user "$BATS_ROOT/bin/bats" old.bats
}
