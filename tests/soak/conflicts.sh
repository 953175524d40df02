#!/bin/bash
# SPDX-License-Identifier: MIT
# conflicts [COUNT [SEED]]
#     compares the dashboard's conflicts with `log --diff` at random moments (50) of a partitioned cluster; needs tmux

# shellcheck source=tests/soak/common.bash
source "$(dirname "$0")/common.bash"
type -P tmux >/dev/null || fail "install tmux"
make_work_folder

RAFTCTL_BIN=$raftctl RAFTCTL_HOME=$work/home "$root/tests/soak/systems/conflicts" "$work/tmux" "$@"
