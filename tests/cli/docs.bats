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
  assert [ "$count" -ge 5 ]
}

# run_page PAGE [SED_SCRIPT]: runs all shell blocks in one shell, beside a cluster of the reader. That cluster must
# keep its process and its data, and be the current and only one at the end.
run_page() {
  local pid lines
  cluster_up 1
  must_put colour mine
  pid=$(raftctl status -o pid)
  cd "$BATS_TEST_DIRNAME/../.." || return
  # shellcheck disable=SC2016
  lines=$(sed -n '/^```sh$/,/^```$/{/^```/!p}' "man/$1.md" | sed "s| ~/| $BATS_TEST_TMPDIR/|; ${2-}")
  run_lines "$lines" > "$BATS_TEST_TMPDIR/output"
  assert_equal "$(raftctl status -o pid)" "$pid"
  assert_equal "$(raftctl get colour)" mine
  assert_equal "$(cd "$RAFTCTL_HOME/data" && echo */)" default/
}

@test "raftctl(1) runs from top to bottom" { run_page raftctl.1; }

@test "raftctl-lab(7) runs from top to bottom" { run_page raftctl-lab.7; }

@test "raftctl-rest(7) runs from top to bottom" {
  run_page raftctl-rest.7 's/^curl/curl -sSf --retry 5/'
  run cat "$BATS_TEST_TMPDIR/output"
  assert_output --regexp 'green.*"balance": ?5.*"balance": ?5'
}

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

@test "raftctl-faults(7) runs from top to bottom, without NATS" {
  run_page raftctl-faults.7 '/^export.*try-nats/,/^unset/d; s/--for 30/--for 3/'
}

@test "raftctl-time(7) runs from top to bottom, and its breakpoint stops at a vote request" {
  run_page raftctl-time.7 's/ --top$//'
  run sed -n '/^try-break/,$p' "$BATS_TEST_TMPDIR/output"
  assert_output --partial "lost vote from"
}

@test "raftctl-own-nodes(7) runs from top to bottom, without the reader's programs" {
  run_page raftctl-own-nodes.7 '/my_raft/d; /-lab/d'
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
