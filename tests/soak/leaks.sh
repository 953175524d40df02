#!/bin/bash
# SPDX-License-Identifier: MIT
# leaks
#     the bats tests with sanitizers, and a search for leaks and overflows of globals in each process

# shellcheck source=tests/soak/common.bash
source "$(dirname "$0")/common.bash"

RAFT_CLI_LEAKS=1 "$root/bin/test" -s cli tui
