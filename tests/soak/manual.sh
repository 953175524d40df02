#!/bin/bash
# SPDX-License-Identifier: MIT
# manual [checkout|package [PATTERN]]
#     all examples of the manual as typed, from the checkout and from the unpacked packages; needs NATS 2.10 or later

# shellcheck source=tests/soak/common.bash
source "$(dirname "$0")/common.bash"
[[ ${1-} =~ ^(checkout|package)?$ ]] || fail "manual: choose checkout or package"
type -P nats-server > /dev/null || fail "manual: nats-server is not in PATH"
make_work_folder
pattern=${2:-.}

# run_pages PREFIX
run_pages() {
  RAFTCTL_BIN=$1/bin/raftctl "$root/tests/cli/bounded" --jobs 2 --timing -f "$pattern" "$root"/tests/cli/cmd/docs*.bats ||
    fail "manual: an example has failed with $1/bin/raftctl"
}

"$root/bin/raftctl" version
export MANUAL_WHOLE=1 BATS_TEST_TIMEOUT=3600 TMPDIR=$work GOCACHE=$build/go GOPROXY=off PYTHONDONTWRITEBYTECODE=1
if [[ ${1-} != package ]]; then
  run_pages "$build"
fi
if [[ ${1-} != checkout ]]; then
  cpack --config "$build/CPackConfig.cmake" -B "$work" > /dev/null
  for package in "$work"/*.deb; do dpkg-deb -x "$package" "$work/root"; done
  MANUAL_PACKAGE=$work/root/usr run_pages "$work/root/usr"
fi
echo "manual: the examples work"
