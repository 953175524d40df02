#!/bin/bash
# SPDX-License-Identifier: MIT
# moments [COUNT [SEED]]
#     compares each moment that the dashboard's key [ reaches with status and log, in random sequences of faults (30); needs tmux

# shellcheck source=tests/soak/common.bash
source "$(dirname "$0")/common.bash"
type -P tmux >/dev/null || fail "install tmux"
make_work_folder

RAFTCTL_BIN=$raftctl RAFTCTL_HOME=$work/home "$root/tests/soak/systems/moments" "$work/tmux" "${1:-30}" "${2:-$RANDOM}"
