#!/bin/bash
# SPDX-License-Identifier: MIT
# Acknowledged writes a second over HTTP, at 1, 4 and 16 times the load that fills the links between three nodes. Each
# node receives 20 Mbit/s from the others; the clients are not limited. It runs in a network namespace of its own.
# BYTES (100000) is the size of a value, SECONDS_EACH (15) the time of a row; TIMING (lan) and TRANSPORT (udp) are as in `up`.
set -eu
PATH=$PATH:/usr/sbin:/sbin
megabits=20

if [[ ${1:-} != --inside ]]; then
  if ! why=$(unshare -Urn tc qdisc add dev lo root htb 2>&1); then
    echo "overload: not measured, because it needs user namespaces and tc with htb: $why"
    exit
  fi
  exec unshare -Urn "$0" --inside
fi

work=$(mktemp -d)
pids=()
trap 'kill "${pids[@]}" || true; wait; rm -rf "$work"' EXIT
cat >"$work/cluster.yaml" <<END
name: overload
founding: all
timing: ${TIMING:-lan}
transport: ${TRANSPORT:-udp}
http_token: overload
nodes:
  - {host: 10.9.0.1, port: 9100, http: 8100}
  - {host: 10.9.0.2, port: 9100, http: 8100}
  - {host: 10.9.0.3, port: 9100, http: 8100}
END
"$RAFTCTL" export systemd -f "$work/cluster.yaml" -o "$work/files" >/dev/null

# With loopback addresses the nodes would send far larger datagrams than between hosts.
ip link set lo up mtu 1500
ip address add 10.9.0.1/24 dev lo
tc qdisc add dev lo root handle 1: htb
for id in 1 2 3; do
  tc class add dev lo parent 1: classid "1:$id" htb rate "${megabits}mbit" quantum 1514
  tc qdisc add dev lo parent "1:$id" bfifo limit $((megabits * 12500)) # a queue of 100 ms
  tc filter add dev lo parent 1: protocol ip u32 match ip src 10.9.0.0/30 match ip dst "10.9.0.$id" flowid "1:$id"
  "$(dirname "$RAFTCTL")/raftnode" --spec "$work/files/cluster.json" --key "$work/files/key" --id "$id" \
    --endpoint "10.9.0.$id:9100" --data "$work/n$id" >"$work/n$id.log" 2>&1 &
  pids+=($!)
done
python3 "$(dirname "$0")/overload.py" "$work/files/cluster.json" $megabits "${BYTES:-100000}" "${SECONDS_EACH:-15}" ||
  { tail "$work"/*.log >&2 && exit 1; }
