#!/bin/bash
# SPDX-License-Identifier: MIT
# power [N [SEED]]
#     cuts the power N times (20000) at random moments of random changes to a log

# shellcheck source=tests/soak/common.bash
source "$(dirname "$0")/common.bash"

dir=$build/soak
build_target "$dir" power -DCMAKE_BUILD_TYPE=Release
"$dir/bin/power" cuts "${1:-20000}" "${2:-1}" || fail "power: a log has lost something"
