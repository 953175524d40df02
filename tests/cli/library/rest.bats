#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# The REST interface of clusters: which node serves a request, and what happens when nodes fail.
# tests/unit/test_http*.c checks the answers of one node to all kinds of input.
# bats file_tags=library
load ../cli.bash
load ../calm.bash

# Tests that need an election timeout use --timing wan, which keeps the leader also on a busy machine.

teardown() { cluster_down; }

# url NODE: prints the address of its HTTP interface.
url() {
  echo "http://$(raftctl status --json |
    json "['nodes'] and [node['http'] for node in value['nodes'] if node['id'] == '$1'][0]")"
}

# rest METHOD URL [BODY [OPTION..]]: prints the code and the body; the headers stay in $HEAD.
rest() {
  HEAD=$RAFTCTL_HOME/head
  curl -s -D "$HEAD" -o "$RAFTCTL_HOME/body" -w '%{http_code} ' -X "$1" ${3+--data-binary "$3"} "${@:4}" "$2"
  cat "$RAFTCTL_HOME/body"
}

# expect CODE BODY METHOD URL [BODY]: checks what rest prints.
expect() {
  local code=$1 body=$2
  shift 2
  run -0 rest "$@"
  assert_output "$code $body"
}

# header NAME: prints a header of the last answer.
header() { tr -d '\r' < "$RAFTCTL_HOME/head" | sed -n "s/^$1: //Ip"; }

readonly YES='{"success": true}' NO='{"success": false}'

# The calls of one client, with answers that do not depend on the number of nodes.
play_queue() {
  local at=$1
  expect 200 '{"success": true, "topics": []}' GET "$at/topic"
  expect 200 "$YES" PUT "$at/topic" '{"topic": "a/b"}'
  expect 400 "$NO" PUT "$at/topic" '{"topic": "a/b"}'
  expect 400 "$NO" PUT "$at/topic" '{"topic": 5}'
  expect 400 "$NO" PUT "$at/topic" '{"topic": '
  expect 404 "$NO" PUT "$at/message" '{"topic": "none", "message": "m"}'
  expect 404 "$NO" GET "$at/message/a/b"
  expect 200 "$YES" PUT "$at/message" '{"topic": "a/b", "message": ""}'
  expect 200 "$YES" PUT "$at/message" '{"topic": "a/b", "message": "zwei"}'
  expect 200 '{"success": true, "topics": ["a/b"]}' GET "$at/topic"
  expect 200 '{"topics": {"a/b": ["", "zwei"]}}' GET "$at/force-view-state-machine"
  expect 200 '{"success": true, "message": ""}' GET "$at/message/a/b"
  expect 200 '{"success": true, "message": "zwei"}' GET "$at/message/a%2Fb"
  expect 404 "$NO" GET "$at/message/a/b"
  expect 405 "$NO" POST "$at/topic" '{"topic": "p"}'
}

@test "the queue gives the same answers with 1, 3, 5 and 7 nodes" {
  local nodes
  for nodes in 1 3 5 7; do
    if ((nodes == 1)); then cluster_up 1 --app queue; else calm_up "$nodes" queue; fi
    play_queue "$(url "$(leader)")"
    cluster_down
  done
}

@test "/status shows the role of a leader and a follower" {
  calm_up 3
  local leads follows
  leads=$(leader)
  follows=$(followers | tr ' ' '\n' | head -n 1)
  run -0 rest GET "$(url "$leads")/status"
  assert_output --partial '"role":"Leader"'
  run -0 rest GET "$(url "$follows")/status"
  assert_output --partial '"role":"Follower"'
  assert_output --partial "\"leader_http\":\"$(url "$leads")\""
}

@test "only the leader serves the queue, and followers name its address" {
  calm_up 3 queue
  local at follows
  at=$(url "$(leader)")
  follows=$(url "$(followers | tr ' ' '\n' | head -n 1)")
  expect 200 "$YES" PUT "$at/topic" '{"topic": "t"}'
  expect 400 "$NO" PUT "$follows/topic" '{"topic": "u"}'
  assert_equal "$(header X-Raft-Leader)" "$at"
  assert_equal "$(header X-Raft-Reason)" "not the leader"
  expect 400 "$NO" GET "$follows/topic"
  expect 400 "$NO" PUT "$follows/message" '{"topic": "t", "message": "m"}'
  expect 400 "$NO" GET "$follows/message/t"
  expect 200 '{"success": true, "topics": ["t"]}' GET "$at/topic"
}

@test "a new leader has all acknowledged messages in its first answer" {
  cluster_up 5 --timing wan --app queue
  local at round
  at=$(url "$(leader)")
  expect 200 "$YES" PUT "$at/topic" '{"topic": "t"}'
  for round in 1 2; do
    expect 200 "$YES" PUT "$at/message" "{\"topic\": \"t\", \"message\": \"$round\"}"
    kill_leader
    at=$(url "$(leader)")
    expect 200 "{\"success\": true, \"message\": \"$round\"}" GET "$at/message/t"
  done
}

@test "a command that is repeated after its leader was killed runs once" {
  cluster_up 3 --timing wan --app queue
  local at known name=(-H "X-Raft-Client: 0123456789abcdef0123456789abcdef" -H "X-Raft-Seq: 1")
  at=$(url "$(leader)")
  expect 200 "$YES" PUT "$at/topic" '{"topic": "t"}'
  expect 200 "$YES" PUT "$at/message" '{"topic": "t", "message": "one"}'
  expect 200 "$YES" PUT "$at/message" '{"topic": "t", "message": "two"}'
  known=$(header X-Raft-Index)
  name+=(-H "X-Raft-Known: $known")
  run -0 curl -s "${name[@]}" "$at/message/t"
  assert_output '{"success": true, "message": "one"}'
  kill_leader
  at=$(url "$(leader)")
  run -0 curl -s "${name[@]}" "$at/message/t"
  assert_output '{"success": true, "message": "one"}'
  expect 200 '{"success": true, "message": "two"}' GET "$at/message/t"
  expect 404 "$NO" GET "$at/message/t"
}

# stop_with_open_request PORT LEADER FOLLOWER..: stops a leader while it has a request without an outcome.
# One program does this, because the request waits for less than a second. Exit status 3: the request was
# answered too early, and the leader was not stopped.
stop_with_open_request() {
  python3 - "$@" << 'PYTHON'
import http.client, os, select, signal, sys
port, leader, *followers = map(int, sys.argv[1:])
watch = http.client.HTTPConnection("127.0.0.1", port)
client = http.client.HTTPConnection("127.0.0.1", port)

def pending():
    watch.request("GET", "/metrics")
    text = watch.getresponse().read().decode()
    return text.split("\nraft_commands_pending ")[1].split()[0] != "0"

pending()
client.connect()
for pid in followers:
    os.kill(pid, signal.SIGSTOP)
client.request("PUT", "/topic", '{"topic": "open"}')
try:
    while not pending():
        if select.select([client.sock], [], [], 0)[0]:
            sys.exit(3)
    os.kill(leader, signal.SIGTERM)
    answer = client.getresponse()
    print(answer.read().decode(), answer.headers["X-Raft-Reason"])
finally:
    for pid in followers:
        os.kill(pid, signal.SIGCONT)
PYTHON
}

@test "a leader that is stopped first answers the waiting requests" {
  cluster_up 3 --timing wan --app queue
  local leads node pids
  status=3
  while [[ $status == 3 ]]; do
    raftctl wait converged
    leads=$(leader)
    pids=("$(node_pid "$leads")")
    for node in $(followers); do pids+=("$(node_pid "$node")"); done
    run stop_with_open_request "$(url "$leads" | sed 's/.*://')" "${pids[@]}"
  done
  assert_success
  assert_regex "$output" '^\{"success": false\} outcome unknown: '
}

@test "followers name the address of a leader that was added later, and of its successor" {
  cluster_up 3 --timing wan --app kv
  local node at
  raftctl member add
  raftctl transfer n4
  raftctl wait leader=n4 converged
  at=$(url n4)
  for node in n1 n2 n3; do
    run -0 rest PUT "$(url "$node")/kv/a" one
    assert_equal "$(header Location)" "$at/kv/a?redirected=1"
    assert_equal "$(header X-Raft-Leader)" "$at"
  done
  kill_leader
  raftctl wait converged
  at=$(url "$(leader)")
  for node in $(followers); do
    run -0 rest GET "$(url "$node")/status"
    assert_output --partial "\"leader_http\":\"$at\""
  done
}

@test "followers name the address of the leader over IPv6 too" {
  grep -qs '^0*1 ' /proc/net/if_inet6 || skip "no IPv6 here"
  cluster_home
  printf '%s\n' 'name: six' 'nodes:' '  - {host: "::1"}' '  - {host: "::1"}' > "$RAFTCTL_HOME/six.yaml"
  cluster_up -f "$RAFTCTL_HOME/six.yaml" --timing wan
  raftctl wait converged
  local at follows
  at=$(url "$(leader)")
  follows=$(url "$(followers)")
  assert_regex "$at" '^http://\[::1\]:[0-9]+$'
  run -0 rest PUT "$follows/kv/a" one
  assert_equal "$(header Location)" "$at/kv/a?redirected=1"
  expect 204 "" PUT "$(header Location)" one
}

@test "a node without a majority shows its own copy of the queues" {
  cluster_up 3 --timing wan --app queue
  local at node
  at=$(url "$(leader)")
  expect 200 "$YES" PUT "$at/topic" '{"topic": "t"}'
  expect 200 "$YES" PUT "$at/message" '{"topic": "t", "message": "m"}'
  raftctl wait converged
  kill_leader
  raftctl kill leader
  node=$(raftctl status --json |
    json "['nodes'] and [node['id'] for node in value['nodes'] if node['process'] == 'up'][0]")
  expect 200 '{"topics": {"t": ["m"]}}' GET "$(url "$node")/force-view-state-machine"
}

@test "without a majority a leader answers in time that the outcome is unknown" {
  cluster_up 3 --timing wan --app queue
  local at led
  led=$(leader)
  at=$(url "$led")
  expect 200 "$YES" PUT "$at/topic" '{"topic": "before"}'
  raftctl pause followers
  expect 503 "$NO" PUT "$at/topic" '{"topic": "during"}'
  assert_regex "$(header X-Raft-Reason)" '^(outcome unknown: |there is no leader)' # it may have stepped down already
  expect 503 "$NO" GET "$at/topic"
  raftctl wait not state "$led=leader"
  expect 503 "$NO" GET "$at/topic" # it has stepped down
  raftctl resume all
  raftctl wait converged
  at=$(url "$(leader)")
  expect 200 "$YES" PUT "$at/topic" '{"topic": "after"}'
  run -0 rest GET "$at/topic"
  assert_regex "$output" '^200 \{"success": true, "topics": \["before", ("during", )?"after"\]\}$'
}

@test "a command without an answer in time runs once when the majority is back" {
  cluster_up 3 --timing wan --app queue
  local at name=(-H "X-Raft-Client: 0123456789abcdef0123456789abcdef" -H "X-Raft-Seq: 1")
  at=$(url "$(leader)")
  expect 200 "$YES" PUT "$at/topic" '{"topic": "before"}'
  raftctl pause followers
  run curl -s -m 0.1 -X PUT -d '{"topic": "left alone"}' "$at/topic"
  # On a busy machine the leader may have stepped down by now, and says so.
  run -0 curl -si "${name[@]}" -X PUT -d '{"topic": "during"}' "$at/topic"
  assert_regex "$output" 'X-Raft-Reason: (outcome unknown: |there is no leader)'
  run -0 curl -si "${name[@]}" -X PUT -d '{"topic": "during"}' "$at/topic"
  assert_regex "$output" 'X-Raft-Reason: (busy|there is no leader)'
  expect 503 "$NO" GET "$at/topic" # leader still or not
  raftctl resume all
  raftctl wait converged
  at=$(url "$(leader)")
  run -0 curl -s "${name[@]}" -X PUT -d '{"topic": "during"}' "$at/topic"
  assert_output "$YES"
  run -0 rest GET "$at/topic"
  assert_regex "$output" '"before", ("left alone", )?"during"'
}

@test "a web site whose name leads to this machine cannot take a message" {
  cluster_up 1 --app queue
  local at
  at=$(url n1)
  expect 200 "$YES" PUT "$at/topic" '{"topic": "t"}'
  expect 200 "$YES" PUT "$at/message" '{"topic": "t", "message": "m"}'
  run -0 rest GET "http://evil.example:${at##*:}/message/t" "" --resolve "evil.example:${at##*:}:127.0.0.1"
  assert_output "403 $NO"
  assert_regex "$(header X-Raft-Reason)" 'use localhost or 127.0.0.1$'
  expect 200 '{"success": true, "message": "m"}' GET "http://localhost:${at##*:}/message/t"
}

@test "a redirect leads to the same key, also if it has dots or a backslash" {
  calm_up 3 kv
  local at follows
  at=$(url "$(leader)")
  follows=$(url "$(followers | tr ' ' '\n' | head -n 1)")
  while read -r sent location key; do
    run -0 rest PUT "$follows" one --request-target "/kv/$sent"
    assert_equal "$(header Location)" "$at/kv/$location?redirected=1"
    expect 204 "" PUT "$(header Location)" "$sent"
    assert_equal "$(raftctl get "$key")" "$sent"
  done << 'PATHS'
a/../b a%2F..%2Fb a/../b
../members ..%2Fmembers ../members
c/%2e c%2F. c/.
a\b%25 a%5Cb%25 a\b%
a/b.c+d a/b.c+d a/b.c+d
PATHS
  run -1 raftctl get b
  run -0 rest PUT "$follows" one --request-target /kv/..
  assert_equal "$(header Location)" "$at/kv/%2E%2E?redirected=1"
}

@test "a follower redirects an update once, and answers a read" {
  calm_up 3 kv
  local at follows
  at=$(url "$(leader)")
  follows=$(url "$(followers | tr ' ' '\n' | head -n 1)")
  run -0 rest PUT "$follows/kv/a?x=y" one
  assert_output --partial '307 {"error":"not the leader"}'
  assert_equal "$(header Location)" "$at/kv/a?x=y&redirected=1"
  run -0 rest PUT "$follows/kv/a?redirected=1" one
  assert_output --partial '503 {"error":"not the leader"}'
  run -0 rest PUT "$follows/kv/redirected=1?x=redirected=1" one
  assert_output --partial '307 {"error":"not the leader"}'
  run -0 rest PUT "$follows" one --request-target "http://h/kv/a#b"
  assert_output --partial '307 {"error":"not the leader"}'
  assert_equal "$(header Location)" "$at/kv/a?redirected=1"
  run -0 curl -s -L -o "$RAFTCTL_HOME/body" -w '%{http_code}' -X PUT --data-binary one "$follows/kv/a"
  assert_output 204
  expect 200 one GET "$follows/kv/a"
  assert_equal "$(raftctl get a)" one
  raftctl put b two
  expect 200 two GET "$at/kv/b"
  expect 204 "" DELETE "$at/kv/b"
  expect 404 '{"error":"there is no such key"}' GET "$follows/kv/b"
}

@test "a path with a line end is refused" {
  calm_up 3 kv
  local follows
  follows=$(followers | tr ' ' '\n' | head -n 1)
  run -0 rest PUT "$(url "$follows")" one --request-target $'/kv/a\rX:y'
  assert_output --partial '400 {"error":"this is not an HTTP/1.1 request'
  expect 200 '{"healthy":true}' GET "$(url "$follows")/health"
}

@test "the bank over REST" {
  calm_up 3 bank
  local follows
  follows=$(url "$(followers | tr ' ' '\n' | head -n 1)")
  run -0 curl -s -L -X POST -d '{"amount": 10}' "$follows/bank/credit"
  assert_output '{"balance":10,"text":"Successfully credited 10 to your account"}'
  run -0 curl -s -L -X POST -d '{"amount": 11}' "$follows/bank/debit"
  assert_output '{"balance":10,"error":"Insufficient account balance"}'
  run -0 rest GET "$follows/bank"
  assert_output '200 {"balance":10,"text":"Your current account balance is: 10"}'
}

@test "a put with a used name is refused, also after a restart and a snapshot" {
  cluster_up 1
  put_named() { curl -si -H "X-Raft-Client: 0123456789abcdef0123456789abcdef" -H "X-Raft-Seq: 1" -X PUT -d "$1" "$(url n1)/kv/a"; }
  until [[ $(put_named one) == "HTTP/1.1 204"* ]]; do poll_pause; done
  run -0 put_named two
  assert_output --regexp "^HTTP/1.1 409.*X-Raft-Warning: different: "
  for snapshot in false true; do
    if $snapshot; then raftctl snapshot n1 --keep 0; fi
    restart_alone
    until run put_named two && [[ $output != "HTTP/1.1 503"* ]]; do poll_pause; done
    assert_output --regexp "^HTTP/1.1 409.*X-Raft-Warning: different: "
    run -0 put_named one
    assert_output --regexp "^HTTP/1.1 204"
    refute_output --partial X-Raft-Warning
  done
}

# named CLIENT METHOD PATH [BODY]: sends command 1 of this client to n1 until it has an outcome.
named() {
  local answer
  until answer=$(rest "$2" "$(url n1)$3" "${4:-}" -H "X-Raft-Client: $(printf %032d "$1")" -H "X-Raft-Seq: 1") &&
    [[ $answer != 503* ]]; do poll_pause; done
  echo "$answer"
}

restart_alone() {
  raftctl restart n1
  raftctl wait leader
}

@test "the bank describes a used name only with the command that ran" {
  local first='200 {"balance":10,"text":"Successfully credited 10 to your account"}'
  cluster_up 1 --app bank
  assert_equal "$(named 1 POST /bank/credit '{"amount": 10}')" "$first"
  restart_alone
  assert_regex "$(named 1 POST /bank/debit '{"amount": 500}')" '^409 .*X-Raft-Seq'
  assert_equal "$(named 1 POST /bank/credit '{"amount": 10}')" "$first"
  assert_equal "$(header X-Raft-Warning)" ""
  raftctl snapshot n1 --keep 0
  restart_alone
  assert_regex "$(named 1 POST /bank/debit '{"amount": 500}')" '^409 .*X-Raft-Seq'
  assert_equal "$(named 1 POST /bank/credit '{"amount": 10}')" "$first"
}

@test "a used name gets the message that was taken, also after a snapshot" {
  cluster_up 1 --app queue
  named 1 PUT /topic '{"topic": "t"}'
  named 2 PUT /message '{"topic": "t", "message": "one"}'
  named 3 GET /message/t
  raftctl snapshot n1 --keep 0
  restart_alone
  run -0 named 3 POST /message/t
  assert_output '200 {"success": true, "message": "one"}'
  run -0 named 3 PUT /topic '{"topic": "u"}'
  assert_output '409 {"success": false}'
}

@test "a dequeue returns a message that is not UTF-8 in base64" {
  cluster_up 1 --app queue
  raftctl queue create t
  printf 'caf\xe9' | raftctl queue put t -
  printf 'a\0b' | raftctl queue put t -
  run -0 named 1 POST /message/t
  assert_output "200 {\"success\": true, \"message_base64\": \"$(printf 'caf\xe9' | base64)\"}"
  run -0 named 2 POST /message/t
  assert_output '200 {"success": true, "message": "a\u0000b"}'
}

@test "a restarted node listens on its old port" {
  cluster_up 1 --app queue
  local at round
  at=$(url n1)
  for round in 1 2 3; do
    expect 200 "$YES" PUT "$at/topic" "{\"topic\": \"$round\"}"
    raftctl restart n1
    raftctl wait leader
    assert_equal "$(url n1)" "$at"
  done
  expect 200 '{"success": true, "topics": ["1", "2", "3"]}' GET "$at/topic"
}

@test "no path leads to the protocol between the nodes" {
  cluster_up 1
  local at path
  at=$(url "$(leader)")
  for path in / /rpc /rpc/1 /raft /append /vote /inspect /campaign; do
    expect 404 '{"error":"there is nothing at this path"}' GET "$at$path"
    expect 404 '{"error":"there is nothing at this path"}' POST "$at$path" '{}'
  done
}

@test "with few descriptors the oldest silent connections are closed, and new clients are served" {
  cluster_home
  (ulimit -n 120 && cluster_up 1 --app queue)
  local at
  at=$(url n1)
  python3 - "$at" << 'PYTHON'
import socket, sys
host, port = sys.argv[1][len("http://"):].split(":")
crowd = [socket.create_connection((host, int(port))) for i in range(300)]
crowd[-1].sendall(b"GET /status HTTP/1.1\r\nHost: x\r\n\r\n")
assert crowd[-1].recv(12) == b"HTTP/1.1 200"
assert crowd[0].recv(1) == b""
PYTHON
  play_queue "$at"
}

@test "a leader without a free descriptor keeps leading, stays idle, and accepts clients later" {
  cluster_up 3 --timing wan --app queue
  local at leads term
  leads=$(leader)
  at=$(url "$leads")
  term=$(raftctl status --json | json "['term']")
  python3 - "$at" "$(node_pid "$leads")" << 'PYTHON'
import os, resource, socket, sys
host, port = sys.argv[1][len("http://"):].split(":")
pid = int(sys.argv[2])
NOFILE = resource.RLIMIT_NOFILE

def ask(one):
    one.sendall(b"GET /status HTTP/1.1\r\nHost: x\r\n\r\n")
    assert one.recv(12) == b"HTTP/1.1 200"

def sleeps():
    with open("/proc/%d/stat" % pid) as stat:
        return stat.read().rsplit(")", 1)[1].split()[0] == "S"

limits = resource.prlimit(pid, NOFILE)
used = max(int(fd) for fd in os.listdir("/proc/%d/fd" % pid)) + 1
resource.prlimit(pid, NOFILE, (used + 2, limits[1]))
crowd = [socket.create_connection((host, int(port))) for i in range(30)]
ask(crowd[0])  # among the first, which found room
# It does not try again and again. It may have to wait for a processor before it can go to sleep.
assert any(sum(sleeps() for i in range(1000)) > 100 for attempt in range(500))
resource.prlimit(pid, NOFILE, limits)
ask(crowd[29])
PYTHON
  play_queue "$at"
  assert_equal "$(raftctl status --json | json "['term']")" "$term"
}

@test "2,000 slow or silent clients do not delay the heartbeats of a leader" {
  cluster_up 3 --timing wan --app queue
  local at term
  at=$(url "$(leader)")
  term=$(raftctl status --json | json "['term']")
  python3 - "$at" << 'PYTHON'
import json, socket, sys, urllib.request
host, port = sys.argv[1][len("http://"):].split(":")
crowd = []
for i in range(2000):
    one = socket.create_connection((host, int(port)))
    if i % 2 == 0:
        one.sendall(b"PUT /topic HTTP/1.1\r\nContent-Length: 100\r\n")
    crowd.append(one)

def get(path):
    return urllib.request.urlopen(sys.argv[1] + path).read().decode()

def put(path, body):
    request = urllib.request.Request(sys.argv[1] + path, json.dumps(body).encode(), method="PUT")
    assert urllib.request.urlopen(request).read() == b'{"success": true}'

def count():
    return int(get("/metrics").split("\nraft_http_connections ")[1].split()[0])

assert any(count() > 2000 for i in range(1000))  # the kernel connects before the node accepts
put("/topic", {"topic": "t"})
for i in range(200):
    put("/message", {"topic": "t", "message": "x" * 10000})
    for one in crowd[2 * i::400]:
        try:
            one.sendall(b"X-Slow: y\r\n")
        except OSError:
            pass  # it took too long, and was told so
assert len(json.loads(get("/force-view-state-machine"))["topics"]["t"]) == 200
PYTHON
  assert_equal "$(raftctl status --json | json "['term']")" "$term"
}

@test "rest: members are listed, and changed only where raftctl does not run the cluster" {
  cluster_up 1 --timing wan
  at=$(url n1)
  run -0 rest GET "$at/members"
  assert_output --regexp '^200 .*"members":.*"id": ?"n1", ?"as": ?"voter"'
  run -0 rest PUT "$at/members" '{"members": [{"id": 2, "as": "joining"}]}'
  assert_output --regexp '^409 .*use raftctl member'
  run -0 rest GET "$at/members" '' -H "X-Raft-Cluster: $(json '["cluster"]' < "$RAFTCTL_HOME/data/default/cluster.json")"
  assert_output --regexp '^200 '
  run -0 rest GET "$at/members" '' -H "X-Raft-Cluster: 00"
  assert_output --regexp '^421 .*another cluster'
}
