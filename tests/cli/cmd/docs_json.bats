#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# Validates the JSON output of real commands against man/output.schema.json.
# bats file_tags=cmd,needs:jq,needs:schema
load ../cli.bash
load ../docs.bash

setup() { begin_reading; }
teardown() { end_reading; }

validate() { "$CHECKOUT/tests/cli/validate_json" "$@"; }

# expect_kinds FILE NAME..: the lines of the file are valid, and have these definitions among them.
expect_kinds() {
  local name
  validate "$1"
  for name in "${@:2}"; do
    grep -qF "\"schema\":\"raftctl.$name/1\"" "$1" || fail "no command has printed $name"
  done
}

@test "page: raftctl-json(7)" {
  run_page raftctl-json.7 "$PATIENT"
}

@test "the schema is valid, and agrees with the sources" {
  validate
}

@test "the schema has each field of the commands that judge a cluster" {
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
  expect_kinds all.json history keys bench_failover bench_failover_comparison bench sim sim-sum chaos status check \
    timeline event
}

@test "the schema has each field of a search" {
  raftctl sim --seeds 1..1 --json -- python3 clusters/own/raft.py > all.json || (($? == 11))
  expect_kinds all.json sim-search
}

@test "the schema has each field of the commands that operate a cluster" {
  echo '{nodes: 3, network: [{link: n1-n2, delay: 1ms}]}' > three.yaml
  {
    raftctl version --json
    raftctl config three.yaml --json
    raftctl up 1 -d --json
    raftctl use default --json
    raftctl ls --json
    raftctl put a $'\xff' --json
    raftctl get a --json
    raftctl load --for 100ms --json
    raftctl run - --json <<< 'get a'
    raftctl wait leader --json
    raftctl inspect n1 --json
    raftctl member ls --json
    raftctl log --json
    raftctl log n1 --json
    raftctl log n1 --diff n1 --json
    raftctl logs --json
    raftctl backup file --json
    raftctl restore file --yes --json
    raftctl down --json
    raftctl export systemd -o units --json
  } > all.json
  expect_kinds all.json version config export status use ls kv load run condition inspect members terms log logdiff \
    logs backup restore change
}

@test "the schema has each field of the commands that control time" {
  raftctl up 3 -d --timing wan
  {
    raftctl trace --all -n 5 --json
    raftctl inspect leader --json
    raftctl rate 2 --json
    raftctl rate --json
    raftctl link n1 delay=1ms --json
    raftctl faults --json
    raftctl heal --json
    raftctl freeze --json
    raftctl break add before-process --json
    raftctl break ls --json
    raftctl continue --wait --json
    raftctl held --json
    raftctl break rm all --json
    raftctl step -n 10 --json
    raftctl thaw --json
    raftctl kill leader --wait --json
  } > all.json
  expect_kinds all.json message inspect rate faults breaks hit held step change
}

@test "the schema has each field of the other apps" {
  raftctl up 1 -d -c bank --app bank
  raftctl up 1 -d -c queue --app queue
  {
    raftctl -c bank bank credit 5 --json
    raftctl -c queue queue create a --json
    raftctl -c queue queue put a $'\xff' --json
    raftctl -c queue queue topics --json
    raftctl -c queue queue view --json
    raftctl -c queue queue get a --json
  } > all.json
  expect_kinds all.json bank queue
}

@test "the tests reject an unknown field, an unknown kind of object and a wrong type" {
  cat > wrong.json << 'END'
{"schema": "raftctl.status/1", "nodes": [{"log": {"middle": 1}}]}
{"schema": "raftctl.inspect/1", "id": "n1", "slot": 0, "mood": "calm"}
{"schema": "raftctl.weather/1"}
{"schema": "raftctl.timeline/1", "outages": [{"duration_ms": "long"}]}
END
  run -1 validate wrong.json
  assert_equal "${#lines[@]}" 4
  assert_line --regexp 'status/1: .*log: .*middle'
  assert_line --regexp 'inspect/1: .*mood'
  assert_line --partial 'add a definition for raftctl.weather/1'
  assert_line --regexp 'timeline/1: .*duration_ms: .*long'
}

@test "a user's copy of the schema accepts what later versions add, but no wrong type" {
  run -0 python3 - "$CHECKOUT/man/output.schema.json" << 'END'
import json, sys, jsonschema
validator = jsonschema.Draft202012Validator(json.load(open(sys.argv[1])))
for value in [{"schema": "raftctl.status/1", "mood": "calm", "nodes": [{"log": {"middle": 1}}]},
              {"schema": "raftctl.event/1", "change": "surprised"},
              {"schema": "raftctl.weather/1"},
              {"schema": "raftctl.status/1", "term": "high"}]:
    print(validator.is_valid(value))
END
  assert_output $'True\nTrue\nTrue\nFalse'
}
