#!/bin/bash
# SPDX-License-Identifier: MIT
# cuts [N]
#     N random sets of cuts (1000) between servers that talk in many ways; nothing may cross. Times cuts and a delay

# shellcheck source=tests/soak/common.bash
source "$(dirname "$0")/common.bash"
make_work_folder

export RAFTCTL_HOME=$work/home RAFTCTL_BIN=$raftctl
"$raftctl" up 3 -d -f "$root/tests/programs/servers/chatter.yaml"
"$root/tests/programs/servers/faults.py" leaks "${1:-1000}"
"$raftctl" restart all
"$root/tests/programs/servers/faults.py" onset "${1:-1000}"
"$raftctl" restart all
"$root/tests/programs/servers/faults.py" delay 20
