#!/bin/bash
# SPDX-License-Identifier: MIT
# space [ROUNDS]
#     fills and drains a queue on small disks that another writer fills too (10), see tests/systems/space

# shellcheck source=tests/soak/common.bash
source "$(dirname "$0")/common.bash"

run_system space "$@"
