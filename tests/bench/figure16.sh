#!/bin/bash
# SPDX-License-Identifier: MIT
# Measures the failover times that the guide shows: the four clusters of Figure 16, and our nodes beside etcd at
# 1,000 ms. All run side by side, for about four minutes. Prints the guide's tables and draws man/pictures/figure16.svg anew.
# Two more clusters compare `bench failover` with a shell loop. RESULTS names a folder that keeps the JSON files.
set -eu -o pipefail
# shellcheck source=tests/bench/common.bash
source "$(dirname "$0")/common.bash"
root=$(readlink -f "$(dirname "$0")/../..")
results=${RESULTS:-$TMPDIR}
jobs=()

up() { "$RAFTCTL" -q -c "$1" up -d "${@:2}" >/dev/null; }

# measure CLUSTER ROUNDS
measure() {
  "$RAFTCTL" -q -c "$1" bench failover --times "$2" --timeout 10 --json >"$results/$1.json" &
  jobs+=($!)
}

# loop CLUSTER ROUNDS TIMEOUT
loop() {
  RAFTCTL_CLUSTER=$1 kill_and_put "$2" | report "$1: kill and put in a shell" "$3" >"$results/$1.txt" &
  jobs+=($!)
}

ranges=(150-150 150-155 150-200 150-300)
for range in "${ranges[@]}"; do up "$range" -f "$root/clusters/figure16/$range.yaml"; done
up raftctl 3 --timing 1000
up raftctl-paper 3 --timing 1000 --paper
up etcd 3 --like etcd
up raftctl-loop 3 --timing 1000
up etcd-loop 3 --like etcd

measure 150-150 "$RUNS"
measure 150-155 $((2 * RUNS))
for name in 150-200 150-300; do measure "$name" $((10 * RUNS)); done
for name in raftctl raftctl-paper etcd; do measure "$name" $((3 * RUNS)); done
loop raftctl-loop $((3 * RUNS)) "1000..1500 ms"
loop etcd-loop $((3 * RUNS)) "1000..2000 ms"
for job in "${jobs[@]}"; do wait "$job"; done

files=()
for range in "${ranges[@]}"; do files+=(--compare "$results/$range.json"); done
"$RAFTCTL" bench failover --times 0 "${files[@]}" --report "$root/man/pictures/figure16.svg"
echo
"$RAFTCTL" bench failover --times 0 --compare="$results"/{raftctl,raftctl-paper,etcd}.json
etcd --version | sed -n 1p
cat "$results"/{raftctl,etcd}-loop.txt
