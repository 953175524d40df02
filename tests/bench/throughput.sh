#!/bin/bash
# SPDX-License-Identifier: MIT
# Entries that a replicated log commits per second, with some of them outstanding: the physical limit (floor), libraft
# (if libraft-dev and libuv1-dev are installed) and this library, by default (ours) and with any_thread. They run in
# turn, and the ratio to the floor is taken within each round. ROWS chooses what is measured, `ROWS=all` all of it:
#   base     3 nodes, 128 bytes, on disk (the default)
#   nodes5   5 nodes
#   memory   on tmpfs
#   1KiB     larger entries
#   64KiB    up to 16 of them outstanding
# ROUNDS (7), SECONDS_EACH (1) and WINDOWS ("1 16 64 256") change each of them.
set -eu
root=$(dirname "$(dirname "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")")")
build=${RAFTCTL_BUILD:-$root/build}/throughput
contestants=(floor ours any_thread)
! pkg-config --exists raft libuv || contestants=(floor libraft ours any_thread)

# choose ROW: sets nodes, bytes, windows and the folder for the data. /tmp may be in memory, so it is that of the build.
choose() {
  nodes=3 bytes=128 windows="1 16 64 256" folder=$build
  case $1 in
  base) ;;
  nodes5) nodes=5 ;;
  memory) folder=/dev/shm ;;
  1KiB) bytes=1024 ;;
  64KiB) bytes=65536 windows="1 4 16" ;;
  *) return 1 ;;
  esac
}

rows=${ROWS:-base}
[[ $rows != all ]] || rows="base nodes5 memory 1KiB 64KiB"
for row in $rows; do
  choose "$row" || { echo "throughput: ROWS: no row \"$row\" (base, nodes5, memory, 1KiB, 64KiB, all)" >&2 && exit 2; }
done
mkdir -p "$build"
{ cmake -S "$root" -B "$build" -G Ninja -DCMAKE_BUILD_TYPE=Release && ninja -C "$build" "${contestants[@]/#/contest_}"; } \
  >"$build/build.log" 2>&1 || { tail -n 20 "$build/build.log" && exit 1; }

work=
trap 'rm -rf "$work"' EXIT
for row in $rows; do
  choose "$row"
  work=$(mktemp -d "$folder/data.XXXXXX")
  echo "$nodes nodes, entries of $bytes bytes, data on $(stat -f -c %T "$work"):"
  for ((round = 0; round < ${ROUNDS:-7}; round++)); do
    for window in ${WINDOWS:-$windows}; do
      for name in "${contestants[@]}"; do
        data=$work/$round.$window.$name
        mkdir "$data" # removed at the end, so that no removal runs beside a measurement
        echo "$window $name $("$build/bin/contest_$name" "$data" "$nodes" "$window" "$bytes" "${SECONDS_EACH:-1}")"
      done
    done
  done | python3 "$root/tests/bench/throughput/table.py"
  rm -rf "$work"
done
