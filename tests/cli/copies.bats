#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# Copied and moved data: a copy is never taken for the original, and a moved cluster goes on.

load cli.bash

setup() {
  cluster_home
  data=$RAFTCTL_HOME/data
}

teardown() { cluster_down; }

# Starts the cluster `course` with a value in it; `pids` has its nodes.
start_course() {
  raftctl -c course up "${1:-1}" -d --timing fast "${@:2}"
  raftctl -c course put colour green
  raftctl -c course wait converged
  pids=$(raftctl -c course status -o pid)
}

# Checks that the original runs as before.
assert_untouched() {
  assert_equal "$(raftctl -c course status -o pid)" "$pids"
  assert_equal "$(raftctl -c course get colour)" green
}

# Prints a field of a stored cluster: field CLUSTER '["cluster"]'
field() { json "$2" < "$data/$1/cluster.json"; }

# Checks that both clusters run, and that neither sees what is written to the other.
assert_apart() {
  raftctl -c copy put colour blue
  assert_equal "$(raftctl -c course get colour)" green
  assert_equal "$(raftctl -c copy get colour)" blue
  refute [ "$(field copy '["cluster"]')" = "$(field course '["cluster"]')" ]
  refute cmp "$data/copy/key" "$data/course/key"
}

@test "a copy of a running cluster starts beside it as a cluster of its own" {
  start_course 3
  cp -r "$data/course" "$data/copy"
  for command in status "put colour wrong" "get colour" "kill n1" "logs"; do
    # shellcheck disable=SC2086 # words of a command
    run raftctl -c copy $command
    [[ $command == logs ]] || assert_failure 3
  done
  run -0 raftctl -c copy down
  assert_untouched
  run -0 raftctl -c copy up -d
  assert_output --partial "copy is a copy of cluster course ($data/course): it is a cluster of its own now"
  assert_apart
  run -0 raftctl -c copy member add
  run -0 raftctl -c copy restart all
  run -0 raftctl -c copy down --wipe --yes
  assert_untouched
}

@test "a copy that starts before its original leaves it its ports" {
  start_course
  ports=$(raftctl -c course status -o udp,http)
  raftctl -c course down
  cp -a "$data/course" "$data/copy"
  cp -a "$data/copy" "$data/third"
  raftctl -c copy up -d
  raftctl -c third up -d
  run -0 raftctl -c course up -d
  refute_output --partial copy
  assert_equal "$(raftctl -c course status -o udp,http)" "$ports"
  assert_apart
  assert_equal "$(raftctl -c third get colour)" green
}

@test "a copy with ports that a person chose starts with the command that up names" {
  for _ in {1..20}; do # until the ports are free
    start_course 3 --base-port "$((16000 - RANDOM % 6000))" && break
  done
  cp -r "$data/course" "$data/copy"
  run -5 raftctl -c copy up -d
  [[ $output =~ raftctl\ (-c\ copy\ up\ --base-port\ [0-9]+)\ starts ]]
  assert_untouched
  read -ra up <<< "${BASH_REMATCH[1]}"
  raftctl "${up[@]}" -d
  assert_apart
}

@test "a copied home does not reach the cluster of the original" {
  start_course 3
  home=$RAFTCTL_HOME
  mkdir "$home/second"
  cp -r "$home/data" "$home/run" "$home/second"
  export RAFTCTL_HOME=$home/second
  for command in status "kill n1" "pause all" "put colour wrong"; do
    # shellcheck disable=SC2086 # words of a command
    run -3 raftctl -c course $command
  done
  raftctl -c course up -d
  raftctl -c course put colour blue
  raftctl -c course down
  run -0 raftctl -c course down --wipe --yes
  refute [ -e "$home/second/data/course" ]
  refute [ -e "$home/second/run" ]
  cp -r "$home/data" "$home/run" "$home/second"
  run -0 raftctl -c course down --wipe --yes
  refute [ -e "$home/second/run" ]
  RAFTCTL_HOME=$home
  assert_untouched
}

@test "a copied state folder does not reach the cluster in the same run folder" {
  unset RAFTCTL_HOME
  export XDG_STATE_HOME=$CLUSTER_HOME/state XDG_RUNTIME_DIR=$CLUSTER_HOME/runtime
  mkdir -m 700 "$XDG_RUNTIME_DIR"
  start_course
  cp -r "$XDG_STATE_HOME" "$CLUSTER_HOME/second"
  second() { XDG_STATE_HOME=$CLUSTER_HOME/second raftctl -c course "$@"; }
  run -3 second kill n1
  run -0 second down --wipe --yes
  assert_untouched
  cp -r "$XDG_STATE_HOME/." "$CLUSTER_HOME/second"
  second up -d
  second put colour blue
  assert_untouched
  second down
  raftctl -c course down
}

@test "a moved cluster goes on, with its ports and under its new name" {
  start_course 3
  ports=$(raftctl -c course status -o udp)
  raftctl -c course down
  cp -r "$data/course" "$data/kurs" # as mv to another disk does
  rm -rf "$data/course"
  run -0 raftctl -c kurs up -d
  refute_output --partial course
  assert_equal "$(raftctl -c kurs status -o udp)" "$ports"
  assert_equal "$(raftctl -c kurs get colour)" green
  run raftctl -c kurs start n9
  assert_output --partial "cluster kurs"
  assert_equal "$(field kurs '["name"]')" kurs
}

@test "two folders that both seem to be moved are not one cluster" {
  start_course
  raftctl -c course down
  cp -r "$data/course" "$data/copy"
  mv "$data/course" "$data/moved"
  raftctl -c copy up -d
  run -0 raftctl -c moved up -d
  assert_output --partial "moved is a copy of cluster copy"
  raftctl -c copy put colour blue
  assert_equal "$(raftctl -c moved get colour)" green
}

@test "a copy made of hard links does not change the original's files" {
  start_course
  cp -al "$data/course" "$data/copy"
  run -3 raftctl -c copy status
  raftctl -c copy up -d
  assert_apart
  raftctl -c copy down --wipe --yes
  cp -al "$data/course" "$data/copy"
  run -0 raftctl -c copy down --wipe --yes
  assert_untouched
  raftctl -c course down
  cp -al "$data/course" "$data/copy" # a backup
  sum=$(sha256sum "$data/copy/n1/data.mdb")
  raftctl -c course up -d
  raftctl -c course put colour red
  raftctl -c course down
  assert_equal "$(sha256sum "$data/copy/n1/data.mdb")" "$sum"
}

@test "links to a cluster's data are neither copied nor deleted" {
  mkdir "$data" "$CLUSTER_HOME/disk" "$CLUSTER_HOME/disk/course"
  chmod 700 "$CLUSTER_HOME/disk/course"
  ln -s "$CLUSTER_HOME/disk/course" "$data/course"
  start_course
  cp -r "$data/course" "$data/copy" # copies the link
  run -5 raftctl -c copy down --wipe --yes
  assert_output --partial "a link leads to $data/course, whose cluster would be deleted"
  assert_untouched
  rm "$data/copy"
  raftctl -c course down
  mv "$CLUSTER_HOME/disk/course/n1" "$CLUSTER_HOME/disk/n1"
  ln -s "$CLUSTER_HOME/disk/n1" "$CLUSTER_HOME/disk/course/n1"
  cp -r "$CLUSTER_HOME/disk/course" "$data/copy"
  run -1 raftctl -c copy up -d
  assert_output --partial "$data/copy/n1 is a link to data of the original: copy the folder again with cp -rL"
  rm -rf "$data/copy"
  cp -rL "$CLUSTER_HOME/disk/course" "$data/copy"
  raftctl -c copy up -d
  raftctl -c course up -d
  assert_apart
}

@test "a copy for another user is a cluster of its own" {
  [[ $(id -u) == 0 ]] || skip "only root can take another account"
  start_course
  theirs=$(mktemp -d /tmp/raftctl.XXXXXX) # every user can get there
  mkdir "$theirs/data"
  cp -r "$data/course" "$theirs/data"
  chown -R 65534:65534 "$theirs"
  chmod 700 "$CLUSTER_HOME"
  other() { RAFTCTL_HOME=$theirs setpriv --reuid=65534 --regid=65534 --clear-groups "$RAFTCTL_BIN" -c course "$@"; }
  run -0 other up -d
  assert_output --partial "it is a cluster of its own now"
  other put colour blue
  assert_untouched
  other down --wipe --yes
  rm -rf "$theirs"
}
