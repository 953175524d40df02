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
  assert_line --partial "rm -r $DATA/before-restore.*"
  assert_equal "$(raftctl member ls | grep -c '^n[0-9] .* voter')" 3
  assert_equal "$(raftctl get colour)" green

  run -0 --separate-stderr raftctl restore "$DATA/before-restore.1" --yes --json
  assert_equal "$(json '["previous"]' <<< "$output")" "$DATA/before-restore.2"
  assert_equal "$(json '["kept_copies"]' <<< "$output")" 2
  blocks=$(find "$DATA"/before-restore.* -type f -printf '%b+')
  assert_equal "$(json '["kept_bytes"]' <<< "$output")" $((512 * (${blocks}0)))
  run -5 raftctl restore "$DATA/before-restore.2"
  assert_output --partial 'last written: 20'
  assert_equal "$(raftctl get colour)" blue

  raftctl down --wipe --yes
  assert [ ! -e "$DATA" ]
}

@test "a restore is an event of the run: it is an outage, and what preceded it still counts" {
  cluster_up 3
  raftctl backup file
  raftctl kill leader --wait
  raftctl start all
  supervisor=$(supervisor_pid)

  raftctl restore file --yes
  assert_equal "$(supervisor_pid)" "$supervisor"
  run -1 raftctl assert failovers=0
  run -0 raftctl timeline --json
  assert_output --regexp '"cause": ?"restore"'
  run -0 raftctl events
  refute_output --partial 'did not start'
  assert_equal "$(grep -c 'restore file' <<< "$output")" 1
  raftctl check
}

@test "load continues after a restore, although the backup lacks its topic" {
  cluster_up 1 --app queue
  raftctl backup file
  "$RAFTCTL_BIN" load > /dev/null 3>&- &
  load=$!
  raftctl wait commit+5

  raftctl restore file --yes
  raftctl wait commit+5
  raftctl queue put load x
  end_started $load
}

@test "a client's history begins anew at a restore" {
  export RAFTCTL_HISTORY=$PWD/history
  up_with_backup 1
  RAFTCTL_HISTORY='' raftctl restore file --yes
  assert_equal "$(raftctl get colour)" green
  raftctl put colour red
  raftctl check --history history

  # A write after the restore still must not be lost.
  printf '%s\n' '{"call":"a","verb":"get","key":"colour"}' '{"answer":"a","status":"not_found"}' >> history
  run raftctl check --history history
  assert_failure
}

@test "no node starts on half-restored data, and up completes the restore within the run" {
  up_with_backup 3
  supervisor=$(supervisor_pid)
  raftctl stop all
  mkdir "$DATA/restoring"
  printf 1 > "$DATA/restoring/kept"
  "${RAFTCTL_BIN%/*}/raftnode" --spec "$DATA/cluster.json" --id 1 --data "$DATA/restoring/n1" --recover file

  run -5 raftctl start n2
  raftctl up -d
  assert_equal "$(supervisor_pid) $(raftctl get colour)" "$supervisor green"
  raftctl check
}

@test "a restored node skips the search for its former cluster only if no other node has data" {
  up_with_backup 3
  raftctl restore file --yes
  grep -qzx -e --alone "/proc/$(node_pid n1)/cmdline"

  raftctl down
  printf n1 > "$DATA/recovered"
  raftctl up -d
  run -1 grep -qzx -e --alone "/proc/$(node_pid n1)/cmdline"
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

# follow PHRASE: runs the command that the last output has printed after this phrase.
follow() {
  local command
  command=$(sed -n "s/.*$1.*, run: //p" <<< "$output")
  assert_regex "$command" '^raftctl '
  eval "run -0 $command ${*:2}"
}

@test "the printed commands restore a backup into an empty home, and undo that" {
  cluster_up 1 --app queue
  raftctl queue create jobs
  raftctl queue put jobs precious
  raftctl backup "a file's name"
  raftctl down --wipe --yes

  run -4 raftctl restore "a file's name"
  assert_output --regexp 'cluster: default, app: queue, made: 20[0-9-]{8}T'
  local advice=$output
  follow 'create a cluster'
  raftctl queue create later
  output=$advice
  follow 'into that cluster' --yes
  advice=$output
  assert_equal "$(raftctl queue get jobs)" precious

  output=$advice
  follow undo --yes
  raftctl queue put later x
}

@test "a drill runs beside the original, with other members and its own id" {
  up_with_backup 1
  raftctl -c drill up 3 -d
  raftctl -c drill put colour drill
  cp "$RAFTCTL_HOME/data/drill/cluster.json" before.json

  run -5 raftctl -c drill restore file --yes
  assert_regex "${lines[1]}" 'run: raftctl -c default restore file$'
  assert_regex "${lines[2]}" 'run: raftctl -c drill restore file --other-cluster$'
  follow 'replace the data' --yes
  advice=$output
  assert_equal "$(raftctl -c drill get colour) $(raftctl -c default get colour)" 'green blue'
  assert_equal "$(json '["cluster"]' < "$RAFTCTL_HOME/data/drill/cluster.json")" "$(json '["cluster"]' < before.json)"

  output=$advice
  follow undo --yes
  assert_equal "$(raftctl -c drill get colour)" drill
}

@test "restore refuses the backup of another app, but not a directory, whose app is unknown" {
  up_with_backup 1
  raftctl -c bank up 1 -d --app bank
  pid=$(RAFTCTL_CLUSTER=bank node_pid n1)

  run -5 raftctl -c bank restore file --other-cluster --yes
  assert_output --regexp 'runs the app bank.*app: kv'
  run -5 raftctl -c bank restore "$DATA" --other-cluster
  assert_output --regexp 'app: unknown.*Pass --yes'
  assert_equal "$(RAFTCTL_CLUSTER=bank node_pid n1)" "$pid"
}

@test "the backups of earlier versions can be restored" {
  cluster_home
  for backup in "$CHECKOUT"/tests/compat/data/*/*.backup.xz; do
    app=$(basename "$backup" .backup.xz)
    raftctl -c "$app" up 5 -d --app "$app"
    run -0 raftctl -c "$app" restore <(xz -dc "$backup") --other-cluster --yes
    raftctl -c "$app" run "$CHECKOUT/tests/compat/data/$app.raft"
    raftctl -c "$app" down --wipe --yes
  done
}

@test "restore reads a pipe once although it asks, and names the compression of a file" {
  up_with_backup 1
  gzip < file > file.gz
  run -5 raftctl restore file.gz --yes
  assert_output --partial 'gzip -d'
  run -5 raftctl restore <(cat /dev/zero) --yes

  SHELL=/bin/bash run -0 script -qec "$RAFTCTL_BIN restore <(gzip -dc file.gz)" /dev/null <<< y 3>&-
  assert_output --regexp 'app: kv, made: .*y/N'
  assert_equal "$(raftctl get colour)" green
}

@test "restore stops nothing if the disk has no room for the data of all nodes" {
  require_tmpfs
  cluster_up 1
  for key in a b c; do head -c 1000000 /dev/zero | tr '\0' $key | raftctl put $key -; done
  raftctl backup file
  mkdir small

  # shellcheck disable=SC2016 # The inner shell expands the variables.
  run -0 unshare -rm bash -ec '
    mount -t tmpfs -o size=40m none small
    export RAFTCTL_HOME=$PWD/small
    "$0" up 3 -d
    trap "$0 down" EXIT
    "$0" put colour blue
    "$0" restore file --other-cluster --yes || echo "exit $?"
    "$0" get colour
    ls small/data/default' "$RAFTCTL_BIN" 3>&-
  assert_line --partial 'MB for 3 nodes'
  assert_line 'exit 5'
  assert_line blue
  refute_line --regexp '^(before-)?restor(e|ing)\.'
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
