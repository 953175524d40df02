#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# Three nodes in network namespaces of their own, which are connected by real links with an MTU of 1500.
# bats file_tags=library,needs:ip
load ../cli.bash

setup() { cluster_home; }
teardown() { cluster_down; }

# make_links: a switch, and node I at 10.0.0.I behind the link nI.
make_links() {
  mount -t tmpfs tmpfs /run
  mkdir /run/netns
  ip link add switch type bridge
  ip addr add 10.0.0.100/24 dev switch
  ip link set switch up
  for i in 1 2 3; do
    ip netns add "n$i"
    ip link add "n$i" type veth peer name eth0 netns "n$i"
    ip link set "n$i" master switch up
    ip -n "n$i" addr add "10.0.0.$i/24" dev eth0
    ip -n "n$i" link set eth0 up
  done
}

write_cluster() {
  python3 -c '
import json
nodes = [{"id": i, "slot": i - 1, "member": "voter", "host": f"10.0.0.{i}", "port": 9000, "http_port": 9000,
          "http_host": f"10.0.0.{i}"} for i in (1, 2, 3)]
print(json.dumps({"schema": "raftctl.cluster/1", "name": "links", "cluster": "4a248cbd0a3ac1dc", "app": "kv",
                  "timing": "lan", "election_timeout_ms": 500, "heartbeat_ms": 50, "seed": "aa3c014e865e6cdd",
                  "restart": "no", "file": "0000000000000000", "edited": False, "pre_vote": True,
                  "check_quorum": True, "lease_reads": False, "http_open": False, "http_token": "token",
                  "next_id": 4, "founders": [1, 2, 3], "members_index": 0, "nodes": nodes, "faults": []}))'
}

# ask NODE PATH [OPTION..]
ask() {
  curl --silent --location-trusted --max-time 2 -H "Authorization: Bearer token" "http://10.0.0.$1:9000/$2" "${@:3}"
}

# put NODE KEY: repeats it until the value is committed.
put() {
  until [[ $(ask "$1" "kv/$2" -T value -o answer -w '%{http_code}') == 204 ]]; do poll_pause; done
}

# get NODE KEY: repeats it until this node returns the value.
get() {
  until ask "$1" "kv/$2" | cmp -s - value; do poll_pause; done
}

lose_links() {
  make_links
  write_cluster > cluster.json
  head -c 1048576 /dev/urandom > value
  for i in 1 2 3; do
    ip netns exec "n$i" "$1" --spec cluster.json --id "$i" --data "n$i" --key none 2> "n$i.log" &
  done
  put 1 first
  until leader=$(ask 1 status | grep -oP '"leader":"n\K[0-9]'); do poll_pause; done
  other=$((leader % 3 + 1))
  ip link set "n$leader" down
  put "$other" second
  ip link set "n$leader" up
  get "$leader" second
  for i in 1 2 3; do ip link set "n$i" down; done
  for i in 1 2 3; do ip link set "n$i" up; done
  put "$leader" third
  get "$other" third
}
export -f poll_pause make_links write_cluster ask put get lose_links

@test "links: values of 1 MiB pass real links, also after these went down and up" {
  command -v ip > /dev/null || skip "iproute2 is not installed"
  unshare -rnm bash -c 'mount -t tmpfs tmpfs /run && mkdir /run/netns && ip netns add n1 &&
    ip link add switch type bridge && ip link add n2 type veth peer name eth0 netns n1' ||
    skip "no rights to make network namespaces, or the kernel has no bridges"
  cd "$RAFTCTL_HOME"
  # The requests are repeated without end. unshare ignores SIGTERM; all processes inside end with it.
  # shellcheck disable=SC2016 # the inner shell expands it
  run -0 timeout -s KILL 150 unshare -rnm --pid --fork --kill-child bash -euc 'lose_links "$0"' \
    "$(dirname "$(realpath "$RAFTCTL_BIN")")/raftnode"
}
