#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# A cluster file with `embedded` that describes the program's own port, see tests/programs/embed/store.c.
# bats file_tags=launcher
load ../cli.bash
load ../embedded.bash

# describe TRAITS [LINE...]
describe() {
  printf '%s\n' 'name: default' 'embedded: true' "program: ./store {port2} $1" 'reads: linearizable' \
    "put: {tcp: '{port2}', send: 'put {key} {value}', ok: stored}" \
    "get: {tcp: '{port2}', send: 'get {key}', value: 'value (\\S+)', missing: missing}" "${@:2}" > store.yaml
}

@test "service: put, get, load and bench use the program's port, and call uses its node" {
  describe '' 'write: tick'
  cluster_up 3 -f store.yaml
  raftctl put colour green
  assert_equal "$(raftctl ask 'get colour')" 'value green'
  raftctl call 'put colour blue'
  raftctl call
  run -1 raftctl get shape

  raftctl kill leader --wait
  assert_equal "$(raftctl get colour)" blue
  raftctl load --for 1
  assert_regex "$(raftctl ask 'get load')" '^value'
  raftctl bench --for 0.3 --size 8 --reads 50

  run -2 raftctl cas colour blue red
  run -2 raftctl del colour
  run -2 raftctl get --prefix c
}

@test "service: a write whose response no rule matches is sent once, and its outcome is unknown" {
  describe '' "cas: {tcp: '{port2}', send: 'put {key} {value} {old}', ok: swapped, differs: other}"
  cluster_up 3 -f store.yaml
  run -7 raftctl cas colour green blue
  assert_output --partial stored
  assert_equal "$(raftctl ask count)" 1
}

@test "service: setup runs once, after_start in each process, and env reaches the program" {
  describe '' "env: {STORE_PORT: '{port2}'}" \
    "setup: {tcp: '{port2}', send: 'put made once', ok: stored, keep: {word: '(st\\w+)'}}" \
    "after_start: {tcp: '{port2}', send: 'put n{id} {setup.word}', ok: stored}"
  printf '#!/bin/sh\nexec "%s/store" "$STORE_PORT"\n' "$PWD" > service
  chmod +x service
  sed -i 's,^program:.*,program: ./service,' store.yaml
  cluster_up 3 -f store.yaml
  assert_equal "$(raftctl get made)" once
  until [[ $(raftctl get n1) == stored ]]; do poll_pause; done

  raftctl put made changed
  raftctl put n1 changed
  raftctl restart n1
  until [[ $(raftctl get n1) == stored ]]; do poll_pause; done
  assert_equal "$(raftctl get made)" changed
}

@test "service: up and restart wait for the port of put" {
  describe tardy
  cluster_up 1 -f store.yaml
  : < "/dev/tcp/$(raftctl port n1 | tr : /)"
  raftctl restart n1
  : < "/dev/tcp/$(raftctl port n1 | tr : /)"
}

@test "service: chaos finds a response that is sent before the commit" {
  describe hasty 'write: tick'
  cluster_up 3 -f store.yaml
  run -10 raftctl chaos --seed 1
  assert_output --partial commit
  # The situations are played by default. Any of them may be the first to show the mistake.
  assert_line --regexp '^(ok|FAILED) +a leader that is cut off is replaced'
  assert_line --partial 'not checked: write'
}

@test "service: chaos finds a leader that reads its own memory, and leaves no node frozen" {
  describe local
  cluster_up 3 -f store.yaml
  run raftctl chaos --situations --faults pause
  # A busy machine can keep the situation from taking place, but it must never pass.
  until [[ $output =~ (ok|FAILED)\ +a\ deposed\ leader ]]; do run raftctl chaos --situations --faults pause; done
  assert_line --regexp '^FAILED +a deposed leader gives no old value +n. returned a stale value'
  assert_line '  raftctl freeze $old'
  raftctl wait healthy
}

# play CODE TRAITS STEP...
play() {
  require_virtual_time
  ! ldd store | grep -q 'lib[at]san' || skip 'a sanitizer cannot run in virtual time'

  describe "$2"
  printf '%s\n' 'nodes 3 T=500ms beat=50ms' "${@:3}" > s.story
  run "-$1" raftctl sim --story s.story -f store.yaml
}

@test "service: sim replays the same file, and names the cause of each mistake" {
  local steps=('start all' 'elect n1' 'ask n1 write count=30' 'run for 2s' 'isolate n1' 'ask n1 write key=new'
    'run for 3s' 'restart all --power' 'verify all')
  play 0 '' "${steps[@]}"
  local first=$output
  play 0 '' "${steps[@]}"
  assert_equal "$output" "$first"

  play 10 hasty "${steps[@]}"
  assert_output --partial 'before the commit'
  play 10 clock "${steps[@]}"
  assert_output --partial 'reads a clock'
  play 10 lossy "${steps[@]}"
  assert_output --partial 'omits a field'
}

@test "service: in sim, a node that has missed the first election can vote" {
  play 0 '' 'start n1,n2' 'verify' 'kill n1' 'start n3' 'verify'
}

@test "service: sim -c tests the program of a cluster that has a put step" {
  play 0 clock 'start n1'
  cluster_up 3 -f store.yaml
  raftctl down
  run -10 raftctl sim -c default --seed 1
  assert_output --partial 'reads a clock'
}

@test "service: owner_only and a probe are refused, and so is get without put" {
  describe '' 'owner_only: true'
  run -2 raftctl up -d -f store.yaml
  assert_output --partial 'omit owner_only'
  describe '' "probe: {file: log, role: 'is (\\w+)'}"
  run -2 raftctl up -d -f store.yaml
  assert_output --partial 'omit probe'
  sed -i '/^probe/d; /^put/d' store.yaml
  run -2 raftctl up -d -f store.yaml
  assert_output --partial 'put step'
}
