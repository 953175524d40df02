#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# How chaos reaches its verdict after a signal, before `down`, and at the end of a test.
# bats file_tags=programs
load ../cli.bash
load ../helpers.bash

export -f poll_pause # for the tests and scripts that these tests write

# write_store: store.yaml has servers that keep each key in a file of ./keys, and may return stale values.
write_store() {
  mkdir keys
  cat > store.yaml << END
run: sh -c 'touch state; exec tail -f /dev/null' {port}
election_timeout_ms: 100
put: {command: "sh -c 'echo {value} > $PWD/new\$\$ && mv $PWD/new\$\$ $PWD/keys/{key} && echo ok'", ok: ok}
get: {command: 'cat $PWD/keys/{key}', value: '(.+)', missing: No such}
END

  # The keys that are written only once follow the 20,000 that the other clients reserve. The second shows that the
  # first was acknowledged.
  cat > lose << END
#!/bin/bash
cd $PWD/keys
list() { ls | awk 'NR == 1 { first = \$1 } \$1 > first + 20000'; }
until ((\$(list | wc -l) > 1)); do poll_pause; done
rm \$(list | head -n 1)
END
  chmod +x lose
}

# start_chaos OPTION..: sets $pid, and waits until chaos has begun.
start_chaos() {
  : > out
  "$RAFTCTL_BIN" chaos --for 1h "$@" >> out 2>&1 3>&- &
  pid=$!
  until grep -q 'seed ' out; do kill -0 $pid; poll_pause; done
}

# expect_exit CODE: sets $output too.
expect_exit() {
  status=0
  wait $pid || status=$?
  output=$(< out)
  echo "$output"
  assert_equal $status "$1"
}

results() { grep -E '^(not )?ok' <<< "$output" | paste -sd,; }

@test "the first signal makes chaos read its writes back, also after an edit" {
  write_store
  raftctl up 1 -d -f store.yaml
  start_chaos --faults none
  ./lose
  raftctl kill n1
  until [[ -s data/default/n1.ended ]]; do poll_pause; done
  touch data/default/n1/peers.json
  raftctl start n1
  kill $pid
  expect_exit 10
  assert_output --partial ' 1 lost'
  assert_output --partial 'edited by hand'
}

@test "chaos without faults is inconclusive if its writes begin after the last restart" {
  cluster_up 3 --timing fast
  mkfifo go
  { cat go; exec "$RAFTCTL_BIN" chaos --faults none --clients 2 --for 1h; } &> out 3>&- &
  pid=$!
  raftctl restart n1
  raftctl restart n2
  : > go
  raftctl wait commit+50
  kill $pid
  expect_exit 11
  assert_output --partial 'before the last fault or restart'
}

@test "chaos without faults does not count a fault before its first write" {
  cluster_up 3 --timing fast
  mkfifo go
  { cat go; exec "$RAFTCTL_BIN" chaos --faults none --clients 2 --for 1h; } &> out 3>&- &
  pid=$!
  raftctl restart n1
  raftctl restart n2
  : > go
  raftctl wait commit+50
  raftctl kill n3
  kill $pid
  expect_exit 0
  assert_output --partial $'faults tried: 1 crash, 0 pause, 0 partition, 0 link\n'
  assert_output --regexp 'PASSED.*a fault before the first acknowledged write'
}

@test "a test passes with a note if a fault follows the time limit of chaos" {
  local script='raftctl chaos --faults none --clients 1 --for 0.1 && raftctl heal && raftctl restart n1'
  run -0 as_user "$RAFTCTL_BIN" test 1 -- sh -c "$script"
  assert_output --partial 'ended before "raftctl restart n1"'
}

@test "a test gets a note if down or a signal ends chaos early, but none after a restore" {
  local script='
    start() { raftctl chaos --faults none --clients 1 --for 1h & raftctl wait commit+50; }
    start; raftctl down; raftctl up -d
    raftctl backup saved
    start; raftctl restore saved --yes; raftctl wait commit+50; raftctl pause n1; raftctl resume n1
    kill $!; wait $!; raftctl restart n1'
  run -0 as_user "$RAFTCTL_BIN" test 1 --timing fast -- sh -ec "$script"
  assert_output --partial 'the cluster is going down'
  assert_equal "$(grep -o 'ended before "[^"]*' <<< "$output" | cut -d' ' -f4 | paste -sd,)" up,restart
}

@test "chaos without faults counts those of the user, and leaves them in place" {
  cluster_up 5 --timing fast
  start_chaos --faults none --clients 2
  raftctl wait commit+20
  raftctl kill n5
  raftctl partition isolate n4
  kill $pid
  expect_exit 0
  assert_output --partial 'faults tried: 1 crash, 0 pause, 1 partition'
  assert_output --partial ' 0 lost, 0 unread'
  raftctl assert 'down n5 & not healed'
}

@test "neither chaos nor its guard undoes a fault that the user makes during the run" {
  cluster_up 5 --timing fast
  for signal in TERM KILL; do
    start_chaos --faults reorder
    raftctl kill n5
    raftctl clock n1 rate=1.01
    guard=$(pgrep -P $pid -f chaos-guard)
    kill -$signal $pid
    wait $pid || true
    await_exit "$guard"
    raftctl assert 'down n5 & not healed'
    raftctl start n5
    raftctl heal
  done
}

@test "down waits for the verdict, which is unknown if the writes cannot be read" {
  cluster_up 3 --timing fast
  start_chaos --faults none --clients 2
  raftctl wait commit+50
  raftctl down
  expect_exit 0
  assert_output --regexp '[1-9][0-9]* kept, 0 lost, 0 unread'

  raftctl up -d
  start_chaos --faults none --clients 2
  raftctl wait commit+50
  raftctl freeze
  raftctl down
  expect_exit 11
  assert_output --regexp ' 0 kept, 0 lost, [1-9][0-9]* unread'
}

@test "a restore waits for the writes to be read back, and chaos then continues" {
  cluster_up 3 --timing fast
  raftctl backup early.backup
  start_chaos --faults none --clients 2
  raftctl wait commit+50
  raftctl restore early.backup --yes
  grep -E '[1-9][0-9]* kept, 0 lost, 0 unread' out
  raftctl wait commit+50
  kill $pid
  expect_exit 0
  assert_equal "$(grep -c ^PASSED out)" 2
}

@test "a second signal ends chaos without a verdict" {
  cluster_up 3 --timing fast
  start_chaos --faults none --clients 2
  raftctl kill n2 n3
  kill -INT $pid
  kill -TERM $pid
  wait $pid || (($? > 128))
}

@test "the end of a test awaits chaos, and undoes the test's faults only to read the writes" {
  write_store
  write_tests my.bats << END
teardown() { cluster_down; }
drill() { cluster_up 3 --timing fast; raftctl chaos --faults none --clients 2 3>&- & raftctl wait commit+50; }
ATtest "loses" { cluster_up 1 -f $PWD/store.yaml; (raftctl chaos --faults none | cat) 3>&- & $PWD/lose; }
ATtest "signalled" { drill; kill \$!; }
ATtest "no majority" { drill; raftctl kill n2 n3; }
END
  run -1 as_user "$BATS_ROOT/bin/bats" --tap my.bats
  assert_equal "$(results)" "not ok 1 loses,ok 2 signalled,ok 3 no majority"
  assert_output --regexp 'UNSAFE: .* 1 of [0-9]+ acknowledged writes is lost'
  assert_equal "$(grep -c "undoing the test's faults" <<< "$output")" 1
}

@test "raftctl test awaits a chaos that its command has left running" {
  run -0 as_user "$RAFTCTL_BIN" test 3 --timing fast -- sh -c 'raftctl chaos --faults none --clients 2 & raftctl wait commit+50'
  assert_output --regexp '[1-9][0-9]* kept, 0 lost, 0 unread'
}

@test "raftctl test fails after a chaos that has not passed, although its command ignores that" {
  local script='raftctl chaos --faults none --clients 2 -t 1 & raftctl wait commit+50; raftctl kill all; raftctl down; wait'
  run -11 as_user "$RAFTCTL_BIN" test 3 --timing fast -- sh -c "$script"
  assert_output --regexp 'raftctl chaos [^:]*: (its acknowledged writes could not be read back|it has not passed)'
}

@test "a violation after an edit fails only a test that has not allowed it" {
  printf '%s\n' "run: sh -c 'touch state; echo \$(cat $PWD/says{id}) in term 2; exec sleep 600' {port}" \
    "probe: {file: log, role: '(\\w+) in', term: 'term (\\d+)'}" > recipe.yaml
  write_tests my.bats << END
setup() {
  cluster_home
  echo leader > $PWD/says1 && echo follower > $PWD/says2
  raftctl up 2 -d -f $PWD/recipe.yaml -t 60
  raftctl kill all
  folder=\$(raftctl port n2 --format '{folder}')
  until [[ -s \$folder.ended ]]; do poll_pause; done
  touch "\$folder/new"
}
teardown() { cluster_down; }
swap() { echo follower > $PWD/says1 && echo leader > $PWD/says2 && raftctl start n2 && raftctl wait state n2=leader; }
ATtest "harmless" { raftctl start all; }
ATtest "two leaders" { swap; raftctl down; }
ATtest "allowed" { raftctl allow violation; swap; }
END
  run -1 as_user "$BATS_ROOT/bin/bats" --tap my.bats
  assert_equal "$(results)" "ok 1 harmless,not ok 2 two leaders,ok 3 allowed"
  refute_output --partial UNSAFE
}

@test "the end of a test starts no node that a forced recovery has left behind" {
  write_store
  write_tests my.bats << END
teardown() { cluster_down; }
ATtest "recovers" {
  cluster_up 2 -f $PWD/store.yaml
  raftctl chaos --faults none > $PWD/out 2>&1 3>&- &
  until ((\$(ls $PWD/keys | wc -l) > 40)); do poll_pause; done
  raftctl kill all
  folder=\$(raftctl port n1 --format '{folder}')
  until [[ -s \$folder.ended ]]; do poll_pause; done
  touch "\$folder/peers.json"
  raftctl start n1
  raftctl freeze
}
END
  run -0 as_user "$BATS_ROOT/bin/bats" --tap my.bats
  grep "undoing the test's faults" out
  grep 'but n2 is down' out
}
