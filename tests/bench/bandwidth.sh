#!/bin/bash
# SPDX-License-Identifier: MIT
# How true the bandwidth of a link is, and how the built-in Raft uses it. PARTS selects among:
#   links     two socket servers time a transfer that should take 5 s with their own clock, at each of RATES (1 10 100 Mbit/s),
#             as a stream and as datagrams, in real and in virtual time (tests/programs/servers/thin_link.py)
#   snapshot  a stopwatch and curl time a follower that needs a snapshot of 5 MB over 10 Mbit/s
#   value     the same for a write of 500 kB over 1 Mbit/s, which needs 4 s
set -eu
here=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")
# shellcheck source=tests/bench/common.bash
source "$here/common.bash"
cd "$TMPDIR"

poll_pause() { sleep 0.1; }

time_links() {
  local mbit protocol witness real virtual
  for mbit in ${RATES:-1 10 100}; do
    for protocol in tcp udp; do
      witness=(/usr/bin/python3 "$here/../programs/servers/thin_link.py" '{id}' '{host}:{port}' '{peers}' "$protocol"
        $((mbit * 125000)) 5)
      echo "{nodes: 2, network: [{link: all, bandwidth: ${mbit}mbit}]}" > thin.yaml
      "$RAFTCTL" up -d -f thin.yaml -- "${witness[@]}" > /dev/null 2>&1
      until real=$("$RAFTCTL" logs n2 | grep -m 1 -o 'took .*order.*'); do poll_pause; done
      "$RAFTCTL" down --wipe --yes > /dev/null 2>&1

      printf '%s\n' 'nodes 2' "network all bandwidth=${mbit}mbit" 'start all' 'run for 7s' > thin.story
      virtual=$("$RAFTCTL" sim --story thin.story -- "${witness[@]}" 2>&1 | grep -m 1 -o 'took .*order.*' || echo failed)
      echo "$mbit Mbit/s, $protocol: real time ${real%%,*}, virtual time ${virtual%%,*}"
    done
  done
}

ask() { curl -sf -m 30 --noproxy '*' -H Expect: "${@:3}" "http://$("$RAFTCTL" status "$1" -o http)$2"; }
count_applied() { ask "$1" /metrics | awk '$1 ~ /^raft_applied_index/ { print $2 }'; }
find_term() { ask n1 /metrics | awk '$1 ~ /^raft_term/ { print $2 }'; }

start_cluster() {
  "$RAFTCTL" up 3 -d --transport "$1" > /dev/null
  "$RAFTCTL" transfer n1 > /dev/null 2>&1
  "$RAFTCTL" wait converged
  term=$(find_term)
}

# finish TEXT START_US
finish() {
  echo "$1: $((($(now_us) - $2) / 1000)) ms, $(($(find_term) - term)) elections, load $(cut -d' ' -f1 /proc/loadavg)"
  "$RAFTCTL" down --wipe --yes > /dev/null 2>&1
}

time_snapshot() {
  local transport key last start
  for transport in udp tcp; do
    start_cluster "$transport"
    "$RAFTCTL" stop n3 > /dev/null
    for key in {1..10}; do head -c 500000 /dev/urandom | ask n1 "/kv/$key" -X PUT --data-binary @-; done
    "$RAFTCTL" snapshot n1 --keep 0 > /dev/null
    "$RAFTCTL" link all bandwidth=10mbit > /dev/null
    last=$(count_applied n1)

    start=$(now_us)
    "$RAFTCTL" start n3 > /dev/null
    until [[ $(count_applied n3) -ge $last ]]; do poll_pause; done
    finish "a snapshot of 5 MB over 10 Mbit/s, $transport" "$start"
  done
}

time_value() {
  local transport start
  for transport in udp tcp; do
    start_cluster "$transport"
    "$RAFTCTL" link all bandwidth=1mbit > /dev/null
    start=$(now_us)
    head -c 375000 /dev/urandom | base64 -w 0 | "$RAFTCTL" put large - -t 30 > /dev/null || echo "the write has failed"
    finish "a write of 500 kB over 1 Mbit/s, $transport" "$start"
  done
}

for part in ${PARTS:-links snapshot value}; do "time_$part"; done
