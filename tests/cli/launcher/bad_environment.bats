#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# Full disks, taken ports, long paths, foreign data and damaged datagrams.
# bats file_tags=launcher

load ../cli.bash

setup() { cluster_home; }
teardown() { cluster_down; }

@test "up 1 and up 2 work" {
  raftctl up 1 -d --timing fast
  raftctl put a 1
  run raftctl get a
  assert_output 1
  raftctl -c two up 2 -d --timing fast
  raftctl -c two put a 2
  run raftctl -c two get a
  assert_output 2
}

@test "up names a base port that is taken and the way out" {
  raftctl up 1 -d --timing fast
  port=$(raftctl status --json | grep -o '"udp": *"127.0.0.1:[0-9]*' | grep -o '[0-9]*$')
  run raftctl -c other up 3 -d --base-port "$port"
  assert_failure
  assert_output --partial "$port"
  assert_output --partial "base-port"
  run raftctl -c other status
  assert_failure 4
}

@test "no other program gets the port of a killed node" {
  raftctl up 3 -d --timing fast
  port=$(raftctl status n1 --json | grep -o '"udp": *"127.0.0.1:[0-9]*' | head -n 1 | grep -o '[0-9]*$')
  raftctl kill n1
  run raftctl -c thief up 1 -d --timing fast --base-port "$port"
  assert_failure
  assert_output --partial "$port"
  raftctl start n1
  raftctl wait converged
}

@test "start names a port that was taken while node and supervisor were down" {
  raftctl up 3 -d --timing fast
  port=$(raftctl status n1 --json | grep -o '"udp": *"127.0.0.1:[0-9]*' | head -n 1 | grep -o '[0-9]*$')
  slay "$(supervisor_pid)" "$(node_pid n1)"
  raftctl -c thief up 1 -d --timing fast --base-port "$port"
  run raftctl start n1
  assert_failure
  assert_output --partial "$port"
  raftctl -c thief down
  raftctl start n1
  raftctl wait converged
}

@test "the data of another cluster is refused with its name" {
  raftctl up 3 -d --timing fast
  raftctl -c other up 1 -d --timing fast
  raftctl kill n1
  raftctl -c other down
  rm -rf "$RAFTCTL_HOME/data/default/n1"
  cp -r "$RAFTCTL_HOME/data/other/n1" "$RAFTCTL_HOME/data/default/n1"
  run raftctl start n1
  assert_failure
  assert_output --partial "belongs to node n1 of cluster"
  raftctl put a 1
}

@test "random, truncated and foreign datagrams do not disturb a cluster" {
  raftctl up 3 -d --timing wan # A slow node must not end the leader.
  before=$(raftctl status leader -o id,term)
  # shellcheck disable=SC2046 # one word for each node
  python3 - $(raftctl status -o udp) << 'PYTHON'
import random, socket, sys
random.seed(1)
sender = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
for i in range(1, 61):
    for host, port in (address.split(":") for address in sys.argv[1:]):
        for data in random.randbytes(i * 7), b"RFT1\1\3\0\0" + random.randbytes(40 + i), b"RFT1":
            sender.sendto(data, (host, int(port)))
PYTHON
  raftctl put key value
  run raftctl get key
  assert_output value
  assert_equal "$(raftctl status leader -o id,term)" "$before"
  until raftctl inspect n1 | grep -E '^dropped\.magic +[1-9]'; do poll_pause; done
}

@test "a read-only home: up names what it cannot write" {
  require_tmpfs
  run unshare -rm bash -c '
    mkdir -p "$RAFTCTL_HOME" && mount -t tmpfs -o ro tmpfs "$RAFTCTL_HOME" || exit 77
    exec "$0" up 3 -d' "$RAFTCTL_BIN"
  assert_failure
  assert_output --partial "Read-only file system"
}

@test "a full home: up reports that no space is left" {
  require_tmpfs
  run unshare -rm bash -c '
    mount -t tmpfs -o size=16k tmpfs "$RAFTCTL_HOME" || exit 77
    dd if=/dev/zero of="$RAFTCTL_HOME/ballast" bs=4k count=16 2> /dev/null
    exec "$0" up 3 -d --timeout 10' "$RAFTCTL_BIN"
  assert_failure
  assert_output --partial "No space left"
}

@test "a home that fills up while the cluster runs: writes are refused until there is space" {
  require_tmpfs
  run unshare -rm bash -c '
    mount -t tmpfs -o size=40m tmpfs "$RAFTCTL_HOME" || exit 77
    set -e
    "$0" up 3 -d --timing fast
    "$0" put before 1
    dd if=/dev/zero of="$RAFTCTL_HOME/ballast" bs=4k 2> /dev/null || true
    for i in $(seq 1 400); do
      head -c 20000 /dev/zero | tr "\0" x | "$0" put "key$i" - 2> /dev/null || break
    done
    "$0" wait "substate all=disk_full | event .*disk_full" --timeout 10
    rm "$RAFTCTL_HOME/ballast"
    "$0" wait "converged" --timeout 20
    for try in 1 2 3 4 5 6 7 8; do
      "$0" put after 2 2> /dev/null && break
      "$0" wait "event .*" --timeout 1 || true
    done
    test "$("$0" get before)" = 1
    test "$("$0" get after)" = 2
    "$0" down' "$RAFTCTL_BIN"
  assert_success
}

@test "a home with a path that is too long for sockets works" {
  long=$(printf 'x%.0s' $(seq 1 60))
  base=$RAFTCTL_HOME
  export RAFTCTL_HOME=$base/$long/$long
  raftctl up 3 -d --timing fast
  raftctl put a 1
  run raftctl log n1
  assert_success
  raftctl down
  export RAFTCTL_HOME=$base
}

@test "nine nodes, and three clusters at the same time" {
  raftctl up 9 -d
  raftctl -c b up 3 -d
  raftctl -c c up 3 -d
  raftctl put a 1
  raftctl -c b put a 2
  raftctl -c c put a 3
  assert_equal "$(raftctl get a)$(raftctl -c b get a)$(raftctl -c c get a)" 123
}
