#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# tests/cli/bounded, with which bin/test runs bats: a test that fails cannot hold up the run.
# bats file_tags=cmd
load ../cli.bash

@test "bounded: what holds the output of a test ends after the test's timeout" {
  unshare -r --pid --fork true || skip "this user may not create namespaces"
  # bats would take a line that begins with @test for one of this file's own.
  sed 's/^AT/@/' > "$BATS_TEST_TMPDIR/inner.bats" << 'EOF'
teardown() { echo "torn down"; }
ATtest "a process outlives its parent" { run bash -c 'setsid tail -f /dev/null & echo started'; }
ATtest "a loop in a nested shell" { a=$(b=$(until false; do read -t 0.1 -r _ <> <(:) || :; done)); }
ATtest "a process that bats does not see" { run unshare -r --pid --fork --kill-child tail -f /dev/null; }
ATtest "fine" { true; }
EOF
  BATS_TEST_TIMEOUT=1 BOUNDED_GRACE=1 run -1 timeout 100 "$CHECKOUT/tests/cli/bounded" --formatter tap \
    "$BATS_TEST_TMPDIR/inner.bats"
  assert_line "not ok 1 a process outlives its parent # timeout after 1s"
  assert_line "not ok 2 a loop in a nested shell # timeout after 1s"
  assert_line "not ok 3 a process that bats does not see # timeout after 1s"
  assert_line --regexp '^(ok 4 fine|not ok 4 fine # timeout after 1s)$' # On a busy machine it can take a second.
  assert_line "# torn down"
}

@test "bounded: SIGTERM also ends a daemon that no teardown knows" {
  cd "$BATS_TEST_TMPDIR"
  mkfifo started
  sed 's/^AT/@/' > inner.bats << 'EOF'
ATtest "a daemon" { setsid sh -c 'echo $$ > started; exec tail -f /dev/null' > /dev/null 2>&1 3>&- & tail -f /dev/null; }
EOF
  TMPDIR=$PWD BOUNDED_GRACE=1 setsid "$CHECKOUT/tests/cli/bounded" inner.bats > /dev/null 2>&1 3>&- &
  bounded=$!
  read -r daemon < started
  kill -- "-$bounded"
  wait "$bounded" || true
  run ! grep -qs . "/proc/$daemon/cmdline"
}
