#!/bin/bash
# SPDX-License-Identifier: MIT
# stalls [ARG..]
#     the bats tests, or bin/test ARG.., while nodes and supervisors stall at random; finds races in tests

# shellcheck source=tests/soak/common.bash
source "$(dirname "$0")/common.bash"
make_work_folder

build_target "$build/soak" stalls -DCMAKE_BUILD_TYPE=Release
cp "$build/soak/tests/libstalls.so" "$work" # Some tests run as other users.
[[ $# -gt 0 ]] || set -- cli tui
LD_PRELOAD=$work/libstalls.so "$root/bin/test" "$@"
