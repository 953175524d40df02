#!/bin/bash
# SPDX-License-Identifier: MIT
# renamed [SECONDS [CASE..]]
#     chaos (10) on the correct nodes of clusters/own, with each field and message renamed in turn

# shellcheck source=tests/soak/common.bash
source "$(dirname "$0")/common.bash"

RAFTCTL_BIN=$raftctl "$root/tests/programs/own/renamed.py" "${1:-10}" "${@:2}"
