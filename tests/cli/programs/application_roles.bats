#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# The roles of an application's instances, and the files of its needs.
# bats file_tags=programs,needs:jq
load ../cli.bash
load ../helpers.bash
load application.bash

is_stopped() { [[ $(ps -o state= -p "$1") == [Tt] ]]; }
is_running() { ! is_stopped "$1"; }

@test "SIGSTOP and SIGCONT on the PID that status shows reach the program" {
  up_app
  pid=$(raftctl status n1 -o pid) program=$(raftctl status n1 -o program_pid)
  kill -STOP "$pid"
  wait_for 'paused n1'
  until_true is_stopped "$program"
  kill -CONT "$pid"
  until_true is_running "$program"
}

@test "a paused leader whose program is continued alone causes an overlap" {
  up_app
  raftctl pause n1
  set_role n2 leader
  run -0 wait_for leader=n2 overlap=0
  assert_output --partial 'covers only what the probes saw'
  kill -CONT "$(raftctl status n1 -o program_pid)"
  wait_for 'up n1' 'overlap>0'
}

@test "changes between two nodes that both lead blame no quorum, and are in no median" {
  up_app
  set_role n2 leader
  wait_for leader=n2
  raftctl pause n2
  wait_for leader=n1
  raftctl resume n2
  wait_for leader=n2
  raftctl kill n2
  wait_for leader=n1
  run -0 raftctl timeline
  refute_output --regexp 'quorum|median 0|~0.0|n2 down|n2 paused'
  assert_output --partial 'without a gap'
}

@test "an instance that leads while it stops causes an overlap" {
  up_app
  touch data/default/n1/drains
  "$RAFTCTL_BIN" stop n1 -t 600 3>&- &
  wait_for --after 0 'event stopping'
  set_role n2 leader
  wait_for 'overlap>0'
  has_role n1 leader
  rm data/default/n1/drains
  wait $!
}

@test "assert waits for the first role of an instance that is starting" {
  up_app
  raftctl stop n2
  touch data/default/n2/slow
  "$RAFTCTL_BIN" start n2 3>&- &
  until_true eval '[[ $(raftctl status n2 -o process) == starting ]]'
  { raftctl wait leader=n1 --hold 700ms && rm data/default/n2/slow; } 3>&- &
  raftctl assert overlap=0 --hold 100ms
  wait_for healthy
}

@test "a handover while the leader stops is neither an overlap nor a failover" {
  up_app 'election_timeout_ms: 60000'
  touch data/default/n1/drains
  "$RAFTCTL_BIN" stop n1 -t 600 3>&- &
  wait_for --after 0 'event stopping'
  set_role n1 follower
  until_true has_role n1 follower
  set_role n2 leader
  wait_for leader=n2

  # A standby may close its port long before it exits.
  set_role n1 closed
  until_true has_role n1 -
  raftctl assert overlap=0 failovers=0 --hold 700ms
  rm data/default/n1/drains
  wait $!
}

@test "a successor that follows a stop only after half a lease makes it a failover" {
  up_app 'election_timeout_ms: 200'
  raftctl stop n1
  wait_for no-leader --hold 150ms
  set_role n2 leader
  wait_for leader=n2 failovers=1
}

@test "a leader that stays while it is cut off gets its verdict" {
  up_app 'election_timeout_ms: 200'
  raftctl partition cut n1 store/all
  wait_for leader=n1 overlap=0 failovers=0
}

@test "roles from a log prove an overlap, and the former leader is not said to have lost its role" {
  write_files "probe: {file: log, role: 'now (.+)'}"
  cluster_up 2 -f app.yaml
  set_role n2 leader
  wait_for 'overlap>0'
  run -0 raftctl timeline
  assert_output --partial "n1 was not seen to step down"
}

@test "config and up refuse the same mistakes in needs, and up leaves no cluster" {
  write_files 'probe: {command: echo leader, role: "(.+)"}'
  echo 'run: [' > broken.yaml
  echo 'nodes: 3' > built-in.yaml
  for need in '{like: etdc}' wrong.yaml broken.yaml missing.yaml built-in.yaml '{like: patroni}' '{file: store.yaml, nodes: 63}'; do
    sed "s/store: store.yaml/store: $need/" app.yaml > wrong.yaml
    run -2 raftctl config wrong.yaml
    assert_output --regexp "wrong.yaml:(1:)? needs"
    run -2 raftctl up -d -f wrong.yaml
    [ ! -e data/default ]
  done
  raftctl allow warning
}

@test "needs can be corrected after a needed cluster has failed to start" {
  write_files 'probe: {command: echo leader, role: "(.+)"}'
  sed 's/sleep infinity/"false"/' store.yaml > failing.yaml
  sed s/store.yaml/failing.yaml/ app.yaml > wrong.yaml
  run ! raftctl up 1 -d -f wrong.yaml
  cluster_up 1 -f app.yaml
  raftctl allow warning
}

@test "the refusal of a service without a leader leads to exec" {
  write_files
  run -2 raftctl config app.yaml
  assert_output --partial "raftctl exec"
}

@test "a needed node is never taken for the application's node of the same number" {
  up_app
  run -2 raftctl transfer store/n1
  assert_output --partial "cluster default.store has no transfer step"
  refute_output --partial "did you mean"
  run -2 raftctl wait up store/n1
  refute_output --partial "did you mean"
}
