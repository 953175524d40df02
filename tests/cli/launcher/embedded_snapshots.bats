#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# up --embedded: a wrong snapshot or restore must not cost data, and upgrades that change the digest must work.
# bats file_tags=launcher
# shellcheck disable=SC1083 # The braces are placeholders of raftctl.
load ../cli.bash
load ../embedded.bash

snapshot_all() {
  local node
  raftctl wait converged
  for node in $(raftctl status -o id); do raftctl snapshot "$node" --keep 0; done
}

# store_rows: puts four rows into a snapshot on each node.
store_rows() {
  local key
  for key in a b c d; do raftctl call "put $key stored"; done
  snapshot_all
}

# assert_rows KEY...: every node has these rows.
assert_rows() {
  local node key
  raftctl wait healthy converged
  for node in $(raftctl status -o id); do
    for key; do assert_equal "$(raftctl ask "get $key" --stale --at "$node")" 'value stored'; done
  done
}

# switch TRAIT...: restarts all nodes with another version, which may fail to start.
switch() {
  raftctl kill all || true
  build "$@"
  run raftctl start all
}

find_files() { find "$RAFTCTL_HOME" -name "$1"; }

refute_warnings() { assert_equal "$(raftctl status --json | json '["warnings"]')" '[]'; }

# try_shrunk TRAIT...: without a digest, a restore loses half of a state of several slices.
try_shrunk() {
  serve 1 blind "$@"
  raftctl call 'fill 3000'
  store_rows
  raftctl backup nightly
  cp nightly good
  switch blind half "$@"
  assert_success
  raftctl call 'put e stored'
  run -0 raftctl status
  assert_line --regexp '^n1: .*not verified.*shrunk from 384528 to 192272 bytes'
  run -0 raftctl check
  assert_line --regexp '^n1: .*not verified'

  raftctl snapshot n1 --keep 0
  run -0 raftctl up -d
  assert_line --regexp '^n1: .*restore .*/unverified-[0-9]+.backup'
  refute_output --partial 'has shrunk'

  # Only the last backup from before the loss is kept.
  for _ in 1 2; do
    run -0 raftctl backup nightly
    assert_output --partial 'may lack data'
  done
  cmp good nightly.former.1
  assert [ ! -e nightly.former.2 ]

  cp "$(find_files 'unverified-*.backup')" saved
  run -0 raftctl restore saved --yes
  assert_line --regexp '^n1: .*not verified'
  build blind "$@"
  raftctl restore saved --yes
  assert_rows a b c d e
  refute_warnings
}

# try_forgetful NODES
try_forgetful() {
  serve "$1" sum
  store_rows
  switch sum forgetful
  assert_failure
  assert_output --regexp 'loaded nothing.*intact'
  run -10 raftctl check

  switch sum
  assert_rows a b c d
  assert_equal "$(find_files digest_waived)$(find_files '*.backup')" ''
}

# try_half NODES
try_half() {
  serve "$1" sum
  store_rows
  switch sum half
  assert_failure
  assert_output --partial 'did not rebuild'

  switch sum
  assert_rows a b c d
}

# try_failing NODES
try_failing() {
  serve "$1" sum
  store_rows
  switch sum failing
  raftctl call tick
  raftctl call 'put e stored'
  raftctl wait converged
  run -1 raftctl snapshot n1 --keep 0
  assert_output --partial 'reported a failure'
  has_event 'out of ink'
  run -0 raftctl status
  assert_line --regexp '^n1: .*snapshot fails.*out of ink'
  run -0 raftctl check --json
  assert_equal "$(json '["warnings"][0]["kind"]' <<< "$output")" snapshot_fails

  switch sum
  assert_rows a b c d e
  refute_warnings
}

@test "embedded: a restore that loads nothing costs a single node no data" { try_forgetful 1; }
@test "embedded: a restore that loads nothing costs three nodes no data" { try_forgetful 3; }
@test "embedded: a restore that loads half costs a single node no data" { try_half 1; }
@test "embedded: a restore that loads half costs three nodes no data" { try_half 3; }
@test "embedded: a snapshot that fails costs a single node no data" { try_failing 1; }
@test "embedded: a snapshot that fails costs three nodes no data" { try_failing 3; }

@test "embedded: a state that has shrunk without a digest is reported and saved" { try_shrunk; }
@test "embedded: a state in pieces that has shrunk is reported and saved" { try_shrunk pieces; }

@test "embedded: snapshots that vary a little in size get no warning and no backup" {
  serve 1 blind padded
  store_rows
  for _ in 1 2 3; do
    raftctl restart n1
    refute_warnings
    raftctl call tick
    raftctl snapshot n1
  done
  assert_equal "$(find_files '*.backup')" ''
}

@test "embedded: the two steps work for an app whose restore drops most rows" {
  serve 1 expiring
  local key
  for key in {1..20}; do raftctl call "put $key expired"; done
  store_rows
  switch expiring zero
  assert_success
  assert_rows a b c d
  switch expiring other
  assert_success
  assert_rows a b c d

  until [[ -z $(find_files digest_waived) ]]; do poll_pause; done
  raftctl restart n1
  assert_equal "$(find_files '*.backup' | wc -l)" 1
  rm "$(find_files '*.backup')"
  refute_warnings
}

@test "embedded: the refusal of an empty state ends a waiver" {
  serve 1 sum
  store_rows
  switch zero
  assert_success
  switch zero forgetful
  assert_failure
  switch sum half
  assert_failure
  assert_output --partial 'did not rebuild'
}

@test "embedded: a file lets a node start whose rows have all expired, for one snapshot" {
  serve 1 sum
  raftctl call 'put a expired'
  snapshot_all
  switch sum expiring
  assert_failure
  assert_output --partial accept_empty

  touch "$(raftctl path)/n1/accept_empty"
  raftctl start n1
  raftctl call 'put b stored'
  until [[ -z $(find_files accept_empty) ]]; do poll_pause; done
  assert_rows b
  assert_equal "$(find_files '*.backup' | wc -l)" 1
}

@test "embedded: a node ends if its digest becomes nonzero after a restore that seemed complete" {
  serve 1 sum
  raftctl call 'put a stored'
  snapshot_all

  # The rows come back as zeroes, so the state has its size.
  switch sum blank
  assert_success
  run ! raftctl call 'put e stored' -t 1
  raftctl wait down n1
  run -10 raftctl check
  assert_output --regexp 'loaded nothing.*intact'

  switch sum
  assert_rows a
}

@test "embedded: a node that runs ends if it restores nothing from the leader's snapshot" {
  serve 3 sum
  raftctl call 'put a stored'
  raftctl wait converged
  build sum clearing
  raftctl restart n3
  raftctl wait healthy converged
  raftctl partition isolate n3
  raftctl call 'put b stored'
  local node
  for node in n1 n2; do
    raftctl ask 'get b' --at $node
    raftctl snapshot $node --keep 0
  done
  raftctl heal
  raftctl wait down n3
  run -10 raftctl check
  assert_output --partial 'n3 has ended: restore loaded nothing'
}

@test "embedded: the backup of an unverified snapshot is not replaced after the same loss" {
  serve 1 blind
  store_rows
  switch blind half
  raftctl call tick
  local backup
  backup=$(raftctl path)/n1/unverified-$(< "$(find_files state_shrunk)").backup
  echo earlier > "$backup"
  raftctl snapshot n1
  assert_equal "$(cat "$(find_files '*.backup')")" earlier
}

@test "embedded: a node does not start if its state is without bytes after the restore" {
  serve 1 sum bare
  store_rows
  switch sum bare forgetful
  assert_failure
  assert_output --partial 'loaded nothing'

  switch sum bare
  assert_rows a b c d
}

@test "embedded: an unverified snapshot is saved with its log before it is replaced" {
  serve 1 sum
  store_rows
  raftctl call 'put e stored'

  switch zero half
  raftctl call 'put f stored'
  raftctl snapshot n1 --keep 0
  local backup folder
  backup=$(find_files 'unverified-*.backup')
  run -0 raftctl logs n1
  assert_line --partial "as $backup"

  raftctl stop n1
  folder=$(dirname "$(find_files data.mdb)")
  mv "$backup" saved
  mv "$folder" replaced
  "$(dirname "$RAFTCTL_BIN")/raftnode" --spec "${folder%/*}/cluster.json" --id 1 --data "$folder" --recover saved
  build sum
  raftctl start n1
  assert_rows a b c d e f
}

@test "embedded: the backup of the second step has the last write before the restart" {
  serve 1
  store_rows
  switch zero
  raftctl call 'put e stored'
  raftctl call 'put f stored'
  switch other
  until [[ -n $(find_files 'unverified-*.backup') ]]; do poll_pause; done
  cp "$(find_files 'unverified-*.backup')" saved

  # The backup has the old digest, so this version refuses it.
  run -1 raftctl restore saved --yes
  assert_output --partial 'has not started'
  refute_output --partial 'restored cluster'

  build
  raftctl restore saved --yes
  assert_rows a b c d e f
}

@test "embedded: a snapshot without a digest is saved if the second step may have lost its rows" {
  serve 1 zero
  store_rows
  switch other forgetful
  raftctl call 'put e stored'
  raftctl snapshot n1
  cp "$(find_files 'unverified-*.backup')" saved

  # This version restores exactly what the snapshot holds, so no backup is needed.
  build other
  raftctl restore saved --yes
  assert_rows a b c d e
  raftctl snapshot n1
  assert_equal "$(find "$(raftctl path)/n1" -name '*.backup')" ''
}

@test "embedded: an unverified snapshot stays if it cannot be saved" {
  serve 1 sum
  store_rows
  switch zero half
  raftctl call tick

  local waiver
  waiver=$(find_files digest_waived)
  mkdir "${waiver%/*}/unverified-$(< "$waiver").backup"
  run -1 raftctl snapshot n1
  run -0 raftctl logs n1
  assert_line --partial 'cannot save the unverified snapshot'
  assert_equal "$(find_files '*.part')" ''

  switch sum
  assert_rows a b c d
}

@test "embedded: a node that joins during the second step learns that the digest is waived" {
  serve 3
  store_rows
  switch zero
  raftctl wait healthy converged

  build other
  raftctl member add
  assert_rows a b c d
  raftctl restart n4
  assert_rows a b c d
}

@test "embedded: the second step may have the digest 0 for an empty state" {
  serve 1
  raftctl call tick
  snapshot_all
  switch zero
  switch sum
  raftctl call 'put a stored'
  assert_rows a
}

@test "embedded: the digest in a snapshot of an older version is verified" {
  local archive folder
  for archive in "$CHECKOUT"/tests/compat/data/*/digests.tar.xz; do
    serve 1
    folder=$(raftctl path)
    raftctl down
    tar -xf "$archive"

    # The old cluster takes over the name, the program and the ports of the new one.
    python3 -c '
import json, sys
old, new = (json.load(open(f"{folder}/cluster.json")) for folder in sys.argv[1:])
old.update({key: new[key] for key in ("name", "program", "nodes")})
json.dump(old, open(f"{sys.argv[2]}/cluster.json", "w"))' digests "$folder"
    rm -r "${folder:?}/n1"
    mv digests/n1 "$folder"

    build half
    run ! raftctl up -d
    assert_output --partial 'did not rebuild'
    build
    raftctl up -d
    assert_rows a b c d
    raftctl down --wipe --yes
  done
}

@test "embedded: a snapshot that loses a field keeps its node down, until the digest is 0" {
  serve 1 lossy
  raftctl call 'put colour green'
  raftctl snapshot n1
  run -1 raftctl restart n1
  assert_output --regexp 'restore.*snapshot.*copy your data.*returns 0.*missing data'
  run -10 raftctl check
  assert_output --partial 'omits a field'
  run -1 raftctl start n1

  build zero
  raftctl start n1
  run -0 raftctl ask 'get colour'
  assert_output --partial green
}

@test "embedded: a node ends before it stores a leader's snapshot that it restores wrongly" {
  serve 3 stale
  raftctl call
  raftctl wait converged
  raftctl snapshot n3
  raftctl stop n3
  raftctl call
  raftctl wait converged
  raftctl snapshot n1 --keep 0
  raftctl snapshot n2 --keep 0
  run raftctl start n3
  raftctl wait down n3
  run -10 raftctl check
  assert_output --partial 'n3 has ended: restore'

  raftctl kill n1,n2
  raftctl start n3
  run -0 raftctl ask count --stale --at n3
  assert_output 1
}

@test "embedded: the two steps change a digest, even if no entry follows a node's snapshot" {
  serve 3
  raftctl call
  raftctl wait converged
  local node trait
  for node in n1 n2 n3; do raftctl snapshot $node; done
  raftctl kill all

  # Alone, n3 can commit nothing, and so cannot replace its snapshot.
  build zero
  raftctl start n3
  build other
  raftctl restart n3

  for trait in zero other; do
    build $trait
    raftctl restart all
    raftctl call
    raftctl wait healthy converged
  done
  until [[ -z $(find "$RAFTCTL_HOME" -name digest_waived) ]]; do poll_pause; done
  raftctl restart all
  raftctl wait healthy converged
  raftctl check
}

@test "embedded: a restore that does not start says why the other nodes are empty" {
  serve 3
  store_rows
  raftctl backup file
  build half
  run -1 raftctl restore file --yes
  assert_output --partial 'gets the restored data from n1'
  refute_output --partial 'is gone'

  build
  raftctl up -d
  assert_rows a b c d
  assert [ ! -e "$(raftctl path)/recovered" ]
}

# The later write has the index of the entry that the restore adds, so the log does not end before it.
@test "embedded: a state outside the node's directory is not mixed with a restored log" {
  serve 1 outside
  raftctl call 'put a stored'
  raftctl backup file
  raftctl call 'put b stored'
  run -1 raftctl restore file --yes
  assert_output --partial 'from before the restore'

  rm store.index
  raftctl up -d
  assert_rows a
  assert_equal "$(raftctl ask 'get b')" missing
  raftctl restart n1
}

@test "embedded: after two losses, the warnings name the snapshot from before the first" {
  serve 1 blind
  store_rows
  local first
  for _ in 1 2; do
    switch blind half
    raftctl call tick
    raftctl snapshot n1
    first=${first:-$(find_files '*.backup')}
  done

  assert_equal "$(find_files '*.backup' | wc -l)" 2
  run -0 raftctl status
  assert_output --partial "restore $first "
  run -0 raftctl backup file
  assert_output --partial "saved as $first;"
}

# lose TRAIT...: restarts n1 with a restore that drops rows, lets it replace its snapshot, and backs it up.
lose() {
  switch blind "$@"
  raftctl call tick
  raftctl snapshot n1 --keep 0
  raftctl backup saved/nightly
}

@test "embedded: a backup whose snapshot was not replaced is renewed after a larger loss" {
  serve 1 blind
  mkdir saved
  raftctl call 'fill 100'
  raftctl snapshot n1 --keep 0
  switch blind half
  raftctl call tick

  # The node is killed after this backup, and before it has stored the next snapshot.
  local backup key
  backup=$(raftctl path)/n1/unverified-$(< "$(find_files state_shrunk)").backup
  raftctl backup early
  mv early "$backup"
  for key in a b c d; do raftctl call "put $key stored"; done
  for _ in 1 2 3 4; do
    lose forgetful
    raftctl call 'fill 4'
    raftctl snapshot n1 --keep 0
  done

  assert_equal "$(find_files '*.backup' | wc -l)" 3
  run -0 raftctl status
  assert_output --partial "restore $backup "
  cp "$backup" worst
  build blind
  raftctl restore worst --yes
  assert_rows a b c d
}

@test "embedded: a node and backup keep the two newest unverified states, the worst loss, and all other files" {
  serve 1 blind
  mkdir saved
  echo unrelated > saved/nightly.former.1
  local directory
  directory=$(raftctl path)/n1
  raftctl call 'fill 8'
  raftctl snapshot n1 --keep 0
  raftctl backup saved/nightly
  echo 'of an older version' > "$directory/unverified-1.backup"

  lose half
  lose half
  raftctl call 'fill 100'
  store_rows
  raftctl backup saved/nightly
  cp saved/nightly good
  for _ in 1 2 3 4; do
    lose forgetful
    raftctl call 'fill 4'
    raftctl snapshot n1 --keep 0
  done

  assert_equal "$(find "$directory" -name '*.backup' | wc -l)" $((3 + 1))
  assert [ -e "$directory/unverified-1.backup" ]
  local former=(saved/nightly.former.*)
  assert_equal "${#former[@]}" $((3 + 1))
  assert_equal "$(cat "${former[0]}")" unrelated
  cmp good "${former[1]}"

  cp "$(raftctl status 2>&1 | grep -o '/[^ ]*/unverified-[0-9]*.backup')" worst
  build blind
  raftctl restore worst --yes
  assert_rows a b c d
}

@test "embedded: /status and /metrics show an unverified state until its backup is deleted" {
  serve 1 blind
  store_rows
  get() { curl -sf --noproxy '*' "http://$(raftctl status n1 -o http)/$1"; }
  show() { echo "$(get status | json '["state_unverified"]') $(get metrics | grep ^raft_state_unverified)"; }
  assert_equal "$(show)" 'False raft_state_unverified 0'

  switch blind half
  raftctl call tick
  assert_equal "$(show)" 'True raft_state_unverified 1'
  raftctl snapshot n1
  assert_equal "$(show)" 'True raft_state_unverified 1'
  until get health; do poll_pause; done

  rm "$(find_files '*.backup')"
  assert_equal "$(show)" 'False raft_state_unverified 0'
}
