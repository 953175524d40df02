#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# raftctl lab: each exercise is done from its printed text, in an empty folder.
# bats file_tags=simulator
load ../cli.bash

setup() {
  cluster_home
  mkdir "$RAFTCTL_HOME/empty"
  cd "$RAFTCTL_HOME/empty" || return
}
teardown() { cluster_down; }

# solve N: types the commands of the exercise. Only those whose comment says so may fail, and they must.
solve() {
  local line typed waiting=()
  run -0 raftctl lab "$1"
  assert_equal "$(awk 'length > 80' <<< "$output")" ""
  mapfile -t typed < <(sed -n 's/^  raftctl /raftctl /p' <<< "$output")
  raftctl assert frozen
  run -1 raftctl lab "$1" --check
  assert_output --partial "Not done yet."
  assert_output --partial "MISSING: "
  for line in "${typed[@]}"; do
    echo "$line"
    if [[ $line == *" &  "* ]]; then
      eval "${line%% &*}" 3>&- &
      waiting+=($!)
      until raftctl held | grep -q "client"; do poll_pause; done
    elif [[ $line =~ "# "(this gets no|nor does) ]]; then
      run eval "$line"
      assert_regex "$status" '^[67]$'
    elif [[ $line == "raftctl status"* ]]; then
      eval "$line" || [[ $? -eq 1 ]] # It is not healthy.
    else
      eval "$line"
    fi
  done
  for line in "${waiting[@]}"; do wait "$line"; done
  run -0 raftctl lab "$1" --check
  assert_output --partial "Done."
  assert_equal "$(ls -A)" ""
}

@test "exercise 1: the value outlives its leader" {
  solve 1
  assert_output --partial "put x 2"
}

@test "exercise 2: a new leader, twice in a row" {
  solve 2
  solve 2
}

@test "exercise 3: the split vote ends in a later term" { solve 3; }

@test "exercise 4: the client gets its answer, and all nodes apply the write" {
  solve 4
  assert_equal "$(grep -cx 2 <<< "$output")" 2
}

@test "exercise 5: the conflicting entries are replaced" {
  solve 5
  assert_equal "$(grep -c ' 1 1 3 3$' <<< "$output")" 3
}

@test "exercises 6 and 7: both endings of figure 8, one after the other" {
  solve 6
  assert_equal "$(grep -c ' 1 3 5$' <<< "$output")" 5
  solve 7
  assert_equal "$(grep -c ' 1 2 4$' <<< "$output")" 3
  raftctl thaw
  raftctl wait leader
  raftctl lab 7 --check
}

@test "exercise 8: the write to the stale leader is gone" {
  solve 8
  assert_output --partial "put x 3"
  refute_output --partial "put x 2"
}

@test "exercise 9: a node joins and the leader leaves" {
  solve 9
  assert_output --partial "3 voters, quorum 2"
  raftctl down
  raftctl up 5 -d
  run -0 raftctl status
  assert_output --regexp '^default: .*5/5 up'
}

# after N CODE COMMAND..: sets the exercise up, runs the commands, and expects this exit code of the check.
after() {
  local line
  raftctl lab "$1" > /dev/null
  for line in "${@:3}"; do eval "raftctl $line" > /dev/null; done
  run "-$2" raftctl lab "$1" --check
}

@test "a check names what has not happened" {
  after 1 1 thaw "start down" "wait converged" "put x 2" "wait converged"
  assert_line "MISSING: Two nodes have been down at the same time."
  after 1 1 thaw "put x 2" "put x 3" "kill followers" "start down" "wait converged"
  assert_line --partial "MISSING: After a node went down, a write has waited"
  after 1 1 thaw "put x 2" "kill followers" "start down" "wait converged" "put x 3" "wait converged"
  assert_line --partial "MISSING: After a node went down, a write has waited"
  refute_output --partial "that write"
  after 8 1 thaw "put x 2 --at n1 -t 0.2 || true" heal "wait converged" "put x 3" "wait converged"
  assert_line --partial "MISSING: During the first split, n3 has committed"
  after 7 1 "kill n1"
  assert_line --partial "MISSING: n1 has committed in term 4"
  after 2 1 thaw "wait leader"
  assert_line --partial "MISSING: A node has won an election while"
  after 3 1 thaw "wait leader" freeze
  assert_line --partial "MISSING: A node has won an election before any thaw."
  after 4 1 thaw "put x 2" "wait converged"
  assert_line --partial "MISSING: A follower has stored an entry while time was frozen."
  after 9 1 thaw "member add" "kill n2" "member remove n1 --force" "wait leader"
  assert_line --partial "MISSING: n1 was removed after two"
  assert_line --partial "MISSING: Another node than n1 leads. All members are up"
  after 5 1 thaw "wait converged"
  assert_line --partial "MISSING: n3 has deleted entries while"
  after 7 1 "step --until 'commit>=3'" "kill n1" "held drop all" "start n5" "campaign n5" "step --all" "campaign n5"
  assert_line --partial "MISSING: After that, a node has refused"
  after 8 1 thaw "put x 3 --at n3" heal "wait converged"
  assert_line --partial "MISSING: n1 has had an entry"
}

@test "a check does not take a similar act, or one at another time, for the task" {
  after 8 1 thaw "put x 2 --at n1 -t 0.2 || true" "campaign n4" "wait leader=n4" heal "wait converged" "put x 3" "wait converged"
  assert_line --partial "MISSING: During the first split, n3 has committed"
  after 8 1 heal "put x 2 --at n1 -t 0.2 || true" "put x 3 --at n3 -t 0.2 || true" "step n1 --all" "step --until converged"
  assert_line --partial "MISSING: During the first split, n2 has stored"
  after 1 1 thaw "put x 2" "kill followers" "start n1" "wait 'last n1>=3'" "put x 3" "start down" "wait converged"
  assert_line --partial "MISSING: After a node went down, a write has waited"
  after 2 1 "down --wipe --yes" "-c lab-exercise-2 up 3 -d" "-c lab-exercise-2 kill leader" "-c lab-exercise-2 wait leader"
  assert_line --partial "MISSING: A node has won an election while"
  after 4 1 thaw "put x 2" "wait converged" freeze "put y 1 -t 0.2 || true" "step --all"
  assert_line --partial "MISSING: A follower has stored an entry while"
  after 7 1 "kill n1" "held drop all" "start n1" "campaign n1" "step --until 'commit>=3'" "step --all" "kill n1"
  assert_line --partial "MISSING: n1 has committed in term 4"
  after 9 1 thaw "member add" "member remove n3" "kill n2" "start n2" "wait converged" "member remove n1"
  assert_line --partial "MISSING: n1 was removed after two"
}

@test "poke and the freeze of one node are no thaw, and a check that fails names the edit" {
  after 3 1 "poke n1 vote=n2"
  assert_line --partial "A node was edited with poke."
  wait_for "event was edited by hand" --after 0
  raftctl step --until leader
  raftctl lab 3 --check
  after 5 1 "freeze n3"
  refute_output --partial "poke"
  run -1 raftctl poke n3 log=1,1,3,3
  assert_output --partial "entries_per_append allows 1 in one poke"
  raftctl poke n2 term=3 vote=n1
  wait_for "event was edited by hand" --after 0
  raftctl step --until converged
  raftctl lab 5 --check
}

@test "exercise 1: the write that has waited must be x=3" {
  after 1 1 thaw "put x 2" "kill followers" "put y 3 -t 3 || true" "start down" "wait converged" "put x 3" "wait converged"
  assert_line --partial "MISSING: The log of n2 has x=1, then x=2, then x=3"
}

@test "a command of the setup that fails is printed with its file" {
  raftctl up 3 -d
  RAFTCTL_BASE_PORT=$(raftctl port n1 | grep -Eo '[0-9]+$') run -1 raftctl lab 8
  assert_output --regexp 'cannot set up the exercise: "up -d -f /.*/patient5.yaml" failed'
}

@test "the repeats of a request wait as one input, which is answered" {
  raftctl lab 4
  raftctl put x 2 --at n1 -t 60 3>&- &
  local client=$!
  run raftctl put y 1 --at n1 -t 2.5 # It is sent at least three times.
  until raftctl held | grep -q "put x 2"; do poll_pause; done
  run -0 raftctl held
  assert_equal "$(grep -c "put x 2" <<< "$output")" 1
  raftctl thaw
  wait "$client"
}

@test "up does not wait for an election that is minutes away" {
  raftctl lab 4
  raftctl down
  run -0 raftctl up -d
  assert_output --partial "raftctl campaign"
}

@test "a check accepts other ways to do the task" {
  after 1 0 thaw "put x 2" "kill followers" "put x 3 -t 1 || true" "start down" "wait converged"
  after 6 0 "kill n1" "held drop all" "start n5" "campaign n5" "step --all" "campaign n5" "step --until 'commit>=3'"
  after 8 0 thaw "put y 3 --at n1 -t 1 || true" "put y 2 --at n3" heal "wait converged"
}

@test "a check accepts a task that was done with step, or without it" {
  after 1 0 "step --until leader" "put x 2 -t 0.5 || true" "step --until 'commit>=3'" "step --all" "kill followers" \
    "put x 3 -t 0.5 || true" "step --all" "start down" "step --until converged"
  after 8 0 "put x 2 --at n1 -t 0.5 || true" "put x 3 --at n3 -t 0.5 || true" "step --all" heal thaw "wait converged"
  after 8 0 "put x 2 --at n1 -t 0.5 || true" "put x 3 --at n3 -t 0.5 || true" "step --all" heal "step --until converged"
}

@test "lab lists, prints answers only on request, and refuses what it does not know" {
  run -0 raftctl lab
  assert_line " 2  Leader election"
  run -0 raftctl lab 2 --text
  refute_output --partial "Three, its own included."
  run -0 raftctl lab 2 --answers
  assert_output --partial "Three, its own included."
  run -4 raftctl lab 2 --check
  assert_output --partial "start it with: raftctl lab 2"
  for words in 0 10 two --check "2 --check --text" "2 --page course.html"; do
    # shellcheck disable=SC2086 # several words
    run -2 raftctl lab $words
  done
  run -1 raftctl lab --page missing/course.html
}

@test "an exercise leaves other clusters alone, and names its own where another one is the default" {
  export RAFTCTL_CLUSTER=mine
  raftctl up 1 -d
  raftctl put key value
  RAFTCTL_APP=queue raftctl lab 1
  run -0 raftctl lab 3
  assert_line --partial "  raftctl -c lab-exercise-3 step --until leader"
  run -4 raftctl lab 1 --check
  assert_equal "$(raftctl get key)" value
  raftctl down
}

@test "each answer to a client that a lesson tells is the one just before it in the trace" {
  for story in consensus replication stale_leader; do
    raftctl sim --story "$CHECKOUT/clusters/exercises/$story.story"
  done > trace
  run -0 awk '/ answers: ok/ { node = $(NF - 4) } /^put / { node = "" } /^# > .* client: ok/ { print $3 == node }' trace
  assert_equal "${lines[*]}" "1 1 1 1 1 1"
}
