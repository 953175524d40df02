#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# HTTP clients use the queue while nodes are killed. A linearizability checker reads their results: no message may be
# lost, delivered twice or out of order. `bin/soak load` does the same for longer.
# bats file_tags=library
load ../cli.bash

teardown() { cluster_down; }

setup() {
  BIN=${RAFTCTL_BIN%/*}
  cluster_home
  history=$RAFTCTL_HOME/history
  storm=$RAFTCTL_HOME/storm
}

ports() { raftctl status --json | json "['nodes'] and ' '.join(node['http'].split(':')[1] for node in value['nodes'])"; }

# calm N: eight clients and a cluster of N nodes; no node is killed.
calm() {
  cluster_up "$1" --app queue
  # shellcheck disable=SC2046 # a list of ports
  "$BIN/load_queue" -c 8 -t 8 -n 50 -o "$history" $(ports) > "$RAFTCTL_HOME/sums"
}

# storm SECONDS KILLS OPTION..: runs the clients for at least this time and this number of kills. A kill ends the leader;
# each fifth one ends all nodes.
storm() {
  local clients victim seconds=$1 least=$2
  KILLS=0
  : > "$storm"
  # shellcheck disable=SC2046 # a list of ports
  "$BIN/load_queue" -s "$seconds" -w "$storm" -o "$history" "${@:3}" $(ports) > "$RAFTCTL_HOME/sums" 3>&- &
  clients=$!
  until [[ -s $RAFTCTL_HOME/sums ]] && ((KILLS >= least)); do
    wait_for commit+50
    KILLS=$((KILLS + 1))
    if ((KILLS % 5 == 0)); then
      raftctl -q kill all
      raftctl -q start all
    else
      victim=$(leader)
      slay "$(node_pid "$victim")"
      raftctl wait "down $victim"
      wait_for leader
      wait_for commit+50
      raftctl start "$victim"
    fi
  done
  wait_for commit+50
  rm "$storm"
  wait "$clients"
}

# sum NAME: prints a number from the output of load_queue.
sum() { grep -oE "(^| )$1 [0-9]+" "$RAFTCTL_HOME/sums" | grep -oE '[0-9]+$'; }

# is_measured: the figures are consistent with each other. Their size depends on the machine.
is_measured() {
  local p50 p90 p99 max requests
  requests=$(sum requests)
  p50=$(sum p50_us) p90=$(sum p90_us) p99=$(sum p99_us) max=$(sum max_us)
  ((requests > 0 && p50 > 0 && p50 <= p90 && p90 <= p99 && p99 <= max && max <= $(sum elapsed_us)))
  assert_equal "$(sum per_second)" $((requests * 1000000 / $(sum elapsed_us)))
}

# is_whole TOPICS: the results are linearizable, and each message that was put was delivered.
is_whole() {
  run "$BIN/check_history" "$history"
  assert_success
  assert_line --regexp "^operations [0-9]+ unknown 0 topics $1 by_index $1 delivered_twice 0\$"
  assert_equal "$(sum unknown)" 0
  assert_equal "$(sum popped)" "$(sum pushed)"
}

@test "3 nodes under load lose no message and deliver none twice" {
  calm 3
  assert_equal "$(sum requests)" 400
  is_measured
  is_whole 8
}

@test "5 nodes under load lose no message and deliver none twice" {
  calm 5
  assert_equal "$(sum requests)" 400
  is_measured
  is_whole 8
}

@test "leaders are killed under load: no message is lost, delivered twice or out of order" {
  cluster_up 3 --app queue --timing fast
  storm "${LOAD_SECONDS:-2}" 5 -c 6 -t 8 -g 10
  is_measured
  is_whole 8
}

@test "all 5 nodes are killed under load: no message is lost, delivered twice or out of order" {
  cluster_up 5 --app queue --timing fast
  storm 1 5 -c 6 -t 8
  is_measured
  is_whole 8
}

@test "requests without a number may have an unknown outcome, the others stay in order" {
  cluster_up 3 --app queue --timing fast
  storm 1 4 -p -c 6 -t 60
  run "$BIN/check_history" "$history"
  assert_success
  assert_line --regexp '^operations [0-9]+ unknown [0-9]+ topics 60 by_index [0-9]+ delivered_twice 0$'
}

@test "the checker finds messages that are lost, delivered twice or out of order" {
  judge() { printf '%s\n' "$@" > "$history"; run "$BIN/check_history" "$history"; }
  local -a pushes=("1 push 7 41" "2 push 7 42" "1 ok 0 10" "2 ok 0 11")
  judge "${pushes[@]}" "1 pop 7" "1 ok 41 12" "1 pop 7" "1 ok 42 13" "1 pop 7" "1 empty 14"
  assert_success
  judge "${pushes[@]}" "1 pop 7" "1 ok 42 12" "1 pop 7" "1 ok 41 13"
  assert_success # both were put at the same time
  judge "${pushes[@]}" "1 push 7 43" "1 ok 0 12" "1 pop 7" "1 ok 43 13"
  assert_failure 1
  judge "${pushes[@]}" "1 pop 7" "2 pop 7" "1 ok 41 12" "2 ok 41 13"
  assert_failure 1
  assert_output --partial "delivered_twice 1"
  judge "${pushes[@]}" "1 pop 7" "1 ok 41 12" "1 pop 7" "1 empty 13"
  assert_failure 1
  judge "1 push 7 41" "1 unknown" "1 pop 7" "1 empty 5" "1 pop 7" "1 ok 41 7"
  assert_success # it was applied late
  judge "1 push 7 41" "1 fail" "1 pop 7" "1 ok 41 5"
  assert_failure 1
  judge "1 push 7"
  assert_failure 2
  assert_output --partial "line 1: a number is missing"
}
