#!/bin/bash
# SPDX-License-Identifier: MIT
# handovers [N]
#     uses a queue without sessions through N planned handovers (100) of all kinds, see tests/soak/systems/handovers

# shellcheck source=tests/soak/common.bash
source "$(dirname "$0")/common.bash"
make_work_folder

RAFTCTL_BIN=$raftctl RAFTCTL_HOME=$work/home "$root/tests/soak/systems/handovers" "${1:-100}"
