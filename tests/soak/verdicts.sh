#!/bin/bash
# SPDX-License-Identifier: MIT
# verdicts [COUNT [SEED]]
#     plants a crash, a violation and a lost write before each command, in each test runner; COUNT takes a sample

# shellcheck source=tests/soak/common.bash
source "$(dirname "$0")/common.bash"
make_work_folder

ln -s "$(realpath "$raftctl")" "$work/raftctl"
PATH=$work:$PATH TMPDIR=$work RAFTCTL_HOME=$work/home "$root/tests/programs/verdicts/matrix.py" "${@:-all}"
