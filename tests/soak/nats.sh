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
python3 "$root/tests/programs/servers/nats_outages.py" "$raftctl" || fail "nats: an outage differs from the client's"
