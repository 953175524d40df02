#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# The dashboard of a running cluster explains its logs and elections.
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

repeat_term() { printf "$1,%.0s" $(seq "$2"); }

# n1 shares 100 entries of terms 1 and 2 with the others, and then has 4 of its own. It starts cut off.
start_diverged() {
  local shared
  shared=$(repeat_term 1 40)$(repeat_term 2 60)
  cat >"$BATS_TEST_TMPDIR/cluster.yaml" <<END
nodes:
  - start: {term: 2, log: [${shared}2,2,2,2]}
  - start: {term: 3, log: [$shared$(repeat_term 3 49)3]}
  - start: {term: 3, log: [$shared$(repeat_term 3 49)3]}
END
  "$raftctl" up -f "$BATS_TEST_TMPDIR/cluster.yaml" --frozen -d >/dev/null 3>&-
  "$raftctl" partition isolate n1
  "$raftctl" thaw
  "$raftctl" wait leader --timeout 60
}

@test "a conflict is shown while time runs, also for a killed node, until the node removes it" {
  start_diverged
  screen_open 160 48 "$quoted top"
  screen_until 'n1 t1□+t2□+\*+ +entries 101-104 conflict, [0-9]+ missing'
  screen_until 'n2 t1■+t2■+t3■+'
  until "$raftctl" log | grep 'n1.* entries 101-104 conflict'; do screen_wait_output; done
  until "$raftctl" log --json | grep '"conflict":{"first":101,"count":4,"exact":true}'; do screen_wait_output; done

  "$raftctl" kill n1
  screen_until 'n1 +down'
  screen_until 'n1 t1□+t2□+\*+ +entries 101-104 conflict'

  "$raftctl" heal
  "$raftctl" start n1
  screen_until 'n1 +log truncated'
  screen_until 'n1 t1■+t2■+t3■+'
  screen_until_not conflict
}

# A restarted node has only the terms from its commit index on in memory.
@test "the runs of a restarted cluster are read from its disks" {
  start_diverged
  "$raftctl" heal
  "$raftctl" put a 1 --timeout 60
  "$raftctl" down
  "$raftctl" up -d >/dev/null 3>&-
  screen_open 160 48 "$quoted top"
  screen_until 'n2 t1■+t2■+t3■+t[0-9]+■'
}

@test "e gives the reason of a refused vote at 80x24, and no candidate is said to step down" {
  start_diverged
  screen_open 80 24 "$quoted top"
  screen_until 'q detach'
  screen_until 'n1 +pre-vote '
  "$raftctl" heal
  "$raftctl" wait --after 0 'event stopped campaigning' converged --timeout 60

  "$raftctl" rate 0.05

  # Events still shows the refusals that n1 got after the partition, which were for an earlier term.
  term=$("$raftctl" status leader -o term)
  "$raftctl" campaign follower
  screen_until "refuses n[1-3].s pre-vote for term $((term + 1)): it "
  screen_keys e
  screen_until '^. n[1-3] .* no: (is leader|leads) '
  screen_keys Escape
  screen_until 'Logs'
  [[ $("$raftctl" events | grep ' n1 ' | grep -m 1 -E 'stepped down|stopped campaigning') == *campaigning* ]]
}

@test "the keys change the speed of time, also when they are clicked" {
  "$raftctl" up 3 -d >/dev/null 3>&-
  screen_open 80 24 "$quoted top"
  screen_until 'q detach'
  screen_keys -
  screen_until 'speed 0.3x'
  screen_keys o
  screen_until 'mouse on'
  screen_until '^ - slower  \+ faster'
  screen_send $'\e[<0;14;24M'
  screen_until_not 'speed 0'
}
