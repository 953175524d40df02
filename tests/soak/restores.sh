#!/bin/bash
# SPDX-License-Identifier: MIT
# restores [ROW...]
#     restores clusters of 1 to 5 nodes from backups and file copies, see tests/soak/systems/restores

# shellcheck source=tests/soak/common.bash
source "$(dirname "$0")/common.bash"

run_system restores "$@"
