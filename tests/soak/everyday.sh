#!/bin/bash
# SPDX-License-Identifier: MIT
# everyday [SECONDS [SEED [PHASE...]]]
#     real clusters with default settings (600), see tests/soak/everyday/run

# shellcheck source=tests/soak/common.bash
source "$(dirname "$0")/common.bash"

dir=$build/soak
build_target "$dir" everyday -DCMAKE_BUILD_TYPE=Release
RAFTCTL_BIN=$dir/bin/raftctl "$root/tests/soak/everyday/run" --save "$dir" "${1:-600}" "${2:-$RANDOM}" "${@:3}"
