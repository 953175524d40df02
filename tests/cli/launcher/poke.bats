#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# bats file_tags=launcher
load ../cli.bash

setup() { cluster_home; }
teardown() { cluster_down; }

terms() { raftctl log "$1" --json | grep -o '"term":[0-9]*' | cut -d: -f2 | paste -sd,; }

@test "poke edits term, vote and log of a frozen node, which marks the cluster" {
  raftctl up 3 --frozen -d
  run -0 raftctl poke n2 term=5 vote=n3
  assert_output --regexp '^edited n2: term=5 vote=n3  seq [0-9]+$'
  assert_equal "$(raftctl status n2 -o term,vote | tr '\t' ' ')" "5 n3"
  raftctl poke n2 log=1,1,4,4
  assert_equal "$(terms n2)" 1,1,4,4
  assert_equal "$(raftctl status n2 -o term,vote | tr '\t' ' ')" "5 n3"
  raftctl poke n2 log=5:5
  assert_equal "$(terms n2)" 1,1,4,4,5
  raftctl poke n2 log=3:2,5
  assert_equal "$(terms n2)" 1,1,2,5
  run -0 raftctl poke n2 log=1,1,2,5
  assert_output "n2 already has this log"
  raftctl poke n2 log=2:
  assert_equal "$(terms n2)" 1
  # The term rises with the last entry.
  raftctl poke n2 log=1,8 vote=none
  assert_equal "$(raftctl status n2 -o term,vote | tr '\t' ' ')" "8 -"
  run -0 raftctl assert "frozen all"
  raftctl report - | grep -c '"node",2,"follower",5,3].*n2 is edited by hand'
  raftctl thaw
  run -0 raftctl wait converged
  run -0 raftctl status
  assert_line --index 0 --partial ", edited, "
}

@test "poke refuses a state that a node cannot have, and words that it does not know" {
  raftctl up 3 --frozen -d
  raftctl poke n1 log=1,2
  run -1 raftctl poke n1 term=1
  assert_output --partial "the term cannot be lower than the last entry's term"
  run -2 raftctl poke n1 term=0 vote=none
  assert_output --partial "the term cannot go back to 0"
  raftctl poke n2 term=0 vote=none # It has this term.
  run -1 raftctl poke n1 vote=n9
  assert_output --partial "the vote is for a node that is not a member"
  run -2 raftctl poke n1 log=4:2
  assert_output --partial "n1 has entries 1 to 2, so the edit must start at an index from 1 to 3"
  for word in term term=x term=-1 term= vote= vote=x log=1,,2 "log=1," log=x log=0 log=0:1 name=n7; do
    run -2 raftctl poke n1 "$word"
  done
  run -2 raftctl poke n1 term=3 term=4
  assert_output --partial "term is given twice"
  run -2 raftctl poke n1
  run -4 raftctl poke n9 term=3
  assert_equal "$(terms n1)" 1,2
}

@test "poke needs a frozen node" {
  cluster_up 3
  run -1 raftctl poke n1 term=9
  assert_output "raftctl: poke: n1 is not frozen; run raftctl freeze first"
}
