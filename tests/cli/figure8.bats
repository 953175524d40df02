#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# Types the commands of raftctl-time(7) that play Figures 7 and 8 of the Raft paper.
# bats file_tags=library
load cli.bash

setup() {
  cluster_home
  cd "$BATS_TEST_DIRNAME/../.." || return
}
teardown() { cluster_down; }

# Without the last two lines, which delete the cluster.
examples() { read_program raftctl-time.7 "$1, STEP BY STEP" all | head -n -2; }

@test "the manual plays figure 8" {
  export RAFTCTL_CLUSTER=figure8
  commands=$(examples "FIGURE 8")
  assert_equal "$(grep -c '^raftctl up' <<< "$commands")" 1
  # Case (e) begins with down.
  first=$(sed '/^raftctl down/,$d' <<< "$commands")
  run -0 bash -ec "$(declare -f raftctl); ${first}"
  # (a), (c) and (d)
  assert_line --regexp '^n1 +0  1 2$'
  assert_line --regexp '^n3 +0  1 2$'
  assert_line --regexp '^n1 +[0-9]  1 3 5$'
  # step says why a vote was refused, and which entries were removed.
  assert_line "  vote refused to n1: voted for another"
  assert_line "  log truncated: entry 2 removed"
  run -1 --separate-stderr bash -ec "$(declare -f raftctl); $(sed -n '/^raftctl down/,$p' <<< "$commands")"
  assert_line --index -1 --regexp '^n5 .* candidate '
  raftctl thaw
  wait_for leader
  raftctl start down
  wait_for converged
  run -0 raftctl log n5
  assert_line --regexp '^ +3 +4 +noop'
}

@test "the manual plays figure 7" {
  run -0 bash -ec "$(declare -f raftctl); $(examples "FIGURE 7")"
  assert_equal "$(grep -cE '^n[1-7].* 11  1 1 1 4 4 5 5 6 6 6 8$' <<< "$output")" 7
}
