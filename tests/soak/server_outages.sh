#!/bin/bash
# SPDX-License-Identifier: MIT
# server_outages [ROUNDS]
#     compares etcd's outages under raftctl load with a client's own clock (3), see tests/soak/systems/server_outages

# shellcheck source=tests/soak/common.bash
source "$(dirname "$0")/common.bash"
make_work_folder

RAFTCTL_BIN=$raftctl RAFTCTL_HOME=$work/home "$root/tests/soak/systems/server_outages" "$@"
