#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# First mistakes on a real cluster: the suggested line runs, and what is easily misread is explained.
# bats file_tags=cmd
load ../cli.bash

setup() { cluster_home; }
teardown() { cluster_down; }

@test "mistakes: each suggested command line runs" {
  raftctl -c shop up 1 -d
  cluster_up 3 --timing wan
  while read -r -a typed; do
    run ! raftctl "${typed[@]}"
    suggestion=$(sed -n 's/^  did you mean: //p' <<< "$output")
    assert [ -n "$suggestion" ]
    eval "$suggestion" < /dev/null
  done <<'END'
get nodes
get pods -n shop
shop status
-c shpo status
exec n1 -- sh
describe pod/n2
member list -w table
status --format json
logs --tail=1 -t node-2
events 5m
SET colour=blue
keys col*
link n1 to n2 delay 1 ms
partition n1 from n2
faults clear
wait --for=condition=Ready
delete n3
up n3
down shop
delete cluster shop --yes
END
}

@test "mistakes: a rejected line reads nothing from a pipe, and saves no copy of it" {
  cd "$RAFTCTL_HOME"
  mkfifo pipe
  exec {pipe}<> pipe
  echo 'nodes: 3' >&"$pipe"
  run -2 raftctl config pipe --jsno
  run -2 raftctl up -fpipe --detahc
  run -2 raftctl up --proto pipe --detahc -- env '{port}'
  run -2 raftctl sim --proto pipe --sede 1 -- env '{port}'
  echo end >&"$pipe"
  read -r -u "$pipe" line
  assert_equal "$line" 'nodes: 3'
  assert_equal "$(find . -name '*.proto')" ''
}

@test "mistakes: two nodes in place of their link get a sentence" {
  cluster_up 3
  run -0 raftctl link n1 n2 delay=1ms
  assert_output --partial "raftctl link n1-n2 delay=1ms"
  run -0 raftctl partition n1 n2
  assert_output --partial "raftctl partition cut n1-n2"
  run -0 raftctl link n1-n2 dup=1%
  refute_output --partial "all links"
}

@test "mistakes: link, status, the dashboard and put name a round trip that is too long" {
  cluster_up 3 --timing 500
  run -0 raftctl link all delay=2s
  assert_output --regexp "round trip of 4000 ms .* 500 ms"
  run raftctl status
  assert_output --regexp "round trip of 4000 ms .* 500 ms"
  COLUMNS=120 LINES=24 run -0 raftctl top
  assert_output --regexp "round trip of 4000 ms .* 500 ms"
  run ! raftctl put colour blue --timeout 0.2
  assert_output --regexp "round trip of 4000 ms .* 500 ms"
}

@test "mistakes: a timeout of a few milliseconds without a unit gets a warning" {
  run -0 raftctl up 1 -d --frozen --timing 2
  assert_line --regexp "warning: .*2 ms.* 2s"
  run -0 raftctl up -d --frozen --timing 2ms
  refute_output --partial warning
}

@test "logs and events start at a time" {
  cluster_up 1
  run -0 raftctl events --since 1h
  assert_line --partial "supervisor started"
  run -0 raftctl events --since 2999-01-01
  assert_output ""

  raftctl down
  printf '%s\n' undated '2001-01-01T00:00:00Z old' '2003-01-01T00:00:00Z new' '  continued' \
    > "$(raftctl path)/n1.log"
  run -0 --separate-stderr raftctl logs n1 --since 2002-01-01
  assert_output $'n1  | 2003-01-01T00:00:00Z new\nn1  |   continued'
  assert_regex "$stderr" "omits 1 line"
}
