#!/bin/bash
# SPDX-License-Identifier: MIT
# The message queue over HTTP with 1, 3 and 5 nodes and 1, 16 and 64 clients: requests a second, compared with one node,
# and the 50th and 99th percentile of their time. Half of the requests put a message, half get one. Then the CPU time of
# idle nodes. COMMANDS (15000) is the number of requests of a single client; with it each run takes several seconds.
set -eu
# shellcheck source=tests/bench/common.bash
source "$(dirname "$0")/common.bash"
CLIENTS=${CLIENTS:-1 16 64}
commands=${COMMANDS:-15000}
bin=$(build_fast load_queue)

for clients in $CLIENTS; do
  single=
  for nodes in 1 3 5; do
    "$RAFTCTL" up "$nodes" -d --app queue >/dev/null
    "$RAFTCTL" wait converged >/dev/null
    before=$(busy_us)
    # shellcheck disable=SC2046 # a list of ports
    sums=$("$bin/load_queue" -k -t 16 -c "$clients" -n $((commands * 16 / (clients + 15))) $(http_ports))
    used=$(($(busy_us) - before))
    rate=$(grep -oE 'per_second [0-9]+' <<<"$sums" | cut -d ' ' -f 2)
    single=${single:-$rate}
    awk -v nodes="$nodes" -v clients="$clients" -v single="$single" -v used="$used" '{
      for (i = 1; i < NF; i += 2) value[$i] = $(i + 1)
      done = value["pushed"] + value["popped"] + value["empty"]
      printf "%-44s %6d req/s  (%.2f x one node)  p50 %.1f ms  p99 %.1f ms  CPU of all nodes %.0f us a request\n",
        "queue over REST, nodes: " nodes ", clients: " clients, value["per_second"],
        value["per_second"] / single, value["p50_us"] / 1000, value["p99_us"] / 1000, used / done
    }' <<<"$sums"
    if [[ $nodes -eq 5 && $clients == "${CLIENTS##* }" ]]; then
      before=$(busy_us)
      start=$(now_us)
      "$RAFTCTL" wait 'term>=1000000' --timeout 5 >/dev/null 2>&1 || true
      awk -v used=$(($(busy_us) - before)) -v us=$(($(now_us) - start)) 'BEGIN {
        printf "%-44s %6.2f %% of one core a node\n", "idle afterwards, nodes: 5, HTTP open", used / us / 5 * 100 }'
    fi
    "$RAFTCTL" down --wipe --yes >/dev/null 2>&1
  done
done
