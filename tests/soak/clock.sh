#!/bin/bash
# SPDX-License-Identifier: MIT
# clock [N]
#     programs in six languages whose clock stands still again and again, N times each (10)

# shellcheck source=tests/soak/common.bash
source "$(dirname "$0")/common.bash"

dir=$build/soak
build_target "$dir" run_clock -DCMAKE_BUILD_TYPE=Release
"$root/tests/programs/clock/storm" "$dir" "${1:-10}" || fail "clock: a program noticed that its clock stood still"
