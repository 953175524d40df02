#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# Servers without a probe, whose state is read from their traffic.
# bats file_tags=programs,needs:jq
load ../cli.bash

setup() {
  cluster_home
  cd "$CHECKOUT" || return
}
teardown() { raftctl down --all --wipe --yes; }

# up_variant VARIANT [OPTION..]: see servers/variants.py.
up_variant() {
  raftctl up 3 -d "${@:2}" -- python3 -S tests/programs/servers/variants.py "$1" '{host}:{port}' '{peers}'
  require_pidfd_getfd
}

# await_text TEXT COMMAND..: repeats the command until it prints the text.
await_text() {
  until [[ $(raftctl "${@:2}" 2>&1) == *"$1"* ]]; do poll_pause; done
}

@test "traffic: a leader that is cut off is no target, and its new connections are read" {
  raftctl up 3 -d --each '{port}' -- python3 tests/programs/servers/http_raft.py '{id}' '{all}'
  require_pidfd_getfd
  wait_for 'leader & commit>=1'
  await_text 'roles, terms and commit indexes are read from the traffic (JSON over HTTP)' up -d
  old=$(leader)
  raftctl partition "$old"
  wait_for "leader!=$old"
  raftctl restart "$old"
  wait_for "state $old=candidate"
  raftctl heal
  wait_for converged
  raftctl check
}

@test "traffic: two leaders of a term are quoted" {
  up_variant two-leaders --frozen
  raftctl partition isolate all
  raftctl continue
  await_text 'both lead term 1' check
  run -10 raftctl check
  assert_equal "$(grep -c 'n. to n.: {type: "append_entries", .* term: 1,' <<< "$output")" 2
}

@test "traffic: check and chaos print a violation that is in doubt, and the option that settles it" {
  up_variant routed --frozen
  raftctl partition isolate all
  raftctl continue
  await_text DOUBT check
  run raftctl check
  assert_line --regexp '^DOUBT: election_safety: .* --fields ignore=route$'
  [[ $status != 10 ]]
  { raftctl check --json || true; } | jq -e '.checks[0].doubt | contains("ignore=route")'

  raftctl heal
  run raftctl chaos --for 1 --faults pause --seed 1
  assert_line --regexp '^DOUBT: election_safety: .* --fields ignore=route$'
  [[ $status != 0 && $status != 10 ]]

  # The doubt fails a test, even after its run has ended.
  raftctl down
  RAFTCTL_TEST_ARTIFACTS=$BATS_TEST_TMPDIR run raftctl review end
  assert_failure 11
  assert_line --partial 'warning: cluster default is in DOUBT'
}

@test "traffic: no leader is shown until setup has succeeded" {
  cat > "$BATS_TEST_TMPDIR/recipe.yaml" << END
run: python3 -S $CHECKOUT/clusters/own/socket_raft.py {host}:{port} {peers}
setup: {command: 'cat $BATS_TEST_TMPDIR/done', ok: '^ready'}
END
  raftctl up 3 -d -c default -t 1 -f "$BATS_TEST_TMPDIR/recipe.yaml" || true
  require_pidfd_getfd
  await_text 'became leader' logs
  await_text 'setup step 1 is unfinished' status
  run ! raftctl assert leader

  echo ready > "$BATS_TEST_TMPDIR/done"
  wait_for leader
}

@test "traffic: a leader whose votes were refused is quoted, with the cause" {
  up_variant refusals
  await_text 'with 1 vote, its own included' check
  run -10 raftctl check
  assert_line --regexp '^    n. to n.: .*vote_granted: false'
  assert_line --partial 'the candidate counts refusals'
  [[ $(raftctl events) != *'votes were not read'* ]]
}

@test "traffic: a leader that lacks committed entries is found after a restart" {
  up_variant forgets-log
  wait_for 'converged & commit>=4'
  raftctl kill all
  raftctl start all
  await_text 'with a log that ended at 0, but' check
}

@test "traffic: {all} marks a server, and encrypted traffic needs a probe" {
  cat > "$BATS_TEST_TMPDIR/node.py" << 'END'
import socket, sys, time
nodes = [(text.split(":")[0], int(text.split(":")[1])) for text in sys.argv[2].split(",")]
udp = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
udp.bind(nodes.pop(int(sys.argv[1])))
while True:
    udp.sendto(b'{"join": 1}', nodes[0])
    udp.sendto(b"\x16\x03\x01 hello", nodes[0])
    time.sleep(0.1)
END
  raftctl up 2 -d --timing fast -- python3 -S "$BATS_TEST_TMPDIR/node.py" '{index}' '{all}'
  require_pidfd_getfd
  await_text 'encrypted with TLS' status
  run raftctl status
  assert_output --partial 'add a probe that reads them'
  refute_output --partial program_fields
}

@test "traffic: a payload that hides the term leads to a probe, and no given name is asked for again" {
  cat > "$BATS_TEST_TMPDIR/node.py" << 'END'
import socket, sys, time
nodes = [(host, int(port)) for host, port in (address.split(":") for address in sys.argv[2].split(","))]
udp = socket.socket(type=socket.SOCK_DGRAM)
udp.bind(nodes[int(sys.argv[1])])
while True:
    for kind in range(10, 14):
        udp.sendto(b'{"type": %d, "body": "CAEQARgA"}' % kind, nodes[1 - int(sys.argv[1])])
    time.sleep(0.1)
END
  raftctl up 2 -d --timing fast --fields 'request_vote=10 append_entries=12' \
    -- python3 -S "$BATS_TEST_TMPDIR/node.py" '{index}' '{all}'
  require_pidfd_getfd
  await_text 'append_entries=12 term=NAME' status
  run raftctl status
  assert_output --partial 'add a probe'
}

@test "traffic: up names a missing field, and --fields adds it to the stored cluster" {
  up_variant round --timing fast
  await_text 'program_fields: term=NAME' up -d
  assert_equal "$(raftctl status n1 -o term 2> /dev/null)" -
  run -2 raftctl up -d --fields term=round
  assert_output --partial 'stop it with raftctl'
  raftctl down
  raftctl up -d --fields term=round
  wait_for leader
}

@test "traffic: nodes with one port on their own addresses are told apart, also on all interfaces" {
  local port=$((10000 + RANDOM % 5000)) net=127.$((1 + RANDOM % 250)).$((RANDOM % 250))
  sed 's/\.bind(.*)$/.bind(("", '"$port"'))/' clusters/own/socket_raft.py > "$BATS_TEST_TMPDIR/node.py"
  grep -qF 'bind(("", ' "$BATS_TEST_TMPDIR/node.py"
  require_pidfd_getfd # Without it, the program would listen on all interfaces.
  raftctl up -d -f - << END
run: python3 -S $BATS_TEST_TMPDIR/node.py {host}:{port} {peers}
nodes: [{host: $net.1, port: $port}, {host: $net.2, port: $port}, {host: $net.3, port: $port}]
END
  wait_for converged
  raftctl partition isolate leader --wait
  raftctl heal
  raftctl kill leader --wait
  raftctl check
}

@test "traffic: unread gRPC calls ask for their .proto file, and not for a probe" {
  cat > "$BATS_TEST_TMPDIR/node.py" << 'END'
import socket, sys, time
def frame(kind, flags, payload): return len(payload).to_bytes(3, "big") + bytes([kind, flags, 0, 0, 0, 1]) + payload
server = socket.create_server(("127.0.0.1", int(sys.argv[1])))
while (peer := socket.socket()).connect_ex(("127.0.0.1", int(sys.argv[2]))):
    time.sleep(0.1)
peer.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(1, 4, b"\x04\x0a/Raft/Vote") + frame(0, 1, b"\0\0\0\0\2\x08\1"))
time.sleep(600)
END
  raftctl up 2 -d --timing fast --each '{port}' --join '' -- python3 -S "$BATS_TEST_TMPDIR/node.py" '{port}' '{peers}'
  require_pidfd_getfd
  await_text 'raftctl up --proto FILE' status
  run raftctl status
  refute_output --partial probe
}

@test "traffic: of two named groups one is shown" {
  up_variant groups=shard
  wait_for converged
  run -0 raftctl up -d
  assert_line --regexp '^only the messages with shard [01] are shown and checked$'
  raftctl check
}

@test "traffic: wrong names are refused before a cluster is made" {
  run -2 raftctl up --fields trem=age -- env '{port}'
  assert_output --partial 'did you mean term=age?'
  run -2 raftctl up --fields term=age
  assert_output --partial 'needs a PROGRAM'
  run -2 raftctl up --proto README.md -- env '{port}'
  assert_output --partial 'README.md has no service with an rpc'
  run -2 raftctl up --proto <(cat README.md) -- env '{port}'
  assert_output --partial '.proto has no service with an rpc'
  saved=$(find "$RAFTCTL_HOME" -name '*.proto')
  run -2 raftctl sim --proto <(cat README.md) -- env '{port}'
  assert_output --partial "${saved:?} has no service with an rpc"
  run -2 raftctl up --proto tests/fuzz/corpus/proto/raft.proto
  assert_output --partial 'a socket server that uses {port} and whose traffic'
  run -2 raftctl up -f - <<< $'run: env\nproto: no.proto'
  assert_output --partial ':2: proto: expected an existing .proto file'
  run -0 raftctl ls -q
  refute_output --partial default
}
