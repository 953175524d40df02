#!/bin/bash
# SPDX-License-Identifier: MIT
# Runs the guide's commands for Figure 16 and for our nodes beside etcd, side by side, in about six minutes. Prints their
# tables and draws man/pictures/figure16.svg anew. RESULTS names a folder that keeps the JSON files.
set -eu -o pipefail
root=$(readlink -f "$(dirname "$0")/../..")
results=${RESULTS:-$TMPDIR}

"$RAFTCTL" -q bench failover --vary like=raftctl,etcd --times $((5 * RUNS / 2)) --json \
  -f - <<<'election_timeout_ms: 1000' >"$results/etcd.json" &
trap 'jobs -p | xargs -r kill; wait' EXIT
"$RAFTCTL" -q bench failover --vary election_timeout_ms=150-150,150-155,150-200,150-300 --times $((3 * RUNS / 2)) \
  --timeout 5 --json -f "$root/clusters/figure16/150-150.yaml" >"$results/figure16.json"
wait $!

"$RAFTCTL" bench failover --times 0 --compare "$results/figure16.json" --report "$root/man/pictures/figure16.svg"
echo
"$RAFTCTL" bench failover --times 0 --compare "$results/etcd.json"
etcd --version | sed -n 1p
