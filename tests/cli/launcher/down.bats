#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# bats file_tags=launcher,quick
load ../cli.bash

setup() { cluster_up 3; }
teardown() { cluster_down; }

@test "down stops everything and keeps the data" {
  must_put key value
  run -0 raftctl down
  assert_output --regexp 'default is down  seq [0-9]+'
  assert_equal "$(cluster_processes)" ""
  run -3 raftctl status
  raftctl up -d
  assert_equal "$(raftctl get key)" value
}

@test "down of a stopped cluster is no error, of an unknown one it is" {
  raftctl down
  run -0 raftctl down
  assert_output --partial "is not running"
  run -0 --separate-stderr raftctl down --json
  assert_equal "$(json '["verb"], value["seq"]' <<< "$output")" "('down', None)"
  run -4 raftctl -c nosuch down
  assert_output --partial "cluster nosuch does not exist"
  refute_output --partial "create"
  run -4 raftctl -c nosuch down --wipe --yes
}

@test "down --wipe needs --yes in scripts and removes the data" {
  run -5 raftctl down --wipe < /dev/null
  assert_output --partial "--yes"
  run -0 raftctl status
  run -0 raftctl down --wipe --yes
  run -4 raftctl status
  refute [ -e "$RAFTCTL_HOME/data/default" ]
}

@test "down --all ends every cluster" {
  raftctl -c other up 1 -d
  run -0 raftctl down --all
  run -3 raftctl status
  run -3 raftctl -c other status
}

@test "down finds the nodes of a dead supervisor" {
  kill -9 "$(supervisor_pid)"
  run -0 raftctl down
  assert_equal "$(cluster_processes)" ""
}

@test "down stops paused nodes too" {
  raftctl pause n2
  run -0 raftctl down
  assert_equal "$(cluster_processes)" ""
}

@test "down and down --wipe work after everything was killed, also if no supervisor can start" {
  # shellcheck disable=SC2046 # one word for each process
  slay $(supervisor_pid) $(raftctl status -o pid)
  run -0 raftctl down
  assert_output "cluster default is not running"
  refute [ -e "$RAFTCTL_HOME/run" ]
  raftctl up -d
  # shellcheck disable=SC2046
  slay $(supervisor_pid) $(raftctl status -o pid)
  chmod 644 "$RAFTCTL_HOME/data/default/key"
  run -0 raftctl down --wipe --yes
  assert_equal "$(ls "$RAFTCTL_HOME/data")" ""
}

@test "down stops a cluster whose socket was removed" {
  rm "$(raftctl path)/ctl"
  run ! raftctl kill n1
  assert_output --partial 'has been removed'
  raftctl down
  assert_equal "$(cluster_processes)" ""
}

# down --wipe holds this lock while it deletes the data.
@test "a command that holds the supervisor's lock is not taken for a cluster in a container" {
  raftctl down
  run -3 flock "$(raftctl path)/lock" "$RAFTCTL_BIN" status
  assert_output --partial 'is not running'
}

@test "down --wipe stops a supervisor that a killed up has left in the middle of its start" {
  raftctl down
  data=$(raftctl path)
  exec 8> "$data/lock"
  flock 8 # The new supervisor waits for this lock.
  "$RAFTCTL_BIN" up -d 3>&- 8>&- &
  up=$!
  until [[ -n $(supervisor_pid) ]]; do poll_pause; done
  end_started "$up"

  "$RAFTCTL_BIN" down --wipe --yes 3>&- 8>&- &
  down=$!
  until readlink "/proc/$down"/fd/* | grep -qE 'pidfd|inotify'; do poll_pause; done # It waits too.
  exec 8>&-
  wait "$down"
  assert_equal "$(cluster_processes)" ""
  assert [ ! -e "$data" ]
}
