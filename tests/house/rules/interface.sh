#!/bin/bash
# SPDX-License-Identifier: MIT
# lib/package/interface.txt lists the binary interface of libraftctl. A change of a published struct, enum or function needs a
# new soname, so that older programs are not loaded with a library that does not fit.
# shellcheck source=tests/house/common.bash
source "$(dirname "$0")/../common.bash"

set -o pipefail # a listing that cannot be made is a failure too
"$(dirname "$0")/../../compat/interface" "$root" "$build" | conclude
