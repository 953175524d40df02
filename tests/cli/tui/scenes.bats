#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# The scenes of the dashboard's help work with the keys that it names, and move no pane.
# bats file_tags=cmd

load screen

setup() {
  export RAFTCTL_HOME=$BATS_TEST_TMPDIR/home RAFTCTL_CLUSTER=demo
  export LC_ALL=C.UTF-8 TERM=screen
  unset NO_COLOR COLUMNS LINES RAFTCTL_TIMING
  mkdir -p "$RAFTCTL_HOME"
  raftctl=${RAFTCTL_BIN:-$(dirname "$BATS_TEST_FILENAME")/../../../bin/raftctl}
  printf -v quoted %q "$raftctl" # as a word of the terminal's shell
}

teardown() {
  screen_close
  "$raftctl" down --all >/dev/null 2>&1 || true
}

# Waits before and after it presses Enter: keys that arrive together count as pasted text.
type_line() {
  screen_keys :
  screen_until '^: a command'
  screen_send "$1"
  screen_until "^:$1\$"
  screen_keys Enter
  screen_until_not "^:$1\$"
  screen_until_not '^:.*  running'
}

# press KEY REGEX: presses a key, and waits until its command has printed this.
press() {
  screen_keys "$1"
  screen_until "^:$2"
  screen_until_not '^:.*  running'
}

# Prints "ROW COLUMN TITLE" for each pane. The messages cover another pane while time is frozen.
list_places() {
  screen_show | awk '{
    for (x = 1; x <= length($0); x++)
      if (match(substr($0, x), /^\+ (Nodes|[LOVTPFI] )/)) print NR, x, substr($0, x + 2, 1)
  }'
}

expect_fixed_places() {
  local places
  places=$(list_places)
  screen_show
  [ -z "$(grep -vxF "$first_places" <<<"$places")" ]
  [ "$(grep -c ' [NOL]$' <<<"$places")" -eq 3 ]
}

# Repairs the cluster and selects a node. Slow time keeps a stalled machine from causing an election.
begin_scene() {
  "$raftctl" thaw
  "$raftctl" heal --all
  "$raftctl" start all
  "$raftctl" rate 1
  "$raftctl" wait leader converged --timeout 60
  "$raftctl" rate 0.02
  "$raftctl" wait leader converged --timeout 60

  leader=$("$raftctl" status leader -o id)
  node=$("$raftctl" status "$1" -o id | head -n 1)
  screen_keys "${node#n}"
  screen_until "5/5 up +leader $leader .*healthy"
  screen_until_not FROZEN
  screen_until "> $node "
  screen_until 'T Events'
  [ "$(list_places)" = "$first_places" ]
}

# Lets the other nodes replace the leader.
elect_another() {
  "$raftctl" rate 1
  "$raftctl" wait leader "leader!=$leader" --timeout 60
  "$raftctl" rate 0.02
  "$raftctl" wait leader --timeout 60
}

expect_votes() {
  screen_keys e
  screen_until "$1"
  screen_keys Escape
  screen_until_not 'Esc: present'
}

play_scenes() {
  "$raftctl" up 5 -d >/dev/null 3>&-
  screen_open "$1" "$2" "$quoted top -U"
  screen_until 'q detach'
  first_places=$(list_places)

  begin_scene leader
  press f freeze
  press K 'kill leader'
  type_line 'campaign followers; step --all'
  screen_until '^ Split vote in term'
  expect_fixed_places
  expect_votes '^.*\| n[1-5] .* down .*has [12]/5'

  begin_scene followers
  press i 'partition isolate'
  screen_until "> $node .* isolated"
  press w 'put .*  ok'
  press f freeze
  press i heal
  press v campaign
  type_line 'step --all'
  screen_until "> $node +pre-vote"
  screen_until '--paper'
  expect_fixed_places
  expect_votes "\\| $node .* no: (newer )?log"

  begin_scene leader
  press p pause
  elect_another
  press f freeze
  screen_until "> $leader +paused"
  press p resume
  screen_until "$leader still believes that it leads"
  expect_fixed_places

  begin_scene leader
  press f freeze
  press i 'partition isolate'
  screen_keys w
  screen_until '[1-9][0-9]* other inputs? wait'
  press f thaw
  screen_until "Entry [0-9]+ of term [0-9]+ is|$leader .*o +\\|"
  elect_another
  screen_until "of $leader conflicts? with"
  expect_fixed_places

  begin_scene followers
  press i 'partition isolate'
  screen_keys W
  screen_until "$node is [0-9]+ entries behind"
  expect_fixed_places
  screen_keys W

  begin_scene followers
  press X kill
  press w 'put .*  ok'
  type_line 'snapshot leader --keep 0'
  press s start
  "$raftctl" rate 1
  screen_until "$node +snapshot installed|= in snapshot"
  "$raftctl" wait --after 0 "event $node .*snapshot installed" --timeout 60
  expect_fixed_places
}

@test "the six scenes move no pane at 80x24" {
  play_scenes 80 24
}

@test "the six scenes move no pane at 120x36" {
  play_scenes 120 36
}

@test ":use switches the dashboard and its keys to another cluster, even a stopped one" {
  "$raftctl" up 1 -d >/dev/null 3>&-
  "$raftctl" -c shop up 2 -d >/dev/null 3>&-
  screen_open 80 24 "$quoted top"
  screen_until 'raftctl:demo +1/1 up'

  type_line 'use nosuch'
  screen_until 'nosuch does not exist'
  screen_until 'raftctl:demo +1/1 up'

  type_line 'use shop; kill n1'
  screen_until 'raftctl:shop +1/2 up'
  "$raftctl" -c demo assert 'up all'
  screen_keys s
  screen_until 'raftctl:shop +2/2 up'

  "$raftctl" -c demo down
  type_line 'use demo'
  screen_until 'Start it with: raftctl -c demo up'
  screen_until_not 'n2 '
}
