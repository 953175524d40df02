#!/bin/bash
# SPDX-License-Identifier: MIT
# explore [nodes=3 timeouts=3 ..]
#     every order of events in small clusters, within the given limits or the long ones

# shellcheck source=tests/soak/common.bash
source "$(dirname "$0")/common.bash"

dir=$build/soak
"$root/tests/bench/build.bash" "$dir" explore
[[ $# -gt 0 ]] || set -- long
"$dir/bin/explore" "$@" || fail "explore: the search was not finished or found an error"
