#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# The grpc step against protoc, gRPC for Python and etcd. `bin/soak sockets` runs the searches.
# bats file_tags=programs,needs:grpc
# shellcheck disable=SC1083,SC2154 # The braces are placeholders, and subjects.bash sets `subject`.
load ../cli.bash
load ../../programs/servers/virtual/subjects.bash

setup() {
  cluster_home && cd "$BATS_TEST_TMPDIR" || return
  programs=$CHECKOUT/tests/programs/servers/grpc
  choose_subject grpc-python
}
teardown() { cluster_down; }

# story LINE..: skips the test if the machine lacks virtual time.
story() {
  require_virtual_time
  printf '%s\n' 'nodes 3 T=1000ms beat=100ms' 'start all' "$@" > s.story
}

write_etcd_recipe() {
  cp "$programs/etcd.proto" .
  sed '/^probe:/,$d; /^wire:/d' "$CHECKOUT/clusters/recipes/etcd.yaml" > etcd.yaml
  cat > steps.yaml << 'END'
proto: etcd.proto
probe: {grpc: '{port2}/etcdserverpb.Maintenance/Status', self: .origin.member, leader: .leader, term: .term, cluster: ^}
put: {grpc: '{port2}/etcdserverpb.KV/Put', body: '{"key": "{key64}", "value": "{value64}"}', ok: OK}
get: {grpc: '{port2}/etcdserverpb.KV/Range', body: '{"key": "{key64}", "serializable": false}',
  value: .matches.0.value, base64: true, missing: '"matches":\[\]'}
reads: linearizable
END
  cat steps.yaml - >> etcd.yaml << 'END'
setup: {grpc: '{port2}/etcdserverpb.KV/Put', body: '{"key": "c2V0", "value": "dXA="}', ok: OK}
END
}

@test "grpc: the encoder and the decoder agree with protoc" {
  run -0 /usr/bin/python3 "$programs/agree.py" "${RAFTCTL_BIN%/*}/convert_proto" 1
}

@test "grpc: config, up and sim refuse a step that does not fit, with its line" {
  local file edit expected command
  while IFS='|' read -r file edit expected; do
    choose_subject grpc-python
    sed -i "$edit" "$file"
    for command in config 'up 1 -d' sim; do
      # shellcheck disable=SC2086 # The command has several words.
      run -2 raftctl $command "${subject[@]}"
      assert_output --regexp "grpc_raft.yaml:$expected"
    done
  done << 'END'
grpc_raft.yaml|s,kv.Store/Get,Store/Get,|6: .*kv.Store/Put, kv.Store/Get
grpc_raft.yaml|s/"value"/"val"/|4: .*key, value
grpc_raft.yaml|s/.success/.done/|4: .*success
grpc_raft.yaml|s,'{port},'https://{host}:{port},|4: .*TLS
grpc_raft.yaml|$a tls: {ca: raft.proto}|4: .*TLS
raft.proto|s/(Found)/(stream Found)/|6: .*stream
raft.proto|s/Written { bool/Written { google.protobuf.BoolValue/|4: .*imported
END
}

@test "grpc: without the .proto file, sim ends by asking for it, and saves no recipe" {
  story
  cat > node.py << 'END'
import socket, sys, time
def frame(kind, flags, payload): return len(payload).to_bytes(3, "big") + bytes([kind, flags, 0, 0, 0, 1]) + payload
server = socket.create_server(("127.0.0.1", int(sys.argv[1])))
while (peer := socket.socket()).connect_ex(("127.0.0.1", int(sys.argv[2]))):
    time.sleep(0.1)
peer.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(1, 4, b"\x04\x0a/Raft/Vote") + frame(0, 1, b"\0\0\0\0\2\x08\1"))
time.sleep(600)
END
  rm ./*.proto
  run -11 raftctl sim --nodes 2 --seeds 1..1 --for 600 --each {port} -- /usr/bin/python3 node.py {port} {peers}
  [[ ${lines[-1]} == 'raftctl sim --proto FILE --nodes 2 '* && ! -e node-recipe.yaml ]]
}

@test "grpc: a path to an enum gets a warning" {
  sed -i 's/Written { bool/Written { enum Code { DONE = 0; BUSY = 1; } Code/' raft.proto
  run -0 raftctl config "${subject[@]}"
  assert_line --regexp 'grpc_raft.yaml:4: ok: .success .*regular expression.* DONE, BUSY'
}

@test "grpc: the status decides the outcome, and large values pass flow control" {
  cp "$programs/answers.py" .
  sed -i 's/grpc_raft.py.*/answers.py {host}:{port}/; $a headers: {X-Token: sesame}' grpc_raft.yaml
  echo "probe: {grpc: '{port}/kv.Store/Put', role: .success}" >> grpc_raft.yaml
  echo "roles: {'true': leader}" >> grpc_raft.yaml
  cluster_up 1 -c default "${subject[@]}"

  local value
  for value in '' 'NOT_FOUND "é"' "$(printf '%0100000d' 7)"; do
    raftctl put key "$value"
    [[ $(raftctl get key) == "$value" ]]
  done

  run -1 raftctl get absent
  run -5 raftctl get UNIMPLEMENTED
  run -6 raftctl put FAILED_PRECONDITION 1 --at n1
  run -7 raftctl put unsuccessful 1
  run -7 raftctl put UNAVAILABLE 1
  run -1 raftctl put INVALID_ARGUMENT 1
  assert_output --partial 'INVALID_ARGUMENT: 100% naïve ***'
}

# bats test_tags=needs:etcd
@test "grpc: probe, setup, put and get reach etcd, under up and connect" {
  write_etcd_recipe
  cluster_up 1 -c default -f etcd.yaml
  raftctl put colour $'dark\xff"green"'
  run -0 env ETCDCTL_API=3 etcdctl --endpoints "$(raftctl port)" get colour --print-value-only
  assert_output $'dark\xff"green"'
  run -1 raftctl get absent

  raftctl port n1 --format 'nodes: [{host: {host}, port: {port}, port2: {port2}}]' >> steps.yaml
  raftctl connect -c other steps.yaml
  run -0 raftctl get -c other set
  assert_output up
}

# bats test_tags=needs:etcd
@test "grpc: sim finds that a serializable read of etcd is stale" {
  write_etcd_recipe
  story 'verify all' 'isolate n3' 'run for 8s' 'ask n1 write' 'run for 200ms' 'ask n3 read' 'run for 200ms'
  run -0 raftctl sim --story s.story -f etcd.yaml

  sed -i 's/"serializable": false/"serializable": true/' etcd.yaml
  run -10 raftctl sim --story s.story -f etcd.yaml
}

@test "grpc: sim passes a correct Raft, and accuses its two broken copies" {
  story 'elect n1' 'verify all' 'isolate n1' 'ask n1 write key=new' 'run for 4s' 'verify all' \
    'restart all --power' 'verify all'
  run -0 raftctl sim --story s.story "${subject[@]}"
  BUG=minority run -10 raftctl sim --story s.story "${subject[@]}"
  BUG=nosync run -10 raftctl sim --story s.story "${subject[@]}"
}

@test "grpc: a search without writes says so, and saves a recipe that writes" {
  story 'verify all'
  run -0 raftctl sim --nodes 3 --seeds 1..1 --each '127.0.0.1:{port}' -- /usr/bin/python3 grpc_raft.py {host}:{port} {peers}
  assert_line --regexp '^No finding .*the log was not tested'

  run -0 raftctl sim --story s.story --trace -f grpc_raft-recipe.yaml
  assert_line --regexp 'answers the write .*: ok$'
  assert_line --regexp 'answers the read .*: no such key$'
}

@test "grpc: a rule that misreads each value is not reported as a lost write" {
  story
  sed -i "s/value: \.value/value: '(.+)'/" grpc_raft.yaml
  run -11 raftctl sim --nodes 3 --seeds 1..1 --for 600 "${subject[@]}"
  assert_line --partial 'get never returned'
  assert_line --partial 'if the server cannot read a key, remove get'

  sed -i '/^reads:/d' grpc_raft.yaml
  run -11 raftctl sim --nodes 3 --seeds 1..1 --for 600 "${subject[@]}"
  assert_line --partial 'get never returned'
}

@test "grpc: the options and files that gRPC merely tries do not excuse a stall" {
  story 'verify'
  sed -i 's/ok: \.success/ok: never/' grpc_raft.yaml
  run -12 raftctl sim --story s.story "${subject[@]}"
}
