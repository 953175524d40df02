#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# raftctl backup. The witness is raftnode --dump, which prints the entries of the file.
# bats file_tags=launcher
load ../cli.bash

setup() { cd "$BATS_TEST_TMPDIR" || return; }

teardown() {
  touch stop
  [[ -z ${WRITER-} ]] || wait "$WRITER"
  cluster_down
}

dump() { "${RAFTCTL_BIN%/*}/raftnode" --dump "$1" 2> /dev/null; }

write_on() {
  local number=0
  while [[ ! -e stop ]]; do
    number=$((number + 1))
    if raftctl put "key$number" value > /dev/null 2>&1; then echo "put key$number value" >> acknowledged; fi
  done
}

@test "a backup has every write that was acknowledged before it began, while a client writes" {
  cluster_up 3
  write_on 3>&- &
  WRITER=$!
  until [[ -s acknowledged ]]; do poll_pause; done

  for _ in 1 2 3; do
    cp acknowledged before
    run -0 --separate-stderr raftctl backup file --json
    assert_equal "$(json '["complete"]' <<< "$output")" True
    assert_equal "$(dump file | grep -oFf before | sort -u)" "$(sort before)"
  done
}

@test "backup takes the most up-to-date log of a stopped cluster, and says if a newer one may be gone" {
  cluster_up 3
  raftctl stop n1
  must_put colour green
  raftctl down

  raftctl backup - > file
  run -0 dump file
  assert_output --partial "put colour green"

  rm -r "$(raftctl path)"/n[23]
  run -11 raftctl -q backup file
  assert_output --partial "may lack acknowledged writes, because the data of n2, n3 is"
  assert_output --partial "has entries that the new backup lacks"
  run -0 dump file
  refute_output --partial "put colour green"
  run -0 dump file.former.1
  assert_output --partial "put colour green"
}

@test "backup replaces an earlier backup of the same history, and keeps any other backup" {
  cluster_up 1
  touch file
  for colour in green blue; do
    must_put colour $colour
    run -0 raftctl backup file
    refute_output --partial warning
    raftctl snapshot n1 --keep 0
  done

  # The history after a restore has the cluster's id, and soon a longer log.
  raftctl restore file --yes
  cp file expected.1
  run -0 raftctl backup file
  assert_output --regexp 'kept as file.former.1.*1 file, [0-9.]+ MB'

  # So has a copy of the cluster, which is even of the same bootstrap.
  cp file expected.2
  raftctl down
  cp -r "$(raftctl path)" "$RAFTCTL_HOME/data/copy"
  raftctl -c copy up -d
  raftctl -c copy backup file

  head -c 10000 expected.1 | tee expected.3 > file
  run -0 raftctl backup file
  assert_output --partial '3 files'
  for number in 1 2 3; do cmp expected.$number file.former.$number; done

  echo notes > file
  run -2 raftctl backup file
  assert_equal "$(< file)" notes
}

@test "backup does not replace the files that its cluster needs" {
  cluster_up 1
  for name in cluster.json key; do
    cp "$(raftctl path)/$name" expected
    run -5 raftctl backup "$(raftctl path)/$name"
    cmp expected "$(raftctl path)/$name"
  done
}

@test "backup writes to a pipe, and does not warn of a cluster that is stopped" {
  cluster_up 1
  must_put colour green
  raftctl down
  mkfifo pipe
  cat pipe > named 3>&- &
  run -0 raftctl backup pipe
  refute_output --partial warning
  wait $!

  raftctl backup /dev/stdout | cat > standard
  assert_equal "$(dump named | grep -c green) $(dump standard | grep -c green)" '1 1'
  assert_equal "$(wc -c < standard)" "$(wc -c < named)"
}

@test "a leader with a majority guarantees a backup, although a node has lost its data" {
  cluster_up 3 --timing wan
  follower=$(followers | head -n 1)
  wait_for converged
  raftctl stop "$follower"
  rm -r "$(raftctl path)/${follower:?}"
  must_put colour green

  raftctl backup file
  run -0 dump file
  assert_output --partial "put colour green"
}

@test "backup does not mistake a directory from before a restore for the newest" {
  cluster_up 3 --timing wan
  raftctl backup file
  kept=$(raftctl -q restore file --yes)
  raftctl down
  rm -r "$(raftctl path)/n3"
  cp -a "$kept/n3" "$(raftctl path)"

  run -5 raftctl backup other
  assert_output --partial "different histories"
  assert [ ! -e other ]
}

@test "backup and restore refuse stdio nodes, also while they are stopped" {
  cluster_up 1 -- python3 "$CHECKOUT/clusters/own/raft.py"
  touch file
  run -2 raftctl backup file
  assert_output --partial "stdio nodes"

  raftctl down
  run -2 raftctl restore file --yes
  assert_output --partial "stdio nodes"
}
