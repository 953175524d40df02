#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# What happens to clients, commands and messages while time stands still, and what each action of a breakpoint does to
# real nodes.
# bats file_tags=launcher
load ../cli.bash

setup() { cluster_home; }
teardown() { cluster_down; }

# pass_time SECONDS: this wait never succeeds.
pass_time() { raftctl wait "term>=1000000" --timeout "$1" || [[ $? -eq 124 ]]; }

# up_steady: three nodes with a slow clock, so that the leader stays if a process stalls.
up_steady() {
  cluster_up 3
  raftctl rate 0.1
  wait_for leader converged
}

# begin_put: writes over HTTP at the leader. Sets client.
begin_put() {
  curl -sS -o "$RAFTCTL_HOME/body" -w '%{http_code}' -X PUT -d blue "$(raftctl status leader -o http)/kv/colour" \
    > "$RAFTCTL_HOME/code" 3>&- &
  client=$!
}

@test "an HTTP request that is under way outlasts a freeze, however long it is" {
  up_steady
  raftctl break add before-process --type append_reply --once
  begin_put
  wait_for "frozen all"
  # A node answers within 0.8 s, or says that there is no majority.
  pass_time 1.2
  raftctl thaw
  wait "$client"
  assert_equal "$(< "$RAFTCTL_HOME/code")" 204
}

@test "held lists the requests over HTTP that wait" {
  up_steady
  raftctl freeze
  leader=$(leader)
  begin_put
  until [[ $(raftctl held "$leader") == *"PUT /"* ]]; do pass_time 0.05; done
  run -0 raftctl held "$leader"
  assert_line --regexp "^$leader +in +PUT /kv/colour, 4 bytes$"
  refute_output --partial request
  assert_equal "$(raftctl held "$leader" --json | json "['nodes'][0]['http'][0]['path']")" /kv/colour
  run -0 raftctl step --all "$leader"
  assert_line "$leader receives command of a client: put colour blue"
  raftctl thaw
  wait "$client"
}

@test "snapshot, transfer and member are refused while time stands still" {
  up_steady
  must_put colour blue
  raftctl freeze
  for words in "snapshot leader" transfer "member add" "member remove n1"; do
    # shellcheck disable=SC2086 # words
    run -5 raftctl $words
    assert_output --partial "raftctl thaw"
  done
  raftctl thaw
  run -0 raftctl snapshot leader
}

@test "a frozen node keeps 1,024 messages, and tells that it loses more" {
  cluster_up 3
  node=$(followers | head -n 1)
  raftctl rate 10
  raftctl freeze "$node"
  # The leader sends 200 heartbeats a second.
  wait_for "event messages are lost"
  run -0 raftctl held "$node"
  assert_line --regexp "^$node .* lost messages?$"
  raftctl rate 1
  raftctl thaw "$node"
  wait_for converged
}

@test "hold: a message waits until it is delivered by hand, and later ones pass it" {
  up_steady
  node=$(followers | head -n 1)
  raftctl break add before-process --type append --node "$node" --then hold --count 1
  must_put colour blue
  wait_for converged
  run -0 raftctl held "$node"
  assert_line --regexp "^$node\.[0-9]+ +in +AppendEntries from $(leader): "
  run -0 raftctl held deliver "$(raftctl held "$node" | awk '/ AppendEntries from / { print $1 }')"
  assert_line --partial "$node receives AppendEntries from"
  assert_equal "$(raftctl get colour --at "$node" --stale)" blue
}

@test "delay and duplicate change no result" {
  cluster_up 3 --app bank
  raftctl break add before-send --type append --then delay=20ms
  raftctl break add before-process --type append --then duplicate
  raftctl break add before-process --type append_reply --then duplicate
  for amount in 1 2 3; do raftctl bank credit "$amount"; done
  run -0 raftctl break ls
  for name in b1 b2 b3; do assert_line --regexp "^$name +[1-9]"; done
  wait_for converged
  assert_equal "$(raftctl -q bank query)" 6
}

@test "kill: the process ends before its write reaches the disk" {
  up_steady
  read -r node < <(followers)
  raftctl break add before-persist --node "$node" --then kill --count 1
  must_put colour blue
  wait_for "down $node"
  raftctl wait event "$node process killed by signal 9 .by a breakpoint.$" --after 0 -t 60
  run -0 raftctl log "$node"
  refute_output --partial "put colour"
  raftctl start "$node"
  wait_for converged
}

@test "kill: the role that hits the breakpoint has its event" {
  up_steady
  read -r node < <(followers)
  seq=$(seq_of break add role=leader --node "$node" --then kill)
  until raftctl assert "down $node"; do raftctl transfer "$node" -t 0.5 || poll_pause; done
  run -0 raftctl events --since "$seq"
  assert_output --regexp "$node +role +candidate -> leader in term .*b1 kill: $node becomes leader"
}

@test "a transfer that a breakpoint interrupts is completed after the thaw" {
  up_steady
  read -r node < <(followers)
  raftctl break add before-process --type timeout_now --once
  run -124 raftctl transfer "$node" --timeout 3
  assert_output --partial "is frozen and cannot respond until time resumes (raftctl thaw)"
  wait_for "frozen all"
  raftctl thaw
  wait_for "leader=$node"
}

@test "a frozen cluster outlasts the death of its supervisor" {
  up_steady
  must_put colour blue
  before=$(raftctl status leader -o id,term)
  raftctl freeze
  slay "$(supervisor_pid)"
  raftctl step
  raftctl thaw
  must_put colour green
  assert_equal "$(raftctl status leader -o id,term)" "$before"
}

@test "nodes die and start while time stands still, and wait for the thaw" {
  cluster_up 3
  wait_for converged
  raftctl freeze
  raftctl kill all
  raftctl start all
  run -0 raftctl assert "frozen all" no-leader
  raftctl thaw
  must_put colour blue
}

@test "down ends a frozen cluster, and up lets time go on" {
  cluster_up 3
  raftctl freeze
  run -0 raftctl down
  run -0 raftctl up -d
  refute_output --partial FROZEN
  must_put colour blue
}

@test "a follower that is frozen during a write has applied all that it knows to be committed" {
  up_steady
  "$RAFTCTL_BIN" bench --clients 4 --for 600 > /dev/null 2>&1 3>&- &
  client=$!
  behind=
  for _ in {1..20}; do
    wait_for "commit>$(raftctl status leader -o commit)"
    raftctl freeze
    behind+=$(raftctl status followers -o id,commit,applied | awk '$2 != $3')
    raftctl thaw
  done

  end_started "$client"
  assert_equal "$behind" ''
}
