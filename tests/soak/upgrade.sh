#!/bin/bash
# SPDX-License-Identifier: MIT
# upgrade [COMMIT...]
#     starts a cluster with the programs of older commits (those in tests/compat/data) and takes it over; if they can
#     talk to each other, nodes are replaced one by one while clients write, there and back

# shellcheck source=tests/soak/common.bash
source "$(dirname "$0")/common.bash"

"$root/tests/compat/former" "$@"
