#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# bats file_tags=cmd
load ../cli.bash

setup() { cluster_up 3; }
teardown() { cluster_down; }

# The reader leaves after one line while the cluster prints nothing more. The time limit only turns a
# command that never ends into a failure.
read_one_line() {
  run -0 timeout 60 bash -c '"$RAFTCTL_BIN" "$@" | head -n 1' - "$@"
  assert_output
}

@test "commands that follow end when their reader leaves" {
  raftctl wait converged
  for command in "events -f" "events -f --json" "logs -f" "logs -f --json" "logs n1 -f" \
    "status -w" "status -w --json" "status -w -o id" "top -n 1000 -d 600"; do
    # shellcheck disable=SC2086 # a command and its options
    read_one_line $command
  done
}

@test "logs -f ends when the cluster's folder is removed" {
  mkfifo "$BATS_TEST_TMPDIR/lines"
  timeout 60 "$RAFTCTL_BIN" logs -f > "$BATS_TEST_TMPDIR/lines" 3>&- &
  exec 8< "$BATS_TEST_TMPDIR/lines"
  read -r _ <&8
  raftctl down --wipe --yes
  cat <&8 > "$BATS_TEST_TMPDIR/rest"
  exec 8<&-
  wait $!
}

@test "commands work with closed standard descriptors, and write into no file instead" {
  clients=$RAFTCTL_HOME/data/default/clients
  raftctl put key 1
  raftctl put key 2 <&- >&- 2>&-
  assert_equal "$(raftctl get key)" 2
  run ! raftctl put <&- >&- 2>&-
  assert_equal "$(stat -c %s "$clients")" 32
  run -0 raftctl put key 3
  refute_output --partial damaged
}

@test "output that is lost is reported, and whether the command was done" {
  run -1 bash -c '"$RAFTCTL_BIN" put key 4 > /dev/full'
  assert_output "raftctl: put: the command succeeded, but cannot write the output: No space left on device"
  assert_equal "$(raftctl get key)" 4
  run -7 bash -c '"$RAFTCTL_BIN" get key > /dev/full'
  assert_output --partial "raftctl: get: cannot write the output"
  run -7 bash -c '"$RAFTCTL_BIN" del key > /dev/full'
  assert_line "raftctl: del: the command succeeded, but its output is lost"
}
