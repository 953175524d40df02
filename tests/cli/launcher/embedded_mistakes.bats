#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# up --embedded: the mistakes and the shutdown of a service, see tests/programs/embed/store.c.
# bats file_tags=launcher
# shellcheck disable=SC1083 # The braces are placeholders of raftctl.
load ../cli.bash
load ../embedded.bash

@test "embedded: chaos restores a node's own snapshot" {
  serve 3 lossy
  run -10 raftctl chaos --for 1s --faults crash
  assert_output --partial 'omits a field'
}

@test "embedded: chaos restores a leader's snapshot" {
  serve 3 stale
  run -10 raftctl chaos --for 1s --faults crash
  assert_output --partial 'former state'
}

@test "embedded: a divergence has an entry and causes, and its node can be read" {
  serve 3
  build clock
  raftctl restart n3
  raftctl wait converged
  local index
  index=$(raftctl call --json | json '["index"]')
  until [[ -n $(find "$RAFTCTL_HOME" -name state_differs) ]]; do poll_pause; done

  run -10 raftctl check
  assert_output --regexp "entry $index, the first.*clock"
  run -0 raftctl ask count --stale --at n3
  assert_output 1
}

@test "embedded: a divergence counts although a restart has repaired it" {
  serve 3
  raftctl allow violation
  build clock
  raftctl restart n3
  raftctl call
  until [[ -n $(find "$RAFTCTL_HOME" -name state_differs) ]]; do poll_pause; done

  build
  raftctl restart n3
  raftctl wait converged
  run -10 raftctl check
}

@test "embedded: a program runs its last command after stop and after SIGTERM" {
  build farewell
  cluster_up 5 --timing wan --embedded -- ./service {port}
  raftctl wait healthy converged
  raftctl stop leader
  raftctl wait converged
  raftctl kill "$(raftctl status followers -o id | head -n 1)" --signal TERM
  run -0 raftctl ask count
  assert_output 2
  assert_equal "$(raftctl events | grep -c 'exit 0')" 2
}

@test "embedded: a shutdown that fails is reported" {
  serve 1 farewell grumpy
  build farewell
  run -0 raftctl restart n1
  assert_output --partial 'failed while it shut down'
  has_event 'exit code 3'

  run -0 raftctl stop n1
  refute_output --partial failed
}

@test "embedded: a start script does not hide a shutdown that fails" {
  build farewell grumpy
  sed -i 's/^exec \(.*\)/\1; exit $?/' service
  cluster_up 1 --embedded -- ./service {port}
  raftctl stop n1
  has_event 'exit code 3'
}

@test "embedded: calls that cannot commit do not hold up a shutdown" {
  serve 3 farewell workers
  raftctl stop leader
  raftctl stop leader
  raftctl stop all

  raftctl start all
  raftctl freeze n1
  raftctl partition isolate n2
  raftctl stop n1,n2
  assert_equal "$(raftctl events | grep -c 'exit 0')" 5
}

@test "embedded: a slow callback is named in the log and in the events" {
  serve 1
  raftctl call 'nap 600'
  until has_event 'apply callback'; do poll_pause; done
  raftctl stop n1
  run -0 raftctl logs n1
  assert_line --regexp 'apply callback.* [0-9]{3,} ms'
}

@test "embedded: a program without standard descriptors leaves the status table alone" {
  serve 1 mute
  raftctl call
  raftctl check
}

@test "embedded: the log has each line once, wherever the callback writes it" {
  serve 1 loud
  build quiet
  raftctl restart n1
  raftctl wait leader
  raftctl stop n1
  assert_equal "$(raftctl logs n1 | grep -c 'candidate -> leader')" 2
}

@test "embedded: status shows the pid of the program" {
  serve 1
  assert_equal "$(readlink "/proc/$(raftctl status n1 -o program_pid)/exe")" "$(realpath store)"
}
