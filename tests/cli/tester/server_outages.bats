#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# A server's outages, as `load` and `chaos` see them. `bin/soak server_outages` compares their times with a stopwatch.
# bats file_tags=tester,needs:etcd

load ../cli.bash

setup() { cluster_home; }
teardown() {
  raftctl kill all &> /dev/null || true # A leader that is stopped alone waits 7 s for a successor.
  cluster_down
}

# Starts a load, and returns when its first acknowledgement is recorded. Sets `writer` and `begun`.
start_load() {
  begun=$(seq_of rate 1)
  "$RAFTCTL_BIN" load --rate 20 &> /dev/null 3>&- &
  writer=$!
  wait_for 'event cluster writes are acknowledged' --after "$begun"
}

@test "a bound holds only for the faults that load has seen, and an isolated leader does not hold it up" {
  require_pidfd_getfd
  cluster_up 3 --like etcd
  run -11 raftctl assert 'outage<10m'
  assert_output --partial 'raftctl load'

  start_load
  seq=$(seq_of partition isolate leader)
  wait_for 'event cluster writes are acknowledged' --after "$seq"
  wait_for new-leader
  raftctl assert 'outage<10m' --after "$begun"
  run -1 raftctl assert 'outage<300ms' --after "$begun"
  assert_output --partial 'was cut off'

  # The fault outlasts the load.
  seq=$(seq_of rate 1)
  kill -9 "$writer"
  wait_for 'event cluster no client is writing' --after "$seq"
  run -11 raftctl assert 'outage<10m' --after "$begun"
}

@test "chaos measures outages too" {
  cluster_up 1 --like etcd
  seq=$(seq_of rate 1)
  raftctl chaos --faults none --for 1s
  raftctl assert 'outage<10m' --after "$seq"
}
