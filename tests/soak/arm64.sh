#!/bin/bash
# SPDX-License-Identifier: MIT
# arm64 [4k|16k COMMAND]
#     tests the port in an emulated arm64 machine, with pages of 4 and 16 KiB; or runs a shell command there (needs root)

# shellcheck source=tests/soak/common.bash
source "$(dirname "$0")/common.bash"

machine=$root/tests/soak/arm64/machine
[[ $# -eq 0 ]] || exec "$machine" "$@"

status=0
"$machine" 4k 'tests/soak/arm64/check units uses features' || status=1
"$machine" 16k 'tests/soak/arm64/check units uses' || status=1
((status == 0)) || fail "arm64: some tests failed"
echo "arm64: passed"
