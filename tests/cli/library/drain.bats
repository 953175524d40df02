#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# A leader that is stopped first answers its requests. `bin/soak handovers` covers all kinds of handovers under load.
# bats file_tags=library
load ../cli.bash
load ../calm.bash

setup() {
  calm_up 5 queue
  cd "$RAFTCTL_HOME" || return
  raftctl queue create jobs
  raftctl queue put jobs one
  await_stored # The successor is the node that has acknowledged the most entries.
}
teardown() { cluster_down; }

# Starts to take a message, and returns when n1 has the entry.
begin_take() {
  local last
  last=$(raftctl status n2 -o commit)
  curl --noproxy '*' -si "http://$(raftctl status n2 -o http)/message/jobs" > response 3>&- &
  consumer=$!
  wait_for "last n1>$last"
}

@test "drain: a stopped leader delivers the message that a consumer is taking" {
  raftctl link 'n3>n2' 'n4>n2' 'n5>n2' delay=400ms
  begin_take
  raftctl stop n2
  wait "$consumer"
  assert_regex "$(< response)" '"message": ?"one"'
}

@test "drain: a stopped leader that cannot commit still hands over and exits by itself" {
  raftctl link 'n3>n2' 'n4>n2' 'n5>n2' loss=100%
  begin_take
  raftctl stop n2
  wait "$consumer"
  assert_regex "$(< response)" 'outcome unknown'
  assert_equal "$(raftctl status n2 -o json | json '["nodes"][0]["exit"]["reason"]')" stopped
  wait_for leader=n1
}
