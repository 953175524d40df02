#!/bin/bash
# SPDX-License-Identifier: MIT
# mutants [ID...]
#     plants known Raft bugs one by one and lists which test finds each

# shellcheck source=tests/soak/common.bash
source "$(dirname "$0")/common.bash"

"$root/tests/soak/mutants/hunt" catalogue "$@"
