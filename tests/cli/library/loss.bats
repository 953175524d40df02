#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# bats file_tags=library
load ../cli.bash

teardown() { cluster_down; }

# damage_journal NODE: the disk loses the frame before the newest one.
damage_journal() {
  python3 - "$CLUSTER_HOME/data/default/$1/journal" << 'END'
import struct, sys
with open(sys.argv[1], "r+b") as file:
    data = file.read()
    frames = []
    for block in range(0, len(data), 4096):
        _, number, position, _ = struct.unpack("<4Q", data[block:block + 32])
        if number != 0 and position == block:
            frames.append((number, block))
    file.seek(sorted(frames)[-2][1])
    file.write(bytes(4096))
END
}

# fill_journal NODE: writes until its journal has a frame. A store gets the file after some writes,
# full of zeros, and uses it a little later.
fill_journal() {
  local count=0 journal=$CLUSTER_HOME/data/default/$1/journal
  until [[ -s $journal ]] && ! cmp -s -n 32 "$journal" /dev/zero; do
    raftctl -q put key "$((++count))" > /dev/null
  done
}

# field NODE NAME: prints a field of inspect.
field() { raftctl inspect "$1" | awk -v name="$2" '$1 == name { print $2 }'; }

# await_stored NODE: its disk has its whole log.
await_stored() {
  local last
  last=$(field "$1" log.last)
  until [[ $(field "$1" durable) -ge $last ]]; do poll_pause; done
}

@test "a voter starts without lost entries that no other node has" {
  cluster_home
  printf 'nodes: 2\ncheck_quorum: false\n' > "$CLUSTER_HOME/c.yaml"
  raftctl up -f "$CLUSTER_HOME/c.yaml" -d > /dev/null
  old=$(leader)
  other=n$((3 - ${old#n}))
  fill_journal "$old"
  raftctl put key old
  raftctl kill "$other"
  for value in a b c; do
    run -7 raftctl put key $value --timeout 0.5 # on the leader's disk only
    until raftctl log "$old" -1 | grep -q "put key $value"; do poll_pause; done
    await_stored "$old" # Each value needs a frame of its own.
  done
  raftctl kill "$old"
  damage_journal "$old"
  raftctl start "$other"
  raftctl start "$old"
  wait_for substate "$old=repairing"
  run raftctl put key new --timeout 1
  assert_output --partial "$old is waiting for entries that were lost from its disk"

  run -5 raftctl start "$old" --accept-loss --yes
  assert_output --partial "$old is up: stop it first"
  raftctl stop "$old"
  run -5 raftctl start "$old" --accept-loss
  assert_output --regexp "$old has lost entries [0-9]+ to [0-9]+\. None of these entries is known to be committed,"
  run -0 raftctl start "$old" --accept-loss --yes
  wait_for leader
  assert_equal "$(raftctl get key)" a # the entry before the damage
  raftctl put key new
  wait_for converged
  assert_equal "$(raftctl status --json | json '["edited"]')" True

  raftctl stop "$old"
  run -1 raftctl start "$old" --accept-loss --yes
  assert_output --partial "$old has lost no entries"
  run -0 raftctl start "$old"
}

@test "the only voter does not wait for its learner" {
  cluster_up 1
  raftctl member add --learner > /dev/null
  fill_journal n1
  for value in a b c; do raftctl put key $value; done
  raftctl kill n1
  damage_journal n1
  run -1 raftctl start n1
  assert_output --partial "no other voter can send them"
  assert_output --partial "raftctl start n1 --accept-loss"
  run -0 raftctl start n1 --accept-loss --yes
  wait_for leader=n1
  raftctl put key new
}

@test "a log whose end is lost is backed up or recovered only with --accept-loss" {
  cluster_up 1
  fill_journal n1
  for value in a b c; do raftctl put key $value; done
  raftctl kill n1
  damage_journal n1
  cd "$CLUSTER_HOME/data/default"
  raftnode=$(dirname "$(realpath "$RAFTCTL_BIN")")/raftnode
  run -65 "$raftnode" --data n1 --backup file
  run -65 "$raftnode" --id 1 --data new/log --recover n1
  assert_output --regexp "the disk has lost the entries after [0-9]+, up to [0-9]+"
  "$raftnode" --id 1 --data new/log --recover n1 --accept-loss
  run -0 "$raftnode" --dump new/log --lost
  assert_equal "$(json '["lost"]' <<< "$output")" 0
  run -0 "$raftnode" --dump n1 --first -1
  assert_output --partial "warning: the disk has lost the entries after"
  run -0 "$raftnode" --dump new/log --first -1
  refute_output --partial warning
}

@test "a backup warns if a loss of the newest writes would not be noticed" {
  cluster_up 1
  fill_journal n1
  for value in a b c; do raftctl put key $value; done
  raftctl kill n1
  cd "$CLUSTER_HOME/data/default"
  raftnode=$(dirname "$(realpath "$RAFTCTL_BIN")")/raftnode
  run -0 "$raftnode" --data n1 --backup file --offline
  refute_output --partial warning
  rm n1/last_write
  run -0 "$raftnode" --data n1 --backup file --offline
  assert_output --partial "backup: warning: the file last_write is missing or damaged"
  run -0 "$raftnode" --id 1 --data new/log --recover n1
  assert_output --partial "recover: warning: the file last_write is missing or damaged"
}

@test "a follower whose journal is all zeros gets its entries again" {
  cluster_up 3 --timing wan # The leader must stay.
  wait_for converged
  node=$(followers | head -n 1)
  fill_journal "$node"
  for value in a b c d; do must_put key $value; done
  wait_for converged
  await_stored "$node"
  raftctl kill "$node"
  mkdir "$CLUSTER_HOME/wrong"
  accept=("${RAFTCTL_BIN%/*}/raftnode" --accept-loss --spec "$CLUSTER_HOME/data/default/cluster.json"
    --id "${node#n}" --data "$CLUSTER_HOME/wrong")
  run -0 "${accept[@]}"
  assert_output --regexp "^raftnode: warning: .*/wrong had no log, so an empty log was created"
  rm -r "$CLUSTER_HOME/wrong"
  run -64 "${accept[@]}"
  assert_output --regexp '^raftnode: log: there is no data: the directory .*/wrong does not exist$'
  dd if=/dev/zero of="$CLUSTER_HOME/data/default/$node/journal" bs=1M count=16 conv=notrunc status=none
  run -0 raftctl start "$node"
  wait_for converged
  assert_regex "$(raftctl events)" "$node +trace +entries are lost"
  run -0 raftctl check
  # With --table, the promises are cleared too.
  raftctl kill "$node"
  mkdir "$CLUSTER_HOME/wrong"
  run -0 "${accept[@]}" --table "$CLUSTER_HOME/run/default/table"
  assert_output --regexp '^raftnode: warning: .*/wrong had no log'
  assert_equal "$(raftctl inspect "$node" --json | json '["promised_index"]')" 0
}

@test "the only node goes on without its journal after --accept-loss" {
  cluster_up 1
  raftctl put first kept
  fill_journal n1
  for value in a b c; do raftctl put key $value; done
  raftctl kill n1
  rm "$CLUSTER_HOME/data/default/n1/journal"
  run -1 raftctl start n1
  assert_output --partial "raftctl start n1 --accept-loss"
  raftnode=$(dirname "$(realpath "$RAFTCTL_BIN")")/raftnode
  run -0 "$raftnode" --dump "$CLUSTER_HOME/data/default/n1" --lost
  assert_equal "$(json '["lost"]' <<< "$output")" None
  run -0 "$raftnode" --dump "$CLUSTER_HOME/data/default/n1" --first -1
  assert_output --partial "dump: warning: the journal is missing or damaged"
  cp -a "$CLUSTER_HOME/data/default/n1" "$CLUSTER_HOME/n1"
  run -0 "$raftnode" --accept-loss --spec "$CLUSTER_HOME/data/default/cluster.json" --id 1 --data "$CLUSTER_HOME/n1"
  assert_output --partial "accept-loss: warning: the journal is missing or damaged"
  run -65 "$raftnode" --data "$CLUSTER_HOME/data/default/n1" --backup "$CLUSTER_HOME/file"
  assert_output --partial "the journal is missing or damaged"
  run -5 raftctl start n1 --accept-loss
  assert_output --regexp "any entries after [0-9]+ are lost. The cluster has committed entries at least up to"
  run -0 raftctl start n1 --accept-loss --yes
  wait_for leader=n1
  assert_equal "$(raftctl get first)" kept
  raftctl put key new
}

@test "a loss that is accepted after down marks the cluster" {
  cluster_up 1
  fill_journal n1
  for value in a b c; do raftctl put key $value; done
  raftctl kill n1
  raftctl down
  damage_journal n1
  run -1 raftctl up -d
  run -5 raftctl start n1 --accept-loss
  assert_output --partial "n1 is the only voter, so everything it had stored counts as committed."
  raftctl start n1 --accept-loss --yes
  wait_for leader=n1
  run -11 raftctl check
  raftctl down
  grep -Eq '"edited": *true' "$CLUSTER_HOME/data/default/cluster.json"
  head -c 8192 /dev/zero > "$CLUSTER_HOME/data/default/n1/data.mdb"
  run -1 raftctl up -d
  assert_output --partial "up --fresh"
  refute_output --partial accept-loss
}
