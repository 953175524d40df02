#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# bats file_tags=cmd
load ../cli.bash

setup() { cluster_home; }
teardown() { cluster_down; }

@test "load writes entries at a rate, and says how it went" {
  cluster_up 3
  run -0 raftctl load --rate 200 --for 1200ms
  assert_line --index 0 --regexp '^[0-9]+/s  slowest [0-9.]+ ms  0 failed$'
  run -0 raftctl get load
  assert_output --regexp '^[0-9]+$'
  raftctl --json load --for 100ms | is_json_lines
}

@test "load works with each app" {
  for app in bank queue; do
    run -0 raftctl up 1 --app $app -d
    run -0 raftctl load --for 200ms
    assert_output --partial ' 0 failed'
    run -0 raftctl down --wipe --yes
  done
}

@test "load creates its topic also if the first write fails" {
  cluster_up 2 --app queue
  raftctl kill leader
  mkfifo "$CLUSTER_HOME/load"
  "$RAFTCTL_BIN" load > "$CLUSTER_HOME/load" 3>&- &
  load=$!
  exec 8< "$CLUSTER_HOME/load"
  read -r _ <&8
  raftctl start down 8<&-
  raftctl wait 'commit>=20'
  exec 8<&-
  wait "$load" || true # The closed pipe may end it by a signal.
  run -0 raftctl queue topics
  assert_output load
}

@test "load does not count a credit that the bank refuses" {
  cluster_up 1 --app bank
  raftctl bank credit 9223372036854775807
  run -6 raftctl load --for 50ms
}

@test "load ends when its output is closed" {
  cluster_up 1
  raftctl load | head -n 1
  for command in load check; do
    raftctl "$command" --for 0 2> "$RAFTCTL_HOME/errors" | true || true
    grep -q -- '--for 0 sets no time limit' "$RAFTCTL_HOME/errors"
  done
}

@test "load refuses a bad rate, and fails without a cluster or a leader" {
  run -2 raftctl load --rate 0
  run -2 raftctl load now
  run -4 raftctl load
  cluster_up 3
  run -0 raftctl kill n1,n2
  run -6 raftctl load --for 100ms
  assert_output --partial 'no write was acknowledged'
}

@test "load does not say that nothing was written if a write has no answer" {
  cluster_up 3
  must_put a 1 # Before the first commit, a client would only ask for the leader.
  raftctl freeze
  run -6 raftctl load --for 100ms
  assert_output --partial 'no write was acknowledged; 1 may have been applied'
}

# Takes messages of 40 kB as 120 clients. The cluster keeps 4 MiB of answers, and removes the sessions
# of the clients that were idle for the longest time.
write_as_many_clients() {
  python3 - "$(raftctl status leader -o http)" << 'EOF'
import http.client, json, sys
leader = http.client.HTTPConnection(sys.argv[1])
index = "0"
def ask(method, path, body=None, headers={}):
    global index
    answer = None
    while answer is None or answer.status == 503:  # no outcome within 800 ms
        leader.request(method, path, body and json.dumps(body), headers)
        answer = leader.getresponse()
        answer.read()
    assert answer.status == 200, (method, path, answer.status)
    index = answer.getheader("X-Raft-Index", index)
ask("PUT", "/topic", {"topic": "large"})
for client in range(1, 121):
    ask("PUT", "/message", {"topic": "large", "message": "x" * 40000})
    ask("GET", "/message/large", None,
        {"X-Raft-Client": f"{client:032x}", "X-Raft-Seq": "1", "X-Raft-Known": index})
EOF
}

@test "load goes on after it was stopped while many other clients wrote" {
  cluster_up 3 --app queue --timing wan # A slow write must not end the leader.
  mkfifo "$CLUSTER_HOME/load"
  "$RAFTCTL_BIN" load --rate 1 > "$CLUSTER_HOME/load" 3>&- &
  load=$!
  exec 8< "$CLUSTER_HOME/load"
  read -r _ <&8 # its next request is due in a second
  kill -STOP "$load"
  write_as_many_clients
  kill -CONT "$load"
  read -r line <&8
  kill "$load"
  exec 8<&-
  wait "$load" || true
  [[ $line == *" 0 failed" ]] || { echo "$line"; false; }
}

@test "load prints its sum after a signal, which still ends it" {
  cluster_up 1
  "$RAFTCTL_BIN" load > /dev/null 2> "$CLUSTER_HOME/sum" 3>&- &
  raftctl wait commit+5
  kill $!
  wait $! || code=$?
  assert_equal "$code" 143
  grep -E '[0-9]+ written in [0-9.]+ s, [0-9]+ failed.*; longest stall [0-9.]+ ms$' "$CLUSTER_HOME/sum"
}

@test "load warns if it misses its rate, goes on without nodes, and ends with down" {
  cluster_up 3 --timing wan
  raftctl link all delay=20ms
  "$RAFTCTL_BIN" load > /dev/null 2> "$CLUSTER_HOME/said" 3>&- &
  until grep -qsE 'warning: the rate is [0-9.]+/s, not 100/s' "$CLUSTER_HOME/said"; do kill -0 $! && poll_pause || return; done
  raftctl kill all
  raftctl assert not healthy
  kill -0 $!
  raftctl down
  wait $!
  grep -x 'cluster default is down' "$CLUSTER_HOME/said"
}

@test "load leaves a cut-off leader that does not step down" {
  raftctl up 3 -d -- python3 "$CHECKOUT/clusters/own/raft.py"
  mkfifo "$RAFTCTL_HOME/lines"
  raftctl --json load --for 60 > "$RAFTCTL_HOME/lines" 3>&- &
  local writer=$! line has_failed=false has_recovered=false
  {
    read -r line
    raftctl partition isolate leader
    while ! $has_recovered && read -r line; do
      if [[ $line != *'"failed":0,'* ]]; then
        has_failed=true
      elif $has_failed && [[ $line != *'"written":0,'* ]]; then
        has_recovered=true
      fi
    done
  } < "$RAFTCTL_HOME/lines"
  wait "$writer" || true # Its output is closed.
  assert $has_recovered
}
