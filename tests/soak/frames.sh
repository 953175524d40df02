#!/bin/bash
# SPDX-License-Identifier: MIT
# frames [KILLS]
#     compares the dashboard's Logs pane with its Nodes pane while leaders are killed (50) under load; needs tmux

# shellcheck source=tests/soak/common.bash
source "$(dirname "$0")/common.bash"
type -P tmux >/dev/null || fail "install tmux"
make_work_folder

RAFTCTL_BIN=$raftctl RAFTCTL_HOME=$work/home "$root/tests/soak/systems/frames" "$work/tmux" "$@"
