#!/bin/bash
# SPDX-License-Identifier: MIT
# Neither the modules of lib/ nor the folders of cmd/raftctl include each other in a cycle. A subfolder belongs to its folder.
# shellcheck source=tests/house/common.bash
source "$(dirname "$0")/../common.bash"

# find_cycles DIR: the modules are the folders two levels below DIR.
find_cycles() {
  list_sources '\.[ch]' "$1" | xargs -r awk -v top="$1" '
    FNR == 1 { split(substr(FILENAME, length(top) + 2), path, "/"); folder[path[2]] = top "/" path[1] "/" path[2] }
    match($0, /^#include "[a-z_]+\//) { includes[path[2], substr($0, RSTART + 10, RLENGTH - 11)] }
    END {
      for (pair in includes) {
        split(pair, name, SUBSEP)
        if (name[2] in folder) print folder[name[1]], folder[name[2]]
      }
    }' | sort | { tsort 2>&1 >/dev/null || true; } |
    awk '/^tsort: [a-z_\/]+$/ { print $2 ":1: module is part of a cycle of includes" }'
}

{
  find_cycles lib
  find_cycles cmd/raftctl
} | conclude
