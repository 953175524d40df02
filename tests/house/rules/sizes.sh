#!/bin/bash
# SPDX-License-Identifier: MIT
# Limits: 7 parameters for a function, and 100 characters for a line, also in the example nodes. The script relies on the
# formatter: the braces of a function are in the first column.
# shellcheck source=tests/house/common.bash
source "$(dirname "$0")/../common.bash"

{
  list_sources '\.(go|py|sh)' clusters tests/programs/own | xargs -r awk '
    length($0) > 100 { print FILENAME ":" FNR ": longer than 100 characters" }'
  list_sources '\.[ch]' lib cmd clusters tests | xargs -r awk '
  function say(line, text) { print FILENAME ":" line ": " text }
  function count_parameters(text, depth, i, c, n) {
    n = 1
    for (i = 1; i <= length(text); i++) {
      c = substr(text, i, 1)
      if (c == "(") depth++
      if (c == ")") depth--
      if (c == "," && depth == 1) n++
    }
    return n
  }
  FNR == 1 { signature = ""; start = 0 }
  length($0) > 100 && length($0) > 100 + gsub(/[\200-\277]/, "&") { say(FNR, "longer than 100 characters") }
  /^[A-Za-z_].*\(/ && !/;$/ { signature = ""; first = FNR }
  /^[A-Za-z_ ]/ && start == 0 { signature = signature $0 }
  /^\{/ && signature ~ /\(/ {
    start = FNR
    if (count_parameters(signature) > 7) say(first, "more than 7 parameters")
  }
  /^\}/ && start > 0 {
    start = 0
    signature = ""
  }
  /^[}#]|;$/ && start == 0 { signature = "" }'
} | conclude
