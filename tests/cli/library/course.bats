#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# `raftnode config.json INDEX`, the form of a message queue that a university course uses. The tests use HTTP only, as
# that course's tests do. Tests that need one leader all the time use the timing wan; the others accept elections.
# bats file_tags=library

load ../course.bash

setup() { begin_course; }
teardown() { end_course; }

# entry TERM INDEX ENDPOINT BODY: an entry of a start state.
entry() {
  echo "{\"term\": $1, \"index\": $2, \"command\": {\"endpoint\": \"$3\", \"method\": \"PUT\", \"body\": $4}, \"result\": \"\"}"
}

# entries TERM..: a log that creates topic t and puts m2, m3, .. there.
entries() {
  local term i=1 rows=()
  for term in "$@"; do
    if ((i == 1)); then
      rows+=("$(entry "$term" 1 topic '{"topic": "t"}')")
    else
      rows+=("$(entry "$term" "$i" message "{\"topic\": \"t\", \"message\": \"m$i\"}")")
    fi
    i=$((i + 1))
  done
  (IFS=,; echo "\"log\": [${rows[*]}]")
}

# The main calls of a client, sent to the leader.
client_script() {
  create dog "$YES"
  create dog "$NO"
  list "$(topics dog)"
  put dog one "$YES"
  put dog "" "$YES"
  put cat x "$NO"
  get dog "$(said one)"
  get dog "$(said "")"
  get dog "$NO"
}

@test "SIGTERM ends a node and frees its port at once" {
  serve 1
  until_is Leader field 0 role
  stop 0
  assert_equal "$STATUS" 0
  launch 0
  assert_equal "$READY" ok
  until_is Leader field 0 role
  # The same while a client keeps its connection open.
  exec {client}<> "/dev/tcp/$IP/$(port 0)"
  printf 'GET /status HTTP/1.1\r\nHost: x\r\n\r\n' >&"$client"
  read -r line <&"$client"
  [[ $line == *200* ]]
  stop 0
  assert_equal "$STATUS" 0
  launch 0
  assert_equal "$READY" ok
  exec {client}>&-
}

@test "a bad file, index or port has its own exit code and message" {
  run -64 "$RAFTNODE" nowhere.json 0
  assert_output --partial "nowhere.json"
  BASE=45000
  write_config 2
  run -64 "$RAFTNODE" config.json 2
  assert_output --partial "the file lists 2 addresses"
  run -64 "$RAFTNODE" config.json x
  assert_output --partial '"x" is not a valid INDEX'
  run -64 "$RAFTNODE" config.json
  assert_output --partial "INDEX is missing"
  run -64 "$RAFTNODE" config.json 0 1
  assert_output --partial "unexpected argument"
  run -64 "$RAFTNODE" config.json 0 --spec x
  assert_output --partial "--spec cannot be used with a config"
  echo '{"addresses": [' > config.json
  run -64 "$RAFTNODE" config.json 0
  assert_output --partial "config.json"
  echo '{"addresses": [{"ip": "192.0.2.1", "port": 1234}]}' > config.json
  run -64 "$RAFTNODE" config.json 0
  assert_output --partial "a loopback address"
  serve 1
  run -75 "$RAFTNODE" config.json 0
  assert_output --partial "in use"
}

@test "without --data a restart forgets everything, and the log announces it" {
  serve 1
  create dog "$YES"
  run cat log.0
  assert_output --partial "in memory: after a restart the node forgets"
  assert_output --partial "n1 of 1, app queue, HTTP at $IP:$(port 0)"
  stop 0 KILL
  launch 0
  list '{"success": true, "topics": []}'
}

@test "with --data acknowledged writes survive SIGKILL, and data of another cluster is refused" {
  serve 1
  stop 0
  launch 0 --data data
  create dog "$YES"
  stop 0 KILL
  FIELDS[0]='"term": 9'
  write_config 1
  launch 0 --data data
  list "$(topics dog)"
  run cat log.0
  assert_output --partial "the start state (follower of term 9, empty log) is ignored: data already contains data"
  stop 0
  write_config 2 # the same index, another cluster
  launch 0 --data data
  [[ $READY == error* ]]
  wait "${PIDS[0]}" && false || assert_equal $? 65
  unset 'PIDS[0]'
}

@test "a node warns that it votes on an empty data folder" {
  place 3
  launch 0 --data data
  stop 0
  run -0 cat log.0
  assert_line --partial "warning: data has no log, and with a config this node votes immediately"
  : > log.0
  launch 0 --data data
  assert_equal "$READY" ok
  run -0 cat log.0
  refute_output --partial "votes immediately"
}

# has_ids: all running nodes know that the data folders have ids, and have stored that entry.
has_ids() {
  local i commit durable newest=0
  for i in "${!PIDS[@]}"; do [[ $(field "$i" founding) =~ ^[0-9a-f]+$ ]] || return; done
  for i in "${!PIDS[@]}"; do
    commit=$(field "$i" commit) || return
    ((commit <= newest)) || newest=$commit
  done
  for i in "${!PIDS[@]}"; do durable=$(field "$i" durable) && ((durable >= newest)) || return; done
}

@test "a node that has lost its data folder does not elect one that lags" {
  DATA=data serve 3
  eventually has_ids
  stop 2 KILL
  create dog "$YES"
  stop 0 KILL
  stop 1 KILL
  rm -r data.1
  launch 1 --data data.1
  launch 2 --data data.2
  until_is true field 1 lacks_vote
  eventually reach_term 2 $(($(field 2 term) + 2))
  [[ $(status 1) == *"Start the nodes that have data"* ]]
  launch 0 --data data.0
  list "$(topics dog)"
  until_is 200 code 1 GET /health
}

@test "a node in memory joins before and after the data folders have ids" {
  place 3
  launch 0 --data data.0
  launch 1 --data data.1
  create dog "$YES"
  launch 2
  until_is '{"topics": {"dog": []}}' view 2
  assert_equal "$(field 0 founding)" null
  stop 2
  launch 2 --data data.2
  eventually has_ids
  stop 2
  launch 2
  until_is '{"topics": {"dog": []}}' view 2
  until_is 200 code 2 GET /health
}

@test "without ids an empty node campaigns, and votes for a node with entries" {
  place 3
  launch 0 --data data.0
  eventually reach_term 0 2
  launch 1 --data data.1
  create dog "$YES"
  stop 0 KILL
  launch 2 --data data.2
  list "$(topics dog)"
}

@test "without ids a node that came back empty is healthy when it has caught up" {
  DATA=data serve 2
  create dog "$YES"
  eventually is_settled
  local i=$((1 - LEADER))
  stop "$i" KILL
  launch "$i" --data new
  until_is '{"topics": {"dog": []}}' view "$i"
  until_is 200 code "$i" GET /health
  [[ ! -e new/data_lost ]]
  run -0 cat "log.$i"
  refute_output --regexp "votes immediately|take its place"
}

@test "one data folder with an id restores the cluster when all nodes run" {
  DATA=data serve 3
  eventually has_ids
  create dog "$YES"
  until_is '{"topics": {"dog": []}}' view 0
  eventually has_ids # A node may apply an entry before it has stored it.
  for i in 0 1 2; do stop "$i" KILL; done
  launch 0 --data data.0
  launch 1 --data new.1
  until_is true field 1 lacks_vote
  launch 2
  list "$(topics dog)"
  for i in 0 1 2; do until_is 200 code "$i" GET /health; done
}

@test "a node with the log of a start state joins a cluster that has ids" {
  DATA=data serve 3
  eventually has_ids
  stop 2 KILL
  create dog "$YES"
  FIELDS[2]="\"term\": 1000, $(entries 1000)" # No entry of the cluster has this term.
  write_config 3
  launch 2 --data new.2
  until_is '{"topics": {"dog": []}}' view 2
  until_is 200 code 2 GET /health
}

# is_foreign I: node I reports a node of another founding.
is_foreign() { [[ $(status "$1") == *"another founding"* ]]; }

@test "old data does not stop the cluster that a majority of empty nodes has begun" {
  DATA=data serve 3
  eventually has_ids
  for i in 0 1 2; do stop "$i" KILL; done
  for i in 0 1; do launch "$i" --data "new.$i"; done
  create dog "$YES"
  for i in 0 1; do until_is '{"topics": {"dog": []}}' view "$i"; done
  launch 2 --data data.2
  for i in 0 1 2; do eventually is_foreign "$i"; done
  create cat "$YES"
  assert_equal "$(field 0 founding)" null
}

@test "a second history is not elected into the cluster of one folder with an id" {
  DATA=data serve 3
  eventually has_ids
  for i in 0 1 2; do stop "$i" KILL; done
  FIELDS[1]="\"term\": 1000, $(entries 1000)" # a log without a stored commit
  write_config 3
  launch 0 --data data.0
  launch 1 --data new.1
  eventually is_foreign 1
  assert_equal "$(field 1 founding)" null
}

# has_grown: at least 50 entries were committed since the last success.
has_grown() {
  local commit
  find_leader && commit=$(field "$LEADER" commit) && ((commit >= GROWN + 50)) && GROWN=$commit
}

@test "all nodes are killed under load: no acknowledged message is lost or delivered twice" {
  local bin=${RAFTNODE%/*} clients i
  DATA=data
  GROWN=0
  serve 3
  touch storm
  "$bin/load_queue" -a "$IP" -w storm -o history -c 4 -t 4 "$(port 0)" "$(port 1)" "$(port 2)" > sums 3>&- &
  clients=$!
  for _ in 1 2; do
    eventually has_grown
    kill -KILL "${PIDS[@]}"
    for i in 0 1 2; do
      wait "${PIDS[i]}" || true
      launch "$i" --data "data.$i"
    done
  done
  eventually has_grown
  rm storm
  wait "$clients"
  run "$bin/check_history" history
  assert_success
  assert_line --regexp '^operations [0-9]+ unknown 0 topics 4 by_index 4 delivered_twice 0$'
  [[ $(< sums) =~ ^pushed\ ([0-9]+)\ popped\ ([0-9]+)\  ]]
  assert_equal "${BASH_REMATCH[1]}" "${BASH_REMATCH[2]}"
}

@test "a cluster in another folder does not see the data of the first one" {
  DATA=data
  mkdir one two
  cd one
  serve 1
  create old "$YES"
  stop 0 KILL
  cd ../two
  serve 1
  list '{"success": true, "topics": []}'
  assert_equal "$(view 0)" '{"topics": {}}'
  stop 0 KILL
  cp ../two/config.json ../one/config.json
  cd ../one
  launch 0
  list '{"success": true, "topics": []}'
  assert_equal "$(view 0)" '{"topics": {}}'
}

@test "a start state is used and logged, an unknown field is ignored with a notice" {
  FIELDS[0]="\"role\": \"leader\", \"term\": 6, \"voted_for\": 0, \"colour\": 1, $(entries 1 1 6)"
  TIMING=wan serve 1
  until_is '{"topics": {"t": ["m2", "m3"]}}' view 0
  assert_equal "$(field 0 commit)" 3
  run cat log.0
  assert_output --partial "election timeout 2000 to 4000 ms"
  assert_output --partial "start state: leader of term 6, voted for n1, log of 3 entries (terms 1 1 6)"
  assert_output --partial "colour: unknown field, ignored"
}

@test "a node that cannot create its store uses the start state the next time" {
  local i log='{"term": 1, "index": 1, "command": {"endpoint": "topic", "method": "PUT", "body": {"topic": "t"}}}'
  for i in {2..40}; do
    log+=",$(entry 1 "$i" message "{\"topic\": \"t\", \"message\": \"$(printf '%4000d' "$i")\"}")"
  done
  FIELDS=("\"term\": 3, \"log\": [$log]")
  serve 1 # in memory: shows that the ports are free
  stop 0 KILL
  for i in 4 20 60 100 160; do # maximum size of a file in KiB, from nothing to the whole store
    STATUS=0
    (ulimit -f "$i" && exec env --ignore-signal=XFSZ "$RAFTNODE" config.json 0 --data DATA.0 2> /dev/null) || STATUS=$?
    assert_equal "$STATUS" 74
  done
  : > log.0
  launch 0 --data DATA.0
  assert_equal "$READY" ok
  run -0 cat log.0
  assert_line --partial "raftnode: start state: follower of term 3, log of 40 entries"
  last_message() { view 0 | grep -c ' 40"'; }
  until_is 1 last_message
}

@test "a file that has its maximum size is a full disk: the node refuses writes and goes on" {
  DATA=DATA serve 1
  until_is Leader field 0 role
  create t "$YES"
  prlimit --pid "${PIDS[0]}" --fsize=4096:
  call 0 PUT /message '{"topic": "t", "message": "waits"}' > answer &
  local client=$!
  until_is 503 code 0 GET /health
  assert_equal "$(call 0 PUT /message '{"topic": "t", "message": "refused"}')" "$NO"
  prlimit --pid "${PIDS[0]}" --fsize=unlimited:
  wait "$client"
  [[ $(cat answer) == "$YES" ]] || assert_equal "$(cat answer)" "$NO" # after 800 ms; the message stays on its way
  until_is 200 code 0 GET /health
  until_is '{"topics": {"t": ["waits"]}}' view 0
}

@test "the error that ends a node is also written into its data folder" {
  DATA=DATA serve 1
  until_is Leader field 0 role
  create t "$YES"
  put t recognizable "$YES"
  put t "the last entry" "$YES"
  stop 0
  refute [ -e DATA.0/errors.txt ]
  sed -i s/recognizable/unrecognised/ DATA.0/data.mdb
  launch 0 --data DATA.0
  STATUS=0
  wait "${PIDS[0]}" || STATUS=$?
  unset "PIDS[0]"
  assert_equal "$STATUS" 65
  run -0 cat DATA.0/errors.txt
  assert_line --index 0 --regexp '^START 20[^ ]+Z n1 start_failed$'
  assert_line --index 1 "cannot start the node: stored data is damaged"
  assert_line --index 2 --regexp '^END 20[^ ]+Z n1$'
}

@test "a candidate follows the leader of a higher term" {
  FIELDS=('"role": "candidate", "term": 5' '"role": "leader", "term": 999, "voted_for": 1, "next_index": [0], "match_index": [0]')
  TIMING=wan serve 2
  until_is 999 field 0 term
  until_is Follower field 0 role
  assert_equal "$(field 1 role)" Leader
  assert_equal "$(field 1 term)" 999
}

@test "a follower gets the entries that it lacks and applies them" {
  FIELDS[0]="\"role\": \"leader\", \"term\": 6, \"next_index\": [6], $(entries 1 1 1 4 6)"
  TIMING=wan serve 2
  until_is '{"topics": {"t": ["m2", "m3", "m4", "m5"]}}' view 1
  until_is '{"topics": {"t": ["m2", "m3", "m4", "m5"]}}' view 0
  assert_equal "$(field 0 role)" Leader
  assert_equal "$(field 0 term)" 6
}

@test "extra entries of a follower are removed by the first entry of the new term" {
  FIELDS=("\"role\": \"leader\", \"term\": 6, \"next_index\": [6], $(entries 1 1 1 4 4)"
    "\"term\": 5, $(entries 1 1 1 4 4 5 5)")
  TIMING=wan serve 2
  until_is 6 field 1 term
  assert_equal "$(field 0 role)" Leader
  assert_equal "$(field 0 commit)" 0
  assert_equal "$(field 1 commit)" 0
  assert_equal "$(field 0 last)" 5
  assert_equal "$(field 1 last)" 7
  assert_equal "$(view 0)" '{"topics": {}}'
  put t new "$YES"
  assert_equal "$(view 0)" '{"topics": {"t": ["m2", "m3", "m4", "m5", "new"]}}'
  until_is '{"topics": {"t": ["m2", "m3", "m4", "m5", "new"]}}' view 1
  assert_equal "$(field 1 last)" 6
}

@test "wrong entries of a follower are replaced" {
  FIELDS=("\"role\": \"leader\", \"term\": 6, \"next_index\": [7], $(entries 1 1 1 4 4 6)"
    "\"term\": 3, $(entries 1 1 1 2 2 3 3)")
  TIMING=wan serve 2
  until_is '{"topics": {"t": ["m2", "m3", "m4", "m5", "m6"]}}' view 1
  assert_equal "$(field 1 last)" 6
}

@test "entries that are sent twice change nothing, also after the follower leads" {
  FIELDS=("\"role\": \"leader\", \"term\": 6, \"next_index\": [1, 1], $(entries 1 1 1 4 6)"
    "\"term\": 6, $(entries 1 1 1 4 6)" "\"term\": 6, $(entries 1 1 1 4 6)")
  TIMING=wan serve 3
  local all='{"topics": {"t": ["m2", "m3", "m4", "m5"]}}'
  for i in 0 1 2; do until_is "$all" view "$i"; done
  assert_equal "$(field 1 last)" 5
  stop 0
  find_leader
  until_is 6 field "$LEADER" commit # its no-op
  assert_equal "$(view "$LEADER")" "$all"
}

@test "a candidate with an empty log is not elected, the other node is" {
  FIELDS=('"role": "candidate", "term": 999' "\"term\": 5, $(entries 1)")
  TIMING=wan serve 2
  until_is Leader field 1 role
  (($(field 1 term) > 999))
  until_is '{"topics": {"t": []}}' view 1
  until_is '{"topics": {"t": []}}' view 0
  assert_equal "$(field 0 role)" Follower
}

@test "a client uses the queue on 1, 3 and 7 nodes" {
  for count in 1 3 7; do # Five nodes have their own test.
    serve "$count"
    client_script
    for i in "${!PIDS[@]}"; do stop "$i"; assert_equal "$STATUS" 0; done
  done
}

@test "five nodes have one leader, and the others follow it" {
  serve 5
  eventually is_settled
  leaders_alone
}

@test "the queue works with three of five nodes and refuses everything with two" {
  serve 5
  client_script
  put dog kept "$YES"
  for i in "${!PIDS[@]}"; do until_is '{"topics": {"dog": ["kept"]}}' view "$i"; done
  stop "$LEADER"
  find_leader
  stop "$LEADER"
  find_leader
  # The first answer of the new leader includes all committed entries.
  list "$(topics dog)"
  put dog more "$YES"
  for i in "${!PIDS[@]}"; do until_is '{"topics": {"dog": ["kept", "more"]}}' view "$i"; done
  local other
  for i in "${!PIDS[@]}"; do ((i == LEADER)) || other=$i; done
  stop "$other"
  for i in "${!PIDS[@]}"; do refuses "$i"; done
  for i in "${!PIDS[@]}"; do assert_equal "$(view "$i")" '{"topics": {"dog": ["kept", "more"]}}'; done
}

@test "a node that restarts follows the present leader" {
  FIELDS=('"role": "leader", "term": 1')
  TIMING=wan serve 3
  stop 1 KILL
  create dog "$YES"
  launch 1
  assert_equal "$READY" ok
  until_is '{"topics": {"dog": []}}' view 1
  assert_equal "$(stance 1)" "Follower 1 n1"
  assert_equal "$(stance 0)" "Leader 1 n1"
}

@test "a lone node starts elections, a lone leader stays leader" {
  serve 5
  eventually isolate_leader
  assert_equal "$(code "$LEADER" PUT /topic '{"topic": "dog"}')" 503
  assert_equal "$(stance "$LEADER")" "Leader $HIGH n$((LEADER + 1))"
  kill -CONT "${PIDS[@]}"
  create cat "$YES"
  local i
  for i in "${!PIDS[@]}"; do stop "$i" KILL; done
  rm leaders
  launch 3
  until_is Candidate field 3 role
  for i in 1 2 3; do eventually reach_term 3 $(($(field 3 term) + 1)); done
  assert [ ! -e leaders ]
}
