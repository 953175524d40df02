#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# The netrpc step against Go's own net/rpc and encoding/gob.
# bats file_tags=programs,needs:go
load ../cli.bash

build() {
  GOCACHE=${RAFTCTL_BIN%/bin/*}/go GOPROXY=off GOENV=off GOFLAGS='' XDG_CONFIG_HOME=$BATS_FILE_TMPDIR/config \
    go build -o "$BATS_FILE_TMPDIR/$1" "$CHECKOUT/tests/programs/servers/netrpc/$1.go"
}

setup() {
  cluster_home && cd "$BATS_TEST_TMPDIR" || return
  [[ -e $BATS_FILE_TMPDIR/store ]] || build store
  cp "$BATS_FILE_TMPDIR/store" "$CHECKOUT/tests/programs/servers/netrpc/store.yaml" .
}
teardown() { cluster_down; }

@test "netrpc: the encoder and the decoder agree with Go's on random values" {
  build agree
  run -0 "$BATS_FILE_TMPDIR/agree" "${RAFTCTL_BIN%/*}/convert_gob" 1 1000
}

@test "netrpc: values pass directly and through the HTTP handshake" {
  cluster_up 1 -c default -f store.yaml
  local value
  for value in '' $'"é"\xff' "$(printf '%0100000d' 7)"; do
    raftctl put key "$value"
    [[ $(raftctl get key) == "$value" ]]
  done

  run -1 raftctl get absent
  run -7 raftctl put error-of-the-method 1
  assert_output --partial "'error-of-the-method'"
}

@test "netrpc: a path does not match an unset field, and a write that matches two rules is sent once" {
  cluster_up 1 -c default -f store.yaml
  run -7 raftctl put unindexed 1
  run -7 raftctl put hinted 1
  assert_output --partial 'both refused and ok'
  run -0 raftctl events
  assert_output --partial 'both refused and ok'

  raftctl put last 1
  until raftctl logs n1 | grep -q 'wrote last'; do poll_pause; done
  run -0 raftctl logs n1
  assert_equal "$(grep -c 'wrote hinted' <<< "$output")" 1
}

@test "netrpc: a call that the server cannot make is rejected with its reason" {
  local edit expected
  while IFS='|' read -r edit expected; do
    sed "$edit" store.yaml > edited.yaml
    cluster_up 1 -c default -f edited.yaml
    run -1 raftctl put key 1
    assert_output --partial "$expected"
    raftctl down
  done << 'END'
s/Store.Put/Store.Set/|Store.Set
s/{"uint": {request_number}}/1/|uint64
s,{port}/Store,{port2}/Store,|/_goRPC_
s,{port}/Store,{port2}/other/Store,|404
END
}

@test "netrpc: config, up and sim refuse the same recipes" {
  local edit expected command
  while IFS='|' read -r edit expected; do
    sed "$edit" store.yaml > edited.yaml
    for command in config 'up 1 -d' sim; do
      # shellcheck disable=SC2086 # The command has several words.
      run -2 raftctl $command -f edited.yaml
      assert_output --regexp "edited.yaml:$expected"
    done
  done << 'END'
s/"Key"/"key"/|4: .*"key".*capitalized
s/{value64}/{value}/|4: .*base64
s/Store.Get/Get/|6: .*Store.Put
s/no such key/(/| line 6 .*parenthesis
s/(leader)/(leader/| line 3 .*parenthesis
END
}

@test "netrpc: sim writes and reads, and finds the write that a restart loses" {
  require_virtual_time
  printf '%s\n' 'nodes 1 T=1000ms beat=100ms' 'start all' 'verify' 'ask n1 write key=new' 'run for 1s' 'verify' > s.story
  run -0 raftctl sim --story s.story --trace -f store.yaml
  assert_line --regexp 'answers the write .*: ok$'

  sed -i 's/, term: .*}/}/' store.yaml
  printf '%s\n' 'restart n1' 'verify' >> s.story
  run -10 raftctl sim --story s.story -f store.yaml
}

@test "netrpc: sim warns of a write that matches both refused and ok" {
  require_virtual_time
  sed -i 's/refused: .Leader/refused: .Index/' store.yaml
  run -11 raftctl sim --nodes 1 --seeds 1..1 --for 600 -f store.yaml
  assert_output --partial 'both refused and ok'
}
