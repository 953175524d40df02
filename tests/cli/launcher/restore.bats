#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# bats file_tags=launcher
load ../cli.bash

setup() { cd "$BATS_TEST_TMPDIR" || return; }
teardown() { cluster_down; }

# up_with_backup N: the file has colour=green, and the cluster colour=blue.
up_with_backup() {
  cluster_up "$1" --timing wan
  DATA=$(raftctl path)
  must_put colour green
  raftctl backup file
  must_put colour blue
}

@test "restore returns to a backup with all voters, and each attempt can be undone" {
  up_with_backup 3
  run -0 raftctl restore file --yes
  assert_line "to undo this, run: raftctl -c default restore $DATA/before-restore.1"
  assert_equal "$(raftctl member ls | grep -c '^n[0-9] .* voter')" 3
  assert_equal "$(raftctl get colour)" green

  run -0 raftctl restore "$DATA/before-restore.1" --yes --json
  assert_equal "$(json '["previous"]' <<< "$output")" "$DATA/before-restore.2"
  assert_equal "$(raftctl get colour)" blue

  raftctl down --wipe --yes
  assert [ ! -e "$DATA" ]
}

@test "restore stops nothing for a bad file, another cluster's data, or without confirmation" {
  up_with_backup 1
  pid=$(node_pid n1)
  raftctl up 1 -d -c other
  raftctl -c other backup foreign
  raftctl -c other down --wipe --yes
  head -c 5000 file > short

  run -2 raftctl restore missing --yes
  run -5 raftctl restore short --yes
  assert_output --partial "not a complete backup"
  run -5 raftctl restore foreign --yes
  assert_output --partial "belongs to cluster"
  run -5 raftctl restore file
  assert_output --partial "Pass --yes"

  assert_equal "$(node_pid n1) $(raftctl get colour)" "$pid blue"
  assert_equal "$(find "$DATA" -name '*restor*')" ""
}

@test "restore asks on a terminal" {
  up_with_backup 1
  run -0 script -qec "$RAFTCTL_BIN restore file" /dev/null <<< y 3>&-
  assert_output --partial "[y/N]"
  assert_equal "$(raftctl get colour)" green
}

@test "restore recovers a cluster that has lost its majority from one directory, or from stdin" {
  up_with_backup 3
  await_stored
  raftctl down
  rm -r "$DATA"/n[12]

  RAFTCTL_APP=bank RAFTCTL_TIMING=fast raftctl restore "$DATA/n3" --yes
  assert_equal "$(raftctl get colour)" blue
  raftctl restore - --yes < file
  assert_equal "$(raftctl get colour)" green
}

@test "a new cluster accepts the backup of a deleted one after it has taken its id" {
  up_with_backup 1
  raftctl down --wipe --yes
  raftctl up 1 -d
  run -5 raftctl restore file --yes
  [[ $output =~ set\ (\"cluster\":\ \"[0-9a-f]+\") ]]

  raftctl down
  sed -i -E "s/\"cluster\": *\"[0-9a-f]+\"/${BASH_REMATCH[1]}/" "$DATA/cluster.json"
  raftctl restore file --yes
  assert_equal "$(raftctl get colour)" green
}

@test "restore keeps the owner of the cluster" {
  cluster_home
  tail -f /dev/null 3>&- &
  owner=$!
  raftctl up 1 -d --owner $owner
  raftctl backup file
  raftctl restore file --yes

  supervisor=$(supervisor_pid)
  end_started $owner
  await_exit "$supervisor"
}

@test "up completes a restore that has moved only some directories" {
  up_with_backup 3
  raftctl down
  mkdir "$DATA"/{restoring,before-restore.7}
  printf 7 > "$DATA/restoring/kept"
  "${RAFTCTL_BIN%/*}/raftnode" --spec "$DATA/cluster.json" --id 1 --data "$DATA/restoring/n1" --recover file
  mv "$DATA/n1" "$DATA/before-restore.7"

  run -0 raftctl up -d
  assert_output --partial "completed the interrupted restore"
  assert_equal "$(raftctl get colour)" green
  assert_equal "$(cd "$DATA" && echo *restor*/*)" "before-restore.7/n1 before-restore.7/n2 before-restore.7/n3"
}

@test "after kill -9 of restore, its advice starts the previous or the restored data" {
  cluster_home
  bash "$CHECKOUT/tests/soak/interruptions.sh" 3 3>&-
}
