#!/bin/bash
# SPDX-License-Identifier: MIT
# Kills leaders of built-in nodes and of etcd, and then with fast_failover over UDP and TCP. All have three nodes, an
# election timeout of 1,000 ms and a heartbeat of 100 ms. It takes about three minutes.
set -eu

# The clusters run one after the other: the clients of another one would add to a failover of a few milliseconds.
"$RAFTCTL" -q bench failover --vary like=raftctl,etcd --times "$RUNS" --json \
  -f - <<<'election_timeout_ms: 1000' >"$TMPDIR/usual.json"
"$RAFTCTL" -q bench failover --vary transport=udp,tcp --times "$RUNS" --json \
  -f - <<<$'election_timeout_ms: 1000\nfast_failover: true' >"$TMPDIR/fast.json"

"$RAFTCTL" bench failover --times 0 --compare "$TMPDIR/usual.json" --compare "$TMPDIR/fast.json"
etcd --version | sed -n 1p
