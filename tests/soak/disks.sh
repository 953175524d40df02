#!/bin/bash
# SPDX-License-Identifier: MIT
# disks [SECONDS [SEED]]
#     kills, empties, adds and removes nodes from exported files (3600), see tests/soak/systems/disks

# shellcheck source=tests/soak/common.bash
source "$(dirname "$0")/common.bash"

run_system disks --save "$build/soak" "$@"
