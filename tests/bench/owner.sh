#!/bin/bash
# SPDX-License-Identifier: MIT
# What owner_only costs: puts per second at the leader of three etcd nodes, with --http-open and without it. The two
# clusters alternate, RUNS times for 2 s each, with 1 and with 64 connections.
set -eu

"$RAFTCTL" -c open up 3 -d --like etcd --http-open >/dev/null
"$RAFTCTL" -c closed up 3 -d --like etcd >/dev/null

python3 "$(dirname "$0")/puts.py" "$RUNS" 1,64 "with owner_only" \
  "$("$RAFTCTL" -c open port leader)" "$("$RAFTCTL" -c closed port leader)"
"$RAFTCTL" down --all --wipe --yes >/dev/null 2>&1
