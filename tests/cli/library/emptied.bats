#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# Nodes of raftctl up that lose their data folders.
# bats file_tags=library
load ../cli.bash

teardown() { cluster_down; }

folder() { echo "$CLUSTER_HOME/data/default/$1"; }

# others NODE: the two other nodes of three, whatever their roles are.
others() { printf '%s\n' n1 n2 n3 | grep -vx "$1" | xargs; }

# await_vote NODE SEQ: it has caught up after this event, and the others know it.
await_vote() {
  raftctl wait event "$1 has caught up after the loss" --after "$2" > /dev/null
  wait_for converged
}

@test "an emptied node gets its vote again, also the second time and after up" {
  cluster_up 3 --timing fast --snapshot-every 8
  for i in {1..20}; do must_put "k$i" "v$i"; done
  for node in "$(leader)" n2 n2; do
    seq=$(seq_of kill "$node")
    rm -r "$(folder "$node")"
    raftctl start "$node"
    await_vote "$node" "$seq"
  done
  raftctl check
  raftctl down
  rm "$(folder n3)"/*
  raftctl up -d
  await_vote n3 1
  raftctl kill n1 # n2 and n3 are a majority only with both new folders
  must_put last 1
  assert_equal "$(raftctl get k7)" v7
  raftctl check
}

@test "an emptied node elects no leader that lacks a write" {
  cluster_up 3 --timing fast
  wait_for converged
  old=$(leader)
  read -r emptied behind <<< "$(others "$old")"
  raftctl kill "$behind"
  must_put colour red
  raftctl kill "$old" "$emptied"
  rm -r "$(folder "$emptied")"
  seq=$(seq_of start "$behind" "$emptied")
  raftctl wait event "$emptied came back without its data" --after 0
  run ! raftctl put colour green --timeout 1
  raftctl start "$old"
  await_vote "$emptied" "$seq"
  [[ $(raftctl get colour) == red ]]
}

@test "the emptied founder of a grown cluster of an earlier version founds no second one" {
  cluster_up 1 --timing fast
  raftctl member add
  raftctl member add
  must_put colour red
  raftctl down
  sed -Ei 's/("founded":\s*")[0-9a-f]+/\10000000000000000/' "$(folder cluster.json)"
  raftctl up -d
  wait_for converged
  at=$(raftctl status --json | json '["nodes"][0]["http"]')
  raftctl kill all
  rm -r "$(folder n1)"
  raftctl start n1
  until [[ $(curl -s -m 20 --noproxy '*' "$at/status") == *'when all nodes say'* ]]; do poll_pause; done
  raftctl start n2 n3
  wait_for converged
  assert_equal "$(raftctl get colour --at n1)" red
}

@test "a node does not start empty unless a majority has its data" {
  cluster_up 3 --timing fast
  must_put a 1
  raftctl stop n1 n2
  mv "$(folder n1)" "$(folder n1).away"
  rm -r "$(folder n2)"
  run -1 raftctl start n2
  assert_output --partial "its store is gone, and only 1 of 3 voters have theirs"
  mv "$(folder n1).away" "$(folder n1)"
  seq=$(seq_of start n1 n2)
  await_vote n2 1
  assert_equal "$(raftctl get a)" 1
}

@test "one of two voters starts empty, and gets the writes of the other" {
  cluster_up 2 --timing fast
  must_put a 1
  raftctl kill all
  rm -r "$(folder n2)"
  raftctl start n2
  raftctl start n1
  must_put b 2
  wait_for converged
  assert_equal "$(raftctl get a --stale --at n2)" 1
}

@test "a node ends when the leader lacks one of its committed entries" {
  cluster_up 3 --timing fast
  wait_for converged
  raftctl down
  for node in n1 n2; do cp -a "$(folder $node)" "$CLUSTER_HOME/$node.old"; done
  raftctl up -d
  for i in {1..5}; do must_put a "$i"; done
  wait_for converged
  raftctl down
  cp -a "$(folder n3)" "$CLUSTER_HOME/n3.new"
  # The copies go on without the writes, in later terms than n3 has seen.
  for node in n1 n2 n3; do rm -r "$(folder $node)"; done
  for node in n1 n2; do mv "$CLUSTER_HOME/$node.old" "$(folder $node)"; done
  touch "$(folder n3)" # no folder: n3 does not start
  sed -i '/"copies"/s/detect/trust/' "$(folder cluster.json)"
  run -1 raftctl up -d
  raftctl rate 0.05 # A transfer fails after an election timeout.
  wait_for leader converged
  for _ in {1..8}; do raftctl transfer; done
  raftctl rate 1
  rm "$(folder n3)"
  mv "$CLUSTER_HOME/n3.new" "$(folder n3)"
  run raftctl start n3
  wait_for down n3
  run raftctl logs n3
  assert_output --regexp "the leader n[12] lacks entry [0-9]+, which is committed here"
  run raftctl status n3
  assert_output --partial "exit 65"
  run -10 raftctl check
  assert_output --regexp "leader_completeness +FAILED"
}

@test "the last store is named, and the manual's commands recover from it" {
  cluster_up 3 --timing fast
  raftctl member add --learner
  must_put a precious
  until [[ $(raftctl get a --stale --at n4) == precious ]]; do poll_pause; done # converged ignores a learner.
  until raftctl inspect n4 | awk '{ field[$1] = $2 } END { exit field["durable"] < field["log.last"] }'; do poll_pause; done
  raftctl stop n4
  # The last store lacks the last changes of the members. Without --force a node that stalls would count as down.
  raftctl member demote n3 --force
  raftctl member promote n3 --force
  raftctl stop n1 n2 n3
  for node in n1 n2 n3; do rm -r "$(folder $node)"; done
  run -1 raftctl start n1
  assert_output --partial "the data of all voters is gone, but n4 has a store"
  refute_output --partial fresh
  run -1 raftctl status
  assert_output --partial "0 of 3 voters are up"
  raftctl down
  cd "$(folder .)"
  kept=$(mktemp -d kept.XXXXXX)
  mv n*/ "$kept"
  "$(dirname "$(realpath "$RAFTCTL_BIN")")/raftnode" --spec cluster.json --id 1 --data n1 \
    --recover "$kept/n4"
  raftctl up -d
  raftctl assert 'up all'
  wait_for converged
  refute_regex "$(raftctl member ls)" joining
  assert_equal "$(raftctl get a)" precious
  until [[ $(raftctl get a --stale --at n4) == precious ]]; do poll_pause; done
}

@test "status says that a refused empty node can start when there is a leader" {
  cluster_up 1 --timing fast
  raftctl member add --learner
  raftctl stop all
  rm -r "$(folder n2)"
  mv "$(folder n1)" "$(folder away)"
  run -1 raftctl start n2
  mv "$(folder away)" "$(folder n1)"
  raftctl start n1
  wait_for leader
  run raftctl status
  assert_line --regexp '^n2 has no stored data.*: raftctl start n2$'
}

@test "status names a node that has kept its data from before a recovery" {
  cluster_up 3 --timing fast
  for key in a b c d e f; do must_put $key 1; done
  wait_for converged
  raftctl down
  cd "$(folder .)"
  mv n1 former
  rm -r n2
  "$(dirname "$(realpath "$RAFTCTL_BIN")")/raftnode" --spec cluster.json --id 1 --data n1 --recover former
  run raftctl up -d
  wait_for leader
  until [[ $(raftctl status 2>&1) == *"n3: n1 has the data of another founding"*"This node has /"*/n3* ]]; do
    raftctl assert 'up n1,n3'
  done
  run raftctl status
  refute_output --partial healthy
  assert_equal "$(raftctl status n3 -o lag 2> /dev/null)" -
}

@test "an empty node that was added later says what it waits for" {
  cluster_up 3 --timing fast
  raftctl member add
  wait_for converged
  raftctl kill all
  rm -r "$(folder n4)"
  raftctl start n4
  run -1 --separate-stderr raftctl status --json
  assert_regex "$(json '["nodes"][3]["cause"]' <<< "$output")" "waits for a leader"
  run -0 curl -s "http://$(json '["nodes"][3]["http"]' <<< "$output")/status"
  assert_regex "$(json '["cause"]' <<< "$output")" "waits for a leader"
  raftctl stop n4
  run -0 "${RAFTCTL_BIN%/*}/raftnode" --dump "$(folder n4)" --first -1
  assert_output --partial "n4 has no entries"
  raftctl start down
  wait_for converged
  assert_equal "$(raftctl status --json | json '["nodes"][3]["cause"]')" None
}

@test "commands name an emptied node that has no vote" {
  cluster_up 3 --timing fast
  must_put a 1
  raftctl kill all
  rm -r "$(folder n2)"
  raftctl start n2 n3
  wait_for "not quorum"
  run -1 raftctl campaign n2
  assert_output --partial "its data directory is new or may be a copy, so it cannot vote"
  run -1 raftctl status
  assert_output --partial "no quorum"
  assert_output --partial "n2 has no vote (its data is lost, or may be a copy): 1 can vote, 2 needed."
  run raftctl member ls
  assert_line --regexp '^n2 +voter, no vote'
  run -6 raftctl get a --timeout 0.5
  assert_output --partial "n2 has no vote (its data is lost"
  run ! raftctl chaos --for 1
  assert_output --partial "there is no quorum, and n2 has no vote"
  # Its store does not count, also after its end, until the former one is back.
  raftctl stop n2
  mv "$(folder n1)" "$CLUSTER_HOME/n1"
  run -1 raftctl start n1
  assert_output --partial "only 1 of 3 voters have theirs"
  rm -r "$(folder n2)"
  cp -a "$(folder n3)" "$(folder n2)" # The supervisor does not look into a store.
  raftctl start n1
}

@test "a folder that comes back elects a leader with one other voter" {
  cluster_up 3 --timing fast --paper
  raftctl rate 0.05 # The leader stays, and without followers it does so at any rate.
  must_put a 1
  wait_for converged
  old=$(leader)
  read -r emptied other <<< "$(others "$old")"
  raftctl kill "$emptied" "$other"
  raftctl rate 1
  run -7 raftctl put b 2 --timeout 0.5 # Both are silent for an election timeout.
  mv "$(folder "$emptied")" "$CLUSTER_HOME/away"
  raftctl start "$emptied"
  raftctl wait event "$emptied came back without its data" --after 0
  run -7 raftctl put b 2 --timeout 0.5
  refute_regex "$(raftctl member ls)" joining
  raftctl kill "$old" "$emptied"
  rm -r "$(folder "$emptied")"
  mv "$CLUSTER_HOME/away" "$(folder "$emptied")"
  raftctl start "$old" "$emptied"
  must_put c 3
  raftctl check
}

@test "report has the former voters while the change for an emptied node is not committed" {
  cluster_up 3 --timing fast --paper
  raftctl rate 0.05 # The leader stays.
  must_put a 1
  wait_for converged
  old=$(leader)
  read -r emptied other <<< "$(others "$old")"
  raftctl kill "$emptied"
  raftctl break add before-persist --node "$other" --then kill # at the change
  rm -r "$(folder "$emptied")"
  raftctl start "$emptied"
  wait_for "last $emptied>=3" "down $other"
  raftctl kill "$old"
  raftctl rate 1
  run -6 raftctl get a --at "$emptied" --timeout 1
  raftctl report "$CLUSTER_HOME/report.html"
  run cat "$CLUSTER_HOME/report.html"
  [[ $output == *"needs 2 of 3 votes"* && $output != *"2 of 2 votes"* ]]
}

@test "down stores the voters after an emptied node has got its vote again" {
  cluster_up 3 --timing fast
  raftctl kill n2
  rm -r "$(folder n2)"
  raftctl start n2
  raftctl wait event "n2 has caught up after the loss" --after 0
  must_put colour red # It follows the change in the log.
  index=$(raftctl events | grep -oP 'change of members committed: entry \K\d+' | sort -n | tail -n 1)
  raftctl down
  assert_equal "$(json '["members_index"]' < "$(folder cluster.json)")" "$index"
}
