#!/bin/bash
# SPDX-License-Identifier: MIT
# outages [COUNT [SEED]]
#     compares the longest outage with a client's own clock in random fault sequences (20), see tests/soak/systems/outages

# shellcheck source=tests/soak/common.bash
source "$(dirname "$0")/common.bash"
make_work_folder

RAFTCTL_BIN=$raftctl RAFTCTL_HOME=$work/home "$root/tests/soak/systems/outages" "$@"
