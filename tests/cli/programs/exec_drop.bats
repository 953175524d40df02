#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# exec --drop, and the last bytes of a client on a delayed link. `bin/soak drops` compares --drop with a real network.
# bats file_tags=programs
load ../cli.bash

setup() { require_pidfd_getfd && cluster_home && cd "$BATS_TEST_TMPDIR" || return; }
teardown() { cluster_down; }

# client [--drop]: runs the Python code on stdin as the client app, with the functions below.
client() {
  raftctl exec "${@:1:1}" app -- python3 -c '
import errno, os, select, socket, subprocess, sys, time
from socket import IPPROTO_TCP, SOL_SOCKET

def raftctl(line):
    return subprocess.run([os.environ["RAFTCTL_BIN"], *line.split()], check=True, capture_output=True, text=True).stdout
port = int(raftctl("port n1").split(":")[1])

def connect(host="127.0.0.1"):
    return socket.create_connection((host, port))

def begin_connect():
    line = socket.socket()
    line.setblocking(False)
    assert line.connect_ex(("127.0.0.1", port)) == errno.EINPROGRESS
    return line

def keep_alive(line):
    line.setsockopt(SOL_SOCKET, socket.SO_KEEPALIVE, 1)
    for option in socket.TCP_KEEPIDLE, socket.TCP_KEEPINTVL, socket.TCP_KEEPCNT:
        line.setsockopt(IPPROTO_TCP, option, 1)
    return line

def put(line, key):
    line.sendall(f"PUT /kv/{key} HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1\r\n\r\n1".encode())
    return line

def is_silent(line, events=select.POLLIN):
    waiting = select.poll()
    waiting.register(line, events)
    return not waiting.poll(300)

def receive(line):
    try:
        return line.recv(4).decode()
    except OSError as error:
        return errno.errorcode[error.errno]

exec(sys.stdin.read())'
}

@test "with --drop a cut lets keepalive, the user timeout and the timeout of connect fire" {
  cluster_up 1
  run -0 client --drop << 'END'
idle, sending = connect(), connect()
mapped = connect("::ffff:127.0.0.1" if os.path.exists("/proc/net/tcp6") else "127.0.0.1")
sending.setsockopt(IPPROTO_TCP, socket.TCP_USER_TIMEOUT, 300)
raftctl("partition isolate app")
put(sending, "k")
keep_alive(idle), keep_alive(mapped)
print(is_silent(begin_connect(), select.POLLOUT), receive(sending), receive(idle), receive(mapped))
END
  assert_output 'True ETIMEDOUT ETIMEDOUT ETIMEDOUT'
  run -1 raftctl get k
}

@test "with --drop a request and a connect go on after heal, and heal --reset breaks the connection" {
  cluster_up 1
  run -0 client --drop << 'END'
for heal in "heal", "heal --reset":
    line = connect()
    raftctl("partition isolate app")
    put(line, "k")
    late = begin_connect()
    assert is_silent(line)
    raftctl(heal)
    late.setblocking(True)
    print(receive(line), receive(put(late, "k")))
END
  assert_output $'HTTP HTTP\nECONNRESET HTTP'
}

@test "with --drop a one-way cut delivers the request on an open connection, and not its reply" {
  cluster_up 1
  run -0 client --drop << 'END'
line = connect()
raftctl("partition one-way n1:app")
put(line, "colour")
while "colour" not in raftctl("log n1"):
    time.sleep(0.05)
print(is_silent(line), is_silent(begin_connect(), select.POLLOUT))
raftctl("heal")
print(receive(line))
END
  assert_output $'True True\nHTTP'
}

@test "with --drop a node without power is silent, and has forgotten its connections when it starts" {
  require_processor
  cluster_up 1 --disk-faults
  run -0 client --drop << 'END'
idle, probing = connect(), connect()
raftctl("kill --power n1")
print(receive(keep_alive(probing)), is_silent(begin_connect(), select.POLLOUT))
raftctl("start n1")
print(is_silent(idle), receive(put(idle, "k")))
END
  assert_output $'ETIMEDOUT True\nTrue ECONNRESET'
}

@test "with --drop a connect that is given up leaves no descriptor in exec" {
  cluster_up 1
  run -0 client --drop << 'END'
relay = open(f"/proc/{os.getppid()}/stat").read().split()[3]
raftctl("partition isolate app")
lines = [begin_connect() for _ in range(50)]
assert len(os.listdir(f"/proc/{relay}/fd")) > 100
lines.clear()
while len(os.listdir(f"/proc/{relay}/fd")) > 50:
    time.sleep(0.05)
END
}

@test "exec waits for the delayed request of a client that has ended" {
  cluster_up 1
  raftctl exec app -- true
  raftctl link app delay=2500ms
  run -0 client <<< 'put(connect(), "k")'
  refute_output --partial 'is lost'
  until raftctl get k; do poll_pause; done
}

@test "exec says that it waits for delayed bytes, SIGINT and SIGTERM end the wait, and a cut has none" {
  cluster_up 1
  raftctl exec app -- true
  raftctl link app delay=60s
  for signal in INT TERM; do
    "$RAFTCTL_BIN" exec app -- bash -c "echo x > /dev/tcp/$(raftctl port | tr : /); exit 7" 2> "$signal" 3>&- &
    until grep -qs waiting "$signal"; do poll_pause; done
    kill "-$signal" $!
    code=0
    wait $! || code=$?
    assert_equal "$code" 7
    assert grep -qx 'app has exited; waiting up to 182 s for its delayed data to arrive' "$signal"
    assert grep -q 'warning: the last data that app sent was not delivered and is lost' "$signal"
  done
  run -0 client <<< 'line = connect(); raftctl("partition isolate app"); put(line, "k")'
  assert_output ''
}
