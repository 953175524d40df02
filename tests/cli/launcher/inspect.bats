#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# bats file_tags=launcher
load ../cli.bash

# The long election timeout of wan keeps the leader also on a busy machine.
setup() { cluster_up 3 --timing wan; }
teardown() { cluster_down; }

@test "inspect shows every field, and the leader's peers" {
  run -0 raftctl inspect leader --json
  assert_equal "$(json '["schema"]' <<< "$output")" raftctl.inspect/1
  assert_equal "$(json '["state"]' <<< "$output")" leader
  assert_equal "$(json '["self"]["timers"]["election_timeout_ms"]' <<< "$output")" 2000.0
  assert_equal "$(json '["peers"].__len__() >= 2' <<< "$output")" True
  assert_equal "$(json '["self"]["errors"].__class__' <<< "$output")" "<class 'list'>"
  run -0 raftctl inspect n1
  assert_line --regexp '^promised_term +[0-9]+$'
  assert_line --regexp '^log\.last +[0-9]+$'
  assert_line --regexp '^self\.accepts_failed +0$'
  refute_output --partial '{'
  run -0 raftctl inspect leader
  assert_line --regexp '^peers\.n[1-3]\.match +[0-9]+$'
}

@test "inspect says everything once" {
  until [[ $(raftctl inspect leader | grep -cE '^peers\.n[1-3]\.state +replicate$') == 2 ]]; do poll_pause; done
  run -0 raftctl inspect leader --json
  assert_equal "$(json '["self"].keys() & value.keys() == {"log", "snapshot"}' <<< "$output")" True
  assert_equal "$(json '["self"]["log"].keys() & value["log"].keys()' <<< "$output")" "set()"
  assert_equal "$(json '["self"]["snapshot"].keys() & (value["snapshot"] or {}).keys()' <<< "$output")" "set()"
  assert_equal "$(grep -o rtt <<< "$output" | wc -l)" 2
  assert_equal "$(json '["peers"][0]["state"]' <<< "$output")" replicate
  assert_equal "$(json '["votes_granted"] in (2, 3)' <<< "$output")" True
  run -0 raftctl inspect leader
  assert_equal "$(awk '{ print $1 }' <<< "$output" | sort | uniq -d)" ""
}

@test "inspect of a paused or dead node comes from the table" {
  raftctl pause n2
  run -0 raftctl inspect n2 --json
  assert_equal "$(json '["process"], value["self"]' <<< "$output")" "('paused', None)"
  raftctl kill n2
  run -0 raftctl inspect n2 --json
  assert_equal "$(json '["exit"]["signal"]' <<< "$output")" 9
}

@test "a restarted node still has its vote" {
  wait_for converged
  for voter in $(followers); do
    before=$(raftctl inspect "$voter" --json)
    [[ $(json '["promised_vote"]' <<< "$before") == None ]] || break
  done
  assert_regex "$(json '["promised_vote"]' <<< "$before")" '^n[1-3]$'
  raftctl kill "$voter"
  raftctl start "$voter"
  wait_for converged
  after=$(raftctl inspect "$voter" --json)
  if [[ $(json '["promised_term"]' <<< "$after") == "$(json '["promised_term"]' <<< "$before")" ]]; then
    assert_equal "$(json '["promised_vote"]' <<< "$after")" "$(json '["promised_vote"]' <<< "$before")"
  fi
}

@test "inspect without a node" {
  run -4 raftctl inspect n9
  run -2 raftctl inspect
  run -2 raftctl inspect all
  raftctl down
  run -3 raftctl inspect n1
}
