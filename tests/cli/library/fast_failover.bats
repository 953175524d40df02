#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# up --fast-failover with real ports. The stories fast_failover*.story have the timing of the election.
# bats file_tags=library
load ../cli.bash

teardown() { cluster_down; }

# replaces_killed_leader TRANSPORT
replaces_killed_leader() {
  cluster_up 3 --fast-failover --transport "$1" --timing 4000/50 # No stall is as long as this timeout.
  raftctl wait converged
  old=$(leader)
  raftctl kill "$old"
  raftctl wait event "early election: the port of leader $old is closed" --after 0
  raftctl put key value
  raftctl start "$old"
  raftctl wait converged
}

@test "fast failover: over UDP a killed leader causes an early election, and the report says why" {
  replaces_killed_leader udp
  raftctl report "$BATS_TEST_TMPDIR/report.html"
  grep -q "it had found the port of $old closed" "$BATS_TEST_TMPDIR/report.html"
}

@test "fast failover: over TCP a killed leader causes an early election" {
  replaces_killed_leader tcp
}

@test "fast failover: it needs pre-vote, raftctl's own nodes and a cluster that does not run" {
  cluster_up 1
  run -2 raftctl -c other up 1 -d --fast-failover --paper
  assert_output --partial "needs pre_vote"
  run -2 raftctl -c other up 1 -d --fast-failover -- cat
  assert_output --partial "only built-in nodes"
  run -2 raftctl up -d --fast-failover
  assert_output --partial "raftctl -c default down"
  refute_output --partial "fresh"
  raftctl put key value
  raftctl down
  raftctl up -d --fast-failover
  assert_equal "$(raftctl get key)" value
  raftctl up -d --fast-failover
  raftctl down
  echo 'fast_failover: false' > "$BATS_TEST_TMPDIR/off.yaml"
  raftctl up -d -c default -f "$BATS_TEST_TMPDIR/off.yaml"
  run -2 raftctl up -d --fast-failover
}

@test "fast failover: seeds hold, and a choice log keeps the option" {
  cd "$BATS_TEST_TMPDIR"
  raftctl sim --seeds 1..10 --time 10 --fast-failover
  run -0 raftctl sim --seed 1 --time 10 --fast-failover --choices log
  hash=${output##*hash }
  grep -q '^note .* fastfailover=on' log
  run -0 raftctl sim --replay log
  assert_output --partial "hash $hash"
}
