#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# The leader has sent AppendEntries, and no follower has processed it. Here time stops, something is altered, and after
# the thaw the cluster does what the Raft paper predicts. The sections are those of the extended paper.
# bats file_tags=library
load ../cli.bash
load ../calm.bash

teardown() { cluster_down; }

# stop_at_append COMMAND..: runs a raftctl command that makes the leader send an entry, and freezes the cluster before the
# followers process it. Sets leader, first, second, and client: the process of the command.
stop_at_append() {
  await_stored
  raftctl break add before-process --type append > /dev/null
  "$RAFTCTL_BIN" "$@" > "$RAFTCTL_HOME/answer" 3>&- &
  client=$!
  wait_for "frozen all"
  raftctl break rm all > /dev/null
  leader=$(leader)
  # After a transfer the former leader may not have heard of the new term: then there is no second follower.
  { read -r first; read -r second || true; } < <(followers)
  assert [ "$(appends | wc -l)" -ge 2 ] # A new leader repeats them if both followers are slow.
}

# appends [NODE]: the held AppendEntries.
appends() { raftctl held "$@" | awk '/ AppendEntries from / { print $1 }'; }

# last NODE: index and term of its last entry.
last() { raftctl log "$1" | awk 'END { print $1 "^" $2 }'; }

term() { raftctl status leader -o term; }

@test "the leader has sent its heartbeats, and no follower has processed one (5.2)" {
  calm_up 5
  await_stored
  before=$(term)
  raftctl freeze
  raftctl step --all # Only timers are left, so the next input is the heartbeat timer of the leader.
  raftctl break add before-process --type heartbeat
  raftctl continue --wait
  wait_for "frozen all"
  raftctl break rm all
  for node in n1 n3 n4 n5; do # If all of them are slow, the leader has sent more than one.
    run -0 raftctl held "$node"
    assert_output --partial " heartbeat from n2: "
  done
  raftctl thaw
  must_put colour blue
  assert_equal "$(term)" "$before"
}

@test "lost AppendEntries are sent again, until all followers have the entry (5.3)" {
  calm_up 3
  before=$(term)
  stop_at_append put colour blue
  # shellcheck disable=SC2046 # a list
  raftctl held drop $(appends)
  raftctl thaw
  wait "$client"
  wait_for converged
  assert_equal "$(last "$first") $(last "$second")" "$(last "$leader") $(last "$leader")"
  assert_equal "$(leader) $(term)" "$leader $before"
}

@test "AppendEntries that arrive twice have one effect (5.5)" {
  calm_up 3 bank
  stop_at_append bank credit 10
  for message in $(appends); do raftctl held copy "$message"; done
  raftctl thaw
  wait "$client"
  wait_for converged
  assert_equal "$(raftctl -q bank query)" 10
}

@test "entries that conflict with those of the leader are removed (5.3)" {
  calm_up 3
  old=$(term)
  target=$(followers | head -n 1)
  stop_at_append transfer "$target"
  assert_equal "$leader" "$target"
  index=$(last "$leader")
  index=${index%^*}
  # Two entries of the former term, which the new leader does not have.
  raftctl poke "$first" "log=$index:$old,$old"
  assert_equal "$(last "$first")" "$((index + 1))^$old"
  raftctl thaw
  wait "$client"
  wait_for converged
  assert_equal "$(last "$first")" "$index^$(term)"
  assert_equal "$(last "$leader")" "$index^$(term)"
}

@test "a leader that hears of a higher term steps down (5.1)" {
  cluster_up 3
  before=$(term)
  stop_at_append put colour blue
  raftctl poke "$first" term=$((before + 5))
  seq=$(seq_of thaw)
  wait_for --after "$seq" "event leader -> follower"
  wait "$client"
  wait_for leader "term>=$((before + 6))"
  assert_equal "$(raftctl get colour)" blue
}

@test "the leader dies: only a follower with the entry can win, and the entry is committed (5.4.1)" {
  cluster_up 3 --timing wan # The first entry of another leader must not reach the breakpoint.
  stop_at_append put colour blue
  kill "$client"
  raftctl held deliver "$(appends "$second")"
  raftctl held drop "$(appends "$first")"
  raftctl kill "$leader"
  raftctl thaw
  wait_for "leader=$second"
  assert_equal "$(raftctl get colour)" blue
}

@test "the leader dies: an entry that no follower has is removed from its log (5.3)" {
  cluster_up 3
  stop_at_append put colour blue
  kill "$client"
  # shellcheck disable=SC2046 # a list
  raftctl held drop $(appends)
  raftctl kill "$leader"
  raftctl thaw
  wait_for leader
  run -1 raftctl get colour
  raftctl start "$leader"
  wait_for converged
  run -0 raftctl log "$leader"
  refute_output --partial "put colour"
}
