#!/bin/bash
# SPDX-License-Identifier: MIT
# steps [N]
#     a frozen etcd does N puts (2000), message by message; none may hang

# shellcheck source=tests/soak/common.bash
source "$(dirname "$0")/common.bash"

RAFTCTL_BIN=$raftctl "$root/tests/programs/servers/steps" "$@"
