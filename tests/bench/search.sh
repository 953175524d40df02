#!/bin/bash
# SPDX-License-Identifier: MIT
# `raftctl sim -- PROGRAM` with the example nodes. HUNTS (5) searches are made for each planted mistake that MISTAKES
# names ("all": each one), and CORRECT (1000) runs of each correct node. Before that, each mistake of
# tests/programs/own/catalogue.py is searched for 20 s, or with SEEDS (A..B). With CATALOGUE (names; empty: all) nothing else runs.
set -eu
exec python3 "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/search.py"
