#!/bin/bash
# SPDX-License-Identifier: MIT
# How fast `raftctl sim` searches socket servers, compared with the stdio node raft.py: SEEDS (1..60) of each.
# With OLD_RAFTCTL, another raftctl searches raft.py too.
set -eu
exec python3 -B "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/sockets.py"
