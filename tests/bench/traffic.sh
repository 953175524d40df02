#!/bin/bash
# SPDX-License-Identifier: MIT
# What reading the traffic costs: the puts per second of three tests/programs/servers/http_raft.py with `wire: auto`, compared with
# `wire: bytes`. One client loads both in turn, in ROUNDS (60) of 50 puts.
set -eu
server=$(readlink -f "$(dirname "$0")/../programs/servers/http_raft.py")
for wire in auto bytes; do
  printf '%s\n' "run: python3 '$server' {id} {all}" "each: '{port}'" "wire: $wire" |
    "$RAFTCTL" -c "$wire" up 3 -d -f - > /dev/null 2>&1
done
python3 - "${ROUNDS:-60}" "$("$RAFTCTL" -c auto port)" "$("$RAFTCTL" -c bytes port)" << 'END'
import http.client, statistics, sys, time

def measure(nodes, puts=50):
    began, done = time.monotonic(), 0
    while done < puts:
        nodes[0].request("PUT", "/kv/key", b"value")
        if nodes[0].getresponse().read() == b"done":
            done += 1
        else:  # It does not lead.
            nodes.append(nodes.pop(0))
    return puts / (time.monotonic() - began)

clusters = [[http.client.HTTPConnection(node) for node in nodes.split(",")] for nodes in sys.argv[2:]]
rounds = [[measure(nodes) for nodes in clusters] for _ in range(int(sys.argv[1]))]
read, unread = map(statistics.median, zip(*rounds))
print(f"{'server whose traffic is read:':44} {read:.0f} puts/s, {unread:.0f} unread ({read / unread:.2f} x, "
      f"medians of {len(rounds)} rounds)")
END
for wire in auto bytes; do "$RAFTCTL" -c "$wire" down --wipe --yes > /dev/null 2>&1; done
