#!/bin/bash
# SPDX-License-Identifier: MIT
# automatic [N [SEED [FOLDER...]]]
#     plants N random changes (300) in raft, node, log, comms and server, and lists which test finds each

# shellcheck source=tests/soak/common.bash
source "$(dirname "$0")/common.bash"

"$root/tests/soak/mutants/hunt" automatic "$@"
