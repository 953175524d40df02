#!/bin/bash
# SPDX-License-Identifier: MIT
# engines [read|compose|kubernetes..]
#     docker compose with podman, and a whole Kubernetes, run what raftctl export writes while a client writes; read:
#     their tools only read it

# shellcheck source=tests/soak/common.bash
source "$(dirname "$0")/common.bash"

RAFTCTL_BIN=$raftctl "$root/tests/soak/systems/engines" "$@"
