#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# The dashboard of a running cluster replays a change of leader.
# bats file_tags=cmd

load screen

setup() {
  export RAFTCTL_HOME=$BATS_TEST_TMPDIR/home RAFTCTL_CLUSTER=demo
  export LC_ALL=C.UTF-8 TERM=screen
  unset NO_COLOR COLUMNS LINES
  mkdir -p "$RAFTCTL_HOME"
  raftctl=${RAFTCTL_BIN:-$(dirname "$BATS_TEST_FILENAME")/../../../bin/raftctl}
  printf -v quoted %q "$raftctl" # as a word of the terminal's shell
}

teardown() {
  screen_close
  "$raftctl" down >/dev/null 2>&1 || true
}

# The terminal's whole output is searched, because a busy machine may miss a picture on the screen.
@test "a new leader is replayed without a key, and then the grid returns" {
  "$raftctl" up 5 -d
  screen_open 120 40 "$quoted top"
  screen_until 'a: replay'
  screen_tmux pipe-pane -t screen -O "exec tee '$BATS_TEST_TMPDIR/all' >'$BATS_TEST_TMPDIR/output'"

  "$raftctl" kill leader --wait --timeout 60
  until grep -qa 'replay of a' "$BATS_TEST_TMPDIR/all"; do screen_wait_output; done
  screen_until 'a: replay'
  screen_until 'won 3/5'

  screen_keys Left
  screen_until 'leader 3/5'
  screen_until 'elected by n., n. and n.'
  screen_keys Escape
  screen_until 'won 3/5'
}

@test "slow motion is named on leaving the dashboard, and by commands that time out" {
  "$raftctl" up 3 -d
  "$raftctl" rate 0.001
  screen_open 120 40 "$quoted top"
  screen_until 'speed 0.001x'
  screen_keys q
  screen_until 'rate 0.001; restore it with: raftctl -c demo rate 1'

  for command in 'kill leader --wait' 'put colour blue' 'wait new-leader'; do
    # shellcheck disable=SC2086 # The command has several words.
    run "$raftctl" $command --timeout 0.2
    [[ $status != 0 && $output == *'rate 0.001'* ]]
  done
}
