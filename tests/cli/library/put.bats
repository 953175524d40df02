#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# bats file_tags=library,quick
load ../cli.bash

setup() { cluster_home; }
teardown() { cluster_down; }

@test "put writes a value and says where" {
  cluster_up 3
  run -0 raftctl put colour blue
  assert_output --regexp '^ok  n[1-3] index [0-9]+ term [0-9]+  seq [0-9]+$'
  assert_equal "$(raftctl get colour)" blue
  run -0 raftctl put colour red --json
  assert_equal "$(json '["status"]' <<< "$output")" ok
}

@test "put - reads the value from stdin, any bytes up to the bound" {
  cluster_up 3
  printf 'two\nlines' | raftctl put text -
  assert_equal "$(raftctl get text)" "two
lines"
  head -c 1048576 /dev/urandom > "$RAFTCTL_HOME/big"
  raftctl put big - < "$RAFTCTL_HOME/big"
  raftctl get big | head -c 1048576 | cmp - "$RAFTCTL_HOME/big"
  raftctl wait converged
  run -0 raftctl log n1
  assert_output --partial "put big"
  await_stored
  raftctl stop n1
  run -0 raftctl log n1
  assert_output --partial "put big"
}

@test "put takes an empty value and awkward words" {
  cluster_up 1
  run -0 raftctl put empty ''
  assert_equal "$(raftctl get empty)" ""
  run -0 raftctl put -- -key -value
  assert_equal "$(raftctl get -- -key)" -value
  run -0 raftctl put number -5
  assert_equal "$(raftctl get number)" -5
}

@test "put beyond the bounds is usage, and nothing is sent" {
  cluster_up 1
  run -2 raftctl put '' value
  run -2 raftctl put "$(printf 'k%.0s' {1..513})" value
  assert_output --partial "is too long"
  head -c 1048577 /dev/zero | tr '\0' x > "$RAFTCTL_HOME/big"
  run -2 raftctl put key - < "$RAFTCTL_HOME/big"
  run -2 raftctl put key
  run -2 raftctl put key two words
  run -2 raftctl put key value --timeout soon
}

@test "put without a quorum: 6 or 7, never 0" {
  cluster_up 3 --timing wan # The roles outlast a stall.
  raftctl kill followers
  run raftctl put key value --timeout 2
  [[ $status -eq 6 || $status -eq 7 ]]
  assert_output --partial "a quorum is 2"
  assert_output --partial "raftctl start down"
}

@test "put that no node can have taken: 6" {
  cluster_up 3
  wait_for 'commit>=1' # Otherwise the client sends only a hello.
  raftctl kill n1
  run -6 raftctl put key value --at n1
  raftctl kill up
  run -6 raftctl put key value --timeout 0.1
  assert_output --partial "not done"
  run -6 raftctl put key - --timeout 0.1 < <(head -c 100000 /dev/zero)
}

@test "put --at a follower is refused there" {
  cluster_up 3 --timing wan # The roles outlast a stall.
  node=$(raftctl status followers -o id | head -n 1)
  run -6 raftctl put key value --at "$node" --timeout 2
  assert_line --regexp "^  n[1-3] is the leader, and only the leader accepts commands; use --via $node to follow the redirect$"
  raftctl put key value --via "$node"
  run -4 raftctl put key value --at n9
}

@test "put follows a leader that moved" {
  cluster_up 3
  must_put a 1
  kill_leader
  run -0 raftctl put a 2
  assert_equal "$(raftctl get a)" 2
}

@test "put into a stopped or unknown cluster" {
  cluster_up 1
  run -4 raftctl -c nosuch put key value
  raftctl down
  run -3 raftctl put key value
}
