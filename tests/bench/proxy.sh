#!/bin/bash
# SPDX-License-Identifier: MIT
# What `raftctl proxy` costs without a fault: puts per second at the leader of three etcd nodes, directly and through the
# proxy. The two alternate, RUNS times for 2 s each, with 1 and with 32 connections.
set -eu

"$RAFTCTL" up 3 -d --like etcd >/dev/null
read -r proxied < <("$RAFTCTL" -q proxy app leader)

python3 "$(dirname "$0")/puts.py" "$RUNS" 1,32 "through the proxy" "$("$RAFTCTL" port leader)" "$proxied"
"$RAFTCTL" down --wipe --yes >/dev/null 2>&1
