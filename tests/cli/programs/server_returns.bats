#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# A server that comes back between two tests: after a restart, or with a new Raft group.
# bats file_tags=programs
load ../cli.bash

setup() { cluster_home && cd "$BATS_TEST_TMPDIR" || return; }
teardown() { cluster_down; }

# A server that leads at once. Its after_start lists each try, and succeeds while the file "open" exists.
write_late_recipe() {
  cat > late.yaml << END
run: sh -c 'echo leader 1; exec sleep 600' {port}
probe: {file: log, role: '^(leader)', term: ' (\d+)'}
after_start: {command: "sh -c 'echo >> $PWD/tries; ls $PWD/open'", ok: '^/'}
END
}

await_two_tries() {
  : > tries
  until (($(wc -l < tries) >= 2)); do poll_pause; done
}

@test "wait healthy waits for after_start, but assert healthy does not" {
  write_late_recipe
  touch open
  cluster_up 1 -f late.yaml
  run -0 raftctl wait healthy
  assert_output ''

  rm open
  raftctl restart n1
  raftctl wait leader
  raftctl assert healthy
  (raftctl wait healthy -t 5m && [[ -e open ]]) > said 2>&1 3>&- &
  await_two_tries
  touch open
  wait $!
  assert_equal "$(cat said)" ''
}

@test "wait healthy and test time out if after_start never succeeds, and name the step" {
  write_late_recipe
  cluster_up 1 -f late.yaml
  await_two_tries
  raftctl assert healthy
  run -124 raftctl wait healthy -t 0.2
  assert_output --regexp 'n1 .*after_start step 1'

  RAFTCTL_TEST_ARTIFACTS=$PWD/failures run -124 raftctl test 1 -f late.yaml -t 3 -- touch ran
  assert [ ! -e ran ]
}

@test "test starts its command after after_start" {
  write_late_recipe
  raftctl test 1 -f late.yaml -t 5m -- sh -c 'test -e open && raftctl allow unused' 3>&- &
  await_two_tries
  touch open
  wait $!
}

# log NODE LINE..: the node prints lines about RabbitMQ's queue.
log() { printf "queue 'jobs' in vhost '/': %s\n" "${@:2}" >> "$1.txt"; }

# elect LEADER TERM FOLLOWER..
elect() {
  for node in "${@:3}"; do log "$node" "detected a new leader $1 in term $2"; done
  log "$1" "pre_vote -> candidate in term: $2" "candidate -> leader in term: $2"
}

# declare_queue LEADER FOLLOWER..
declare_queue() {
  for node; do log "$node" 'recovered -> follower in term: 0'; done
  log "$1" 'election triggered by <0.662.0>'
  elect "$1" 1 "${@:2}"
}

# Starts servers that print what log() appends, with the probe of the bundled recipe.
start_queue() {
  echo "run: sh -c 'exec tail -s 0.05 -n +1 -f $PWD/n{id}.txt' {port}" > queue.yaml
  sed -n '/^probe:/,/^roles:/p' "$CHECKOUT/clusters/recipes/rabbitmq.yaml" >> queue.yaml
  declare_queue n1 n2 n3
  cluster_up 3 -f queue.yaml
}

fail_over() {
  raftctl kill "$1"
  elect "$2" 2 "$3"
  raftctl wait new-leader "leader=$2"
}

@test "a Raft group that is created again starts a new history" {
  start_queue
  fail_over n1 n2 n3

  # The record of the killed leader stays, and the followers' terms fall.
  declare_queue n3 n2
  raftctl wait leader=n3 term=1
  raftctl check

  rm n1.txt
  log n1 'recovered -> follower in term: 1'
  raftctl start n1
  raftctl wait healthy
  run -1 raftctl assert new-leader
  fail_over n3 n2 n1
  raftctl check
  assert [ ! -s "$RAFTCTL_TEST_WARNINGS" ]

  run -0 raftctl timeline
  assert_output --regexp 'n3.* n2'
}

@test "two leaders of one term are found in a new Raft group too" {
  start_queue
  declare_queue n2 n1 n3
  raftctl wait leader=n2
  elect n3 1
  raftctl wait state n3=leader
  run -10 raftctl check
  assert_output --regexp 'n2 and n3 both lead term 1'
}

@test "new_group is refused where its order with the roles is unknown" {
  run -2 raftctl config - <<< "{run: 'true {port}', probe: {http: 'GET {port}/', role: .role, new_group: created}}"
  assert_output --partial 'new_group: this rule requires file'
}
