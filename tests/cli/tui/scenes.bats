#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# The scenes of the key G, and what the dashboard shows before and after other commands.
# bats file_tags=cmd

load screen

setup() {
  export RAFTCTL_HOME=$BATS_TEST_TMPDIR/home RAFTCTL_CLUSTER=demo
  export LC_ALL=C.UTF-8 TERM=screen
  unset NO_COLOR COLUMNS LINES RAFTCTL_TIMING
  mkdir -p "$RAFTCTL_HOME"
  raftctl=${RAFTCTL_BIN:-$(dirname "$BATS_TEST_FILENAME")/../../../bin/raftctl}
  stories=$(dirname "$BATS_TEST_FILENAME")/../../../clusters/exercises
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

# Prints the comments of a story, one in each line, without the signs for the page of the course.
list_sentences() {
  awk '/^#/ { sub(/^#( >)? /, ""); sub(/ \[.*/, ""); text = text (text ? " " : "") $0; next }
    text { print text; text = "" } END { if (text) print text }' "$stories/$1.story"
}

# draw SCENE PART: prints the last picture of a part.
draw() {
  "$raftctl" sim --scene "$1" --part "$2" --ascii
}

@test "each part of each scene shows its whole sentence and the logs" {
  scenes=$("$raftctl" sim --scene | cut -d ' ' -f 1)
  [ "$(wc -l <<<"$scenes")" -eq 10 ]
  for scene in $scenes; do
    mapfile -t sentences < <(list_sentences "$scene")
    for ((i = 0; i < ${#sentences[@]}; i++)); do
      picture=$(draw "$scene" $((i + 1)))
      echo "$picture"
      [ "$(sed -n 2,4p <<<"$picture" | tr -s ' \n' ' ')" = " ${sentences[i]} " ]
      [[ $picture == *"part $((i + 1)) of ${#sentences[@]}"*'+ Logs'* ]]
    done
  done
}

@test "the pictures of Figure 8 show the entry on a majority, and then lost or committed" {
  for size in 80x24 120x40; do
    export COLUMNS=${size%x*} LINES=${size#*x}
    [ "$(draw figure8_lost 3 | grep -A 1 -E 'n[123] .*t1o-+\++t2o' | grep -c ' x=2 ')" -eq 3 ]
    [ "$(draw figure8_lost 5 | grep -cE 'n[1-5] .*t1#-+\++t3#-+\++t5#')" -eq 5 ]
    draw figure8_safe 4 | grep -E 'n1 leader .*t1#-+\++t2#-+\++t4#'
    draw figure8_safe 5 | grep 'n5 candidate'
  done
}

@test "a scene tells a no-op from a write, and shows the voters of a joint configuration" {
  draw stale_leader 2 | grep -A 1 'n3 leader' | grep -E 'x=1 .* no-op '
  draw joint 2 | grep -A 1 'n2 follower' | grep -F 'n1,n2,n3 & n1,n4,n5'
  draw snapshot 2 | grep -A 1 'n1 leader' | grep ' snapshot '
}

@test "--scene refuses an unknown scene, a part that it lacks, and options without effect" {
  for words in nosuch 'repair --part 99' 'repair --seed 1' 'repair --json'; do
    # shellcheck disable=SC2086
    run "$raftctl" sim --scene $words
    [ "$status" -eq 2 ]
  done
}

@test "G plays a scene forwards and backwards, and q returns to the untouched cluster" {
  "$raftctl" up 1 -d >/dev/null 3>&-
  before=$("$raftctl" events | grep -c ' command ' || true)
  screen_open 80 24 "TZ=IST-5:30 $quoted top -U; echo exit=\$?"
  screen_until 'G scenes'
  first_event=$(screen_show | grep -m 1 -E '^\| [0-9:]{8} ')

  screen_keys G
  screen_until '7  Figure 8: lost'
  screen_keys 7
  screen_until 'n2 follower .*t2o'
  screen_until '\(a\) n1 leads'
  screen_keys n
  screen_until 'n5 leader .*t3o'
  screen_keys K X N
  screen_until 'part 1 of'
  screen_until_not t3o

  screen_keys q
  screen_until 'raftctl:demo +1/1 up'
  screen_show | grep -F "$first_event" # in the same time zone
  [ "$("$raftctl" events | grep -c ' command ' || true)" -eq "$before" ]
  screen_keys q
  screen_until 'exit=0'
}

@test "a signal during a scene ends the dashboard too" {
  "$raftctl" up 1 -d >/dev/null 3>&-
  screen_open 80 24 "$quoted top; echo exit=\$?"
  screen_until 'G scenes'
  screen_keys G 1
  screen_until 'part 1 of'
  kill "$(pgrep -P "$(screen_tmux display-message -p -t screen '#{pane_pid}')")"
  screen_until 'exit=143'
}

# The table named the first leader, however long the dashboard had been open.
@test "closing the dashboard of up uncovers no table" {
  screen_open 80 24 "$quoted up 1; echo exit=\$?"
  screen_until 'q detach'
  screen_keys q
  screen_until 'exit=0'
  screen_until 'detached: cluster demo'
  screen_until_not 'leader n1'
}

# The result was listed before the events that had arrived since the last frame.
@test "the result of a write is listed after the election that it has waited for" {
  "$raftctl" up 3 -d >/dev/null 3>&-
  screen_open 120 40 "$quoted top -U"
  screen_until 'q detach'
  press f freeze
  press K 'kill leader'
  screen_keys w
  screen_until 'waiting for a response'
  screen_keys f
  screen_until 'you +put .*: ok'
  screen_keys T
  screen_until 'This pane is enlarged'
  screen_show
  screen_show | sed -n '/ thawed/,/you  *put .*: ok/p' | grep -e '-> leader in term'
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
