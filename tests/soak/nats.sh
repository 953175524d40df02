#!/bin/bash
# SPDX-License-Identifier: MIT
# nats [STARTS]
#     the nats-server in PATH: starts three nodes repeatedly (50) and seven once, then checks what clients see

# shellcheck source=tests/soak/common.bash
source "$(dirname "$0")/common.bash"
make_work_folder
export RAFTCTL_HOME=$work/home RAFTCTL_CLUSTER=nats
nats-server --version || fail "nats: nats-server is not in PATH"

start_and_write() {
  "$raftctl" -q up "$1" -d --like nats >/dev/null || fail "nats: a cluster of $1 nodes did not start"
  "$raftctl" put colour green >/dev/null || fail "nats: a new cluster of $1 nodes rejected a put"
  "$raftctl" wait healthy converged
}

for ((start = 1; start <= ${1:-50}; start++)); do
  SECONDS=0
  start_and_write 3
  echo "nats: start $start took $SECONDS s"
  "$raftctl" -q down --wipe --yes >/dev/null
done

start_and_write 7
"$raftctl" -q down --wipe --yes >/dev/null

start_and_write 3
address=$("$raftctl" port n1 --format '{host}/{port2}')
read -r greeting < "/dev/tcp/$address"
[[ $greeting == INFO* && $greeting != *connect_urls* ]] || fail "nats: a client could bypass the proxy: $greeting"

# The metadata has a leader of its own, which the probes do not show. Each round kills it.
for round in 1 2 3 4 5; do
  monitor=$("$raftctl" port n1 --format 'http://{host}:{port3}/jsz')
  "$raftctl" -q kill "$(curl -sf --noproxy '*' "$monitor" | jq -r .meta_cluster.leader)" >/dev/null
  "$raftctl" -q start all >/dev/null
  "$raftctl" wait healthy -t 120
  exec 4<> "/dev/tcp/$address"
  # shellcheck disable=SC2016 # $JS is part of the subject.
  printf 'CONNECT {}\r\nSUB r 1\r\nPUB $JS.API.STREAM.CREATE.s%d r 13\r\n{"name":"s%d"}\r\n' "$round" "$round" >&4
  timeout 5 grep -q '"created"' <&4 || fail "nats: no stream could be created right after wait healthy"
  exec 4<&-
done

python3 "$root/tests/programs/servers/nats_outages.py" "$raftctl" || fail "nats: an outage differs from the client's"
