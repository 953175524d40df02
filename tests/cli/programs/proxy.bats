#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# Named clients that connect through raftctl proxy, and the warnings about faults that miss a client.
# bats file_tags=programs,needs:etcd,needs:pytest
load ../cli.bash
load ../calm.bash

setup() {
  cluster_home && cd "$BATS_TEST_TMPDIR" || return
  export no_proxy='*' NO_PROXY='*'
  testing=$CHECKOUT/clusters/testing
  confined=$CHECKOUT/tests/soak/systems/confined
  proxies=()
}

teardown() {
  local pid
  for pid in "${proxies[@]}"; do end_started "$pid"; done
  cluster_down
}

# start_proxy ARGUMENT..: starts a proxy with the restrictions of a container. Sets proxy and the array addresses.
start_proxy() {
  rm -f ready && mkfifo ready
  "$confined" "$RAFTCTL_BIN" proxy "$@" > ready 2> said 3>&- &
  proxy=$!
  proxies+=("$proxy")
  IFS=, read -ra addresses < ready
}

# ask INDEX CURL_OPTION..: sends a request to one of the addresses.
ask() { curl -s -o /dev/null "${@:2}" "http://${addresses[$1]}/health"; }

# Depending on when the reset arrives, curl fails to connect, to send or to receive.
assert_reset() { assert_regex "$status" '^(7|55|56)$'; }

@test "curl sees a cut, a lost reply and a delay through the proxy" {
  calm_up 2
  start_proxy app leader
  assert grep -q 'followers redirect.*raftctl exec app' said
  url=http://${addresses[0]}/kv/k
  until curl -sf -X PUT -d first "$url"; do poll_pause; done

  raftctl partition isolate app
  run -28 curl -s -m 0.5 -X PUT -d cut "$url"
  assert_equal "$(raftctl get k)" first

  raftctl partition one-way leader:app
  curl -s -X PUT -d lost "$url-2" 3>&- &
  until [[ $(raftctl get k-2) == lost ]]; do poll_pause; done
  raftctl heal --reset
  code=0
  wait $! || code=$?
  assert_equal "$code" 56

  raftctl link app delay=150ms
  run -0 ask 0 -w '%{time_total}'
  assert awk "BEGIN { exit $output < 0.3 }"
}

@test "a client that has only finished sending gets its response after the cut" {
  cluster_up 1
  start_proxy app
  raftctl partition isolate app --for 500ms
  run -0 python3 -c '
import socket, sys
client = socket.create_connection(sys.argv[1].split(":"))
client.sendall(b"GET /health HTTP/1.1\r\nHost: localhost\r\n\r\n")
client.shutdown(socket.SHUT_WR)
print(client.recv(8).decode())' "${addresses[0]}"
  assert_output HTTP/1.1
}

@test "the proxy resets connections while a node is down, keeps its addresses, and exits with the cluster" {
  cluster_up 2
  start_proxy app
  assert_equal "${#addresses[@]}" 2
  raftctl kill n2
  run ask 1
  assert_reset
  ask 0
  raftctl start n2
  ask 1
  raftctl down
  wait "$proxy"
  run -3 raftctl proxy app
}

@test "a redirect through the proxy causes a note, which a test shows without failing" {
  calm_up 2
  start_proxy app followers
  until [[ $(curl -s -o /dev/null -w '%{http_code}' -X PUT -d v "http://${addresses[0]}/kv/k") == 307 ]]; do poll_pause; done
  assert grep -q 'note: app: n. has redirected the client' said
  assert grep -q '^note .*redirected' "$RAFTCTL_TEST_WARNINGS.ledger"
  assert [ ! -e "$RAFTCTL_TEST_WARNINGS" ]
}

@test "the proxy refuses another user" {
  require_root
  cluster_up 1
  start_proxy app
  run setpriv --reuid=65534 --regid=65534 --clear-groups curl -s -X PUT -d v "http://${addresses[0]}/kv/k"
  assert_reset
  assert grep -q 'refused a connection from user 65534' said
  run -1 raftctl get k
}

# send_and_close TEXT: the proxy is stopped meanwhile, so it finds a socket that is already closed.
send_and_close() {
  kill -STOP "$proxy"
  until [[ $(ps -o state= -p "$proxy") == T ]]; do poll_pause; done
  printf '%b' "$1" > "/dev/tcp/127.0.0.1/${addresses[0]##*:}"
  kill -CONT "$proxy"
}

@test "a client that sends and closes reaches a socket server, but not a built-in node" {
  cat > server.py << 'END'
import socket, sys
listener = socket.create_server(("127.0.0.1", int(sys.argv[1])))
while True:
    with listener.accept()[0] as client, open(sys.argv[2], "ab") as file:
        file.write(client.makefile("rb").read())
END
  cluster_up 1 -c server -- python3 server.py '{port}' "$PWD/received"
  start_proxy -c server app
  send_and_close 'hello\n'
  until grep -qs hello received || grep refused said; do poll_pause; done
  assert_equal "$(< received)" hello

  cluster_up 1
  start_proxy app
  send_and_close 'PUT /kv/k HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1\r\n\r\nv'
  until grep -q 'whose user is unknown' said; do poll_pause; done
  run -1 raftctl get k
}

@test "kill -9 of the proxy leaves nothing behind, and SIGTERM is a normal exit" {
  cluster_up 1
  before=$(cluster_processes && find "$RAFTCTL_HOME/run")
  start_proxy app
  slay "$proxy"
  run -7 ask 0
  assert_equal "$(cluster_processes && find "$RAFTCTL_HOME/run")" "$before"
  start_proxy app
  ask 0
  kill "$proxy"
  wait "$proxy"
}

@test "proxy rejects an invalid name, target or format" {
  cluster_up 1
  run -2 raftctl proxy n1
  run -4 raftctl proxy app n2
  run -1 raftctl proxy app --format '{port2}'
  run -2 raftctl proxy app --format '{host}'
  assert_output --partial 'contains no port to forward'
}

@test "status shows the nodes that any process of a client has connected to" {
  cluster_up 3
  for node in n3 n1; do
    start_proxy app "$node"
    ask 0
  done
  start_proxy idle
  run raftctl status
  assert_line 'connections so far: app to n1, n3; idle to no node'
  assert_equal "$(raftctl status --json | json '["clients"][0]["connected_to"]')" "['n1', 'n3']"
}

@test "a fault on a link that the client does not use causes a warning, however it ends" {
  calm_up 3
  start_proxy app
  ask 0
  missed='had no effect on client app, which used n1 but not n3'

  raftctl partition cut app-n3
  run -0 raftctl partition cut app-n3
  assert_output --partial "warning: f1 $missed"
  run -0 raftctl heal
  assert_output --partial "warning: f2 $missed"

  raftctl link app-n3 delay=1ms --for 1ms
  raftctl wait event "f3 $missed" --after 0
  run -0 raftctl link app-n3 delay=1ms
  assert_output --partial "warning: f3 $missed"

  raftctl member remove n3
  raftctl wait event "f4 $missed" --after 0

  raftctl partition cut app-n2
  run -0 raftctl down
  assert_output --partial 'warning: f5 had no effect'
}

@test "a fault misses a client that has moved to another node, but not one whose side it cuts off" {
  calm_up 2
  start_proxy app n2
  ask 0
  slay "$proxy"
  start_proxy app n1
  raftctl partition cut app-n2
  ask 0
  run -0 raftctl heal
  assert_output --partial 'which used n1 but not n2'

  raftctl partition app,n1 n2
  ask 0
  run -0 raftctl heal
  refute_output --regexp 'warning|note:'
}

@test "a client that bypasses its proxy after a first request gets a remark, which fails no test" {
  cluster_up 1
  start_proxy app
  ask 0
  slay "$proxy" # It may not have seen the end of that connection yet.
  raftctl partition isolate app
  curl -s "$(raftctl port)/health"
  run -0 raftctl heal
  assert_output --regexp 'app did not use its proxy during f1.*discovery.*raftctl test'
  assert grep -q '^note .*did not use its proxy' "$RAFTCTL_TEST_WARNINGS.ledger"
  assert [ ! -e "$RAFTCTL_TEST_WARNINGS" ]

  start_proxy app
  raftctl link app delay=1ms
  ask 0
  run -0 raftctl heal
  refute_output --regexp 'warning|note:'
}

@test "cluster_proxy ends with its test, and cluster_down fails a test whose fault missed the client" {
  sed 's/^test/@test/' > inner.bats << END
load $testing/load.bash
setup() { cluster_up 2 && address=\$(cluster_proxy app n1); }
teardown() { cluster_down; }
test "hit" { raftctl link app-n1 delay=1ms; curl -s "\$address/health"; }
test "missed" { raftctl link app-n2 delay=1ms; curl -s "\$address/health"; }
test "invalid" { raftctl allow warning; run cluster_proxy app n3; [[ \$status == 4 && \$output == *n3* ]]; }
END
  run -1 env -u RAFTCTL_HOME -u BATS_TEST_NAME -u BATS_NO_PARALLELIZE_WITHIN_FILE RAFTCTL_TEST_ARTIFACTS="$PWD/failures" \
    "$BATS_ROOT/bin/bats" --tap inner.bats 3>&-
  assert_line 'ok 1 hit'
  assert_line 'not ok 2 missed'
  assert_line --partial 'f1 had no effect on client app'
  assert_line 'ok 3 invalid'
}

@test "a client of etcd inside pytest sees a cut, a lost reply and a delay, even in a container" {
  cp "$testing/raftctl_pytest.py" conftest.py
  cp "$CHECKOUT/tests/programs/servers/proxied.py" test_proxied.py
  RAFTCTL_TEST_ARTIFACTS=$PWD/failures run -1 "$confined" /usr/bin/python3 -m pytest -q -p no:cacheprovider --basetemp "$PWD/pytest" 3>&-
  assert_line --regexp '^3 passed, .*1 error in'
  assert_line --regexp '^ERROR .*test_strict_mode_rejects_a_missed_fault'
}
