#!/bin/bash
# SPDX-License-Identifier: MIT
# live [ID...]
#     plants known Raft bugs in the nodes of a real cluster: raftctl check must name what each bug breaks

# shellcheck source=tests/soak/common.bash
source "$(dirname "$0")/common.bash"

"$root/tests/soak/mutants/live" "$@"
