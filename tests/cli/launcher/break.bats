#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# bats file_tags=launcher
load ../cli.bash
load ../calm.bash

setup() { cluster_home; }
teardown() { cluster_down; }

@test "filters choose the node, the peer, the message and the state" {
  calm_up 3
  node=$(followers | head -n 1)
  raftctl break add before-process --node "$node" --peer leader --type append --if 'commit>=1' --once
  raftctl put colour blue 3>&- &
  run -0 raftctl wait "frozen all"
  run -0 raftctl held "$node"
  assert_line --partial "AppendEntries from $(leader)"
  raftctl thaw
  wait $!
  # --once: it is removed.
  run -0 raftctl break ls
  assert_output "no breakpoints in cluster default; add one with: raftctl break add POINT"
}

@test "a long breakpoint is shown whole, or cut after a word with a mark" {
  raftctl up 3 --frozen -d
  words=(before-process --type "append,heartbeat" --node "n2,n3" --peer n1 --if 'term>=3 & role=follower' --then delay=200ms --count 5)
  raftctl break add "${words[@]}"
  run -0 raftctl break add "${words[@]}" --skip 1000000
  assert_output --partial " --count 5 --skip 1000000  seq "
  run -0 raftctl break ls
  assert_line --regexp '^b1 .* --count 5$'
  assert_line --regexp '^b2 .* --count 5 \.\.\.$'
  run -0 raftctl events
  assert_output --partial " --count 5 --skip 1000000"
}

@test "each filter leaves out the messages that it does not name" {
  raftctl up 3 --frozen -d
  for filter in "-n n2 -p n1 --type vote --if term<5" "-n n1 -p n2" "-n n2 -p n3" "-n n3" "--type append" "--if term>5"; do
    # shellcheck disable=SC2086 # several options
    raftctl break add before-send --then mark $filter --skip 7 --count 8
  done
  raftctl step n2 # It asks n1 and n3 for their votes.
  run -0 raftctl break ls --json
  assert_equal "$(json ' and [one["hits"] for one in value["breakpoints"]]' <<< "$output")" "[1, 0, 1, 0, 0, 0]"
  assert_output --partial '"skip":7,"count":8,"once":false'
}

@test "break --then drop, --skip and --count" {
  cluster_up 3
  seq=$(seq_of break add before-process --type append --then drop --skip 1 --count 2)
  must_put a 1
  must_put b 2
  must_put c 3
  run -0 raftctl wait --after "$seq" "event b1 drop"
  run -0 raftctl break ls --json
  assert_equal "$(json "['breakpoints'][0]['then']" <<< "$output")" drop
  assert_equal "$(json "['breakpoints'][0]['skip']" <<< "$output")" 1
  run -0 raftctl break rm b1
  assert_output --partial "removed 1 breakpoint"
  run -0 raftctl get c
}

@test "break ls shows hits, break rm removes" {
  cluster_up 3
  raftctl break add after-send --type heartbeat --then mark
  raftctl break add term=99
  run -0 raftctl wait "event b1 mark"
  run -0 raftctl break ls
  assert_line --regexp '^b1 +[1-9][0-9]*  after-send --type heartbeat --then mark$'
  assert_line --regexp '^b2 +0  term=99$'
  run -0 raftctl break ls --node n2
  assert_line "raftctl: break: note: --node has no effect with ls"
  run -0 raftctl break rm all --node n2
  assert_line "raftctl: break: note: --node has no effect with rm"
  assert_output --partial "removed 2 breakpoints"
  raftctl break add term=98
  raftctl break add term=99
  run -4 raftctl break rm b3 b7
  assert_output --partial "breakpoint b7 does not exist in cluster default; nothing was removed"
  run -0 raftctl break rm b3 b4 b3 --json
  assert_equal "$(json "['removed']" <<< "$output")" 2
}

@test "break refuses what it does not know and names what there is" {
  cluster_up 1
  expect() {
    local text=$1
    shift
    run -2 raftctl break "$@"
    assert_output --partial "$text"
  }
  expect 'unknown point "foo"; expected one of before-send' add foo
  expect 'unknown role "king"; expected one of follower' add role=king
  expect 'unknown message type "foo"; expected one of vote' add before-process --type foo
  expect 'unknown action "explode"; expected one of freeze' add before-process --then explode
  expect 'unknown field "foo"; expected one of term' add before-process --if 'foo>1'
  expect 'drop is not possible at role, only at before-send' add role --then drop
  expect '"drop" is an action, so use --then drop' add before-process drop
  expect 'add needs a point' add
  expect 'did you mean break add role=leader' role=leader
  expect 'unknown subcommand "foo": expected ls, add or rm' foo
  expect 'invalid breakpoint "x"' rm x
  run -4 raftctl break rm b7
  assert_output --partial "breakpoint b7 does not exist in cluster default"
  run -4 raftctl break add role --node n9
  assert_equal "$(raftctl break ls --json | json "['breakpoints']")" "[]"
}
