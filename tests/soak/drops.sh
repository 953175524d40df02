#!/bin/bash
# SPDX-License-Identifier: MIT
# drops [ROUNDS [PATTERN]]
#     curl, etcdctl and Python under exec --drop, and behind real packet loss: their errors and times must agree

# shellcheck source=tests/soak/common.bash
source "$(dirname "$0")/common.bash"
make_work_folder
"$raftctl" version

namespace=(unshare --net)
[[ $EUID == 0 ]] || namespace+=(--map-root-user)
RAFTCTL_HOME=$work/home RAFTCTL_BIN=$raftctl "${namespace[@]}" python3 -B "$root/tests/programs/servers/drops.py" "$work" "$@"
