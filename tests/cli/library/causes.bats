#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# A failed start names its cause, and the commands that the message names help.
# bats file_tags=library,needs:ip

load ../cli.bash

setup() { cluster_home; }

teardown() {
  [[ -z ${taker:-} ]] || kill "$taker"
  cluster_down
}

# take_port TYPE PORT..: another program binds them on 127.0.0.1; TYPE is DGRAM or STREAM.
take_port() {
  mkfifo "$CLUSTER_HOME/taken"
  python3 -c '
import socket, sys, time
taken = []
for port in sys.argv[3:]:
    taken.append(socket.socket(socket.AF_INET, getattr(socket, "SOCK_" + sys.argv[2])))
    taken[-1].bind(("127.0.0.1", int(port)))
    if sys.argv[2] == "STREAM":
        taken[-1].listen()
open(sys.argv[1], "w").close()
time.sleep(1000)' "$CLUSTER_HOME/taken" "$@" 3>&- &
  taker=$!
  cat "$CLUSTER_HOME/taken"
}

# Runs the two commands that the last output names.
follow_the_advice() {
  [[ $output =~ raftctl\ (-c\ [a-z]+\ down),\ then\ raftctl\ (-c\ [a-z]+\ up\ --base-port\ [0-9]+) ]]
  local -a down up
  read -ra down <<< "${BASH_REMATCH[1]}"
  read -ra up <<< "${BASH_REMATCH[2]}"
  raftctl "${down[@]}"
  run raftctl "${up[@]}" -d
  if [[ $output == *"choose a different --base-port"* ]]; then # Another test has taken these ports meanwhile.
    run -1 raftctl up -d
    follow_the_advice
  fi
  assert_success
}

@test "a single node whose port is taken gets another one and keeps its data" {
  cluster_up 1 --timing fast
  must_put colour green
  port=$(raftctl status -o udp)
  raftctl down
  take_port DGRAM "${port#*:}"
  run -1 raftctl up -d
  assert_output --partial "another program has its UDP port $port"
  refute_output --partial "--fresh"
  follow_the_advice
  assert_equal "$(raftctl get colour)" green
}

@test "an up that times out says why a node did not start" {
  cluster_up 3
  await_stored
  port=$(raftctl status n3 -o udp)
  raftctl down
  take_port DGRAM "${port#*:}"
  # Nodes on copied directories wait for every member.
  data=$(raftctl path)
  mv "$data" "$RAFTCTL_HOME/original"
  cp -a "$RAFTCTL_HOME/original" "$data"
  run ! raftctl up -d -t 1
  assert_output --partial "n3 did not start: another program has its UDP port $port"
}

@test "a cluster moves to other ports when one for HTTP is taken" {
  cluster_up 3 --timing fast
  must_put colour green
  port=$(raftctl port n2)
  raftctl down
  take_port STREAM "${port##*:}"
  run -1 raftctl up -d
  assert_output --partial "n2 did not start: another program has its HTTP port $port"
  follow_the_advice
  wait_for converged
  assert_equal "$(raftctl get colour)" green
  run -2 raftctl up -d --base-port 23456
  assert_output --partial "is running with base port"
}

@test "a cluster moves to one base port when several of its ports are taken" {
  cluster_up 3 --timing fast
  must_put colour green
  ports=$(raftctl status n1,n3 -o udp | sed 's/.*://')
  raftctl down
  # shellcheck disable=SC2086 # two ports
  take_port DGRAM $ports
  run -1 raftctl up -d
  assert_output --partial "n1 did not start: another program has its UDP port"
  assert_output --partial "n3 did not start: another program has its UDP port"
  assert_equal "$(grep -o 'base-port [0-9]*' <<< "$output" | wc -l)" 1
  follow_the_advice
  wait_for converged
  assert_equal "$(raftctl get colour)" green
}

@test "a node with an older copy of its data names member replace and no port" {
  cluster_up 3 --timing wan
  node=$(raftctl status followers -o id | head -n 1)
  data=$CLUSTER_HOME/data/default/$node
  raftctl stop "$node"
  cp -a "$data" "$CLUSTER_HOME/copy"
  raftctl start "$node"
  must_put colour green
  await_stored
  raftctl stop "$node"
  rm -r "$data"
  mv "$CLUSTER_HOME/copy" "$data"
  run -1 raftctl start "$node"
  assert_output --partial "$node has forgotten what it promised"
  assert_output --partial "raftctl member replace $node"
  refute_output --partial "port"
  run -0 raftctl status
  assert_line --regexp "^$node cannot use its data.*: raftctl member replace $node$"
  run -0 raftctl member replace "$node"
  assert_equal "$(raftctl get colour)" green
}

@test "a node whose program is missing names the file" {
  mkdir "$CLUSTER_HOME/bin"
  cp "${RAFTCTL_BIN%/*}"/raft{ctl,node} "$CLUSTER_HOME/bin"
  RAFTCTL_BIN=$CLUSTER_HOME/bin/raftctl
  cluster_up 3 --timing fast
  raftctl stop n1
  mv "$CLUSTER_HOME/bin/raftnode" "$CLUSTER_HOME/bin/elsewhere"
  for command in "start n1" "restart n1" "member add"; do
    # shellcheck disable=SC2086
    run -1 raftctl $command
    assert_output --partial "cannot run $CLUSTER_HOME/bin/raftnode: No such file or directory"
  done
  raftctl down
  run -1 raftctl up -d
  assert_output --partial "cannot run $CLUSTER_HOME/bin/raftnode: No such file or directory"
  mv "$CLUSTER_HOME/bin/elsewhere" "$CLUSTER_HOME/bin/raftnode"
  run -0 raftctl up -d
}

# Runs a command for which a system call, given by its number, is not there.
without_call() {
  python3 -c '
import ctypes, os, struct, sys
steps = [(0x20, 0, 0, 0), (0x15, 0, 1, int(sys.argv[1])), (6, 0, 0, 0x50026), (6, 0, 0, 0x7fff0000)]
program = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *step) for step in steps))
filter = ctypes.create_string_buffer(struct.pack("HxxxxxxQ", len(steps), ctypes.addressof(program)))
libc = ctypes.CDLL(None, use_errno=True)
PR_SET_NO_NEW_PRIVS, PR_SET_SECCOMP, SECCOMP_MODE_FILTER = 38, 22, 2
assert libc.prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0
assert libc.prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, filter, 0, 0) == 0
os.execv(sys.argv[2], sys.argv[2:])' "$@"
}

@test "a cluster starts where the kernel has no close_range" {
  run -0 without_call 436 "$RAFTCTL_BIN" up 1 -d --timing fast
  assert_equal "$(raftctl status -o process)" up
}

@test "a kernel without pidfd_open is named" {
  run -1 without_call 434 "$RAFTCTL_BIN" up 1 -d --timing fast
  assert_output --partial "pidfd_open needs Linux 5.4"
}

@test "a node with damaged data names member replace and no port" {
  cluster_up 3 --timing wan
  node=$(raftctl status followers -o id | head -n 1)
  raftctl stop "$node"
  dd if=/dev/urandom of="$CLUSTER_HOME/data/default/$node/data.mdb" bs=4096 count=4 conv=notrunc
  run -1 raftctl start "$node"
  assert_output --partial "raftctl member replace $node"
  refute_output --partial "port"
  run -0 raftctl member replace "$node"
}

# Writes until the journal of a node has a third frame, then kills the node and changes a byte of the
# second one: the disk has lost a write that the node had acknowledged.
lose_a_write() {
  journal=$CLUSTER_HOME/data/default/$1/journal
  until [[ -s $journal && $(tail -c +8193 "$journal" | head -c 4096 | tr -d '\0' | wc -c) -gt 0 ]]; do
    raftctl -q put key "$((++count))"
  done
  wait_for converged
  raftctl kill "$1"
  printf '\xff' | dd of="$journal" bs=1 seek=$((4096 + 60)) conv=notrunc status=none
}

@test "a node whose disk has lost a write gets it again from the present leader" {
  cluster_up 3 --timing wan
  node=$(raftctl status followers -o id | head -n 1)
  lose_a_write "$node"
  run -0 raftctl start "$node"
  wait_for converged
  assert_equal "$(raftctl get key)" "$count"
  run -0 raftctl events
  assert_output --regexp "$node +trace +entries are lost: .* -> the leader must send them"
  assert_output --regexp "$node +trace +lost entries received: .* -> the node may campaign again"
  run -0 raftctl check
}

@test "a node whose disk has lost a write votes for one that has it" {
  cluster_up 3 --timing fast
  lose_a_write n2
  raftctl stop all
  run -0 raftctl start n2
  run -1 raftctl campaign n2
  assert_output --partial "its disk has lost entries, which the leader must send first"
  raftctl kill n2
  run -0 raftctl start n2
  assert_equal "$(raftctl status n2 -o substate)" repairing
  run -0 raftctl start n3
  wait_for leader=n3
  assert_equal "$(raftctl get key)" "$count"
  raftctl start n1
  wait_for converged
  assert_equal "$(raftctl get key)" "$count"
  run -0 raftctl check
  raftctl stop n1
  raftctl put key last
  assert_equal "$(raftctl get key)" last
}

@test "a node without others keeps its damaged files as they are" {
  cluster_up 1 --timing fast
  lose_a_write n1
  before=$(cd "$CLUSTER_HOME/data/default/n1" && sha256sum data.mdb journal)
  run -1 raftctl start n1
  assert_output --partial "journal to data.mdb: stored data is damaged"
  assert_output --partial "no other node has a copy"
  assert_equal "$(cd "$CLUSTER_HOME/data/default/n1" && sha256sum data.mdb journal)" "$before"
}

@test "nodes whose system refuses to send say why" {
  unshare -rn true || skip "no rights to make a network namespace"
  export -f poll_pause
  run -0 unshare -rn bash -euc '
    "$RAFTCTL_BIN" up 3 -d --timing fast -t 0.5 || [[ $? == 124 ]]
    until "$RAFTCTL_BIN" status 2>&1 | grep "n1, n2, n3: no message leaves"; do poll_pause; done
    "$RAFTCTL_BIN" events
    ip link set lo up
    "$RAFTCTL_BIN" wait leader
    "$RAFTCTL_BIN" down'
  assert_output --partial "no message leaves: Network is unreachable"
  assert_output --partial "ip link set lo up"
}

@test "a node that gets no thread says so" {
  require_preload
  cat > "$CLUSTER_HOME/threads.c" << 'END'
#include <errno.h>
int pthread_create(void) { return EAGAIN; }
END
  cc -w -shared -fPIC -o "$CLUSTER_HOME/threads.so" "$CLUSTER_HOME/threads.c"
  # The sanitizers of the tests would like to be the first library.
  ASAN_OPTIONS=${ASAN_OPTIONS:-}:verify_asan_link_order=0 LD_PRELOAD=$CLUSTER_HOME/threads.so run -1 raftctl up 1 -d
  assert_output --partial "n1 did not start: cannot start a thread: Resource temporarily unavailable (ulimit -u"
  run -1 raftctl status
  assert_output --partial "n1: cannot start a thread"
}
