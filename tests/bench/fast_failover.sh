#!/bin/bash
# SPDX-License-Identifier: MIT
# Kills leaders with fast_failover over UDP and TCP, and at the same time without it and in etcd. All have three nodes,
# an election timeout of 1,000 ms and a heartbeat of 100 ms. It takes about two minutes.
set -eu

"$RAFTCTL" -q bench failover --vary like=raftctl,etcd --times "$RUNS" --json \
  -f - <<<'election_timeout_ms: 1000' >"$TMPDIR/usual.json" &
trap 'jobs -p | xargs -r kill; wait' EXIT
"$RAFTCTL" -q bench failover --vary transport=udp,tcp --times "$RUNS" --json \
  -f - <<<$'election_timeout_ms: 1000\nfast_failover: true' >"$TMPDIR/fast.json"
wait $!

"$RAFTCTL" bench failover --times 0 --compare "$TMPDIR/usual.json" --compare "$TMPDIR/fast.json"
etcd --version | sed -n 1p
