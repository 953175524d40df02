#!/bin/bash
# SPDX-License-Identifier: MIT
# recordings [N [FIRST]]
#     the sentences of the page about N seeds (1000) are compared with the true state

# shellcheck source=tests/soak/common.bash
source "$(dirname "$0")/common.bash"

dir=$build/soak
build_target "$dir" run_recordings -DCMAKE_BUILD_TYPE=Release
"$dir/bin/run_recordings" seeds "${2:-1}" "${1:-1000}"
