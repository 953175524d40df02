#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# The key of a cluster: who has it can command the nodes, others get no answer.
# bats file_tags=library,needs:ip
load ../cli.bash

setup() { cluster_up 3; key=$RAFTCTL_HOME/data/default/key; }
teardown() { cluster_down; }

counter() { raftctl inspect "$1" | awk -v name="$2" '$1 == name { print $2 }'; }

@test "key: only its user can read it, and no process shows it" {
  run -0 stat -c '%a %s %U' "$key"
  assert_output "600 32 $(id -un)"
  must_put colour blue
  run -0 python3 - "$key" "$RAFTCTL_HOME" << 'EOF'
import glob, sys
key = open(sys.argv[1], "rb").read()
shown = 0
for path in glob.glob("/proc/[0-9]*/cmdline") + glob.glob("/proc/[0-9]*/environ"):
    try:
        text = open(path, "rb").read()
    except OSError:
        continue
    shown += sys.argv[2].encode() in text
    assert key not in text and key.hex().encode() not in text.lower(), path
assert shown >= 4 # three nodes and the supervisor
EOF
}

@test "key: a datagram without it is counted, not answered and not logged" {
  run -0 python3 - "$RAFTCTL_HOME/data/default/cluster.json" "$(raftctl status n2 -o udp)" << 'EOF'
import json, socket, struct, sys
cluster = int(json.load(open(sys.argv[1]))["cluster"], 16)
host, port = sys.argv[2].split(":")
sender = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
for version in 1, 2, 3, 4, 131: # 131: with a seal of zeros
    head = struct.pack(">4sBBHQIIQQHHIQ", b"RFT1", version, 64, 0, cluster, 0, 2, 7, 7, 0, 1, 0, 0)
    sender.sendto(head + bytes(40 if version > 128 else 0), (host, int(port)))
sender.sendto(b"", (host, int(port)))
EOF
  for _ in {1..100}; do # until n2 has published the last one
    [[ $(counter n2 dropped.short) != 1 ]] || break
    must_put key value
  done
  assert_equal "$(counter n2 dropped.key)" 1
  assert_equal "$(counter n2 dropped.version)" 3
  assert_equal "$(counter n2 dropped.checksum)" 1
  run -0 raftctl events
  refute_output --partial dropped
}

@test "key: one that others may know is refused, and so is what is no key" {
  pids=$(raftctl status -o pid)
  chmod 644 "$key"
  run -126 raftctl put colour blue
  assert_output --partial "the key $key has mode 0644, so other users may have read it: chmod 600 it"
  run -1 raftctl restart n1
  assert_output --partial "nothing was stopped: the key $key has mode 0644"
  chmod 600 "$key"
  must_put colour blue
  cp -p "$key" "$key.copy"
  truncate -s 31 "$key"
  run -1 raftctl get colour
  assert_output --partial "the key $key has 31 bytes, expected 32 (or 64 for two keys): restore the previous file"
  assert_equal "$(raftctl status -o pid)" "$pids"
  mv "$key.copy" "$key"
  raftctl restart n1
  assert_equal "$(raftctl get colour)" blue
}

@test "key: a lost one is replaced when the cluster is started again" {
  must_put colour blue
  former=$(sha256sum < "$key")
  rm "$key"
  run -1 raftctl put colour red
  assert_output --partial "the key $key is missing: restore it, or generate a new one with raftctl -c default down, then up"
  slay "$(supervisor_pid)" # The next one can end the nodes without the key.
  raftctl down
  raftctl up -d
  assert_not_equal "$(sha256sum < "$key")" "$former"
  assert_equal "$(raftctl get colour)" blue
}

@test "key: nobody can read a value in the datagrams, over udp and tcp, and copies of them change nothing" {
  unshare -rn true || skip "no rights to make a network namespace"
  run -0 unshare -rn python3 - "$RAFTCTL_BIN" << 'EOF'
import re, socket, subprocess, sys, threading

SECRET = b"a value that is secret"
subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
sniffer = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(3))
sniffer.bind(("lo", 0))
packets = []

def listen():
    while True:
        packets.append(sniffer.recv(70000))

def replay(datagrams):
    """Sends copies of datagrams to their receivers, also without their seal."""
    sender = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    for datagram in datagrams:
        receiver, data = ("127.0.0.1", int.from_bytes(datagram[36:38], "big")), datagram[42:]
        assert data[4] >= 128
        sender.sendto(data, receiver)
        sender.sendto(data[:4] + bytes([data[4] - 128]) + data[5:-40], receiver)

threading.Thread(target=listen, daemon=True).start()
for transport in "udp", "tcp":
    def ask(*words):
        return subprocess.run([sys.argv[1], "-c", transport, *words], check=True, capture_output=True).stdout
    ask("up", "3", "-d", "--transport", transport)
    ask("put", "key", SECRET)
    assert SECRET in ask("get", "key")
    ask("wait", "converged")
    datagrams = [packet for packet in packets if b"RFT1" in packet]
    assert len(datagrams) > 20
    assert not any(SECRET in packet for packet in packets), transport
    http = re.search(r"^http +(\S+)", ask("inspect", "n1").decode(), re.M)[1]
    while not any(SECRET in packet for packet in packets):  # HTTP is not encrypted: the recorder works
        subprocess.run(["curl", "-sL", f"http://{http}/kv/key"], check=True, capture_output=True)  # 503 without a leader
    if transport == "udp":
        for reason in b"repeated", b"stale":  # the second time to nodes that do not know them
            ask("put", "key", "newer")
            replay(datagrams)
            while not re.search(rb"dropped\.key +[1-9](.|\n)*dropped\.%s +[1-9]" % reason, ask("inspect", "n1")):
                ask("put", "other", "value")
            assert ask("get", "key") == b"newer\n"
            ask("restart", "n1")
    ask("down")
    packets.clear()
EOF
}

@test "key: a cluster gets a new one while clients write, over udp and tcp" {
  run -0 "$CHECKOUT/tests/compat/new_key" "${RAFTCTL_BIN%/*}/raftnode"
  assert_line --regexp "^tcp: .* acknowledged writes, all there"
}

@test "key: a node warns if it listens beyond loopback without one" {
  unshare -rn true 2> /dev/null || skip "this user may not make network namespaces"
  cd "$BATS_TEST_TMPDIR"

  # start HOST OPTION..: runs a node in an empty network until it leads, and prints its log.
  start() {
    local node
    rm -rf shop n1
    echo "{name: shop, nodes: [{host: $1, port: 9100, http: none}]}" | raftctl -q export systemd -f - -o shop
    : > log
    unshare -rn sh -c 'ip link set lo up && exec "$@"' - "${RAFTCTL_BIN%/*}/raftnode" --spec shop/cluster.json --id 1 \
      --data n1 "${@:2}" >> log 2>&1 3>&- &
    node=$!
    until grep -q 'leads term' log; do
      kill -0 $node || break
      poll_pause
    done
    kill $node
    wait $node && cat log
  }

  run -0 start 0.0.0.0 --key none
  assert_output --partial "listens on 0.0.0.0, port 9100, without a key"
  run -0 start 0.0.0.0 --key shop/key
  refute_output --partial "without a key"
  run -0 start 127.0.0.1 --key none
  refute_output --partial "without a key"
}
