#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# The command `elect` on servers with pre-vote.
# bats file_tags=simulator
load ../cli.bash
load ../lean.bash

setup_file() { use_lean_python; }
setup() {
  require_processor
  cluster_home
  cd "$CLUSTER_HOME" || return
  SERVER=(-- /usr/bin/python3 -S "$CHECKOUT/tests/programs/servers/virtual/pre_vote_raft.py" '{host}:{port}' '{peers}')
}
teardown() { cluster_down; }

# story NODES_AND_OPTIONS VOTERS.. elects a follower with each of these sets of voters.
story() {
  printf '%s\n' "nodes $1" 'start all' > s.story
  for voters in "${@:2}"; do
    printf '%s\n' verify 'run for 500ms' 'sender follower' "elect sender voters=$voters" >> s.story
  done
}

# Fails unless the candidate has become the leader during each `elect` of the last story.
assert_all_won() {
  refute_output --regexp 'has not won|restarts'
  awk '/ picked n/ { candidate = $NF } !/^\[/ { command = $1 } /^elect/ { asked++ }
    command == "elect" && index($0, " " candidate " ") && /-> leader/ { won++ }
    END { exit !(won == asked && won > 0) }' <<< "$output"
}

@test "sim: elect wins where followers refuse pre-votes while they have a leader" {
  for head in '3 elect=prevote tries=1' '5 elect=prevote tries=1' 3; do
    story "$head T=300ms beat=50ms" '!leader?' all '!leader?' all
    run -0 raftctl sim --story s.story "${SERVER[@]}"
    assert_all_won
  done
}

@test "sim: a saved story with elect=voters still loses to a voter with pre-vote" {
  story '3 T=300ms beat=50ms elect=voters tries=1' '!leader?' '!leader?' '!leader?' '!leader?'
  run -0 raftctl sim --story s.story "${SERVER[@]}"
  assert_output --partial 'has not won'
}

# bats test_tags=needs:etcd
@test "sim: elect wins with pre-vote over streams, also if the leader must vote" {
  command -v etcd > /dev/null || skip "needs etcd"
  sed 's/^run: etcd/& --pre-vote/' "$CHECKOUT/clusters/recipes/etcd.yaml" > r.yaml
  story '3 T=1000ms beat=100ms elect=prevote' '!leader?' all 'leader?' '!leader?'
  run -0 raftctl sim --story s.story -f r.yaml
  assert_all_won
}
