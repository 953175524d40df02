#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# The rule voters of a recipe. Each server shows the file that has its name.
# bats file_tags=programs

load ../cli.bash

setup() { cluster_home && cd "$BATS_TEST_TMPDIR" || return; }
teardown() { cluster_down; }

# show NODE ROLE VOTERS
show() { echo "{\"role\": \"$2\", \"me\": \"id-$1\", \"leader\": 1, \"voters\": $3}" > next && mv next "$1"; }

# up_with RULES VOTERS: n1 leads.
up_with() {
  printf '%s\n' "run: python3 -m http.server -b 127.0.0.1 {port}" "probe: {command: 'cat $PWD/n{id}', role: .role$1}" > recipe.yaml
  show n1 leader "$2"
  show n2 follower "$2"
  show n3 follower "$2"
  cluster_up 3 -f recipe.yaml
}

headline_has() { until [[ $(raftctl status | head -1) == *"$1"* ]]; do poll_pause; done; }

@test "voters: with all_vote, converged and healthy wait for each vote" {
  up_with ', voters: .voters' '[1]'
  raftctl wait converged healthy
  raftctl down
  echo 'all_vote: true' >> recipe.yaml
  cluster_up -f recipe.yaml
  headline_has 'quorum 1'
  for condition in converged healthy; do
    run -1 raftctl assert "$condition"
    assert_output --regexp 'n2 [a-z (]*no vote yet'
  done
  for node in n2 n3; do show "$node" follower '[1, 2, 3]'; done
  show n1 leader '[1, 2, 3]'
  raftctl wait converged healthy
}

@test "voters: Consul is not healthy until a server that has returned has its vote" {
  mkdir -p bin n{1,2,3}/v1/agent
  cat > bin/consul << END
#!/bin/sh
exec python3 -m http.server -b 127.0.0.1 -d "$PWD/\$4" "\$(sed -n 's/.*"http": \([0-9]*\),.*/\1/p' c.json)"
END
  chmod +x bin/consul
  show_suffrage() {
    local members="[{Suffrage:Voter ID:id-1 } {Suffrage:Voter ID:id-2 } {Suffrage:$1 ID:id-3 }]" states=(- Leader Follower Follower) i
    for i in 1 2 3; do
      echo '{"Config": {"NodeID": "id-'$i'"}, "Stats": {"consul": {"leader_addr": "id-1"}, "raft":
        {"state": "'"${states[i]}"'", "term": "2", "commit_index": "9", "latest_configuration": "'"$members"'"}}}' > next
      mv next n$i/v1/agent/self
    done
  }

  show_suffrage Voter
  PATH=$PWD/bin:$PATH cluster_up 3 --like consul
  show_suffrage Nonvoter
  until [[ $(raftctl assert healthy 2>&1) == *n3*'no vote yet'* ]]; do poll_pause; done
  show_suffrage Voter
  raftctl wait healthy converged
}

@test "voters: the last voter leads alone, and a node without a vote makes no quorum" {
  up_with ', voters: .voters' '[1, 2, 3]'
  headline_has 'quorum 2'
  run -1 grep voters <<< "$(raftctl events)"
  seq=$(raftctl -q kill n3)
  show n1 leader '[1]'
  show n2 follower '[1]'
  raftctl wait event 'n1 cluster its voters: n1$' --after "$seq" -t 60
  raftctl wait event 'n2 cluster its voters: n1$' --after "$seq" -t 60
  headline_has 'quorum 1'
  assert_equal "$(raftctl status n2 -o state)" 'no vote'
  raftctl kill n2
  raftctl assert leader=n1 quorum
  show n3 follower '[1]'
  raftctl start n2 n3
  raftctl kill n1
  headline_has 'no quorum'
  run -1 raftctl assert quorum
  assert_output --partial '0 of 1 up, needs 1'
}

@test "voters: without a leader, different lists make the quorum unknown" {
  up_with ", voters: '\"(n\\d)\"'" '["n1", "n2", "n3"]'
  show n2 follower '["n1"]'
  raftctl wait event 'n2 cluster its voters: n1$' --after 0 -t 60
  raftctl assert quorum # The list of the leader counts.
  raftctl kill n1
  headline_has 'quorum -'
  run -11 raftctl assert quorum
  assert_equal "$(raftctl status --json | json '["voters"], value["config"], value["nodes"][1]["member"]')" '(None, None, None)'
  run -1 raftctl assert leader
  run -1 raftctl status
  assert_line 'The nodes report different voters, so the quorum is not known.'
  raftctl kill n3 # n1 is a voter, and its last list may be the newer one.
  run -11 raftctl assert quorum
  show n1 follower '["n1"]'
  raftctl start n1
  headline_has 'quorum 1' # n3 has left.
}

@test "voters: nodes that may have no vote make no leader, also not in the timeline" {
  up_with ', voters: .voters' '[1, 2, 3]'
  for voters in 1 '[1, 2, 3, "x"]' '[1, 2, "other-2"]' '[]'; do
    show n1 leader "$voters"
    headline_has 'leader n1, term -, commit -, 3/3 up, quorum -'
    seq=$(raftctl -q kill n2)
    raftctl wait event 'n1 cluster .*not known whether' --after "$seq" -t 60
    run -11 raftctl assert leader
    assert_equal "$(raftctl timeline --json | json '["nodes"][0]["spans"][-1]["detail"]')" unknown
    show n1 leader '[1, 2, 3]'
    raftctl wait event 'n1 cluster a majority follows' --after "$seq" -t 60
    assert_equal "$(raftctl timeline --json | json '["nodes"][0]["spans"][-1]["detail"]')" leader
    raftctl start n2
  done
}

@test "voters: a node that leads itself alone does not make the leader of the others stale" {
  up_with ', voters: .voters, leader: .leader' '[1, 2]'
  show n3 leader '[3]'
  raftctl wait event 'n1 cluster .*not known whether' --after 0 -t 60
  run -1 raftctl status
  assert_line --index 0 --regexp 'unknown, leader -, .*quorum -$'
  refute_output --partial 'stale leader'
}

@test "voters: names that are no nodes, no value and a list of peers are unknown" {
  up_with ', self: .me, voters: .voters' '["id-n1", "id-n2", "id-n3"]'
  headline_has 'quorum 2'
  run -1 grep voters <<< "$(raftctl events)" # The names were not known at first.
  for voters in '["id-n1", "id-n2", "id-n3", "other"]' '["id-n2", "id-n3"]'; do
    show n1 leader "$voters"
    headline_has 'quorum -'
    run -11 raftctl assert quorum
    until [[ $(raftctl status 2>&1) == *'n1: its voters ('*'so its quorum is not known'* ]]; do poll_pause; done
    show n1 leader '["id-n3", "id-n2", "id-n1", "id-n2"]'
    headline_has 'quorum 2'
  done
  show n1 leader '[]'
  raftctl restart n1
  raftctl kill n2 n3
  until [[ $(raftctl status n1 -o state 2>&1) == *leader* ]]; do poll_pause; done
  run -1 raftctl status
  assert_line --index 0 --regexp 'unknown, leader -, .*quorum -$'
  refute_output --partial 'stale leader'
}

@test "voters: with other voters, a write goes to the node that leads, and a leader may remain" {
  up_with ", voters: .voters}
put: {command: 'echo done {key} {value}', ok: done" '[1, 2, 3]'
  show n1 follower '[1, 2, 3, "x", "y"]'
  show n3 leader '[1, 2, 3, "x", "y"]'
  raftctl kill n1 n2
  raftctl wait event 'n3 cluster .*not known whether' --after 0 -t 60
  run -0 raftctl put a b
  assert_output --partial n3
  for fault in pause kill; do # The other voters may go on.
    raftctl "$fault" n3
    run -11 raftctl assert quorum
    run -11 raftctl assert no-leader
    run raftctl status
    assert_line --index 0 --partial 'leader -,'
  done
  raftctl report run.html
  grep -Fq '"other_voters":true' run.html
}

@test "voters: it is enough if the leader shows them" {
  require_pidfd_getfd
  up_with ', voters: .voters' null
  show n1 leader '[1, 2, 3]'
  headline_has 'quorum 2'
  raftctl partition n1
  raftctl wait event 'n1 cluster .*no majority is seen' --after 0 -t 60
  raftctl kill n1
  raftctl assert no-leader
  run -11 raftctl assert quorum
}

@test "voters: a leader that is no node stays possible while all nodes are down" {
  up_with ', voters: .voters, leader: .leader' null
  for node in n1 n2 n3; do echo '{"role": "follower", "leader": "other"}' > next && mv next "$node"; done
  for node in n1 n2 n3; do raftctl wait event "$node cluster its voters: some that" --after 0 -t 60; done
  until [[ $(raftctl status -o state 2>&1) != *follower* ]]; do poll_pause; done
  raftctl kill all
  run -11 raftctl assert no-leader
  run -11 raftctl assert quorum
  run raftctl status
  assert_line '0 of 3 nodes are up, and the quorum is not known.'
}

@test "voters: the leader is not a node that has left, although it has its name" {
  up_with ', voters: .voters, leader: .leader' '[1, 2, 3]'
  seq=$(raftctl -q kill n1)
  show n2 follower '[2, 3, "new"]'
  raftctl wait event 'n2 cluster its voters: new n2 n3' --after "$seq" -t 60
  until [[ $(raftctl status n2 --json) == *'"voted_for":null,"leader":null'* ]]; do poll_pause; done
  run -1 raftctl status
  refute_output --partial 'different voters'
}

@test "voters: exit code 0 is a failure only for a voter, and the node can start again" {
  printf '%s\n' "run: sh -c 'cat $PWD/end{id}' {port}" "probe: {command: 'cat $PWD/n{id}', role: .role, voters: .voters}" > recipe.yaml
  mkfifo end1 end2 end3
  show n1 leader '[1, 2, 3]'
  show n2 follower '[1, 2, 3]'
  show n3 follower '[1, 2, 3]'
  cluster_up 3 -f recipe.yaml
  show n1 leader '[1]'
  headline_has 'quorum 1'
  : > end2
  raftctl wait event 'n2 process exit 0: stopped: it is no voter, and has ended without an error$' --after 0 -t 60
  raftctl start n2
  : > end1
  raftctl wait event 'n1 process program failed.*unexpected' --after 0 -t 60
}

@test "voters: a report counts no majority after a change" {
  up_with ', voters: .voters' '[1, 2, 3]'
  wait_for 'event n1 role .*leader' --after 0 # Outages count from this event, which up does not wait for.
  seq=$(raftctl -q kill n2 n3)
  raftctl wait event 'n1 cluster .*no majority' --after "$seq" -t 60
  raftctl report before.html
  grep -Fq 'no majority: n2 and n3 were down' before.html
  show n1 leader '[1]'
  raftctl wait event 'n1 cluster its voters: n1$' --after "$seq" -t 60
  raftctl wait event 'n1 cluster a majority follows' --after "$seq" -t 60
  raftctl kill n1
  raftctl report after.html
  run -1 grep -Eo 'of 1 voters|No voter is running' after.html
  grep -Fq '"n1 is killed."' after.html
  grep -Fq '"new_voters":true,"other_voters":false' after.html
}

@test "voters: without the rule, a missing majority is stated with its condition" {
  up_with '' '[1]'
  show n2 candidate '[1]'
  show n3 candidate '[1]'
  until [[ $(raftctl status 2>&1) == *'no majority is seen to follow it if all nodes vote.'* ]]; do poll_pause; done
  raftctl kill n2 n3
  run -1 raftctl status
  assert_line '1 of 3 nodes are up, a quorum is 2 if all nodes vote.'
  run -1 raftctl assert quorum
  assert_output --partial 'needs 2 if all nodes vote'
  raftctl report run.html
  grep -Fq 'An election or a commit needs 2. This assumes that all nodes are voters.' run.html
}
