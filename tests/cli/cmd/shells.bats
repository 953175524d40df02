#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# All shells of a user reach the same cluster, with and without XDG_RUNTIME_DIR, also after the run
# directory was removed.
# bats file_tags=cmd

load ../cli.bash
load ../calm.bash

setup() {
  unset RAFTCTL_HOME RAFTCTL_CLUSTER XDG_STATE_HOME XDG_RUNTIME_DIR
  # Without XDG_RUNTIME_DIR the run files are in /tmp, in a folder named after the cluster.
  name=shells-$BASHPID
  HOME=$(mktemp -d "$BATS_TEST_TMPDIR/home.XXXXXX")
  export HOME RAFTCTL_CLUSTER=$name
  data=$HOME/.local/state/raftctl/$name
  mkdir -m 700 "$HOME/run"
  calm=$BATS_TEST_TMPDIR/calm.yaml
  calm_file > "$calm"
}

teardown() {
  login down --all --wipe --yes > "$BATS_TEST_TMPDIR/down" 2>&1 || cat "$BATS_TEST_TMPDIR/down"
  left=$(processes)
  # shellcheck disable=SC2086 # one word for each process
  [[ -z $left ]] || kill -9 $left
  assert_equal "$left" ""
  refute [ -e "/tmp/raftctl-$EUID/$name" ]
}

login() { XDG_RUNTIME_DIR=$HOME/run raftctl "$@"; }
cron() { raftctl "$@"; }

# Lists the processes of all clusters below HOME.
processes() {
  grep -lzxsF "HOME=$HOME" /proc/[0-9]*/environ | while IFS=/ read -r _ _ pid _; do
    if [[ $(readlink "/proc/$pid/exe") == */raft* ]]; then echo "$pid"; fi
  done
}

supervisor() {
  local pid
  for pid in $(processes); do
    if tr '\0' ' ' < "/proc/$pid/cmdline" | grep -q ' supervise '; then echo "$pid"; fi
  done
}

# Checks that all kinds of commands reach the cluster, and that its nodes are still those in $pids.
reaches_all() {
  assert_equal "$("$1" status -o pid)" "$pids"
  "$1" put "key" "$1"
  assert_equal "$("$1" get key)" "$1"
  "$1" wait leader converged
  run -0 "$1" ls
  assert_output --partial healthy
  run -0 "$1" inspect n1
  assert_output --partial "n1"
  run -0 "$1" up -d
  assert_output --partial "runs  seq"
  assert_equal "$("$1" status -o pid)" "$pids"
}

@test "a shell without XDG_RUNTIME_DIR reaches, serves and ends the cluster of one with it" {
  login up -f "$calm" -d
  pids=$(login status -o pid)
  reaches_all cron
  cron kill n2
  cron start n2
  cron down --wipe --yes
  run -4 login status
  refute [ -e "$HOME/run/raftctl" ]
}

@test "a shell with XDG_RUNTIME_DIR reaches the cluster of one without it" {
  cron up -f "$calm" -d
  pids=$(cron status -o pid)
  reaches_all login
  login down
  run -3 cron status
}

@test "after kill -9 of the supervisor, up in another shell takes over the nodes" {
  login up -f "$calm" -d
  pids=$(login status -o pid)
  slay "$(supervisor)"
  reaches_all cron
  reaches_all login
}

@test "two shells that start a cluster at the same time create one cluster" {
  login up -f "$calm" -d > "$BATS_TEST_TMPDIR/first" 2>&1 3>&- &
  cron up -f "$calm" -d
  wait $!
  assert_equal "$(login status -o pid)" "$(cron status -o pid)"
  assert_equal "$(processes | wc -l)" 4
}

@test "all commands work after the run directory was removed, as at a logout" {
  login up -f "$calm" -d
  pids=$(login status -o pid)
  rm -rf "$HOME/run"
  reaches_all cron
  mkdir -m 700 "$HOME/run"
  reaches_all login
  login restart n3
  login wait 'up all' converged
  pids=$(login status -o pid)
  slay "$(supervisor)" # The table is open in the nodes alone now.
  reaches_all cron
  login down
  run -3 login status
}

@test "all commands work after any file of the run directory was removed" {
  login up -f "$calm" -d
  pids=$(login status -o pid)
  for file in table lock; do
    rm "$HOME/run/raftctl/$name/$file"
    reaches_all login
  done
  login down
  refute [ -e "$HOME/run/raftctl" ]
}

@test "a cluster is found without data/running and data/lock" {
  login up -f "$calm" -d
  pids=$(login status -o pid)
  rm "$data/running" "$data/lock"
  reaches_all cron
  run -0 cron up -d
  assert_equal "$(processes | wc -l)" 4
}

@test "a copy of a running cluster's data is another cluster" {
  login up -f "$calm" -d
  pids=$(login status -o pid)
  cp -a "$data" "$HOME/.local/state/raftctl/copy"
  run -3 cron -c copy status
  cron -c copy down --wipe --yes
  reaches_all login
}

@test "two clusters with the same name and different data run at the same time" {
  cron up -f "$calm" -d
  pids=$(cron status -o pid)
  first=$HOME
  HOME=$(mktemp -d "$BATS_TEST_TMPDIR/other.XXXXXX")
  run -4 cron status
  cron up 1 -d --timing fast
  cron put key other
  run -0 cron down --wipe --yes
  assert_equal "$(processes)" ""
  HOME=$first
  reaches_all cron
}

@test "data can be on another disk, behind a symbolic link" {
  mkdir -p "$HOME/disk" "$HOME/.local"
  ln -s "$HOME/disk" "$HOME/.local/state"
  mkdir "$HOME/disk/space"
  ln -s "$HOME/disk/space" "$HOME/disk/raftctl"
  login up 1 -d --timing fast
  pids=$(login status -o pid)
  reaches_all cron
  login down --wipe --yes
  assert_equal "$(ls "$HOME/disk/space")" ""
}

@test "the data of a running node is not removed" {
  login up 1 -d --timing fast
  pids=$(login status -o pid)
  run -5 login up --fresh --yes -d
  assert_equal "$(login status -o pid)" "$pids"
}
