#!/bin/bash
# SPDX-License-Identifier: MIT
# votes [SEQUENCES] [SEED]
#     compares the dashboard's Votes pane with the recorded messages after random partitions, pauses and kills (30)

# shellcheck source=tests/soak/common.bash
source "$(dirname "$0")/common.bash"
make_work_folder

RAFTCTL_BIN=$raftctl RAFTCTL_HOME=$work/home "$root/tests/soak/systems/votes" "$@"
