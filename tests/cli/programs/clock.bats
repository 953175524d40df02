#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# Wrong clocks, as the programs themselves and their clients see them.
# bats file_tags=programs,needs:etcd
load ../cli.bash

setup() { cluster_home && cd "$BATS_TEST_TMPDIR" || return; }
teardown() { cluster_down; }

# See programs/servers/clocks.py.
clocks() { python3 "$CHECKOUT/tests/programs/servers/clocks.py" "$1" "$(raftctl port "$2")" "$3"; }
monotonic() { curl -q -sf --noproxy '*' "$(raftctl port "$1")" | cut -d . -f 1; }
await_server() { until monotonic "$1" | grep -q .; do poll_pause; done; }

require_clocks() {
  run raftctl rate 1
  ((status != 5)) || skip "this system forbids tracing"
}

up_servers() {
  raftctl up 2 -d --timing fast -- python3 "$CHECKOUT/tests/programs/servers/clocks.py" serve '{port}'
  require_clocks
  await_server n1
  await_server n2
}

@test "clock: an offset shifts the date of one server, and ends its waits for a date" {
  up_servers
  before=$(monotonic n1)
  raftctl clock n1 offset=+1h
  clocks ahead n1 3600
  clocks ahead n2 0
  assert [ "$(monotonic n1)" -lt $((before + 600)) ]
  until [[ $(find "$RAFTCTL_HOME" -name slept -o -name expired | wc -l) == 2 ]]; do poll_pause; done

  raftctl restart n1
  await_server n1
  clocks ahead n1 3600
  raftctl pause n1
  raftctl clock n1 offset=-3h
  raftctl resume n1
  clocks ahead n1 -7200
  raftctl heal
  clocks ahead n1 0
}

@test "clock: a rate outlasts restart, pause, freeze and rate, and heal turns back only the date" {
  up_servers
  raftctl clock n1 rate=8
  clocks speed n1 8
  clocks speed n2 1

  before=$(monotonic n1)
  raftctl restart n1
  await_server n1
  assert [ "$(monotonic n1)" -ge "$before" ]
  raftctl pause n1
  raftctl resume n1
  clocks speed n1 8

  before=$(monotonic n1)
  raftctl heal
  assert [ "$(monotonic n1)" -ge "$before" ]
  until clocks speed n1 1; do poll_pause; done # It stands until it has lost what it gained meanwhile.
  clocks ahead n1 0

  raftctl clock n1 rate=8
  raftctl freeze
  raftctl thaw
  raftctl rate 0.5
  until clocks speed n1 4; do poll_pause; done
  raftctl stop n1
}

@test "clock: a fault expires without a supervisor" {
  up_servers
  raftctl clock n1 offset=+1h --for 2s
  kill -9 "$(supervisor_pid)"
  until clocks ahead n1 0 2> /dev/null; do poll_pause; done
}

@test "clock: a lease of etcd ends early on a fast leader" {
  cluster_up 1 --like etcd
  require_clocks
  at=(etcdctl --command-timeout 60s --endpoints "$(raftctl port)")
  raftctl clock leader rate=10
  "${at[@]}" put lock mine --lease "$("${at[@]}" lease grant 150 | cut -d ' ' -f 2)"
  begin=$SECONDS
  while [[ $("${at[@]}" get lock) ]]; do poll_pause; done
  assert [ $((SECONDS - begin)) -lt 100 ]
}

@test "clock: a fast stdio node campaigns first" {
  cluster_up 3 --timing wan -- python3 "$CHECKOUT/clusters/own/raft.py"
  require_clocks
  node=$(raftctl status follower -o id)
  term=$(raftctl status "$node" -o term)
  raftctl clock "$node" rate=20
  raftctl partition isolate "$node"
  begin=$SECONDS
  until (($(raftctl status "$node" -o term) >= term + 40)); do poll_pause; done
  assert [ $((SECONDS - begin)) -lt 40 ] # A right clock needs more than a second for each term.
}

@test "clock: a slow built-in leader serves a stale read from its lease" {
  printf '%s\n' 'lease_reads: true' 'election_timeout_ms: 2000' 'heartbeat_ms: 50' > leases.yaml
  cluster_up 3 -f leases.yaml
  raftctl put colour green
  old=$(leader)
  raftctl clock "$old" rate=0.1
  raftctl partition isolate "$old"
  wait_for "leader!=$old"
  raftctl put colour red
  run -0 raftctl get colour --at "$old"
  assert_output green
}

@test "clock: the fault is listed, recorded, and refused where it cannot work" {
  cluster_up 3
  run -2 raftctl clock n1 offset=+1h
  assert_output --partial 'use rate'
  raftctl clock n1 rate=2 --for 1m
  run -0 raftctl faults -v
  assert_line --regexp '^f1 +clock +n1 rate=2 .* clock n1 rate=2 --for 60000ms$'
  run -0 raftctl faults --json
  assert_output --partial '"clock":{"rate":2'
  raftctl report page.html
  grep -q 'clock n1 rate=2' page.html

  raftctl freeze
  run -5 raftctl sim --from default
  assert_output --partial 'only in a real cluster'
  printf '%s\n' 'nodes 3' 'clock n1 rate=4 offset=+1h' > fast.story
  run -1 raftctl sim --story fast.story
  assert_output --partial 'only in a real cluster'

  printf '%s\n' "run: sh -c 'exec sleep 600' {port}" 'program_real_time: true' > real.yaml
  raftctl -c real up 1 -d --timing fast -f real.yaml
  run -5 raftctl -c real clock n1 rate=2
  raftctl -c real down --wipe --yes
  assert_output --partial program_real_time
}

@test "clock: chaos injects it only by name, and removes it" {
  cluster_up 3 --timing fast
  run -0 raftctl chaos --seed 1 --for 3 --faults clock
  assert_line --regexp ' s  clock --for [0-9]+ms n[0-9,n]+ rate='
  run -0 raftctl faults
  refute_output --partial rate=
  run -0 raftctl chaos --seed 1 --for 3 --faults all
  refute_output --partial clock
}
