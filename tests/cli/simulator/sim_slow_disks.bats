#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# The disks of programs in virtual time, when a story makes them slow.
# bats file_tags=simulator
load ../cli.bash
load ../lean.bash

METHODS=(fdatasync O_DSYNC io_getevents eventfd)

setup_file() { use_lean_python; }
setup() {
  use_one_core
  require_processor
  cluster_home
  cd "$CLUSTER_HOME" || return
}
teardown() { cluster_down; }

story() { printf '%s\n' 'nodes 1 T=300ms' 'start all' 'verify' "$@" > s.story; }

# play CODE METHOD [early]
play() {
  local tcp="tcp: '{port}', until: '\\n'"
  cat > r.yaml << END
run: /usr/bin/python3 -BS $CHECKOUT/tests/programs/servers/saver.py {port} ${*:2}
election_timeout_ms: 400
probe: {$tcp, send: "status\n", role: '(leader)'}
put: {$tcp, send: "put {key} {value}\n", ok: '^ok'}
get: {$tcp, send: "get {key}\n", value: '^value (.*)', missing: '^missing'}
END
  run "-$1" raftctl sim --story s.story -f r.yaml
}

# Prints the commands of the last story during which a write of a new key was confirmed.
confirming_commands() {
  awk '!/^\[/ { command = $0 } /answers the write of .* to key 1[0-9]: ok/ { print command }' <<< "$output"
}

@test "sim: a power cut during a slow sync loses only a write that was acknowledged early" {
  story 'disk n1 delay=50ms' 'ask n1 write key=new' 'until answer' 'kill n1 --power' 'verify'
  for method in "${METHODS[@]}"; do
    play 0 "$method"
    play 10 "$method" early
    assert_line --regexp '^  crash: +n1: while (syncing|writing to) log$'
    assert_line --regexp '^  causes: .*acknowledged before it is synced'
    refute_line --regexp '^  causes: .*(follower|old leader)'
  done
}

# commit CODE LOG [late] plays the story on a server with group commit.
commit() {
  local servers=$CHECKOUT/tests/programs/servers
  run "-$1" raftctl sim --story s.story -f "$servers/committer.yaml" -- \
    /usr/bin/python3 -BS "$servers/committer.py" '{port}' "${@:2}"
}

@test "sim: a slow sync covers only what was written before it began" {
  story 'disk n1 50ms' 'ask n1 write key=new' 'run for 20ms' 'ask n1 write key=new' 'run for 40ms' 'kill n1 --power' 'verify'
  for log in append preallocated; do
    commit 0 "$log"
    commit 10 "$log" late
    assert_line --regexp '^UNSAFE.* to key 11 '
  done
}

@test "a short search finds a group commit that counts the writes made during its sync" {
  local servers=$CHECKOUT/tests/programs/servers
  run -10 raftctl sim --seeds 1..8 --shrink 0 -f "$servers/committer.yaml" -- \
    /usr/bin/python3 -BS "$servers/committer.py" '{port}' append late
  assert_line --regexp '^UNSAFE.*acknowledged write is missing'
}

@test "sim: a story that passes names a wait that has timed out, and a T below the recipe's" {
  story 'disk n1 delay=2s' 'ask n1 write key=new' 'until answer' 'kill n1 --power' 'verify'
  play 0 fdatasync
  assert_line --partial 'until answer has timed out'
  assert_line --partial '1 until or elect step did not succeed'
  assert_line --partial 'T=400ms'
}

@test "sim: a crash before a slow sync comes at its end" {
  story 'disk n1 delay=50ms' 'kill n1 --before sync --power' 'ask n1 write key=new' 'run for 49ms' 'expect up n1' \
    'run for 3ms' 'expect down n1' 'verify'
  play 10 fdatasync early
}

@test "sim: a disk takes no time unless the story slows it down" {
  story 'ask n1 write key=new' 'until answer' 'kill n1 --power' 'verify'
  sed -i '1s/$/ disk=50ms/' s.story
  for method in "${METHODS[@]}"; do play 0 "$method" early; done
}

@test "sim: an access to a slow disk lasts until its delay or its fault is over" {
  local write='ask n1 write key=new'
  story 'disk n1 delay=50ms' "$write" 'run for 1ms' 'clock n1 +100ms' 'run for 48ms' 'run for 3ms' heal \
    'disk n1 delay=1m --for 20ms' "$write" 'run for 19ms' 'run for 4ms' \
    'disk n1 delay=1m' "$write" 'run for 20ms' heal 'run for 5ms' \
    'disk n1 hold' "$write" "$write" 'run for 20ms' 'disk n1 finish' 'run for 6ms' 'disk n1 release' 'run for 7ms' \
    'disk n1 30ms' "$write" 'run for 29ms' 'run for 8ms'
  for method in "${METHODS[@]}"; do
    play 0 "$method"
    assert_equal "$(confirming_commands)" "$(printf 'run for %sms\n' 3 4 5 6 7 8)"
  done
}

@test "sim: with --once, only the next access is slow" {
  local write='ask n1 write key=new'
  story 'disk n1 30ms --once' "$write" 'run for 29ms' 'run for 3ms' "$write" 'run for 4ms' \
    'disk n1 30ms' "$write" 'run for 32ms' "$write" 'run for 28ms' 'run for 5ms'
  for method in "${METHODS[@]}"; do
    play 0 "$method"
    assert_equal "$(confirming_commands)" "$(printf 'run for %sms\n' 3 4 32 5)"
  done
}

@test "sim: verify ends every kind of slow disk, also during a sync" {
  story 'disk n1 hold' 'ask n1 write' 'run for 10ms' 'verify all' 'disk n1 10m' 'ask n1 write' 'run for 10ms' 'verify' \
    'disk n1 delay=1m' 'ask n1 write' 'run for 10ms' 'verify'
  play 0 fdatasync
  refute_output --partial warning
}

@test "sim: a stdio node may wait for its disk for longer than it may take to answer init" {
  printf '%s\n' 'nodes 3' 'disk all hold' 'start all' 'run for 15s' 'verify' 'disk followers delay=2s' \
    'ask leader write count=5' 'run for 1s' 'restart follower --power' 'run for 5s' 'verify all' > s.story
  run -0 raftctl sim --story s.story -- /usr/bin/python3 -S "$CHECKOUT/tests/programs/own/storage.py" sqlite-full
  assert_line --partial 'crashes while syncing'
}
