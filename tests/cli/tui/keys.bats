#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# Only pressed keys run commands: pasted text, unknown keys, replies of the terminal, Ctrl-Z.
# bats file_tags=cmd,quick

load screen

setup() {
  export RAFTCTL_HOME=$BATS_TEST_TMPDIR/home
  export RAFTCTL_CLUSTER=demo
  export LC_ALL=C.UTF-8 TERM=screen
  unset NO_COLOR COLUMNS LINES
  mkdir -p "$RAFTCTL_HOME"
  raftctl=${RAFTCTL_BIN:-$(dirname "$BATS_TEST_FILENAME")/../../../bin/raftctl}
  printf -v quoted %q "$raftctl" # as a word of the terminal's shell
  "$raftctl" up 1 -d --timing fast >/dev/null 3>&-
  "$raftctl" wait leader --timeout 30
}

teardown() {
  screen_close
  "$raftctl" down >/dev/null 2>&1 || true
}

open_top() {
  screen_open 80 24 "$1$quoted top; echo exit=\$?"
  screen_until 'q detach'
}

count_commands() {
  "$raftctl" events --json | grep -cE '"type": ?"command"' || true
}

@test "without an open input line pasted text is ignored, with a message" {
  open_top
  before=$(count_commands)
  screen_paste $'kill n1\nkill n2\n'
  screen_until 'pasted text was ignored'
  screen_keys j
  screen_until 'q detach'
  screen_paste $'kill n1\nkill n2\n' plain
  screen_until 'pasted text was ignored'
  screen_keys '?'
  screen_until 'The basic keys'
  screen_paste qX
  screen_until 'pasted text was ignored'
  "$raftctl" assert "up all"
  [ "$(count_commands)" -eq "$before" ]
}

@test "the first pasted line is inserted into the open input line, and Enter runs it" {
  open_top
  for how in '' plain; do
    screen_keys :
    screen_until '^:'
    screen_paste $'put colour green\nput colour red\nkill n1\n' "$how"
    screen_until 'only the first of 3 lines'
    screen_until '^:put colour green'
    run "$raftctl" get colour
    [ "$status" -ne 0 ]
    screen_keys Escape
    screen_until 'q detach'
  done
  screen_keys :
  screen_until '^:'
  screen_paste 'put colour green'
  screen_until '^:put colour green'
  screen_keys Enter
  screen_until ':put colour green +ok'
  [ "$("$raftctl" get colour)" = green ]
}

@test "unknown keys and replies of the terminal are ignored" {
  open_top
  before=$(count_commands)
  for bytes in '[1;2R' '[24;80R' ']11;rgb:1e1e/1e1e/1e1e'$'\033\\' 'x' '[M xX' 'P1$rX'$'\033\\'; do
    screen_send $'\033'"$bytes"
    screen_keys '?' # later keys still work
    screen_until 'The basic keys'
    screen_keys q
    screen_until 'q detach'
  done
  [ "$(count_commands)" -eq "$before" ]
}

@test "typed text is UTF-8 in every locale" {
  open_top "LC_ALL=C "
  screen_keys :
  screen_until '^:'
  screen_send 'put city Zürich'
  screen_keys Enter
  screen_until ':put city Z.+rich +ok'
  [ "$("$raftctl" get city)" = Zürich ]
}

@test "Ctrl-Z is refused if no shell can continue the dashboard" {
  open_top
  screen_keys C-z
  screen_until 'cannot suspend'
  screen_keys q
  screen_until 'exit=0'
}

@test "Ctrl-Z returns to a shell with job control, and fg continues the dashboard" {
  screen_open 80 24 "bash --norc --noprofile -i"
  screen_until '^bash-.*[$#]'
  screen_keys "$quoted top" Enter
  screen_until 'q detach'
  screen_keys C-z
  screen_until 'Stopped'
  screen_keys fg Enter
  screen_until 'q detach'
  screen_keys q
  screen_until 'detached: cluster demo'
}

@test "bracketed paste is turned off when the dashboard ends" {
  export ASAN_OPTIONS=${ASAN_OPTIONS:-}:handle_segv=0 # the test sends the signal
  for signal in TERM SEGV ''; do
    open_top
    if [ -n "$signal" ]; then
      kill -"$signal" "$(pgrep -P "$(screen_tmux display-message -p -t screen '#{pane_pid}')")"
    else
      screen_keys q
    fi
    screen_until 'exit='
    screen_paste 'plain text'
    screen_until '^plain text'
    screen_close
    rm "$BATS_TEST_TMPDIR/output"
  done
}
