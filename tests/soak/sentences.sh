#!/bin/bash
# SPDX-License-Identifier: MIT
# sentences [N [FIRST]]
#     compares the sentences of the page about N short runs of chaos (100) with status and faults
# sentences mistakes
#     the page of each planted mistake in a user's program opens on the broken rule

# shellcheck source=tests/soak/common.bash
source "$(dirname "$0")/common.bash"

RAFTCTL_BIN=$raftctl "$root/tests/stories/recordings/chaos" "${1:-100}" "${@:2}"
