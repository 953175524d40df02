#!/bin/bash
# SPDX-License-Identifier: MIT
# relay NAME [ARG..]
#     measures faults on real servers: silence, freezes, leases or cost (tests/programs/servers/measure.py)

# shellcheck source=tests/soak/common.bash
source "$(dirname "$0")/common.bash"

RAFTCTL_BIN=$raftctl python3 -B "$root/tests/programs/servers/measure.py" "$@"
