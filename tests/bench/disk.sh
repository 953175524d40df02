#!/bin/bash
# SPDX-License-Identifier: MIT
# The cost of --disk-faults: writes a second of three nodes with four clients. Runs with and without the option take
# turns, PAIRS (5) times for 3 seconds each.
set -euo pipefail
shopt -s inherit_errexit # A run that fails must not count as a rate of 0.

# rate OPTION..: the rate of a new cluster.
rate() {
  "$RAFTCTL" up 3 -d "$@" >/dev/null
  "$RAFTCTL" bench --clients 4 --for 3 --json -q | python3 -c 'import json, sys; print(json.load(sys.stdin)["writes"]["rate"])'
  "$RAFTCTL" down --wipe --yes >/dev/null 2>&1
}

# compare NAME OPTION..: prints the pair with the median ratio.
compare() {
  local name=$1 plain traced i
  shift
  for ((i = 0; i < ${PAIRS:-5}; i++)); do
    plain=$(rate "$@")
    traced=$(rate "$@" --disk-faults)
    awk -v a="$plain" -v b="$traced" 'BEGIN { print 100 * b / a, a, b }'
  done | sort -n | awk -v name="$name" '
    { share[NR] = $1; plain[NR] = $2; traced[NR] = $3 }
    END {
      m = int((NR + 1) / 2)
      printf "%-16s %6.0f writes/s, with --disk-faults %6.0f: %.0f %%  (%.0f .. %.0f, %d pairs)\n",
        name, plain[m], traced[m], share[m], share[1], share[NR], NR
    }'
}

compare "built-in nodes"
compare etcd --like etcd
