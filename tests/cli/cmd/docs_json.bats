#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# Compares the JSON output of real commands with its documentation.
# bats file_tags=cmd,needs:go,needs:nodejs,needs:etcd,needs:pytest,needs:ip
load ../cli.bash
load ../docs.bash

setup() { begin_reading; }
teardown() { end_reading; }

@test "page: raftctl-json(7) has each field of real output, with its type" {
  run_page raftctl-json.7 "$PATIENT"
  raftctl up 3 -d -c json
  export RAFTCTL_CLUSTER=json
  {
    RAFTCTL_HISTORY=history raftctl put a 1 > /dev/null
    raftctl check --history history --json
    raftctl get --prefix '' --json
    raftctl bench failover --times 1 --json | tee result.json
    raftctl bench failover --times 0 --compare result.json --compare result.json --json
    raftctl bench --for 1.5 -t 60 --json
    raftctl sim --seed 1 --time 10 --json
    raftctl sim --seeds 1..2 --time 10 --json
    raftctl chaos --clients 1 --for 1 --json
    { raftctl link n1 delay=1ms --for 1m && raftctl partition n1 && raftctl break add term=999 && raftctl kill n1; } > /dev/null
    raftctl status --json || (($? == 1))
    raftctl check --json || (($? == 11))
    raftctl timeline --json
    raftctl events --json
  } > all.json
  "$CHECKOUT/tests/cli/json_reference" all.json
}

@test "raftctl-json(7) has each field of a search" {
  run --separate-stderr raftctl sim --seeds 1..1 --json -- python3 clusters/own/raft.py
  assert_output --partial '"schema":"raftctl.sim-search/1"'
  "$CHECKOUT/tests/cli/json_reference" <(echo "$output")
}
