#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# Which program `sim` tests if a cluster is named.
# bats file_tags=simulator
load ../cli.bash
load ../lean.bash

setup_file() { use_lean_python; }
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

# The program always fails, so every pass would come from the built-in Raft.
make_project() {
  mkdir -p shop/test
  echo 'raise SystemExit(3)' > shop/broken.py
  echo 'program: python3 broken.py' > shop/raftctl.yaml
  printf '%s\n' 'nodes 3' 'start all' 'run for 1s' > plain.story
}

@test "a story that was saved for a program is refused without one, and its command is never run" {
  make_project
  for subject in '-- touch ran' '-f shop/raftctl.yaml' "--fields 'term=epoch' --like etcd" '--lab .'; do
    { printf '# n1 voted twice\r\n# raftctl sim --story s.story %s\r\n' "$subject"; cat plain.story; } > s.story
    run -2 raftctl sim --story s.story
    assert_output --partial 'saved for a program'
  done
  assert [ ! -e ran ]

  sed 's/nodes 3/& tries=2/' plain.story > shop/bare.story
  run -2 raftctl sim --story shop/bare.story
  run -2 raftctl sim --story - < shop/bare.story
  run -2 raftctl sim --story shop/bare.story --shrink 1s
  run -2 raftctl sim -- shop/bare.story
  run -2 raftctl sim plain.story shop/bare.story --report page.html
  run -2 raftctl sim --story "$CHECKOUT/tests/compat/data/0.12/second_vote.story"

  echo 'nodes: 3' > raftctl.yaml
  run -2 raftctl sim --story s.story
}

@test "a search, a saved story and a test find the project's program from a subdirectory" {
  make_project
  sed 's/nodes 3/& tries=2/' plain.story > saved.story
  cd shop/test

  run ! raftctl sim --seeds 1..1
  assert_output --partial 'code 3'
  run ! raftctl sim --story - < ../../saved.story
  assert_output --partial 'code 3'
  RAFTCTL_TEST_DIRECTORY=. run ! raftctl up -d 1 -c other
  assert_output --partial 'code 3'

  run -0 raftctl sim --story ../../plain.story
  assert_output --partial 'names no program'
  run -0 raftctl sim --story split_vote
  refute_output --partial 'names no program'
  raftctl allow crash
}
