#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# bats file_tags=launcher
load ../cli.bash

setup() { cluster_home; }
teardown() { cluster_down; }

@test "step processes one input and prints what has changed" {
  raftctl up 3 --frozen -d
  run -0 raftctl step
  assert_line --index 0 --regexp '^n[1-3] times out and asks for pre-votes for term 1$'
  assert_line "  role follower -> candidate"
  assert_line --regexp '^  sends PreVote to n[1-3]: for term 1'
  run -0 raftctl step
  assert_line --index 0 --regexp '^n[1-3] would vote for n[1-3] in term 1'
  run -0 raftctl assert no-leader "frozen all"
}

@test "step --change skips the requests that reach nobody" {
  raftctl up 3 --paper --frozen -d
  raftctl kill n3
  raftctl partition cut n1-n2
  raftctl campaign n1
  raftctl step --all
  run -0 raftctl step n1 --change
  assert_line --partial "begins an election for term 2"
}

@test "a refusal compares the logs in step, in events and in the record of the run" {
  raftctl up 3 --paper --frozen -d
  raftctl poke n1 term=2 log=1,1,1
  raftctl poke n2 term=2 log=1,2
  raftctl step --all
  raftctl campaign n1
  local logs="log ends at entry 3 of term 1, its own at entry 2 of term 2"
  run -0 raftctl step n1,n2 --all
  assert_line "n2 refuses to vote for n1: n1's $logs"
  run -0 raftctl events
  assert_line --partial "vote refused to n1: its log is behind; n1's log ends at entry 3 of term 1"
  raftctl down
  raftctl report --previous "$BATS_TEST_TMPDIR/run.html"
  grep -q "$logs" "$BATS_TEST_TMPDIR/run.html"
}

@test "step --until stops when the condition is true" {
  raftctl up 3 --frozen -d
  run -0 raftctl step --until leader
  assert_line "  role candidate -> leader"
  run -0 raftctl step --until leader
  assert_output ""
  run -1 raftctl step --until "term>=9" --count 3
  assert_line "raftctl: step: the condition is not true after 3 steps"
  run -1 raftctl step --until "term>=9"
  assert_line --regexp '^raftctl: step: the condition is not true after [0-9]+ steps, and the last steps changed nothing; '
  run -2 raftctl step --until "moon is full"
  assert_output --partial "raftctl help wait lists the conditions"
}

@test "step --until continues through the transfer of a snapshot" {
  cluster_up 3
  head -c 60000 /dev/urandom | base64 -w 0 | raftctl put large -
  wait_for converged

  # The entry that n3 misses must be small: the fragments of a large one may be sent again after the restart.
  raftctl kill n3
  wait_for leader
  raftctl put small 1
  raftctl snapshot leader --keep 0
  raftctl break add snapshot --node n3 --once
  raftctl start n3
  wait_for break frozen

  run -0 raftctl held
  refute_output --partial 'finished write'
  run -0 raftctl step --until 'last n3>=3'
}

@test "step of one node, of several steps, and as JSON" {
  raftctl up 3 --frozen -d
  run -0 raftctl step n2
  assert_line --index 0 "n2 times out and asks for pre-votes for term 1"
  run -0 raftctl step n3
  assert_line --index 0 --partial "n3 would vote for n2"
  run -0 raftctl step n1 --json
  assert_equal "$(json '["node"], value["input"]["text"][:22], len(value["sent"])' <<< "$output")" "('n1', 'processed vote from n2', 1)"
  run -0 raftctl step -n 3 --json
  assert_equal "${#lines[@]}" 3
  is_json_lines <<< "$output"
  assert_equal "$(json "['schema']" <<< "${lines[0]}")" raftctl.step/1
}

@test "step needs a frozen node" {
  run -4 raftctl step
  cluster_up 3
  run -1 raftctl step
  assert_output "raftctl: step: the cluster is not frozen; run raftctl freeze first"
  run -1 raftctl step n1
  assert_output "raftctl: step: n1 is not frozen; run raftctl freeze first"
  run -2 raftctl step forward
  run -2 raftctl step --count 0
}

@test "step --all processes all that waits, and no timer" {
  raftctl up 3 --frozen -d
  run -0 raftctl step --all
  assert_output ""
  raftctl campaign n1
  run -1 raftctl step --all --count 1
  assert_line --partial "inputs are still waiting"
  run -0 raftctl step --all
  assert_line "  role candidate -> leader"
  run -0 raftctl held
  refute_output --partial append
  run -0 raftctl assert leader=n1 "commit>=1"
  run -2 raftctl step --all --until leader
  assert_output "raftctl: step: --all and --until cannot be used together"
}

@test "step --message passes what clients have sent, and says so in one line" {
  raftctl up 3 -d
  raftctl wait leader
  raftctl freeze
  raftctl step --all
  leader=$(raftctl status --json | json "['leader']")
  raftctl put colour blue 3>&- &
  until [[ $(raftctl held "$leader") == *"put colour blue"* ]]; do poll_pause; done
  run -0 raftctl step --message
  assert_line --index 0 --regexp "^passed [0-9]+ inputs? of clients: put colour blue at $leader\$"
  assert_line --index 1 --regexp "^n[1-3] receives AppendEntries from $leader: "
  raftctl thaw
  wait $!
  run -2 raftctl step --message --all
  assert_output "raftctl: step: --message cannot be used with --all or --until"
}

# Two candidates have divided the votes. Their resend timers run many times until an election timer does.
start_split_vote() {
  cat >"$BATS_TEST_TMPDIR/split.yaml" <<'END'
pre_vote: false
nodes:
  - start: {role: candidate, term: 1, voted_for: n1}
  - start: {role: candidate, term: 1, voted_for: n2}
END
  raftctl up -f "$BATS_TEST_TMPDIR/split.yaml" --frozen -d
  raftctl step --all
}

@test "step --change passes over timers without an effect, and counts them" {
  start_split_vote
  run -0 raftctl step --change --count 8
  assert_line --regexp '^time passed: [0-9]+ timer steps'
  assert_line --partial 'term 1 -> 2'
  run -2 raftctl step --change --all
}

@test "step --change stops at a timer that hits a breakpoint" {
  start_split_vote
  raftctl break add timer --then mark
  run -0 raftctl step --change --count 8
  refute_output --partial 'time passed'
}

@test "step moves the clock to a message that a breakpoint has delayed" {
  raftctl up 3 --frozen -d
  raftctl break add before-send --then delay=1us
  raftctl step
  run -0 raftctl step --count 4
  assert_line --regexp '^n[1-3] sends PreVote to '
}

@test "step tells what a breakpoint has done with a message" {
  raftctl up 3 --frozen -d
  raftctl break add before-send --type vote --peer n2 --then hold
  run -0 raftctl step n1
  assert_line --partial "  sends PreVote to n3"
  assert_line --partial "  held PreVote to n2"
  refute_output --partial "sends PreVote to n2"
  raftctl break add before-process --then drop
  run -0 raftctl held deliver n3.1
  assert_output --regexp '^n3 lost PreVote from n1'
  run -0 raftctl held deliver n1
  assert_equal "$(grep -c "sends PreVote to n2" <<< "$output")" 1
}

@test "status counts the voters that refuse a candidate with an old log" {
  cluster_up 3 --paper
  keep_leader
  stale=$(followers | xargs -n 1 | head -n 1)
  raftctl kill "$stale"
  must_put colour blue
  raftctl freeze
  raftctl step --all
  raftctl start "$stale"
  raftctl held drop all
  raftctl campaign "$stale"
  raftctl step --all

  run -1 raftctl status
  assert_output --regexp "2 voters refuse, such as n[1-3]: $stale's log ends"
}
