#!/bin/bash
# SPDX-License-Identifier: MIT
# sanitizers
#     the bats tests, and the C tests that bin/check leaves out, with AddressSanitizer and UBSan

# shellcheck source=tests/soak/common.bash
source "$(dirname "$0")/common.bash"

"$root/bin/test" -s repetitive cli tui
