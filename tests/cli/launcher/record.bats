#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# bats file_tags=launcher
load ../cli.bash

setup() { cluster_home; }
teardown() { cluster_down; }

# page EXPRESSION [OPTION..]: prints a value of the report's data.
page() {
  raftctl -q report - "${@:2}" | python3 -c '
import json, re, sys
data = json.loads(re.search("id=\"data\">(.*?)</script>", sys.stdin.read(), re.S)[1])
print(eval(sys.argv[1]))' "$1"
}

@test "record: --previous reads the last run that has ended" {
  cluster_up 3
  run -4 raftctl events --previous
  raftctl kill n1
  raftctl wait leader
  raftctl put a 1
  raftctl down
  for command in events timeline "report -"; do
    # shellcheck disable=SC2086
    run -3 raftctl $command
    assert_line "use --previous to read its last run"
  done
  raftctl up -d
  run -0 raftctl events --previous --type command
  assert_output --partial "kill n1"
  refute_output --partial warning
  run -0 raftctl events --type command
  refute_output --partial "kill n1"
  run -0 page 'data["failures"][0][1], data["gaps"], data["checks"][0]["state"], data["commits"][-1][1] > 1' --previous
  assert_output "('n1', [], 'held', True)"
  raftctl down --wipe --yes
  [[ ! -e $RAFTCTL_HOME/data/default ]]
}

@test "record: events outlast the rings, and the state is known again after a dead supervisor" {
  printf '%s\n' 'name: default' 'nodes: 3' 'election_timeout_ms: 10' 'heartbeat_ms: 2' 'pre_vote: false' > "$RAFTCTL_HOME/c.yaml"
  raftctl up -f "$RAFTCTL_HOME/c.yaml" -d --frozen
  raftctl kill n2
  raftctl pause n3
  raftctl partition n3
  until grep -rq 'f1 made' "$RAFTCTL_HOME/data/default/record"; do poll_pause; done
  raftctl thaw
  kill -9 "$(awk '$1 == "supervisor" { print $2 }' "$RAFTCTL_HOME/data/default/running")"
  until run raftctl events --type fault; [[ $output == *"warning: the record is missing"* ]]; do
    raftctl wait "term>=$(($(raftctl status n1 -o term) + 50))" -t 300
  done
  run -0 raftctl assert 'event n1.substate.starting'
  run -11 raftctl assert 'event nosuch'
  run -0 raftctl check
  assert_line --regexp '^[0-9]+ earlier events? '
  raftctl freeze
  run -0 page '[[s[1] for s in n["spans"]][-3:] for n in data["nodes"][1:]], [f["end_ms"] for f in data["faults"]]'
  assert_output "([['down', 'unknown', 'down'], ['paused', 'unknown', 'paused']], [None])"
  raftctl down
  run -0 raftctl timeline --previous
  assert_output --regexp 'warning: the record is missing [0-9]+ events? from seq [0-9]+ to [0-9]+, between '
}
