#!/bin/bash
# SPDX-License-Identifier: MIT
# upgrade
#     builds the last release, and replaces its nodes one by one while clients write, over UDP and TCP, there and back

# shellcheck source=tests/soak/common.bash
source "$(dirname "$0")/common.bash"

"$root/tests/compat/former"
