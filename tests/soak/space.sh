#!/bin/bash
# SPDX-License-Identifier: MIT
# space [ROUNDS]
#     fills and empties a queue and a store on small disks of ext4, XFS, tmpfs and btrfs (10), see tests/soak/systems/space

# shellcheck source=tests/soak/common.bash
source "$(dirname "$0")/common.bash"

run_system space "$@"
