#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# bats file_tags=cmd
load ../cli.bash

setup() { cluster_up 1; }
teardown() { cluster_down; }

# It turns the terminal red, reverses what follows and has a zero-width space.
strange=$'a\033[31m\u202e\u200b'
escaped='a\x1b[31m\xe2\x80\xae\xe2\x80\x8b'

@test "messages escape characters that change the terminal or the text around them" {
  run -2 raftctl "$strange"
  assert_output --partial "unknown command \"$escaped\""
  run -2 raftctl kill "$strange"
  assert_output --partial "\"$escaped\" is not a target"
  run -2 raftctl kill $'n1\nraftctl: done'
  assert_output --partial 'n1\nraftctl: done'
  echo "kill '$strange'" > "$BATS_TEST_TMPDIR/$strange"
  run -1 raftctl run "$BATS_TEST_TMPDIR/$strange"
  assert_output --partial "> kill '$escaped'"
  refute_output --partial "$strange"
}

@test "logs escapes them too, and --json keeps them" {
  raftctl kill n1 # A running node could write a later line.
  echo "$strange" >> "$RAFTCTL_HOME/data/default/n1.log"
  run -0 raftctl logs n1 -n 1
  assert_output "n1  | $escaped"
  assert_equal "$(raftctl logs n1 -n 1 --json | json '["line"]')" "$strange"
}

@test "get keeps the bytes of a value in a pipe and escapes them on a terminal" {
  raftctl put key "$strange"$'\nb\\\tc'
  assert_equal "$(raftctl get key)" "$strange"$'\nb\\\tc'
  run -0 script -qec '"$RAFTCTL_BIN" get key' /dev/null
  assert_line --index 0 --partial "$escaped"
  assert_line --index 1 --partial $'b\\\tc'
  cd "$BATS_TEST_TMPDIR"
  echo 'get key' > a.raft
  printf '%s\n' "# $strange" 'nodes 1' > a.story
  for command in 'run a.raft' 'sim --story a.story'; do
    run -0 script -qec "\"\$RAFTCTL_BIN\" $command" /dev/null
    assert_output --partial "$escaped"
    refute_output --partial "$strange"
  done
}
