#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
#
# A delayed link behaves like a real one. Load makes everything slower, so a stopwatch checks only lower limits. Other
# tests give a message a long delay, and let it arrive by healing the link or by speeding up the cluster's clock.
# bats file_tags=programs
load ../cli.bash

setup() {
  cluster_home
  cd "$RAFTCTL_HOME" || return
}
teardown() {
  end_started "${client-}"
  cluster_down
}

# strand_entry: lets $lead send an entry to $other that takes a minute, and sets $next to its index.
strand_entry() {
  must_put warm 1
  wait_for converged
  lead=$(leader)
  other=$(followers | head -n 1)
  next=$(($(raftctl status "$lead" -o commit) + 1))
  raftctl link "$lead:all" delay=60s
  "$RAFTCTL_BIN" put sent yes --at "$lead" --timeout 60 3>&- &
  client=$!
  raftctl wait "last $lead>=$next"
  end_started "$client"
  raftctl inspect "$lead" # The leader has finished the turn in which it sends the entry.
}

# outlives FAULT..: the entry arrives although the fault hits its sender.
outlives() {
  strand_entry
  raftctl "$@" "$lead"
  run -1 raftctl assert "last $other>=$next"
  raftctl heal
  raftctl inspect "$other" # It wakes up, and notices that the link is healed.
  raftctl wait "last $other>=$next"
}

@test "an entry on a delayed link outlives its sender, over UDP and TCP" {
  for way in 'udp kill' 'udp pause' 'tcp kill'; do
    raftctl up 3 -d --fresh --force --yes --timing 20s/100ms --timeout 120 --transport "${way% *}"
    outlives "${way#* }"
  done
}

@test "an entry on a delayed link outlives a power cut of its sender" {
  require_processor
  raftctl up 3 -d --timing 20s/100ms --timeout 120 --disk-faults
  outlives kill --power
}

# bats test_tags=needs:etcd
@test "an entry of etcd on a delayed link outlives its sender" {
  require_pidfd_getfd
  raftctl up 3 -d --like etcd --timing 20s/100ms --timeout 120
  outlives kill
}

@test "fast failover learns of a crash only after the link's delay" {
  raftctl up 3 -d --timing 4s --fast-failover
  wait_for converged
  raftctl link all delay=400ms
  lead=$(leader)
  began=${EPOCHREALTIME/[.,]/}
  seq=$(seq_of kill "$lead")
  raftctl wait 'event trace .*(early election|election timeout)' --after "$seq"
  assert [ $((${EPOCHREALTIME/[.,]/} - began)) -ge 400000 ]
}

# Starts two servers. When the file "go" appears, n1 writes to n2, which then creates the file "got". When "dial"
# appears, n1 connects again, and writes the seconds until the refusal to "refused".
start_servers() {
  cat > server.py << 'END'
import os, signal, socket, sys, time
me, own, peer = sys.argv[1], *((host, int(port)) for host, port in (a.split(":") for a in sys.argv[2:4]))
os.chdir(sys.argv[4])
def await_file(name):
    while not os.path.exists(name):
        time.sleep(0.02)
port = socket.create_server(own)
if me == "2":
    line = port.accept()[0]
    open("open", "w").close()
    if line.recv(99):
        open("got", "w").close()
else:
    while (line := socket.socket()).connect_ex(peer):
        time.sleep(0.05)
    await_file("go")
    line.send(b"hello")
    open("sent", "w").close()
    await_file("dial")
    began = time.monotonic()
    try:
        socket.create_connection(peer, timeout=60)
    except ConnectionRefusedError:
        with open("refused", "w") as out:
            print(time.monotonic() - began, file=out)
signal.pause()
END
  raftctl up 2 -d -- python3 "$PWD/server.py" '{id}' '{host}:{port}' '{peers}' "$PWD"
  await_file open
}

await_file() { until [[ -e $1 ]]; do poll_pause; done; }

@test "TCP data spends its delay while its receiver is paused" {
  start_servers
  raftctl link all delay=20s
  raftctl pause n2
  touch go
  await_file sent

  # Afterwards the clock is so slow that a second delay would never end.
  seq=$(seq_of link n2:n1 delay=1ms --for 21s)
  raftctl rate 16
  raftctl wait 'event fault .*ended by itself' --after "$seq"
  raftctl rate 0.001
  raftctl resume n2
  await_file got
}

@test "a server's connect is refused only after a round trip" {
  start_servers
  raftctl link all delay=200ms
  raftctl kill n2
  touch go dial
  until [[ -s refused ]]; do poll_pause; done
  assert awk "BEGIN { exit $(< refused) < 0.4 }"
}

@test "a server accepts only at the end of the handshake, and gets the request of a sender that has died" {
  cat > server.py << 'END'
import os, signal, socket, sys, time
me, own, peer = sys.argv[1], *((host, int(port)) for host, port in (a.split(":") for a in sys.argv[2:4]))
os.chdir(sys.argv[4])
port = socket.create_server(own)
open(f"listens{me}", "w").close()
if me == "2":
    line = port.accept()[0]
    open("accepted", "w").close()
    open(line.recv(3, socket.MSG_WAITALL), "w").close()
else:
    while not os.path.exists("go"):
        time.sleep(0.02)
    (line := socket.create_connection(peer)).send(b"got")
    open("sent", "w").close()
signal.pause()
END
  raftctl up 2 -d -- python3 "$PWD/server.py" '{id}' '{host}:{port}' '{peers}' "$PWD"
  await_file listens2
  raftctl link all delay=60s
  touch go
  await_file sent
  raftctl kill n1
  assert [ ! -e accepted ]
  raftctl heal
  await_file got
}

@test "a client pays a round trip for a new connection, and for a refusal" {
  cluster_up 1
  raftctl exec app -- true
  raftctl link app delay=150ms
  url=http://$(raftctl port)/health
  run -0 raftctl exec app -- curl -s --noproxy '*' -o /dev/null -w '%{time_total}' "$url"
  assert awk "BEGIN { exit $output < 0.6 }"

  raftctl kill n1
  run -7 --separate-stderr raftctl exec app -- curl -s --noproxy '*' -w '%{time_total}' "$url"
  assert awk "BEGIN { exit $output < 0.3 }"
}

@test "the delayed request of a paused client arrives during its pause" {
  cluster_up 1
  raftctl exec app -- true
  raftctl link app delay=500ms
  set -m # The kernel discards SIGTSTP in an orphaned process group.
  "$RAFTCTL_BIN" exec app -- python3 -c '
import signal, socket, sys
host, port = sys.argv[1].split(":")
line = socket.create_connection((host, int(port)))
line.send(b"PUT /kv/late HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1\r\n\r\n1")
open("sent", "w").close()
signal.pause()' "$(raftctl port)" 3>&- &
  client=$!
  set +m
  await_file sent
  kill -TSTP "$client"
  until raftctl get late; do poll_pause; done
  slay "$client"
}
