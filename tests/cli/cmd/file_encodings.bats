#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# Files as editors save them: every reader accepts and refuses the same bytes.
# bats file_tags=cmd
load ../cli.bash

setup() {
  cluster_home
  cd "$BATS_TEST_TMPDIR" || return 1
  printf 'name: demo\nnodes: 3\n' >a.yaml
  printf '{\n"name": "demo",\n"nodes": 3\n}\n' >a.json
  printf 'nodes 3\nstart all\nrun until leader\n' >a.story
  printf '# shows the version\nversion\nexpect raftctl\n' >a.raft
  raftctl sim --seed 5 --nodes 3 --time 10 --choices a.choices >/dev/null
}
teardown() { cluster_down; }

# read_file FILE: what its reader makes of it.
read_file() {
  case $1 in
  *.yaml | *.json) raftctl config -f "$1" ;;
  *.story) raftctl sim --story "$1" | sed 's/[ \t]*$//' ;;
  *.raft) raftctl run "$1" ;;
  *.choices) raftctl sim --replay "$1" | sed 's/.* hash/hash/' ;;
  esac
}

@test "a byte-order mark and other line ends change nothing" {
  for file in a.*; do
    expected=$(read_file "$file")
    cp "$file" clean
    for change in '1s/^/\xef\xbb\xbf/' 's/$/\r/' '1s/^/\xef\xbb\xbf/;s/$/\r/' '1s/$/\r/' '$s/$/ \t/'; do
      [[ $file != *.choices || $change != *t/ ]] || continue
      sed "$change" clean >"$file"
      assert_equal "$file $change: $(read_file "$file")" "$file $change: $expected"
    done
    tr '\n' '\r' <clean >"$file"
    assert_equal "$(read_file "$file")" "$expected"
    head -c -1 clean >"$file"
    assert_equal "$(read_file "$file")" "$expected"
    cp clean "$file"
  done
}

@test "another encoding is refused by every reader" {
  for file in a.*; do
    cp "$file" clean
    for encoding in UTF-16 UTF-16LE UTF-32; do
      iconv -f UTF-8 -t "$encoding" clean >"$file"
      run read_file "$file"
      assert_output --regexp "$file:1: byte [12] .* is not UTF-8"
    done
    { cat clean && printf '# caf\xe9\n'; } >"$file"
    run read_file "$file"
    assert_output --partial "$file:$(($(wc -l <clean) + 1)): byte 6 of the line (e9) is not UTF-8"
  done
}

@test "what is no readable file is refused at once by every reader" {
  mkfifo pipe
  for read in "config -f" "sim --story" "run" "sim --replay"; do
    # shellcheck disable=SC2086 # a command and its option
    for path in /dev/zero . pipe; do
      run timeout 20 "$RAFTCTL_BIN" $read "$path"
      assert_output --regexp "$path: it is (larger than|a directory|a pipe without a writer)"
    done
  done
}
