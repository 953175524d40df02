#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# Which program `sim` tests if a cluster is named.
# bats file_tags=tester
load ../cli.bash

setup() {
  cluster_home
  cd "$BATS_TEST_TMPDIR" || return
  cp "$CHECKOUT/clusters/own/raft.py" mine.py
}
teardown() { cluster_down; }

assert_built_in() {
  run -0 raftctl sim --for 1m --seeds 1..1
  assert_line "Tested: raftctl's own Raft"
}

assert_mine() {
  run -0 raftctl sim --seeds 1..1 --faults none "$@"
  assert_line --regexp '^Tested: .*python3'
}

@test "sim tests the cluster of -c or raftctl.yaml, but not that of the environment or of use" {
  cluster_up 2 -c mine -- python3 mine.py
  raftctl down -c mine
  assert_mine -c mine

  raftctl use mine
  assert_built_in
  RAFTCTL_CLUSTER=mine run -2 raftctl sim --seeds 1..1
  assert_line --partial 'add -c mine'
  run -4 raftctl sim -c other

  echo 'name: mine' > raftctl.yaml
  assert_mine --nodes 3
  assert_output --partial 'with 3 nodes'
}

@test "sim tests the program of raftctl.yaml, unless the command line names another subject" {
  printf '%s\n' 'name: mine' 'nodes: 2' "program: python3 $PWD/mine.py" > raftctl.yaml
  assert_mine

  echo 'raise SystemExit(1)' > mine.py
  run ! raftctl sim -c mine --seeds 1..1 --json
  assert_output --regexp '"program":"[^"]*mine.py'

  run -0 raftctl sim -c mine --story "$CHECKOUT/tests/stories/figure8_overwritten.story"
  assert_output --partial -- '--cluster has no effect with --story'
}

@test "sim refuses if it cannot run the nodes of the cluster" {
  printf '%s\n' 'name: mine' 'nodes: 3' > raftctl.yaml
  assert_built_in

  printf '%s\n' 'embedded: true' 'run: cat' >> raftctl.yaml
  run -2 raftctl sim -c mine
  assert_output --partial 'embedded nodes'
  run -2 raftctl sim --seed 1
  assert_output --partial 'embedded nodes'
}
