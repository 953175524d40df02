#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# bats file_tags=simulator
load ../cli.bash

setup() {
  cluster_home
  cd "$CLUSTER_HOME" || return
}
teardown() { cluster_down; }

story() { printf '%s\n' 'nodes 3' 'start all' 'run until leader' "$@" > s.story; }

@test "sim --story escapes the control characters of a story, also in a pipe" {
  story $'# \e[2J' $'put k "\e]0;title\a"' 'run for 10ms' 'get k' 'run for 10ms' $'\e[1m'
  run -1 raftctl sim --story s.story
  assert_line '# \x1b[2J'
  refute_output --regexp $'[\e\a]'
}

@test "sim --story takes a snapshot on each node of a set" {
  story 'propose leader 1' 'run until converged' 'snapshot n1,n3 keep=0' 'run for 10ms'
  run -0 raftctl sim --story s.story
  assert_line --regexp '\] n1 .*snapshot'
  assert_line --regexp '\] n3 .*snapshot'
  refute_line --regexp '\] n2 .*snapshot'
}
