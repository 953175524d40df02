#!/bin/bash
# SPDX-License-Identifier: MIT
# search [N [NAME..]]
#     N searched stories (10000) for each correct node; each mistake of tests/programs/own must be found and shrunk

# shellcheck source=tests/soak/common.bash
source "$(dirname "$0")/common.bash"

RAFTCTL_BIN=$raftctl "$root/tests/stories/search" "${1:-10000}" "${@:2}"
