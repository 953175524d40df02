#!/bin/bash
# SPDX-License-Identifier: MIT
# replays [COUNT [SEED]]
#     compares the dashboard's replays of elections, writes and repairs with trace, in random sequences (30); needs tmux

# shellcheck source=tests/soak/common.bash
source "$(dirname "$0")/common.bash"
type -P tmux >/dev/null || fail "install tmux"
make_work_folder

RAFTCTL_BIN=$raftctl RAFTCTL_HOME=$work/home "$root/tests/soak/systems/replays" "$work/tmux" "$@"
