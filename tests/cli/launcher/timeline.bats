#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# bats file_tags=launcher,quick
load ../cli.bash
load ../calm.bash

setup() { cluster_up 3; }
teardown() { cluster_down; }

@test "timeline has a strip of 80 columns for each node, and lists the failover" {
  freeze_converged # No election begins before the exit is recorded.
  old=$(leader)
  seq=$(seq_of kill "$old")
  raftctl thaw
  wait_for 'event role .*-> leader' --after "$seq"
  new=$(leader)
  run -0 raftctl timeline
  assert_equal "$(grep -c '^n[1-3] ' <<< "$output")" 3
  assert_line --regexp "^[0-9:.]+ +$old down +n[1-3] +[0-9]+ +[0-9.]+ m?s"
  assert_equal "$(awk 'length > 80 && !/^[0-9]+:/' <<< "$output")" "" # A cause in the table is never wrapped.
  assert_line --regexp "^$old .*L.*D_*$"
  assert_line --regexp "^$new .*L"
  assert_line --regexp '^L= leader '
}

@test "timeline lists the commands above the failovers, also those that only affect a client or read the data" {
  cd "$BATS_TEST_TMPDIR"
  raftctl exec shop -- true
  local typed=('partition isolate shop' heal 'restart n1' 'backup saved' 'member add' 'kill leader --wait')
  for line in "${typed[@]}"; do
    read -ra words <<< "$line"
    raftctl "${words[@]}"
    raftctl wait leader
  done
  run -0 raftctl timeline
  assert_equal "$(sed -n '/^AT  *COMMAND$/,/^$/s/^[0-9:.]*  //p' <<< "$output")" "$(printf '%s\n' "${typed[@]}")"
  assert_output --regexp 'AT +COMMAND.*AT +OLD LEADER'
  assert_equal "$(raftctl timeline --json | json '["commands"][3]["text"]')" 'backup saved'

  raftctl kill all
  run -1 raftctl pause n1
  run -0 raftctl timeline
  assert_line --regexp '  kill all$'
  assert_line --regexp '  pause n1  .failed with exit code 1.$'
}

@test "the strips of long ids begin below the first time" {
  printf 'nodes:\n  - id: 1\n  - id: 100000\n' >"$BATS_TEST_TMPDIR/ids.yaml"
  raftctl down --wipe --yes
  raftctl up -f "$BATS_TEST_TMPDIR/ids.yaml" -d
  run -0 raftctl timeline
  assert_line --index 0 --regexp '^ {8}[0-9]'
  assert_line --index 1 --regexp '^n1 {6}.{74}$'
  assert_line --index 2 --regexp '^n100000 .{74}$'
}

@test "timeline --json lists the roles of each node, without gaps" {
  kill_leader
  run -0 raftctl --json timeline
  python3 -c '
import json, sys
nodes = json.load(sys.stdin)["nodes"]
assert [node["id"] for node in nodes] == ["n1", "n2", "n3"]
for spans in (node["spans"] for node in nodes):
    assert all(one["to"] == next["from"] for one, next in zip(spans, spans[1:]))
states = {(span["state"], span["term"]) for node in nodes for span in node["spans"]}
assert len([state for state, term in states if state == "leader"]) >= 2, states
assert any(node["spans"][-1]["state"] == "down" for node in nodes)' <<< "$output"
}

@test "timeline shows a paused node" {
  raftctl pause n2
  # L and C hide P until the pause fills the last column.
  while raftctl timeline | grep -q '^n2 .*[-LSC0-9=~^]$'; do poll_pause; done
  run -0 raftctl timeline --last 1h
  assert_line --regexp '^n2 .*P:*$'
  run -0 raftctl --json timeline --last 1ms
  python3 -c '
import datetime, json, sys
for node in json.load(sys.stdin)["nodes"]:
    times = node["spans"][0]["from"], node["spans"][-1]["to"]
    begin, end = (datetime.datetime.strptime(time, "%Y-%m-%dT%H:%M:%S.%f%z") for time in times)
    assert end - begin == datetime.timedelta(milliseconds=1), times' <<< "$output"
  raftctl resume n2
}

@test "timeline refuses what it does not understand" {
  run -2 raftctl timeline n1
  run -2 raftctl timeline --last soon
  run -2 raftctl timeline --last 0
  run -4 raftctl -c nothing timeline
  raftctl down
  run -3 raftctl timeline
}

@test "a node that dies while no supervisor runs has no role after its last event" {
  pid=$(node_pid n2)
  slay "$(supervisor_pid)"
  slay "$pid"
  for command in status "start n2"; do
    # shellcheck disable=SC2086
    raftctl $command || true
    raftctl --json timeline | python3 -c '
import json, sys
states = [span["state"] for span in json.load(sys.stdin)["nodes"][1]["spans"]]
assert (states + ["down"])[(states + ["down"]).index("down") - 1] == "unknown", states'
    raftctl report - | grep -c 'n2 is found down'
  done
}
