#!/bin/bash
# SPDX-License-Identifier: MIT
# properties [N]
#     the seeded tests in C with N seeds (50) and the sanitizers; bin/test runs a few seeds

# shellcheck source=tests/soak/common.bash
source "$(dirname "$0")/common.bash"

seeded=$(grep -rlE --include='test_*.c' 'choose_seeds|"SEEDS"' "$root/tests/unit" | sed 's|.*/||; s/[.]c$//' | paste -sd '|')
SEEDS=${1:-50} STEPS=20000 "$root/bin/check" -k "/($seeded)\$" unit
