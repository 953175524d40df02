#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# A recipe's rules applied and digest, its steps snapshot and transfer, and probes beside decoded traffic.
# The server is servers/replicas.py.
# bats file_tags=programs
load ../cli.bash
load ../lean.bash

STATE='applied: .applied, digest: .digest'
ROLES='role: .role, term: .term'

setup_file() { use_lean_python; }
setup() {
  cluster_home
  cd "$BATS_TEST_TMPDIR" || return 1
  cp "$CHECKOUT/clusters/own/socket_raft.py" "$CHECKOUT/tests/programs/servers/replicas.py" .
}
teardown() { cluster_down; }

# recipe RULES [FLAW]
recipe() {
  local tcp="tcp: '{port2}', until: '\\n'"
  cat > r.yaml << END
run: /usr/bin/python3 -BS $PWD/replicas.py {host}:{port} {port2} {peers} ${2-}
udp: true
probe: {$tcp, send: "status\n", $1}
put: {$tcp, send: "put {key} {value}\n", ok: '^ok', refused: '^refused'}
get: {$tcp, send: "get {key}\n", value: '^ok (.*)', missing: '^missing', refused: '^refused'}
snapshot: {$tcp, send: "snapshot\n", ok: '^ok'}
transfer: {$tcp, send: "transfer {to.host}:{to.port}\n", ok: '^ok'}
reads: linearizable
END
}

story() {
  require_virtual_time
  printf '%s\n' 'nodes 3 T=300ms beat=50ms' 'start all' "$@" > s.story
}

# play CODE RULES [FLAW]
play() {
  recipe "$2" "${3-}"
  run "-$1" raftctl sim --story s.story -f r.yaml
}

@test "sim: the applied index of a probe must catch up" {
  story 'verify all' 'restart follower' 'run for 1s' 'verify all'
  for rules in 'applied: .applied' "$ROLES, applied: .applied"; do
    play 0 "$rules"
    refute_output --partial 'cannot check that the nodes catch up'
    play 12 "$rules" stuck
    assert_output --regexp 'does not catch up.*applied up to entry 0'
    assert_output --partial 'does not apply committed entries'
  done

  # An index that no response shows is unknown, not 0.
  play 0 "$ROLES, applied: '\"leader\".*\"applied\": (\\d+)'" stuck
  assert_output --partial 'cannot check that the nodes catch up'
}

@test "sim: a node that has shut down its Raft is called neither a follower nor a leader" {
  story 'verify' 'elect n1' 'heal' 'verify all' 'snapshot n2' 'run for 50ms' 'verify all'
  play 12 "$ROLES, $STATE" fragile
  assert_output --partial 'n2 does not catch up'
  assert_output --partial 'has shut down its Raft'
  refute_output --partial 'a follower does not apply'

  story 'verify' 'elect n1' 'heal' 'verify all' 'snapshot n1' 'snapshot n2' 'run for 50ms' 'verify'
  play 12 "$ROLES, $STATE" fragile
  assert_output --partial 'and no leader is seen'
  assert_output --partial 'has shut down its Raft'
  refute_output --partial 'last sent append_entries'
}

@test "sim: an interrupted bootstrap is a cause only after an early crash" {
  for nodes in all n1,n2; do
    story "restart $nodes --before sync" 'run for 100ms' 'verify'
    play 12 "$ROLES" halfmade
    assert_output --partial "a crash has interrupted a node's first start"
  done

  # etcd connects to its peers before it has stored its members.
  story 'restart all --before sync' 'run for 100ms' 'verify'
  play 12 "$ROLES" greeting
  assert_output --partial "a crash has interrupted a node's first start"

  story 'verify all' 'restart all' 'verify all' 'snapshot n1' 'snapshot n2' 'snapshot n3' 'run for 50ms' 'verify'
  play 0 "$ROLES" halfmade
  play 12 "$STATE" fragile
  assert_output --partial 'a deadlock'
  refute_output --partial 'first start'
}

@test "sim: digests reveal a snapshot that omits data" {
  story 'verify' 'elect n1' 'heal' 'ask n1 write key=2' 'verify all' 'snapshot n2' 'run for 50ms' 'restart n2' 'verify all'
  for rules in "$STATE" "$ROLES, $STATE"; do
    play 0 "$rules"
    assert_line --partial 'n2 completes the snapshot step'
    play 10 "$rules" forgetful
    assert_output --regexp 'n2.* different states at applied index'
    assert_output --partial 'does not read applied and digest at once'
  done
}

@test "sim: a pair that was read only once is not compared" {
  story 'verify all' 'run for 3s' 'verify all'
  play 0 "$STATE" torn
}

@test "sim: a story transfers the leadership, and a node that is down gets no step" {
  story 'verify' 'elect n1' 'heal' 'verify all' 'transfer n1 n3' 'run for 200ms' 'expect leader=n3' \
    'transfer n2 n1' 'run for 20ms' 'kill n2' 'snapshot n2' 'transfer n2 n1' 'verify all'
  play 0 "$STATE"
  assert_line --regexp 'n2 fails the transfer step: .*refused'

  sed -i '/^transfer/d' r.yaml
  run -1 raftctl sim --story s.story -f r.yaml
  assert_output --partial 'no transfer step'
}

@test "sim: the traffic is checked although a probe reads the roles" {
  story 'verify' 'elect n1' 'partition isolate n3' 'ask n1 write' 'run for 200ms' 'kill n1' 'partition n2,n3' \
    'clock n3 +700ms' 'run for 20ms'
  play 0 "$ROLES"
  play 10 "$ROLES" gullible
  assert_output --partial 'with 1 vote'
  refute_output --partial "recipe's probe"
}

@test "sim: until sees the messages of a server with a probe, except in a story that was saved without them" {
  story 'verify' 'elect n1' 'heal' 'run for 200ms' 'partition n1,n2' 'ask n1 write' 'until confirm' 'kill sender'
  play 0 "$ROLES"
  assert_line --regexp 'n2 .*(killed|crash)'

  sed -i '1s/$/ tries=1/' s.story
  play 0 "$ROLES"
  assert_line --regexp 'n1 .*(killed|crash)'
  refute_line --regexp 'n2 .*(killed|crash)'
}

@test "sim: with a probe, the traffic does not accuse a leader whose peers are no voters" {
  story 'verify all'
  play 0 "$ROLES" founder
}

until_true() { until "$@" > /dev/null 2>&1; do poll_pause; done; }
has_check() { raftctl check --json | grep -qE "\"state_machine_safety\"[^}]*\"$1\""; }

@test "check compares the digests, while the roles come from the traffic" {
  require_pidfd_getfd
  recipe "$STATE" drifting
  cluster_up 3 -f r.yaml
  until_true raftctl put a 1
  until_true has_check held
  wait_for converged

  until_true raftctl put drift 1
  until_true has_check broken
  run -10 raftctl check
  assert_output --regexp 'different states at applied index'
  assert_output --partial 'read twice'
}

@test "the end of a test waits for the digests of its last write" {
  recipe "$ROLES, $STATE" drifting
  run -10 raftctl test 3 -f r.yaml -- raftctl put drift 1
  assert_output --partial 'different states at applied index'
  run -0 raftctl test 3 -f r.yaml -- raftctl put a 1
  refute_output --partial 'not compared'
}

@test "check says that it cannot compare digests while a client writes" {
  recipe "$ROLES, $STATE"
  cluster_up 3 -f r.yaml
  until_true raftctl put a 1
  until_true has_check held

  "$RAFTCTL_BIN" load -q --rate 20 3>&- &
  local load=$!
  wait_for commit+5
  until_true lacks_digests
  kill "$load"
  wait "$load" || true
  until_true has_check held
}

lacks_digests() { raftctl check | grep 'state_machine_safety.*not compared.*while a client writes'; }

is_elected_alone() {
  raftctl transfer --timeout 3s
  raftctl check | grep 'with 1 vote'
}

@test "check reads the traffic although a probe reads the roles" {
  require_pidfd_getfd
  recipe "$ROLES" hasty
  cluster_up 3 -f r.yaml
  until_true raftctl put hurry 1
  until_true is_elected_alone
}

@test "snapshot and transfer run the steps of the recipe" {
  recipe "$ROLES, $STATE" forgetful
  cluster_up 3 -f r.yaml
  until_true raftctl put a 1
  until_true raftctl transfer n1 --timeout 5s
  until_true raftctl transfer n2 --timeout 5s
  until_true raftctl put b 1
  until_true has_check held

  run -2 raftctl snapshot n2 --keep 1
  run -0 raftctl snapshot n2
  raftctl restart n2
  until_true has_check broken
}

@test "snapshot and transfer say what the recipe lacks, and quote a failure" {
  recipe "$ROLES"
  sed -i -e '/^snapshot/s/ok: .*}/ok: never}/' -e '/^transfer/d' r.yaml
  cluster_up 3 -f r.yaml
  wait_for leader
  run -2 raftctl transfer
  assert_output --partial 'no transfer step'
  run -1 raftctl snapshot n1
  assert_output --regexp 'snapshot step failed: .*ok'
}

@test "chaos transfers the leadership, restores a snapshot and compares the replicas" {
  recipe "$ROLES, $STATE"
  sed -i '/^get/d' r.yaml # Without reads, only the digests show the loss.
  cluster_up 3 -f r.yaml
  until_true raftctl put a 1
  run -0 raftctl chaos --for 100ms --faults crash
  assert_line --regexp ' s  transfer'
  assert_line --regexp ' s  snapshot n'
  raftctl down --wipe --yes

  sed -i '/^run/s/$/ forgetful/' r.yaml
  cluster_up 3 -f r.yaml
  until_true raftctl put a 1
  run -10 raftctl chaos --for 100ms --faults crash
  assert_output --partial 'different states at applied index'
}
