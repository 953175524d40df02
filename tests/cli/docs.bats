#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# Runs the examples of the manual pages, line by line, as a person would type them.
# bats file_tags=cmd
load cli.bash

setup() { cluster_home; }

teardown() { raftctl down --all --wipe --yes; }

examples() { read_program "$1" "$2" all; }

# Runs each line. One that must fail says so: # exit code 6.
run_lines() {
  local line code wanted count=0
  while IFS= read -r line <&9; do
    wanted=$(sed -nE 's/.*# exit code ([0-9]+).*/\1/p' <<< "$line")
    code=0
    eval "$line" || code=$?
    assert_equal "$line: $code" "$line: ${wanted:-0}"
    count=$((count + 1))
  done 9<<< "$1"
  assert [ "$count" -gt 5 ]
}

@test "the examples of raftctl(1) work" { run_lines "$(examples raftctl.1 EXAMPLES)"; }

@test "the bats test of raftctl-guide(7) is that of help bats" {
  assert_equal "$(read_program raftctl-guide.7 "A FIRST BATS TEST" 2)" "$(raftctl help bats | sed -n '/^load/,$p')"
}

@test "the script of raftctl(1) passes" {
  examples raftctl.1 SCRIPTS > "$RAFTCTL_HOME/script"
  run -0 raftctl run "$RAFTCTL_HOME/script"
  assert_output --partial "passed, 9 commands and 2 expectations"
}

@test "the example of raftctl-cluster(5) begins with a leader and its balance" {
  examples raftctl-cluster.5 EXAMPLES | sed 's/{port: .*}/{}/' > "$RAFTCTL_HOME/demo.yaml" # The ports may be taken here.
  raftctl up -d -f "$RAFTCTL_HOME/demo.yaml" --frozen # so that all nodes run when the first timeout begins
  raftctl thaw
  assert_equal "$(raftctl -q bank query)" 10
}

@test "the examples of raftctl-faults(7) work, and leave the reader's cluster as it is" {
  cluster_up 1
  must_put key mine
  cd "$BATS_TEST_DIRNAME/../.."
  run_lines "$(examples raftctl-faults.7 EXAMPLES)"
  assert_equal "$(raftctl get key)" mine
}

@test "the breakpoint of raftctl-time(7) stops at a vote request" {
  cluster_up 3 --timing wan
  wait_for converged # so that no request of the first election is still on its way
  run -0 run_lines "$(examples raftctl-time.7 BREAKPOINTS)"
  assert_output --partial "lost vote from"
}

@test "the examples of raftctl-own-nodes(7) work" {
  cd "$BATS_TEST_DIRNAME/../.."
  run_lines "$(examples raftctl-own-nodes.7 EXAMPLES)"
}

@test "the first program of raftctl-own-nodes(7) answers init, and raft.py takes its place" {
  cd "$RAFTCTL_HOME"
  examples raftctl-own-nodes.7 "YOUR OWN RAFT, STEP BY STEP" > my_raft.py
  run -124 raftctl up 3 -d -t 1 -- python3 my_raft.py
  assert_line --regexp "leader: (not known|none)" # none: no majority is up yet
  wait_for up all
  cp "$BATS_TEST_DIRNAME/../../clusters/own/raft.py" my_raft.py
  raftctl restart all
  raftctl put colour green
  raftctl kill all
  raftctl start all
  run -0 raftctl get colour
  assert_output green
}

@test "find_the_mistake.py is raft.py with one mistake, and each other mistake fits raft.py" {
  cd "$BATS_TEST_DIRNAME/../.."
  diff <(python3 tests/own/mistake.py --print find_the_mistake) clusters/own/find_the_mistake.py
  local name count=0
  while read -r name _; do
    python3 tests/own/mistake.py --print "$name" > "$RAFTCTL_HOME/mistake.py"
    count=$((count + 1))
  done < <(python3 tests/own/mistake.py)
  assert [ "$count" -eq 17 ]
}
