#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# Nodes that start on a copy of their data folder, which may be older than their promises.
# bats file_tags=library
load ../cli.bash

teardown() { cluster_down; }

folder() { echo "$CLUSTER_HOME/data/default/$1"; }

# set_copies WORD: the cluster is down.
set_copies() { sed -i -E "s/(\"copies\": *\")[a-z]+/\1$1/" "$(folder cluster.json)"; }

# move NODE..: as to another disk.
move() {
  local node
  for node; do
    mv "$(folder "$node")" "$CLUSTER_HOME/former"
    cp -a "$CLUSTER_HOME/former" "$(folder "$node")"
    rm -r "$CLUSTER_HOME/former"
  done
}

# up_without NODE: no message of this node arrives.
up_without() {
  raftctl up -d --frozen
  raftctl kill "$1"
  raftctl thaw
}

# A second name keeps the inode of the file origin, as a snapshot of the disk would.
take_copy() {
  cp -a "$(folder "$COPIED")" "$CLUSTER_HOME/copy"
  mkdir "$CLUSTER_HOME/links"
  ln "$(folder "$COPIED")"/origin.* "$CLUSTER_HOME/links"
}

# Only HOLDER and COPIED get the write "colour". The copy of COPIED is from before it. Then the cluster is down.
write_after_a_copy() {
  cluster_up 3 --timing fast --snapshot-every 8
  must_put first 1
  wait_for converged
  HOLDER=$(leader)
  read -r COPIED BEHIND <<< "$(raftctl status "!$HOLDER" -o id | xargs)"
  raftctl stop "$BEHIND" "$COPIED"
  take_copy
  raftctl start "$COPIED"
  must_put colour red
  must_put second 2 # Both store that colour is committed.
  TERM_BEFORE=$(raftctl status "$HOLDER" -o term)
  raftctl down
}

roll_back_disk() {
  cp -a "$CLUSTER_HOME"/copy/* "$(folder "$COPIED")"
  rm "$(folder "$COPIED")"/origin.*
  mv "$CLUSTER_HOME"/links/* "$(folder "$COPIED")"
}

# While HOLDER is down, no leader is elected. After its start, the write is still there.
assert_write_is_kept() {
  up_without "$HOLDER"
  run ! raftctl put colour green --timeout 1
  run raftctl status
  assert_output --regexp "$COPIED(, n.)? (has|have) no vote .* or may be a copy" # With `assume`, both are copies.
  assert_regex "$(raftctl logs "$COPIED")" "the data folder of $COPIED may be an older copy"
  raftctl start "$HOLDER"
  wait_for converged
  assert_equal "$(raftctl get colour)" red
  refute_regex "$(raftctl events)" "without its data"
}

@test "an older copy in a new folder elects no leader that lacks a write" {
  write_after_a_copy
  rm -r "$(folder "$COPIED")"
  mv "$CLUSTER_HOME/copy" "$(folder "$COPIED")"
  assert_write_is_kept
}

@test "an older copy that is written into the present files is noticed too" {
  write_after_a_copy
  cp -a "$CLUSTER_HOME"/copy/* "$(folder "$COPIED")"
  assert_write_is_kept
}

@test "with copies: assume, a disk that goes back in time loses no write" {
  write_after_a_copy
  roll_back_disk
  set_copies assume
  assert_write_is_kept
}

@test "a node with writes that the cluster has lost ends, and takes no snapshot in their place" {
  write_after_a_copy
  roll_back_disk
  up_without "$HOLDER"
  wait_for leader
  until raftctl wait "term>=$((TERM_BEFORE + 1))" -t 1; do
    raftctl transfer || true # It fails during an election, which raises the term too.
  done
  for i in {1..20}; do must_put "k$i" "v$i"; done
  raftctl start "$HOLDER" || true # It may end before the command returns.
  wait_for down "$HOLDER"
  assert_regex "$(raftctl logs "$HOLDER")" "which is committed here: writes are lost"
  # The refusal holds without any leader, until the log is another one.
  raftctl kill "$COPIED" "$BEHIND"
  run -1 raftctl start "$HOLDER"
  assert_output --partial "this data may have writes that the others lack"
  refute_regex "$(raftctl logs "$HOLDER")" "member replace"
  assert_regex "$(cat "$(folder "$HOLDER")/commit_lost")" "which is committed here"
  rm "$(folder "$HOLDER")"/{data.mdb,journal,last_write} -f
  raftctl start all
  wait_for converged
  assert [ ! -e "$(folder "$HOLDER")/commit_lost" ]
  run -10 raftctl check
  assert_output --regexp "leader_completeness +FAILED"
}

@test "moved folders vote if all nodes run, or with copies: trust" {
  cluster_up 3 --timing fast
  must_put colour red
  for round in 1 2; do
    raftctl down
    move n1 n2 n3
    up_without n3
    run ! raftctl put colour green --timeout 1
    touch "$(folder n1)/trust_once" # n1 does not restart, so it stays unused.
    raftctl start n3
    must_put round "$round"
    assert_regex "$(raftctl logs)" "all members have elected this node"
    wait_for converged
    assert [ ! -e "$(folder n1)/trust_once" ]
  done
  raftctl down
  move n1 n2
  set_copies trust
  up_without n3
  must_put last 1
  raftctl down
  set_copies detect
  up_without n3
  assert_equal "$(raftctl get colour)" red
}

@test "converged and transfer wait until a moved folder has its vote" {
  cluster_up 3 --timing fast
  for waits in true false; do
    raftctl stop n1
    move n1
    wait_for leader
    raftctl start n1
    if $waits; then
      wait_for converged
      refute_regex "$(raftctl member ls)" "no vote|joining"
    fi
    run raftctl transfer n1 -t 5 # An election may interrupt it, but n1 is never refused.
    refute_output --partial voter
  done
}

@test "copies go on with an emptied node" {
  cluster_up 3 --timing fast
  must_put colour red
  wait_for converged
  raftctl down
  set_copies assume
  rm -r "$(folder n3)"
  raftctl up -d
  raftctl wait event "n3 has caught up after the loss" --after 0
  wait_for converged
  assert_equal "$(raftctl get colour --at n3 --stale)" red
}

@test "with copies: assume, a node that knows no other one waits" {
  cluster_up 1 --timing fast
  must_put colour red
  raftctl down
  set_copies assume
  run -124 raftctl up -d --timeout 1.5
  until raftctl logs n1 | grep "the only member n1 waits for nodes that may have joined later"; do poll_pause; done
  raftctl down
  set_copies detect
  raftctl up -d
  assert_equal "$(raftctl get colour)" red
}

@test "an only voter goes on with a moved folder, but not with one from before the cluster grew" {
  cluster_up 1 --timing fast
  must_put colour red
  raftctl down
  move n1
  cp -a "$(folder n1)" "$CLUSTER_HOME/copy"
  raftctl up -d
  raftctl member add
  raftctl member add
  must_put colour green
  wait_for converged
  raftctl down
  rm -r "$(folder n1)"
  mv "$CLUSTER_HOME/copy" "$(folder n1)"
  raftctl up -d --frozen
  raftctl kill n2 n3
  raftctl thaw
  run ! raftctl put colour blue --timeout 1
  raftctl start n2 n3
  assert_equal "$(raftctl get colour)" green
  wait_for converged
  assert_equal "$(raftctl get colour --at n1 --stale)" green
}

@test "a moved folder goes on after the cluster has shrunk to one node" {
  cluster_up 3 --timing wan
  must_put colour red
  raftctl member remove n3
  raftctl member remove n2
  raftctl down
  move n1
  raftctl up -d
  assert_equal "$(raftctl get colour)" red
}

@test "a disk from the time when its node was alone does not lead beside the later nodes" {
  cluster_up 1 --timing fast
  raftctl down
  COPIED=n1
  take_copy
  raftctl up -d
  raftctl member add
  raftctl member add
  must_put colour green
  wait_for converged
  raftctl down
  roll_back_disk
  raftctl up -d --frozen
  assert_equal "$(raftctl status n1 -o term)" 1
  raftctl thaw
  assert_equal "$(raftctl get colour)" green
}

@test "a recovered folder is no copy, but a copy of it is one" {
  cluster_up 1 --timing fast
  must_put colour red
  raftctl down
  mv "$(folder n1)" "$CLUSTER_HOME/lost"
  "${RAFTCTL_BIN%/*}/raftnode" --spec "$(folder cluster.json)" --id 1 --data "$(folder n1)" --recover "$CLUSTER_HOME/lost"
  cp -a "$(folder n1)" "$CLUSTER_HOME/copy"
  raftctl up -d
  refute_regex "$(raftctl logs n1)" "may be copies"
  raftctl down
  rm -r "$(folder n1)"
  mv "$CLUSTER_HOME/copy" "$(folder n1)"
  raftctl up -d
  until raftctl logs n1 | grep "may be copies"; do poll_pause; done
}

@test "a node that has only led is refused on an older copy, until the loss is accepted" {
  cluster_up 1 --timing fast
  must_put colour red
  raftctl stop n1
  cp -a "$(folder n1)" "$CLUSTER_HOME/copy"
  raftctl start n1
  must_put colour green
  raftctl kill n1
  rm -r "$(folder n1)"
  mv "$CLUSTER_HOME/copy" "$(folder n1)"
  run -1 raftctl start n1
  assert_output --partial "n1 has forgotten what it promised"
  assert_output --partial "raftctl start n1 --accept-loss"
  assert_output --partial "An older copy starts after down and up"
  run -5 raftctl start n1 --accept-loss
  assert_output --partial "The data of n1 is an older copy"
  raftctl start n1 --accept-loss --yes
  assert_equal "$(raftctl get colour)" red
}

@test "an only voter goes on with an older copy when the learner that is ahead is emptied" {
  cluster_up 1 --timing fast
  raftctl member add --learner
  must_put colour red
  raftctl stop n1
  cp -a "$(folder n1)" "$CLUSTER_HOME/copy"
  raftctl start n1
  must_put colour green
  wait_for converged # It ignores a learner.
  until [[ $(raftctl status n2 -o log) == *-"$(raftctl status n1 -o commit)" ]]; do poll_pause; done
  raftctl stop n1
  rm -r "$(folder n1)"
  mv "$CLUSTER_HOME/copy" "$(folder n1)"
  run -1 raftctl start n1
  run -5 raftctl start n1 --accept-loss
  assert_output --partial "first empty each learner that is ahead"
  raftctl stop n2
  rm -r "$(folder n2)"
  raftctl start n2
  raftctl start n1 --accept-loss --yes
  wait_for leader
  assert_equal "$(raftctl get colour)" red
}

@test "the advice for a copy from before the cluster grew counts the later nodes" {
  cluster_up 1 --timing fast
  raftctl stop n1
  cp -a "$(folder n1)" "$CLUSTER_HOME/copy"
  raftctl start n1
  raftctl member add --learner
  must_put colour green
  raftctl stop n1
  mv "$(folder n1)" "$CLUSTER_HOME/newest"
  cp -a "$CLUSTER_HOME/copy" "$(folder n1)"
  run -1 raftctl start n1
  assert_output --partial "or see --recover"
  rm -r "$(folder n1)"
  mv "$CLUSTER_HOME/newest" "$(folder n1)"
  raftctl start n1
  wait_for leader
  raftctl member promote n2 --force
  raftctl stop all
  rm -r "$(folder n1)"
  mv "$CLUSTER_HOME/copy" "$(folder n1)"
  run -1 raftctl start n1
  assert_output --partial "raftctl member replace n1"
  run -5 raftctl start n1 --accept-loss
  assert_output --partial "n2 may have these entries"
}

@test "an older cluster.json is noticed, and its next id is not used again" {
  cluster_up 1 --timing fast
  cp "$(folder cluster.json)" "$CLUSTER_HOME/old.json"
  raftctl member add --learner
  raftctl down
  cp "$CLUSTER_HOME/old.json" "$(folder cluster.json)"
  raftctl up -d
  run raftctl status
  assert_output --partial "default: degraded"
  assert_output --partial "n2 is a member, but is not in cluster.json"
  run raftctl export systemd -o "$CLUSTER_HOME/exported"
  assert_output --partial "n2 is a member, but is not in cluster.json"
  run -0 raftctl member add --learner
  assert_output --partial "n3 added"
}
