#!/bin/bash
# SPDX-License-Identifier: MIT
# members [COUNT [SEED]]
#     runs random sequences of changes of members, upgrades, restores, leader kills and partitions on etcd (default: 30).
#     No acknowledged write may be lost, raftctl's members must be etcd's, and no check may fail. Sequence N has the seed SEED + N

# shellcheck source=tests/soak/common.bash
source "$(dirname "$0")/common.bash"
make_work_folder
export RAFTCTL_HOME=$work/home

python3 "$root/tests/soak/recipes/members.py" "$raftctl" "$work" "${1:-30}" "${2:-$RANDOM}"
