#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# How the bats library reports warnings, violations and rejected commands, and what `allow` changes.
# bats file_tags=cmd
load ../cli.bash
load ../helpers.bash

export -f poll_pause # for the tests that these tests write

# results: the results in the output of `run bats --tap`, on one line.
results() { grep -E '^(not )?ok' <<< "$output" | paste -sd,; }

@test "a warning fails a test that has not allowed it, and so does an option of cluster_down" {
  write_tests my.bats << 'END'
setup() { cluster_up 1 && raftctl wait healthy && raftctl freeze; }
teardown() { cluster_down $option; }
ATtest "allows" { raftctl assert healthy; run raftctl assert healthy; raftctl allow warning; }
ATtest "fails" { raftctl -q assert healthy; }
ATtest "other" { raftctl allow crash violation; raftctl assert healthy; }
ATtest "ignores" { RAFTCTL_TEST_WARNINGS= raftctl assert healthy; }
ATtest "unknown" { option=--strict; }
END
  run -1 as_user "$BATS_ROOT/bin/bats" --tap my.bats
  assert_equal "$(results)" "ok 1 allows,not ok 2 fails,not ok 3 other,ok 4 ignores,not ok 5 unknown"
  assert_equal "$(grep -c '^# allowed: .*frozen' <<< "$output")" 1
  assert_line --partial 'raftctl allow warning'
}

@test "a violated invariant fails a test even after down, and even if a command has reported it" {
  write_unsafe_node
  write_tests my.bats << 'END'
setup() {
  cluster_up 3 -- python3 "$BATS_TEST_DIRNAME/unsafe.py"
  until raftctl status 2>&1 | grep -q UNSAFE; do raftctl put colour blue || :; done
}
teardown() { cluster_down; }
ATtest "restarted" { raftctl down; raftctl up -d --frozen || :; }
ATtest "deleted" { raftctl down --wipe --yes; }
ATtest "checked" { run raftctl check; [ "$status" = 10 ]; }
ATtest "allows" { raftctl allow violation; }
END
  run -1 as_user "$BATS_ROOT/bin/bats" --tap my.bats
  assert_equal "$(results)" "not ok 1 restarted,not ok 2 deleted,not ok 3 checked,ok 4 allows"
  assert_equal "$(grep -c 'raftctl allow violation$' <<< "$output")" 3
  assert_line --partial '# allowed: cluster default is UNSAFE: '
}

@test "a mistyped command or name fails the test, but not a large value or a node that comes or has gone" {
  write_tests my.bats << 'END'
setup() { cluster_up 1; }
teardown() { cluster_down; }
ATtest "option" { raftctl load --rte 50 3>&- & wait $! || true; }
ATtest "name" { run raftctl put colour red --at n9; raftctl down; }
ATtest "condition" { raftctl assert not up n8; }
ATtest "intended" { raftctl allow warning; run raftctl kill n7; }
ATtest "state" { run raftctl get nothing; run raftctl start down; }
ATtest "large" { run raftctl put key - < <(head -c 2M /dev/zero); [ "$status" = 2 ]; }
ATtest "member" {
  run raftctl status n2
  raftctl member add
  raftctl member remove n2 --force
  raftctl wait not up n2
  raftctl down --wipe --yes
}
END
  run -1 as_user "$BATS_ROOT/bin/bats" --tap my.bats
  assert_equal "$(results)" "not ok 1 option,not ok 2 name,not ok 3 condition,ok 4 intended,ok 5 state,ok 6 large,ok 7 member"
  assert_line --partial '# raftctl load --rte 50: rejected with exit code 2: '
  assert_line --regexp '^# raftctl put .* n9 does not exist'
}

@test "an allowance on a shared cluster covers only its test, and one from setup_file covers the file" {
  write_tests my.bats << 'END'
crash() { kill -ABRT "$(node_pid "$1")"; raftctl wait down "$1"; raftctl start "$1"; raftctl wait healthy; }
setup_file() { cluster_up 3; raftctl allow warning; }
teardown_file() { cluster_down; }
ATtest "before" { crash n1; }
ATtest "allows" { crash n2; raftctl allow crash; crash n3; }
ATtest "after" { crash n3; run raftctl load --rte 50; }
END
  run -1 as_user "$BATS_ROOT/bin/bats" --tap my.bats
  assert_equal "$(results)" "not ok 1 before,ok 2 allows,not ok 3 after,not ok 4 teardown_file failed"
  assert_output --regexp 'not ok 1 before.*n1 of cluster default crashed.*ok 2 allows'
  assert_equal "$(sed -nE 's/^# (.*n.) of cluster.*[(]during "(.*)"[)]$/\1 \2/p' <<< "$output" | paste -sd,)" \
    'n1 before,allowed: n2 allows,allowed: n3 allows,n3 after'
  assert_line --regexp '^# allowed: raftctl load --rte'
}

@test "a fault that misses its client fails the test that made it, not the one that heals it" {
  write_tests my.bats << 'END'
setup_file() { cluster_up 1; raftctl exec app -- true; }
teardown_file() { cluster_down; }
ATtest "makes" { raftctl partition isolate app; }
ATtest "idles" { raftctl status; }
ATtest "heals" { raftctl heal; }
END
  run -1 as_user "$BATS_ROOT/bin/bats" --tap my.bats
  assert_equal "$(results)" "not ok 1 makes,ok 2 idles,ok 3 heals,not ok 4 teardown_file failed"
  assert_line --regexp 'client app has never tried to connect.*during "makes"'
}

@test "an allowance covers only its test if setup_file alone loads the library" {
  sed s/^ATtest/@test/ > my.bats << END
setup_file() { load "$CHECKOUT/clusters/testing/load.bash"; cluster_up 1; }
teardown_file() { cluster_down; }
ATtest "before" { run raftctl load --first; }
ATtest "allows" { run raftctl load --second; raftctl allow warning; run raftctl load --third; [ -z "\$BASH_ENV" ]; }
ATtest "after" { run raftctl load --fourth; }
END
  run -1 as_user "$BATS_ROOT/bin/bats" --tap my.bats
  assert_equal "$(results)" "not ok 1 before,ok 2 allows,not ok 3 after,not ok 4 teardown_file failed"
  assert_equal "$(grep -oP '^# \K(allowed: )?raftctl load --\w+(?=.*during)' <<< "$output" | sed 's/raftctl load --//' | paste -sd,)" \
    'first,allowed: second,allowed: third,fourth'
}

@test "a crash in the last statement of a test counts, although the supervisor has not seen it yet" {
  write_tests my.bats << 'END'
teardown() { cluster_down; }
# Waits until the review has mapped the cluster's table, or has gone on to `down`.
await_review() {
  until pgrep -f '^raftctl (review end|-q down)' | xargs -I PID grep -ls "$RAFTCTL_HOME" /proc/PID/maps | grep -q .; do poll_pause; done
}
ATtest "late" {
  cluster_up 1
  supervisor=$(supervisor_pid) node=$(node_pid n1)
  kill -STOP "$supervisor"
  kill -ABRT "$node"
  until [[ $(ps -o state= "$node") == Z ]]; do :; done
  (await_review; kill -CONT "$supervisor") 3>&- &
}
END
  run -1 as_user "$BATS_ROOT/bin/bats" --tap my.bats
  assert_line --partial 'n1 of cluster default crashed'
}

@test "an allowance from setup_file covers no other file on the cluster of setup_suite" {
  write_tests setup_suite.bash << 'END'
setup_suite() { cluster_up 1; }
teardown_suite() { cluster_down; }
END
  write_tests a.bats << 'END'
setup_file() { raftctl allow warning; }
ATtest "covered" { run raftctl load --first; }
END
  write_tests b.bats <<< 'ATtest "other" { run raftctl load --second; }'
  run -1 as_user "$BATS_ROOT/bin/bats" --tap a.bats b.bats
  assert_line --regexp '^# allowed: raftctl load --first'
  assert_line --regexp '^# raftctl load --second'
}

@test "a client that exec cannot start fails the test, but not one that fails by itself" {
  require_pidfd_getfd
  write_tests my.bats << 'END'
setup() { cluster_up 1; }
teardown() { cluster_down; }
ATtest "typo" { raftctl exec app -- ./missing 3>&- & wait $! || true; }
ATtest "fails" { raftctl exec app -- sh -c 'exit 127' || true; }
END
  run -1 as_user "$BATS_ROOT/bin/bats" --tap my.bats
  assert_equal "$(results)" "not ok 1 typo,ok 2 fails"
  assert_line --partial '# raftctl exec app -- ./missing: rejected with exit code 127: '
}

@test "cluster_down fails a test or a file whatever follows it in the teardown" {
  write_tests my.bats << 'END'
make_mistake() { cluster_up 1; raftctl assert up n1 --hold 10 || true; }
setup_file() { make_mistake; }
teardown_file() { cluster_down; touch cleaned-file; }
teardown() { cluster_down; touch cleaned-test; }
ATtest "fails" { make_mistake; }
ATtest "passes" { cluster_up 1; }
END
  run -1 as_user "$BATS_ROOT/bin/bats" --tap my.bats
  assert_equal "$(results)" "not ok 1 fails,ok 2 passes,not ok 3 teardown_file failed"
  assert [ -e cleaned-file -a -e cleaned-test ]
}

@test "cluster_up and raftctl test run the program of raftctl.yaml, with or without a node count" {
  printf '%s\n' 'nodes: 2' 'program: sh -c "exit 1"' > raftctl.yaml
  write_tests my.bats << 'END'
teardown() { cluster_down; }
ATtest "count" { cluster_up 1; }
ATtest "bare" { cluster_up; }
END
  run -1 as_user "$BATS_ROOT/bin/bats" --tap my.bats
  assert_equal "$(results)" "not ok 1 count,not ok 2 bare"
  run -1 as_user "$RAFTCTL_BIN" test 1 -- touch ran
  assert [ ! -e ran ]
}

@test "a test finds its project's raftctl.yaml from any working directory" {
  mkdir -p shop/test
  printf '%s\n' 'name: shop' 'nodes: 2' 'app: bank' > shop/raftctl.yaml
  write_tests shop/test/my.bats << 'END'
teardown() { cluster_down; }
ATtest "project" { cluster_up 1; raftctl down; cluster_up 1; raftctl status | grep '^shop: '; raftctl ls | grep bank; }
ATtest "separate" { cluster_up 1 -c other; raftctl ls | grep kv; }
END
  run -0 as_user "$BATS_ROOT/bin/bats" --tap shop/test

  cd shop/test
  run -0 as_user "$BATS_ROOT/bin/bats" --tap -f project my.bats
  run -0 as_user "$RAFTCTL_BIN" test 1 -- sh -c 'raftctl allow unused && raftctl ls'
  assert_output --partial bank
}

@test "a test finds its project through a symbolic link, and refuses the file of an enclosing project" {
  mkdir -p mono/shop/test mono/shared
  echo 'app: kv' > mono/raftctl.yaml
  echo 'app: bank' > mono/shop/raftctl.yaml
  write_tests mono/shared/my.bats << 'END'
teardown() { cluster_down; }
ATtest "project" { cluster_up 1; raftctl ls | grep bank; }
END
  cp mono/shared/my.bats mono/shop/test
  ln -s ../shared mono/shop/outward
  ln -s shop/test mono/inward
  run -0 as_user "$BATS_ROOT/bin/bats" --tap mono/shop/outward mono/inward

  cd mono
  run -1 as_user "$BATS_ROOT/bin/bats" --tap shop/test
  assert_output --partial 'mono/shop/raftctl.yaml, but the working directory has its own'

  cd shop/outward
  run -0 as_user "$RAFTCTL_BIN" test 1 -- sh -c 'raftctl allow unused && raftctl ls'
  assert_output --partial bank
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

@test "a wait that is left in the background fails the test" {
  write_tests my.bats << 'END'
setup() { cluster_up 1; }
teardown() { cluster_down; }
ATtest "forgets" {
  env "${RAFTCTL_BIN:-raftctl}" wait 'term>=1000' --timeout 10m 3>&- &
  until [[ $(readlink /proc/$!/exe) == */raftctl ]]; do kill -0 $!; done
}
END
  run -1 as_user "$BATS_ROOT/bin/bats" --tap my.bats
  assert_line --regexp '^# .*wait term>=1000 .* still running'
}

@test "a script that is left in the background fails the test, unless the test kills it" {
  write_tests my.bats << 'END'
setup() {
  cluster_up 1
  mkfifo "$BATS_TEST_TMPDIR/out"
  env "${RAFTCTL_BIN:-raftctl}" run - <<< 'wait term>=1000 -t 10m' > "$BATS_TEST_TMPDIR/out" 3>&- &
  read -r _ < "$BATS_TEST_TMPDIR/out"
}
teardown() { cluster_down; }
ATtest "forgets" { :; }
ATtest "kills" { kill $!; }
END
  run -1 as_user "$BATS_ROOT/bin/bats" --tap my.bats
  assert_line --regexp '^# .*run - was still running'
  assert_line 'ok 2 kills'
}

@test "an assert that has failed in the background fails the test, unless the test has seen that" {
  write_tests my.bats << 'END'
setup() { cluster_up 1; }
teardown() { cluster_down; }
await_job() { tail --pid=$! -s 0.01 -f /dev/null; }
ATtest "forgets" { raftctl assert down n1 3>&- & await_job; }
ATtest "expects" { raftctl assert down n1 3>&- & await_job; wait $! || [ $? = 1 ]; }
ATtest "holds" { raftctl assert up n1 3>&- & await_job; }
ATtest "long" { timeout 60 raftctl --cluster default assert no-leader 3>&- & await_job; }
ATtest "ignores" { (raftctl assert no-leader || true) 3>&- & await_job; }
ATtest "discards" { wait_for down n1 -t 0.1 3>&- & wait; }
ATtest "joins" { raftctl assert up n1 3>&- & (raftctl assert no-leader || true) 3>&- & raftctl get none 3>&- & wait; }
END
  run -1 as_user "$BATS_ROOT/bin/bats" --tap my.bats
  assert_equal "$(results)" "not ok 1 forgets,ok 2 expects,ok 3 holds,not ok 4 long,ok 5 ignores,not ok 6 discards,ok 7 joins"
  assert_line --regexp '^# .*assert down n1 failed unnoticed, with exit code 1'
}

@test "an assert that has failed in the background fails its test on a shared cluster" {
  write_tests my.bats << 'END'
setup_file() { cluster_up 1; }
teardown_file() { cluster_down; }
await_job() { tail --pid=$! -s 0.01 -f /dev/null; }
ATtest "forgets" { raftctl assert down n1 3>&- & await_job; }
ATtest "expects" { raftctl assert no-leader down n1 3>&- & await_job; wait $! || [ $? = 1 ]; }
ATtest "discards" { raftctl assert paused n1 3>&- & wait; }
END
  run -1 as_user "$BATS_ROOT/bin/bats" --tap my.bats
  assert_equal "$(results)" "not ok 1 forgets,ok 2 expects,not ok 3 discards,not ok 4 teardown_file failed"
  assert_line --regexp '^# .*assert paused n1 failed unnoticed'
  assert_line --regexp '^# .*assert down n1 failed unnoticed'
  refute_line --regexp 'no-leader .*failed unnoticed'
}

@test "a home gets its verdict even if its teardown does not call cluster_down" {
  write_tests own.bats << 'END'
teardown() { [[ $BATS_TEST_DESCRIPTION == correct ]] || return 0; cluster_down; }
ATtest "typo" { cluster_home; raftctl load --rte 50 || true; }
ATtest "correct" { cluster_up 1; }
END
  write_tests shared.bats << 'END'
setup_file() { cluster_home; raftctl load --rte 50 || true; }
teardown() { cluster_down; }
ATtest "shares" { true; }
END
  run -1 as_user "$BATS_ROOT/bin/bats" --tap own.bats shared.bats
  assert_equal "$(results)" "not ok 1 typo,ok 2 correct,ok 3 shares,not ok 4 teardown_file failed"
}
