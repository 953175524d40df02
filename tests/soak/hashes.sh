#!/bin/bash
# SPDX-License-Identifier: MIT
# hashes [DRILLS [SEED]]
#     random drills (30) on etcd must show no difference, and two planted ones must be found; see tests/soak/systems/hashes

# shellcheck source=tests/soak/common.bash
source "$(dirname "$0")/common.bash"
make_work_folder

RAFTCTL_BIN=$raftctl RAFTCTL_HOME=$work/home "$root/tests/soak/systems/hashes" "$@"
