#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# Runs the commands of README.md and of the guide in their order.
# bats file_tags=cmd
load cli.bash

setup() { cluster_home; }
teardown() { cluster_down; }

# play LINE: its exit code must be 0, or the one that its comment names.
play() {
  local line=$1 expected=0
  [[ ! $line =~ "# exit code "([0-9]+) ]] || expected=${BASH_REMATCH[1]}
  line=${line%%  #*}
  line=${line//bin\/raftctl/raftctl}
  line=${line// \~\// $BATS_TEST_TMPDIR/}
  local status=0
  eval "${line/#curl/curl -sSf}" < /dev/null > "$BATS_TEST_TMPDIR/out" 2>&1 || status=$?
  [[ $status -eq $expected ]] || {
    echo "$line: exit code $status, not $expected"
    cat "$BATS_TEST_TMPDIR/out"
    return 1
  }
}

# play_all FILE: plays its lines, compares what they print with the text, and sets `printed` to the number of their lines.
play_all() {
  local line answer
  printed=0
  while IFS= read -r line <&8; do
    play "$line"
    answer=$(cat "$BATS_TEST_TMPDIR/out")
    printed=$((printed + $(wc -l < "$BATS_TEST_TMPDIR/out")))
    # shellcheck disable=SC2016
    case $line in
    *"get colour"*) assert_equal "$answer" green ;;
    *'$url/message/inbox '*) assert_equal "$answer" '{"success": true, "message": "hello"}' ;;
    *"chaos --for"*) raftctl assert "up all" ;; # The demo has started each node that it killed.
    *"--at n1"*) [[ $answer == *"n1 reaches no majority (2 of 5"* ]] ;;
    esac
  done 8< "$1"
}

@test "the commands of README.md work and print what it says" {
  cd "$BATS_TEST_TMPDIR"
  sed -n '/^## Demo/,$s/^    //p' "$BATS_TEST_DIRNAME/../../README.md" | sed 's/--for 20/--for 3/' > demo
  assert [ "$(wc -l < demo)" -ge 15 ]
  play_all demo
  assert [ "$printed" -le 100 ]
}

@test "the commands of raftctl-guide(7) work and print what it says" {
  cd "$BATS_TEST_TMPDIR"
  {
    read_program raftctl-guide.7 "A FIRST CLUSTER"
    read_program raftctl-guide.7 "MEASURE A FAILOVER"
    read_program raftctl-guide.7 "MORE TO TRY" all
  } | sed 's/--seeds 1\.\.20/--seeds 1..2/; s/--times 5/--times 1/' > guide
  assert [ "$(wc -l < guide)" -ge 25 ]
  play_all guide
  assert_equal "$(raftctl get colour)" green
}

# The raftctl commands in the examples of a manual page.
page_commands() {
  sed -n '/^```/,/^```/{/^raftctl/p}' "$BATS_TEST_DIRNAME/../../man/$1.md"
}

@test "the commands of raftctl-troubleshooting(7) and raftctl-install(7) work" {
  cd "$BATS_TEST_TMPDIR"
  cluster_up 3
  must_put colour green
  { page_commands raftctl-troubleshooting.7; page_commands raftctl-install.7; } > "$BATS_TEST_TMPDIR/commands"
  assert [ "$(wc -l < "$BATS_TEST_TMPDIR/commands")" -ge 10 ]
  while IFS= read -r line <&8; do
    case $line in
    *23400) # The ports of the page may be taken here.
      for _ in {1..20}; do play "${line/23400/$((16000 - RANDOM % 6000))}" && break; done
      raftctl assert "up all"
      ;;
    *"--listen 0.0.0.0"*) ;; # This is for a container; here it would listen beyond loopback.
    *--wipe) play "$line --yes" ;; # The page lets the user confirm it.
    *"start n1 --accept-loss") play "$line  # exit code 1" && raftctl start n1 ;; # It has lost nothing.
    *) play "$line" ;;
    esac
  done 8< "$BATS_TEST_TMPDIR/commands"
}

@test "the example of clusters/README.md is a valid cluster file" {
  sed -n '/^    name: demo/,/^$/s/^    //p' "$BATS_TEST_DIRNAME/../../clusters/README.md" > "$BATS_TEST_TMPDIR/demo.yaml"
  run -0 raftctl config -f "$BATS_TEST_TMPDIR/demo.yaml"
  assert_line --index 0 --partial "cluster demo, 3 nodes"
}
