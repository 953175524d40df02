#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# What raftctl connect concludes from the answers of servers: the cluster, its leader and its terms.
# bats file_tags=programs
load ../cli.bash
load ../probes.bash

setup() { cluster_home && cd "$BATS_TEST_TMPDIR" || return; }
teardown() { cluster_down; }

# describe_folders COUNT RULES: far.yaml has servers that answer with the files in n1, n2, ...
describe_folders() {
  raftctl up "$1" -d -- python3 -m http.server -b 127.0.0.1 -d "$PWD/n{id}" '{port}'
  printf '%s\n' "probe: {http: 'GET {port}/status', $2}" "get: {http: 'GET {port}/{key}', value: '(.+)'}" \
    "put: {command: 'ln -s {value} $PWD/n{id}/{key}', ok: '^'}" \
    "nodes: [$(raftctl port --format '{host: {host}, port: {port}}')]" > far.yaml
}
connect_folders() { describe_folders "$@" && raftctl -c far connect far.yaml -t 60; }

# serve_states: two servers that answer with what write_state NODE SELF ROLE TERM [CLUSTER] gives them.
write_state() { echo "{\"self\": \"$2\", \"role\": \"$3\", \"term\": $4, \"cluster\": ${5-7}}" > new && mv new "$1/status"; }
serve_states() {
  mkdir n1 n2
  write_state n1 a leader 3
  write_state n2 b follower 3
  connect_folders 2 "role: .role, term: .term, self: .self, cluster: .cluster"
}

@test "connect: asks servers of which only the leader has a term, and does not guess a leader by a number" {
  mkdir n1 n2 n3
  echo '{"role": "follower", "leader": "n1"}' | tee n1/status > n3/status
  echo '{"role": "leader", "leader": "n1", "term": 3}' > n2/status
  echo blue | tee n1/colour > n2/colour
  connect_folders 3 "role: .role, term: .term, cluster: '^'"
  until_true far_does "^blue exit 0" get colour --stale --at n1
  until_true far_does "^blue exit 0" get colour --at n2
  echo '{"role": "leader", "term": 9}' > new && mv new n3/status # Followers without a term do not decide this.
  until_true far_says status 'far: unknown, leader -'
  echo '{"role": "follower", "leader": "n1"}' > new && mv new n1/status && cp n1/status new && mv new n3/status
  raftctl -c far down
  cp n1/status new && mv new n2/status # They follow a server that is not in the file.
  run -124 raftctl -c far connect far.yaml -t 1
  until_true far_says status 'far: unknown, leader -, term -, commit -, 3/3 up'
  far_does "exit 11" assert no-leader
  raftctl -c far down
  sed -i 's/role: .role, term: .term/leader: .leader/' far.yaml
  run -124 raftctl -c far connect far.yaml -t 1
  until_true far_says status 'reports "n1" as the leader'
  raftctl -c far down
}

@test "connect: neither shows nor asks a server of another cluster" {
  mkdir n1 n2 n3
  write_state n1 a leader 3
  write_state n2 b follower 3
  write_state n3 a leader 9 8
  connect_folders 3 "role: .role, term: .term, self: .self, cluster: .cluster"
  for cluster in 8 null; do
    until_true far_does "exit 0" put "before$cluster" 1 --via n3
    write_state n3 a leader 9 "$cluster"
    until_true far_does "n3 reports (a|no) cluster ID.*, so" put foreign 1 --at n3 -t 1
    until_true far_does 'leader n1, term 3, .* 2/3 up.*n3: .*(another value than|no value for cluster)' status
    write_state n3 c follower 3
    raftctl -c far wait state n3=follower -t 60
  done
  write_state n3 c leader 9 8 # An emptied server can have its former self.
  raftctl -c far wait not up n3 -t 60
  # A candidate without a value counts only if it has shown the right one before.
  write_state n3 c candidate 9 null
  until_true far_does '2/3 up.*n3: it answers, but shows no value for cluster' status
  write_state n2 b candidate 3 null
  until_true far_does '2/3 up.*n2 +up +candidate' status
  raftctl kill n2
  raftctl -c far wait not up n2 -t 60
  raftctl start n2
  until_true far_does 'n2: it answers, but shows no value for cluster' status
  # The value stays if other servers take all addresses at once, and when the watchers start again.
  for node in n1 n2 n3; do write_state "$node" "$node" leader 9 8; done
  until_true far_does '0/3 up.*n1: the rule for cluster finds another' status
  seq=$(raftctl -c far events --json | tail -n 1 | json '["seq"]')
  raftctl -c far events --json | grep -F 'watcher: up' | grep -oP '"numbers":\[\d+,\K\d+' | xargs kill -KILL
  raftctl -c far wait event 'another value than the majority' --after "$seq" -t 60
  run ! raftctl -c far put foreign 1 -t 1
  assert_equal "$(echo n*/foreign)" 'n*/foreign'
  run -0 raftctl -c far events
  refute_output --partial "term 9"
  raftctl -c far down
  write_state n2 b follower 9 8 && write_state n3 c follower 9 8
  raftctl -c far connect far.yaml -t 60
  until_true far_does "exit 0" put last 1
  raftctl -c far down
}

@test "connect: follows a change of the members, also with a node that was away" {
  mkdir n1 n2 n3
  write_state n1 a leader 3
  write_state n2 b follower 3
  write_state n3 c follower 3
  connect_folders 3 "role: .role, term: .term, self: .self, cluster: .cluster"
  raftctl -c far wait up all -t 60
  raftctl kill n3
  raftctl -c far wait not up n3 -t 60
  write_state n1 a follower 4 '"[a b c d]"'
  write_state n2 b leader 4 '"[b c d a]"'
  write_state n3 c follower 4 '"[c d a b]"'
  until_true far_does "^ok +n2" put first 1
  raftctl start n3
  raftctl -c far wait state n3=follower -t 60
  raftctl -c far down
}

@test "connect: without a majority, shows and asks no node" {
  mkdir n1 n2 n3
  write_state n1 a follower 3
  describe_folders 3 "role: .role, term: .term, cluster: .cluster"
  run -124 raftctl -c far connect far.yaml -t 1
  until_true far_does '0/3 up.*n1: it answers, but no majority' status
  until_true far_does "n1 reports a cluster ID that no majority has confirmed" get status --stale --at n1 -t 1
  write_state n2 b follower 3 8
  until_true far_does '0/3 up.*n2: it answers, but no majority' status
  write_state n3 c leader 3 8
  raftctl -c far wait state n2=follower -t 60
  until_true far_does 'leader n3, .* 2/3 up.*n1: the rule for cluster finds another value than' status
  raftctl -c far down
}

@test "connect: sends no request to a copy that forms a separate cluster" {
  write_node() { echo "{\"self\": \"$1\", \"leader\": \"$2\", \"term\": $3}" > new && mv new "$1/status"; }
  mkdir n1 n2 n3
  for node in n1 n2 n3; do write_node "$node" n1 2; done
  connect_folders 3 "leader: .leader, term: .term, self: .self, cluster: '^'"
  until_true far_does "n1 is the leader, but the request was sent to n3 exit 6" put copy 1 --at n3 -t 1
  write_node n2 n2 3
  until_true far_does "n2 claims to be the leader, but no majority agrees" get status --stale --at n2 -t 1
  until_true far_does "^ok +n1" put first 1 --via n2
  write_node n1 n1 3 # n3 still names n1.
  until_true far_does "n1 claims to be the leader, but no majority agrees" get status --at n1 -t 1
  run ! raftctl -c far put copy 1 -t 1
  assert_equal "$(echo n*/copy)" 'n*/copy'
  raftctl -c far down
}

# connect_script: one server whose answers are the files role and cluster. Its put runs on_put.
connect_script() {
  echo leader > role && echo a > cluster && touch on_put
  echo 'if rm hold 2> /dev/null; then read -r _ < release; fi; cat cluster' > probe
  printf '%s\n' "probe: [{command: 'cat $PWD/role', role: '(\\w+)'}, {command: 'env -C $PWD sh probe', cluster: '(\\w+)'}]" \
    "put: {command: 'env -C $PWD sh -c \"ln -sf {value} {key}; sh on_put\"', ok: '^'}" \
    "nodes: [{host: 127.0.0.1, port: 9101}]" > far.yaml
  raftctl -c far connect far.yaml -t 60
  until far_does "exit 0" put first 1; do poll_pause; done
}

@test "connect: without self the cluster cannot change, and an error has no value for it" {
  connect_script
  echo z > new && mv new cluster
  until far_says status 'finds another value than the majority'; do poll_pause; done
  echo 'echo a; false' > new && mv new probe
  until far_says status 'shows no value for cluster'; do poll_pause; done
  raftctl -c far down
}

@test "connect: reads the cluster before each request" {
  connect_script
  mkfifo release && touch hold # The repeated probe hangs, so it does not see the change.
  while [[ -e hold ]]; do poll_pause; done
  : > cluster
  run ! raftctl -c far put second 1 -t 1
  [[ ! -L second ]]
  raftctl -c far down
}

@test "connect: does not acknowledge a write if the server has changed meanwhile" {
  connect_script
  echo ': > cluster' > on_put
  far_does "after the request, n. reports no cluster ID.*exit 7" put second 1 -t 60
  raftctl -c far down
}

@test "connect: confirms the cluster before it shows a change that another probe has read" {
  connect_script
  # The next answer for the role is the first one of another server.
  rm role && mkfifo role
  { : > cluster && echo follower > new && mv new role && echo follower; } > role
  until far_says status 'shows no value for cluster' && ! far_says status LEADER; do poll_pause; done
  run -0 raftctl -c far events
  refute_output --partial follower
  raftctl -c far down
}

@test "connect: compares no terms across a restore, and shows no outage at its own start" {
  serve_states
  run -0 raftctl -c far timeline --json
  refute_output --partial '"down"'
  write_state n1 a follower 2
  raftctl -c far wait event 'its term went back' --after 0 -t 60
  write_state n2 b leader 3
  raftctl -c far wait event 'n2 role .*leader in term 3' --after 0 -t 60
  run raftctl -c far check
  refute_output --partial "both lead"
  raftctl -c far report far.html
  grep -Eq '"anew_ms": ?\[[0-9]' far.html
  grep -Eq '"watched": ?true, ?"shortest_gap_ms": ?500' far.html
  rm n1/status n2/status
  until_true far_says status '0/2 up'
  far_says config '(HTTP 404)'
  write_state n1 a leader 4
  raftctl -c far wait event 'no majority answered' --after 0 -t 60
  write_state n2 b leader 5
  until_true far_says events 'leader in term 5'
  write_state n1 a leader 5
  until_true far_says check 'both lead term 5'
  run -0 raftctl -c far down --wipe --yes
  assert_output --partial "the servers keep their data"
}

@test "connect: without a leader the quorum is unknown, and a report keeps changes apart" {
  serve_states
  raftctl -c far wait quorum -t 60
  write_state n2 b candidate 4
  raftctl -c far wait state n2=candidate --hold 1.1s -t 60
  write_state n1 a candidate 4
  raftctl -c far wait state n1=candidate -t 60
  run -11 raftctl -c far assert quorum # Both answer, but either may have no vote.
  far_says status '2/2 up, quorum -'
  raftctl -c far report far.html
  grep -q 'n2 is a candidate.*n1 is a candidate' <(tr -d '\n' < far.html)
  raftctl -c far down
}

@test "connect: a server that is made anew and leads the leader's term makes the leader unknown" {
  serve_states
  write_state n2 b follower 1
  raftctl -c far wait event 'term went back' --after 0 -t 60
  write_state n2 z leader 3
  until_true far_does "^far: unknown, leader -, term 3.*several nodes claim to lead" status
  run -11 raftctl -c far check
  assert_line --regexp '^election_safety +not checked .* may have been restored'
  raftctl -c far down
}

@test "connect: two leaders of a term are a mistake only if they lead at one moment" {
  serve_states
  write_state n1 a follower 3 # A restore that lowers nothing.
  raftctl -c far wait state n1=follower -t 60
  write_state n2 b leader 3
  raftctl -c far wait event 'n2 role .*leader in term 3' --after 0 -t 60
  run -11 raftctl -c far check
  assert_line --regexp '^election_safety +not checked .* may have been restored'
  write_state n1 a leader 3
  until_true far_says check 'both lead term 3'
  run -10 raftctl -c far check
  raftctl -c far down
}

@test "connect: counts no server twice" {
  serve_states
  write_state n2 a leader 3
  until_true far_says status 'the same self as'
  run -1 raftctl -c far assert up all
  run raftctl -c far check
  refute_output --partial "both lead"
  write_state n2 b follower 3
  raftctl -c far wait up all -t 60
  write_state n1 "$(printf '%0200d' 1)" leader 3
  write_state n2 "$(printf '%0200d' 1)" follower 3
  until_true far_says status 'the same self as'
  write_state n2 "$(printf '%0200d' 2)" follower 3
  raftctl -c far wait up all -t 60
  raftctl -c far down
  printf '%s\n' "probe: $STATUS" "nodes: [{host: 127.0.0.1, port: 9100}, {host: 127.0.0.1, port: 9100}]" > far.yaml
  run -2 raftctl config far.yaml
  assert_output --partial "n2 has the same host and port as n1"
}

@test "connect: a member that is restored alone does not make the leader stale in the timeline" {
  serve_states
  write_state n2 b leader 2
  raftctl -c far wait event 'n2 role .*leader in term 2' --after 0 -t 60
  run -0 raftctl -c far timeline
  assert_line --regexp '^n1 [^S]*L[^S]*$'
  raftctl -c far down
}

@test "connect: without terms, the timeline shows the leader that a majority names" {
  printf '%s\n' "probe: [{command: 'cat $PWD/n{id}', leader: '(n.)'}, {command: 'echo n{id}', self: '(n.)', cluster: n}]" \
    "nodes: [$(printf '{host: 127.0.0.1, port: %s},' 9101 9102) {host: 127.0.0.1, port: 9103}]" > far.yaml
  echo n1 | tee n1 n2 > n3
  raftctl -c far connect far.yaml -t 60
  raftctl -c far wait converged -t 60
  echo n3 > new && mv new n3
  raftctl -c far wait event 'n3 leader +leads' --after 0 -t 60
  run -0 raftctl -c far timeline
  assert_line --regexp '^n1 [^S]*L[^S]*$'
  raftctl -c far down
}
