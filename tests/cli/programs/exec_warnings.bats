#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# A fault that misses a client says so.
# bats file_tags=programs
load ../cli.bash

setup() { require_pidfd_getfd && cluster_home && cd "$BATS_TEST_TMPDIR" && cluster_up 2; }
teardown() { cluster_down; }

@test "a refused fault for clients says how to cut one off" {
  run -2 raftctl pause client
  assert_line '  To cut a client off, run it with raftctl exec NAME -- COMMAND.'
}

@test "a partition warns if it shows two clients apart" {
  for name in a b c; do raftctl exec "$name" -- curl -s --noproxy '*' "http://$(raftctl port n1)/health"; done
  for partition in 'a,n1 b,n2' 'isolate a,b'; do
    # shellcheck disable=SC2086 # several arguments
    run -0 raftctl partition $partition
    assert_line 'raftctl: partition: warning: the clients a, b can still reach each other, because faults affect only their connections to nodes'
    for name in a b; do raftctl exec "$name" -- true; done
  done
  for partition in 'a,b,n1 n2' 'isolate a'; do
    # shellcheck disable=SC2086 # several arguments
    run -0 raftctl partition $partition
    refute_output --partial warning
  done
}

@test "heal warns of a client that has never tried to connect to a node, or was not running" {
  for name in idle busy other; do raftctl exec "$name" -- true; done
  raftctl exec busy -- curl -s --noproxy '*' "http://$(raftctl port n1)/health"
  raftctl partition isolate idle
  raftctl partition --add isolate busy
  raftctl exec busy -- true
  run -0 raftctl heal busy
  refute_output --partial warning
  assert_output --partial 'client busy was not seen to use a node during f2'
  run -0 raftctl heal
  assert_line --partial 'warning: client idle has never tried to connect to a node, so the fault had no effect on it'
  refute_output --partial other

  raftctl partition isolate busy
  run -0 raftctl heal
  assert_line --partial 'warning: f3 had no effect on client busy, which was not running'
}

@test "exec warns if it kills what the command has left running" {
  # shellcheck disable=SC2016 # for the other shell
  run -3 raftctl exec app -- sh -c 'tail -f /dev/null & until grep -q tail /proc/$!/comm; do :; done; exit 3'
  assert_output 'raftctl: exec: warning: sh exited, so exec killed the processes that it left running: tail. Run daemons in the foreground'
  run -0 raftctl exec app -- sh -c 'for i in 1 2 3; do setsid tail -f /dev/null & done'
  assert_output --regexp 'left running: [a-z]+ and 2 more\.'
  run -0 raftctl exec app -- sh -c 'true & wait'
  assert_output ''
}

@test "heal warns of a client whose UDP traffic has passed the cut" {
  cat > echo.py << 'END'
import socket, sys
server = socket.socket(type=socket.SOCK_DGRAM)
server.bind(("127.0.0.1", int(sys.argv[1])))
while True:
    server.sendto(*server.recvfrom(9))
END
  printf '%s\n' "run: python3 $PWD/echo.py {port}" 'wire: bytes' 'udp: true' > udp.yaml
  export RAFTCTL_CLUSTER=udp
  raftctl up 1 -d -f udp.yaml
  raftctl exec app -- true
  raftctl partition isolate app
  run -0 raftctl exec app -- bash -c "{ printf x >&0 && head -c 1; } <> /dev/udp/$(raftctl port --format '{host}/{port}')"
  run -0 raftctl heal
  assert_line --partial 'warning: f1 did not affect the UDP traffic from client app to n1'
}

# A driver that connects during the fault waits in its handshake, so the test loses no reply.
@test "a one-way cut that can only have stopped a handshake gets a remark, which fails no test" {
  cat > client.py << 'END'
import os, socket, sys
address, sender, greeting = sys.argv[1].split(":"), sys.argv[2], sys.argv[3]
lines = {name: socket.create_connection(address) for name in ("used", "unused")}
lines["used"].sendall(b"GET /health HTTP/1.1\r\nHost: localhost\r\n\r\n")
assert lines["used"].recv(4096)
assert os.system('"$RAFTCTL_BIN" -q partition one-way all:app') == 0
lines["new"] = socket.create_connection(address)
lines[sender].sendall(greeting.encode() + b"\r\n")
END
  send_and_heal() { raftctl exec app -- python3 client.py "$(raftctl port n1)" "$@" && raftctl heal --reset; }

  run -0 send_and_heal new 'PRI * HTTP/2.0'
  assert_output --regexp 'app had not finished connecting when f1 .*handshake.*first request'
  assert grep -q '^note .*handshake' "$RAFTCTL_TEST_WARNINGS.ledger"
  assert [ ! -e "$RAFTCTL_TEST_WARNINGS" ]

  run -0 send_and_heal unused 'PRI * HTTP/2.0'
  assert_output --partial handshake
  run -0 send_and_heal used 'PRI * HTTP/2.0'
  refute_output --regexp 'handshake|no request'
  run -0 send_and_heal new 'GET /health HTTP/1.1'
  refute_output --regexp 'handshake|no request'
}

@test "a one-way cut that is healed before the client has sent anything gets a remark" {
  raftctl exec app -- bash -c ': < "/dev/tcp/$1"' - "$(raftctl port n1 | tr : /)"
  raftctl partition one-way app:all
  raftctl exec app -- true
  run -0 raftctl heal --reset
  refute_output --partial 'no request'

  raftctl partition one-way all:app
  raftctl exec app -- true
  run -0 raftctl heal --reset
  assert_output --partial 'no request of client app reached a node while f2 held back the replies'
  assert [ ! -e "$RAFTCTL_TEST_WARNINGS" ]
}
