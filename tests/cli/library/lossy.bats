#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
#
# Starts clusters/lossy.yaml: a fifth of all messages is lost, others are late, repeated or out of order.
# bats file_tags=library
load ../cli.bash

setup() {
  cluster_home
  file=$CHECKOUT/clusters/lossy.yaml
  raftctl up -f "$file" --detach > /dev/null
}
teardown() { cluster_down; }

@test "faults of a file exist after each start; heal removes them until the next one" {
  run -0 raftctl events
  assert_line --partial "f1 made: link * loss=20% dup=10% reorder=10% delay=10ms jitter=5ms"
  assert_line --partial "f2 made: link n5 corrupt=5%"
  raftctl heal f2
  run -0 raftctl up -f "$file" --detach
  run -0 raftctl faults
  assert_equal "${#lines[@]}" 2
  slay "$(supervisor_pid)"
  raftctl restart n1
  run -0 raftctl faults
  assert_equal "${#lines[@]}" 2
  # shellcheck disable=SC2046 # pids
  slay $(supervisor_pid) $(raftctl status -o pid)
  raftctl up --detach --frozen
  run -0 raftctl faults
  assert_equal "${#lines[@]}" 3
  assert_line --regexp '^f3 +link +n5 corrupt=5% '
  raftctl down
  raftctl up --detach
  run -0 raftctl faults
  assert_equal "${#lines[@]}" 3
  sed 's/20%/30%/' "$file" > "$RAFTCTL_HOME/other.yaml"
  run -2 raftctl up -f "$RAFTCTL_HOME/other.yaml" --detach
  assert_output --partial "different faults"
  run -0 raftctl config -f "$file"
  assert_line 'from the start: link n5 corrupt=5%'
  assert_equal "$(raftctl config -f "$file" --json | json '["faults"][1]["link"]')" "{'corrupt_percent': 5.0}"
}

# total NAME: prints the sum of a counter over all nodes, such as shaped.delayed.
total() {
  local node
  for node in n1 n2 n3 n4 n5; do raftctl inspect "$node"; done |
    awk -v name="$1" '$1 == name { sum += $2 } END { print sum }'
}

@test "no acknowledged write is lost on a bad network" {
  run -0 raftctl put counter 0 --timeout 60
  for turn in {1..5}; do # run has an i of its own
    run -0 raftctl put "key$turn" "$turn" --timeout 60
    run -0 raftctl cas counter $((turn - 1)) "$turn" --timeout 60
  done
  raftctl kill "$(leader)"
  for turn in {6..10}; do
    run -0 raftctl put "key$turn" "$turn" --timeout 60
  done
  raftctl start down
  for turn in {1..10}; do
    assert_equal "key$turn $(raftctl get "key$turn" --timeout 60)" "key$turn $turn"
  done
  assert_equal "$(raftctl get counter --timeout 60)" 5
  for what in dropped.lost shaped.delayed shaped.duplicated shaped.reordered; do
    [[ $(total $what) -gt 0 ]] || fail "nothing was counted as $what"
  done
  raftctl heal
  wait_for healed converged
  for turn in {1..10}; do
    assert_equal "key$turn $(raftctl get "key$turn")" "key$turn $turn"
  done
}
