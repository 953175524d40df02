#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# The recipe that sim saves for a socket server that has received no writes. grpc.bats has gRPC's.
# bats file_tags=tester
# shellcheck disable=SC1083,SC2154 # The braces are placeholders, and bats sets `stderr`.
load ../cli.bash
load ../../programs/servers/virtual/subjects.bash

setup() {
  cluster_home
  cd "$BATS_TEST_TMPDIR" || return 1
  export GOCACHE=${RAFTCTL_BIN%/bin/*}/go GOPROXY=off GOENV=off GOFLAGS='' XDG_CONFIG_HOME=$PWD/config
  raftctl sim --story /dev/null -- cat 2> why || true
  ! grep -q "this machine cannot" why || skip "$(cat why)"
  cp "$CHECKOUT/clusters/own/socket_raft.py" my.py
}
teardown() { cluster_down; }

# search CODE [OPTION..]
search() {
  run "-$1" --separate-stderr raftctl sim --nodes 3 --seeds 1..1 --for 600 "${@:2}" -- /usr/bin/python3 my.py {host}:{port} {peers}
}

@test "sim: a pass saves a recipe, overwrites no file, and ends with the next command" {
  echo mine > my-recipe.yaml
  search 0 --each '127.0.0.1:{port}'
  assert_equal "${lines[-1]}" 'raftctl sim -f my-recipe-2.yaml'
  assert_equal "$(cat my-recipe.yaml)" mine
  grep -q '^# reads: linearizable$' my-recipe-2.yaml

  search 0 --each '127.0.0.1:{port}' --json
  jq -e '.verdict == "held"' <<< "$output"
  [[ $stderr == *my-recipe-2.yaml && ! -e my-recipe-3.yaml ]]

  run -0 raftctl sim -f my-recipe-2.yaml --seeds 1..1 --for 600
  assert_line --regexp '^To test the log, .*my-recipe-2.yaml'

  echo "put: {http: 'PUT {port}/{key}', body: '{value}', ok: '200'}" >> my-recipe-2.yaml
  run -0 raftctl sim -f my-recipe-2.yaml --seeds 1..1 --for 600
  assert_line --regexp 'put was not used.*add a get'
}

@test "sim: a finding saves a recipe too, and each of its outlines is valid" {
  sed -i 's/ and message."vote_granted".//' my.py
  search 10
  assert_equal "${lines[-1]}" 'raftctl sim -f my-recipe.yaml'

  echo 'package PACKAGE; service SERVICE { rpc METHOD(M) returns (M); }
    message M { string key = 1; string value = 2; bool success = 3; }' > FILE.proto
  local step count=0
  while read -r step; do
    printf '%s\n' 'proto: FILE.proto' "$step" | cat my-recipe.yaml - > enabled.yaml
    run -0 raftctl config enabled.yaml
    count=$((count + 1))
  done < <(sed -nE 's/^# ((put|get|reads): )/\1/p' my-recipe.yaml)
  assert_equal "$count" 11
}

@test "sim: a placeholder in the command of a stdio node gets a hint" {
  run -1 raftctl sim --seeds 1..1 -- /bin/sh -c 'exit 3' {index}
  assert_output --partial '{index} was not replaced'
}

@test "sim: nodes with ports of their own are pointed to files and nodes" {
  search 0 --each '127.0.0.1:{port}'
  grep -q '^#   files: ' my-recipe.yaml
  grep -q '^#   nodes: ' my-recipe.yaml

  cat > fixed.yaml << 'END'
run: /usr/bin/python3 my.py 127.0.0.1:500{id} {peers}
each: '127.0.0.1:500{id}'
put: {http: 'PUT {port}/{key}', body: '{value}', ok: '200'}
get: {http: 'GET {port}/{key}', value: '(.*)', missing: '404'}
END
  run raftctl sim --nodes 3 --seeds 1..1 --for 600 -f fixed.yaml
  assert_output --regexp 'connection was refused.* files:.* nodes:'
}

@test "sim: a server whose leader was not seen gets the outline of a probe" {
  cat > my.py << 'END'
import socket, sys
listener = socket.create_server(("127.0.0.1", int(sys.argv[1].split(":")[1])))
listener.accept()
END
  search 11
  grep -q '^# probe: ' my-recipe.yaml
}

# bats test_tags=needs:go
@test "sim: the first outline is that of the protocol between the nodes" {
  choose_subject tcp-go
  sed -i '/^put:/,$d' rpc_raft.yaml
  run -0 raftctl sim --nodes 3 --seeds 1..1 --for 600 -f rpc_raft.yaml
  [[ $(grep -m 1 '^# put: ' <<< "$output") == *"netrpc: '{port}/Raft.Put'"* ]]
  assert_line --partial "http: 'PUT {port2}/"
}
