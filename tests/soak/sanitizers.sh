#!/bin/bash
# SPDX-License-Identifier: MIT
# sanitizers
#     the bats tests with AddressSanitizer and UBSan

# shellcheck source=tests/soak/common.bash
source "$(dirname "$0")/common.bash"

"$root/bin/test" -s cli tui
