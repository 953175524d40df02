#!/bin/bash
# SPDX-License-Identifier: MIT
# Each source file and script names its licence, and each header of lib/ starts with a description.
# shellcheck source=tests/house/common.bash
source "$(dirname "$0")/../common.bash"

{
  list_sources '\.[ch]' lib cmd clusters tests | xargs -r awk '
    FNR == 1 && !/^\/\* SPDX-License-Identifier: MIT/ { print FILENAME ":1: no licence line" }
    FNR == 3 && FILENAME ~ /^lib.*\.h$/ && !/^ \* [A-Z]/ { print FILENAME ":3: a header starts with a description of its purpose" }'
  list_sources '\.(go|py|sh)' clusters tests/programs/own | xargs -r awk '
    FNR <= 2 && /SPDX-License-Identifier: MIT/ { nextfile }
    FNR == 3 { print FILENAME ":1: no licence line"; nextfile }'
  list_sources '' bin .ci tests/house/rules tests/house/can-fail tests/cli tests/bench tests/soak tests/programs/hosts |
    grep -vE '^tests/(cli/scripts/|soak/mutants/(catalogue|survivors))' | xargs -r awk '
    FILENAME ~ /\.md$/ { nextfile }
    FNR == 1 { found = /SPDX-License-Identifier: MIT/; script = /^#/ }
    FNR == 2 && script && !found && !/^# SPDX-License-Identifier: MIT/ { print FILENAME ":2: no licence line" }'
} | conclude
