#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# raftctl as PID 1, the first process of a container: the kernel drops signals that it has no handler
# for. Containers that share a folder do not see each other's processes.
# bats file_tags=cmd

load ../cli.bash

setup() {
  unshare --pid --fork --mount-proc true || skip "no rights to make a PID namespace"
  cluster_home
}

teardown() {
  rm -rf "$CLUSTER_HOME/run" # its processes were killed with PID 1
  cluster_down
}

# Runs a script whose shell is PID 1; `inner` is that process, `reader` gets its output.
contain() {
  mkfifo "$CLUSTER_HOME/output"
  unshare --pid --fork --mount-proc bash -c "$1" "$RAFTCTL_BIN" > "$CLUSTER_HOME/output" 3>&- &
  outer=$!
  exec 8< "$CLUSTER_HOME/output"
}

# Ends PID 1 with SIGTERM once it runs `raftctl $1`. It then has a child that does the work; before,
# the kernel drops the signal.
end_inner() {
  local inner code=0
  inner=$(pgrep -P "$outer")
  until pgrep -P "$inner" -f "raftctl $1" > /dev/null; do poll_pause; done
  kill -TERM "$inner"
  wait "$outer" || code=$?
  exec 8<&-
  assert_equal "$code" 143
}

@test "commands that follow or wait end at SIGTERM as PID 1" {
  for command in "logs -f" "events -f" "wait leader=n2"; do
    contain '"$0" up 1 -d --timing fast && exec "$0" '"$command"
    until read -r line <&8 && [[ $line == up* ]]; do :; done
    end_inner "$command"
    rm "$CLUSTER_HOME/output"
  done
}

@test "PID 1 reaps processes that lost their parent" {
  contain '"$0" up 1 -d --timing fast; (true & echo "$BASHPID" > /dev/null); exec "$0" logs -f'
  until read -r line <&8 && [[ $line == *"leads term"* ]]; do :; done
  supervisor=$(supervisor_pid)
  kill -9 "$supervisor"
  await_exit "$supervisor" # a zombie would stay
  end_inner "logs -f"
}

@test "a cluster of another container with the same folder is neither started nor deleted" {
  apart() { unshare --pid --fork --mount-proc "$RAFTCTL_BIN" "$@"; }
  raftctl up 3 -d --timing fast
  raftctl put key value
  for command in status "get key" "up -d" down "down --wipe --yes"; do
    # shellcheck disable=SC2086 # a command and its options
    run -1 apart $command
    assert_output --partial "cluster default is running, but its processes are not visible from here"
  done
  slay "$(supervisor_pid)"
  run -5 apart down --wipe --yes
  assert_output --partial "possibly in another container"
  assert_equal "$(raftctl get key)" value
  raftctl down
}

@test "a cluster of a container with another boot time can be used outside it" {
  unshare --time --boottime 864000 --fork true || skip "no rights to make a time namespace"
  unshare --time --boottime 864000 --fork "$RAFTCTL_BIN" up 3 -d --timing fast
  # shellcheck disable=SC2046 # one word for each process
  slay $(cluster_processes)
  raftctl up -d
  raftctl down
}
