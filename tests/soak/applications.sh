#!/bin/bash
# SPDX-License-Identifier: MIT
# applications [PART [N]]
#     outages, lost writes, partitions and kill -9 of applications, against witnesses; see tests/soak/applications/run

# shellcheck source=tests/soak/common.bash
source "$(dirname "$0")/common.bash"
make_work_folder

cd "$work"
RAFTCTL_BIN=$raftctl RAFTCTL_HOME=$work/home python3 -B "$root/tests/soak/applications/run" "$@"
