#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# Users' programs in virtual time and with a frozen clock. Each runtime relies on other parts of the shim and the tracer.
load "${BATS_TEST_DIRNAME%/soak/arm64}/cli/cli.bash"

setup_file() {
  export OWN=$CHECKOUT/clusters/own GO_RAFT=$BATS_FILE_TMPDIR/go_raft
  go build -o "$GO_RAFT" "$OWN/raft.go"
}

setup() {
  cluster_home
  export RAFTCTL_TIMEOUT=300
  cd "$CLUSTER_HOME" || return
}

teardown() { cluster_down; }

passes_and_repeats() {
  local hash
  run -0 --separate-stderr raftctl sim --nodes 3 --seeds 1..2 --for 900 --json "$@"
  hash=$(json '["hash"]' <<< "$output")
  run -0 --separate-stderr raftctl sim --nodes 3 --seeds 1..2 --for 900 --json "$@"
  assert_equal "$(json '["hash"]' <<< "$output")" "$hash"
}

# The nodes stay frozen for longer than any of their election timeouts.
keeps_its_term_after_a_freeze() {
  local term
  raftctl wait leader
  raftctl put 1 1
  raftctl freeze
  term=$(raftctl status leader -o term)
  run ! raftctl wait new-leader --timeout 12

  raftctl thaw
  raftctl put 1 2
  assert_equal "$(raftctl status -o term | sort -u)" "$term"
}

@test "sim finds the planted mistake, and its story replays" {
  run -10 raftctl sim --for 600 -- python3 "$OWN/find_the_mistake.py"
  run -10 raftctl sim --story find_the_mistake.story -- python3 "$OWN/find_the_mistake.py"
}

@test "a stdio node in Python passes, and repeats its seeds" { passes_and_repeats -- python3 "$OWN/raft.py"; }

@test "a stdio node in Go passes, and repeats its seeds" { passes_and_repeats -- "$GO_RAFT"; }

@test "a socket server in Python passes, and repeats its seeds" {
  passes_and_repeats -- python3 "$OWN/socket_raft.py" '{host}:{port}' '{peers}'
}

@test "etcd passes, and repeats its seeds" { passes_and_repeats --like etcd; }

@test "a frozen stdio node in Go starts no election when it is thawed" {
  cluster_up 3 -- "$GO_RAFT"
  keeps_its_term_after_a_freeze
}

@test "a frozen etcd starts no election when it is thawed" {
  export ETCD_ELECTION_TIMEOUT=5000 ETCD_HEARTBEAT_INTERVAL=500 # The emulator is too slow for the defaults.
  cluster_up 3 --like etcd --timing 5000
  keeps_its_term_after_a_freeze
}
