#!/bin/bash
# SPDX-License-Identifier: MIT
# course [N]
#     tests/cli/library/suites.bats N times (10), with the short time limits of the course

# shellcheck source=tests/soak/common.bash
source "$(dirname "$0")/common.bash"

times=${1:-10}
dir=$build/course
build_target "$dir" raftnode -DCMAKE_BUILD_TYPE=Release
RUNS=$times COURSE_PATIENCE=3 COURSE_ANSWER=1 COURSE_PLAIN=1 RAFTCTL_BIN=$dir/bin/raftctl \
  bats --timing "$root/tests/cli/library/suites.bats" || fail "course: a case failed"
echo "course: $times runs in a row held"
