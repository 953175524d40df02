#!/bin/bash
# SPDX-License-Identifier: MIT
# analyze
#     clang's static analyzer on all sources; bin/check runs it on the newest ones

# shellcheck source=tests/soak/common.bash
source "$(dirname "$0")/common.bash"

build_target "$root/build/clang" all -DCMAKE_C_COMPILER=clang-22
TIDY_ALL=1 "$root/tests/house/rules/tidy.sh" "$root" "$root/build/clang"
