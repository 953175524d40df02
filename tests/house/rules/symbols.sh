#!/bin/bash
# SPDX-License-Identifier: MIT
# Each external symbol of lib/ starts with raft_ and the name of its folder, the first word of one of its files, or, for
# X_name and X_text, the name of its enum. Those of lib/library/embed/raftctl_node.h start with raftctl_.
# raft_malloc, raft_calloc and raft_strdup are named after the functions of the C library. The modules process, dialect and
# rules share raft_program_.
# No program has two definitions of a symbol: the linker would silently take the first one of two archives. No name of a
# struct or union means two types in lib/ and cmd/, nor does that of an enum that starts with raft_.
# shellcheck source=tests/house/common.bash
source "$(dirname "$0")/../common.bash"

# Unless it is given a plugin, nm loads those of all installed compilers, which takes nine tenths of its time.
list_symbols() { nm --plugin /dev/null -g --defined-only "$@" 2>/dev/null || true; }

check_prefixes() {
  for archive in "$build"/libraft_*.a; do
    module=${archive##*/libraft_}
    module=${module%.a}
    folder=$(echo lib/*/"$module")
    stems=$(find "$folder" -name '*.[ch]' -printf '%f\n')
    list_symbols "$archive" | awk -v module="$module" -v folder="$folder" -v stems="$stems" '
      # A word is accepted if a file of the folder starts with it: child_ready in children.c.
      function is_known(word, list, i, n) {
        if (module == "raft" || word == module) return 1
        if (word == "program" && module ~ /^(process|dialect|rules)$/) return 1
        n = split(stems, list, "\n")
        for (i = 1; i <= n; i++) if (length(word) > 1 && index(list[i], word) == 1) return 1
        return 0
      }
      /\.o:$/ { file = $1; sub(/(\.c)?\.o:$/, ".c", file) }
      # AddressSanitizer adds a symbol for each exported object.
      NF == 3 && $3 !~ /^(raft_[a-z_]+_(name|text)$|raft_(malloc|calloc|strdup)$|__odr_asan\.)/ {
        if (module == "embed" && $3 ~ /^raftctl_/) next
        split($3, part, "_")
        if (part[1] != "raft" || !is_known(part[2]))
          print folder "/" file ":1: external symbol without the prefix of its module: " $3
      }'
  done
}

# check_program NAME [OTHER]: the program has the files of cmd/NAME, those of cmd/OTHER but main.c, and any of lib/.
check_program() {
  local part files=("$build"/libraft_*.a "$build/CMakeFiles/$1.dir/cmd/$1/main.c.o")
  for part in "$@"; do
    files+=("$build/lib${part}_parts.a")
  done
  list_symbols -A "${files[@]}" | awk -v program="$1" '
    NF == 3 && $2 !~ /[VWu]/ && $3 !~ /^__/ {
      sub(/:[0-9a-f]*$/, "", $1)
      sub(/.*\//, "", $1)
      if ($3 in first) print "cmd/" program ":1: " $3 " is defined in " first[$3] " and in " $1
      else first[$3] = $1
    }'
}

# A build includes only one of the headers in base/processor, so one stands for all.
check_types() {
  list_sources '\.[ch]' lib cmd | grep -vE '/processor/(aarch64|other)[.]h$' |
    xargs -r grep -HnoE '\b((struct|union) |enum raft_)\w+ \{' | awk -F '[: ]' '
    $4 in first { print $1 ":" $2 ": " $3 " " $4 " is another type in " first[$4]; next }
    { first[$4] = $1 }'
}

{
  check_prefixes
  check_program raftctl
  check_program raftnode
  check_program raftadapter raftnode
  check_program raftserver raftadapter raftnode
  check_types
} | conclude
