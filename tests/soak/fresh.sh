#!/bin/bash
# SPDX-License-Identifier: MIT
# fresh [SYSTEM...]
#     raftctl on new systems: Debian, Ubuntu, conda-forge, a container (tests/soak/systems/fresh)

# shellcheck source=tests/soak/common.bash
source "$(dirname "$0")/common.bash"

"$root/tests/soak/systems/fresh" "$@"
