#!/bin/bash
# SPDX-License-Identifier: MIT
# All C files are formatted with clang-format.
# shellcheck source=tests/house/common.bash
source "$(dirname "$0")/../common.bash"

list_sources '\.[ch]' lib cmd clusters tests | xargs -r clang-format-22 --dry-run 2>&1 |
  grep -E ': (warning|error):' | sed "s|^$PWD/||; s| warning: | |" | conclude
