#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# The dashboard stops the time of a cluster: freeze, steps, held messages, breakpoints.
# bats file_tags=cmd

load screen

setup() {
  cd "$BATS_TEST_TMPDIR" || return 1 # A message has no room for the whole path of a file.
  export HOME=$BATS_TEST_TMPDIR RAFTCTL_HOME=$BATS_TEST_TMPDIR/home
  export RAFTCTL_CLUSTER=demo
  export LC_ALL=C.UTF-8 TERM=screen
  unset NO_COLOR COLUMNS LINES
  mkdir -p "$RAFTCTL_HOME"
  raftctl=${RAFTCTL_BIN:-$(dirname "$BATS_TEST_FILENAME")/../../../bin/raftctl}
  printf -v quoted %q "$raftctl" # as a word of the terminal's shell
  "$raftctl" up 3 -d --timing fast >/dev/null 3>&-
  "$raftctl" wait leader --timeout 30
  screen_open 100 30 "$quoted top; echo exit=\$?"
  screen_until 'q detach'
}

teardown() {
  screen_close
  "$raftctl" down >/dev/null 2>&1 || true
}

# Slows the cluster's time, so that a node that stalls for seconds starts no election.
keep_leader() {
  "$raftctl" rate 0.05
  "$raftctl" wait leader converged --timeout 60
}

# Leaves no message that was on its way when time stopped.
process_all() {
  "$raftctl" wait frozen --timeout 30
  "$raftctl" step --all
  screen_until 'next timer'
}

@test "f stops time, . processes one input, and f continues with the same leader" {
  keep_leader
  before=$("$raftctl" status --json | grep -oE '"term": ?[0-9]+' | head -n 1)
  screen_keys f
  screen_until ' FROZEN '
  process_all
  screen_keys .
  screen_until '  n[1-3]   sends its heartbeat'
  screen_until '2 held messages'
  screen_keys .
  screen_until '  n[1-3]   receives heartbeat from n[1-3]'
  screen_keys f
  screen_until_not ' FROZEN '
  "$raftctl" wait leader --timeout 30
  [ "$("$raftctl" status --json | grep -oE '"term": ?[0-9]+' | head -n 1)" = "$before" ]
}

@test "w in a frozen cluster waits beside the other keys" {
  keep_leader
  screen_keys f
  screen_until ' FROZEN '
  process_all
  screen_keys w
  screen_until '^:put top-key1 value[0-9]+ --timeout 1h  waiting for a response'
  screen_until '[1-9][0-9]* other input'
  screen_keys .
  screen_until '  n[1-3]   receives command of a client: put top-key1 value[0-9]+'
  screen_keys . . # One of these steps may be the leader's own disk write.
  screen_until '  n[1-3]   receives AppendEntries from n[1-3]'
  screen_keys f
  screen_until_not ' FROZEN '
  screen_until 'put top-key1 value[0-9]+ --timeout 1h: ok '
}

@test "w that cannot finish blocks no key, and Esc drops the keys behind a long command" {
  "$raftctl" partition isolate all
  screen_keys w
  screen_until '^:put top-key1 value[0-9]+  waiting for a response'
  screen_keys :
  screen_send 'wait term>=999 --timeout 600'
  screen_keys Enter
  screen_until '^:wait .*  running'
  screen_keys f
  screen_until 'running .Esc cancels it and the queued command: freeze'
  screen_keys Escape
  screen_until 'cancelled with Esc'
  screen_keys H
  screen_until '3/3 up .* healthy'
  [[ $("$raftctl" events) != *freeze* ]]
}

@test "a put with a quoted semicolon also waits beside the other keys" {
  screen_keys f
  screen_until ' FROZEN '
  screen_keys :
  screen_send "put a 'b; c' --timeout 1h"
  screen_keys Enter
  screen_until "^:put a 'b; c' --timeout 1h  waiting for a response"
  screen_keys f
  screen_until_not ' FROZEN '
}

@test "held messages are delivered, repeated and dropped from a list" {
  keep_leader
  screen_keys f
  screen_until ' FROZEN '
  process_all
  screen_keys .
  screen_until '2 held messages'
  screen_keys Tab
  screen_until '> n[1-3] to n[1-3] +heartbeat'
  screen_keys r
  screen_until 'receives a copy of heartbeat'
  first=$(screen_show | grep -oE '> n[1-3] to n[1-3] +heartbeat')
  screen_keys Enter
  screen_until ':held deliver n[1-3]\.[0-9]+ +n[1-3] receives heartbeat'
  screen_until_not "$first"
  screen_keys x
  screen_until ':held drop n[1-3]\.[0-9]+ +n[1-3] lost '
  screen_keys Escape
  screen_until 'Tab: choose'
  screen_keys g
  screen_until_not ' FROZEN '
}

@test "b breaks at the selected node, and g continues to the breakpoint" {
  keep_leader
  leader=$("$raftctl" status --json | grep -oE '"leader": ?"n[0-9]+"' | grep -oE '[0-9]+' | head -n 1)
  node=$((leader % 3 + 1)) # heartbeats arrive there
  screen_keys $node b
  screen_until "^:break add before-process --node n$node"
  screen_keys ' --type heartbeat,append' Enter
  screen_until ' 1 breakpoint '
  screen_until ' FROZEN '
  screen_until 'b1 freeze: '
  screen_keys g
  screen_until ':continue  thawed'
  "$raftctl" wait break --timeout 30
  "$raftctl" break rm all
  "$raftctl" thaw
  screen_until_not ' FROZEN '
}

@test "W writes entries until it is pressed again, and :save writes the session as a script" {
  screen_keys W
  screen_until 'load on'
  "$raftctl" wait commit+20 --timeout 30
  screen_keys W
  screen_until_not 'load on'
  screen_keys 2 X
  screen_until 'n2 +down'
  screen_keys s
  "$raftctl" wait 'up all' converged --timeout 30
  screen_keys :
  screen_until '^:'
  screen_keys 'save session.raft' Enter
  screen_until '^:save session.raft  2 commands'
  grep -xE 'kill (n2|.leader1)' "$BATS_TEST_TMPDIR/session.raft"
  "$raftctl" run "$BATS_TEST_TMPDIR/session.raft"
  screen_keys :
  screen_until '^:'
  screen_keys 'save ~/home.raft' Enter
  screen_until '^:save ~/home.raft  2 commands'
  cmp "$BATS_TEST_TMPDIR/session.raft" "$HOME/home.raft"
  screen_keys :
  screen_until '^:'
  screen_keys 'thaw; resume n9; kill n1' Enter
  screen_until 'kill n1  .*n9.*exit 4'
  screen_keys :
  screen_until '^:'
  screen_keys 'save failed.raft' Enter
  screen_until '^:save failed.raft  3 commands'
  [[ $(tail -n 3 "$BATS_TEST_TMPDIR/failed.raft") == $'thaw\n! resume n9\nexpect exit 4' ]]
}

@test "a saved session can run again: faults get new numbers, and w creates new topics" {
  "$raftctl" -c mail up 3 -d --timing fast --app queue >/dev/null 3>&-
  screen_close
  rm "$BATS_TEST_TMPDIR/output"
  screen_open 150 30 "$quoted -c mail top"
  screen_until 'leader n'
  screen_keys w
  screen_until ':queue create top1-[0-9]+  ok'
  screen_keys d Enter
  screen_until ':link n[123] delay=80ms  f1 '
  screen_keys u
  screen_until ':heal f1  healed f1'
  screen_keys :
  screen_until '^:'
  screen_keys 'save again.raft'
  screen_until 'again.raft$'
  screen_keys Enter
  screen_until '^:save again.raft  3 commands'
  "$raftctl" -c mail run "$BATS_TEST_TMPDIR/again.raft"
  "$raftctl" -c mail run "$BATS_TEST_TMPDIR/again.raft"
  "$raftctl" -c mail assert healed
  "$raftctl" -c mail down
}

@test "o turns the mouse on: a click selects a node" {
  screen_keys o
  screen_until 'mouse on'
  screen_send $'\033[<0;10;7M'
  screen_until '> n3 '
  screen_send $'\033[<0;10;5M'
  screen_until '> n1 '
  screen_keys y
  screen_until 'asked the terminal to copy .*: n1 '
}
