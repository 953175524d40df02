#!/bin/bash
# SPDX-License-Identifier: MIT
# The time of an operator's commands on three nodes, until the cluster is healthy and converged again. Each of ROUNDS (5)
# starts a new cluster, and stores MEGABYTES (1) in values of 50 kB. SERVERS ("raftctl etcd") may also name consul and vault.
set -eu
shopt -s inherit_errexit
# shellcheck source=tests/bench/common.bash
source "$(dirname "$0")/common.bash"
cd "$TMPDIR"

# time_command NAME ARG..: runs raftctl, and appends the microseconds to the file times.NAME.
time_command() {
  local start
  start=$(now_us)
  "$RAFTCTL" "${@:2}" >/dev/null 2>errors || { cat errors >&2 && return 1; }
  "$RAFTCTL" wait healthy converged -t 120 >/dev/null
  echo $(($(now_us) - start)) >>"times.$1"
}

fill() {
  local key value
  value=$(head -c 37500 /dev/urandom | base64 -w 0)
  for ((key = 0; key < 20 * ${MEGABYTES:-1}; key++)); do "$RAFTCTL" put "k$key" "$value" >/dev/null; done
}

follower() { "$RAFTCTL" status -o id,state | awk '$2 == "follower" { print $1; exit }'; }

for server in ${SERVERS:-raftctl etcd}; do
  like=(--like "$server")
  [[ $server != raftctl ]] || like=()

  for ((round = 0; round < ${ROUNDS:-5}; round++)); do
    time_command up up 3 -d -t 120 "${like[@]}"
    fill
    time_command restart restart "$(follower)"
    time_command add member add
    time_command remove member remove "$(follower)" --yes
    time_command replace member replace "$(follower)" --yes
    time_command backup backup saved
    time_command restore restore saved --yes
    "$RAFTCTL" down --wipe --yes >/dev/null 2>&1
    rm saved
  done

  for name in up restart add remove replace backup restore; do
    report "$server, $name" "as by default" <"times.$name"
    rm "times.$name"
  done
done
