#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# bats file_tags=launcher
load ../cli.bash

setup() { cluster_home; }
teardown() { cluster_down; }

@test "a breakpoint stops the cluster before the new leader has sent anything" {
  raftctl up 3 --frozen -d
  run -0 raftctl break add role=leader
  assert_output --regexp '^b1 role=leader  seq [0-9]+$'
  run -0 raftctl continue --wait
  assert_output --regexp '^b1 freeze: n[1-3] .*leader.*  seq [0-9]+$'
  run -0 raftctl assert leader frozen break=b1 "not commit>=1"
  run -0 raftctl status followers -o substate
  refute_output --partial prepared
  raftctl break rm b1
  raftctl break add term=99 --then mark
  raftctl break add commit=1 --count 1
  run -0 raftctl continue --wait --json
  assert_output --regexp '"break":"b3","node":"n[1-3]"'
  run -1 raftctl continue --wait # b2 stops nothing, and b3 is used up.
  run -0 raftctl continue
  assert_output --regexp '^thawed  seq [0-9]+$'
  run -0 raftctl wait "commit>=1"
}

@test "a breakpoint that is never hit: continue --wait says so, and time goes on" {
  cluster_up 1
  run -1 raftctl continue --wait
  assert_output "raftctl: continue: no breakpoint would stop the cluster; add one with: raftctl break add POINT"
  raftctl break add term=99
  raftctl freeze
  run -124 raftctl continue --wait --timeout 0.1
  assert_output "raftctl: continue: no breakpoint has stopped the cluster, so it is still running; see the hit counts with: raftctl break ls"
  run -0 raftctl break ls
  assert_line --regexp '^b1 +0  term=99$'
  must_put colour blue
}

@test "the cluster goes down while continue --wait waits" {
  cluster_up 1
  seq=$(seq_of break add term=99)
  raftctl continue --wait > "$RAFTCTL_HOME/out" 2>&1 3>&- &
  waiting=$!
  wait_for --after "$seq" 'event command +continue'
  raftctl down
  status=0
  wait $waiting || status=$?
  assert_equal "$status" 3
  run -0 cat "$RAFTCTL_HOME/out"
  assert_line --partial "the cluster went down"
}
