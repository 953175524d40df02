#!/bin/bash
# SPDX-License-Identifier: MIT
# Scripts wait for events by their text, so a text may only grow at its end. Each line of tests/compat/events/stored.txt is
# the format of a text that the writer of an event stores, and a string in lib/ or cmd/ must still begin with it.
# test_event_texts.c pins the texts that are made from an event's numbers.
# shellcheck source=tests/house/common.bash
source "$(dirname "$0")/../common.bash"

pinned=tests/compat/events/stored.txt

# The compiler joins adjacent strings, and so does this.
list_sources '\.c' lib cmd | xargs -r sed -zE 's/\s+/ /g; s/" "//g; s/$/\n/' | tr -d '\0' | awk -v file="$pinned" '
  NR == FNR { texts[count = FNR] = $0; next }
  { for (i = 1; i <= count; i++) if (!(i in found) && index($0, "\"" texts[i]) > 0) found[i] }
  END {
    for (i = 1; i <= count; i++) if (!(i in found)) print file ":" i ": the text of this event has changed: " texts[i]
  }' "$pinned" - | conclude
