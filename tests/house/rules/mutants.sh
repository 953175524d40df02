#!/bin/bash
# SPDX-License-Identifier: MIT
# Each edit of tests/soak/mutants/catalogue fits the code at exactly one place, and its result compiles. A result that has
# compiled is skipped until it or a header changes.
# shellcheck source=tests/house/common.bash
source "$(dirname "$0")/../common.bash"

tree=$(readlink -f "$(dirname "$0")/../../..")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cc -std=c23 -D_GNU_SOURCE -I "$tree/lib/library" -o "$work/mutate" "$tree"/tests/soak/mutants/*.c "$tree"/lib/library/base/{assert,random}.c
prepare_marks /var/lib/dpkg/status "$tree/tests/house/rules/mutants.sh" <(cc --version) \
  <(list_sources '[.](h|in)' lib cmd | xargs -r sha256sum)
catalogue=$root/tests/soak/mutants/catalogue
{
  "$work/mutate" check "$catalogue" "$root" || true
  awk '/^M[0-9]/ { id = $1 } $1 == "file" { print id, $2 }' "$catalogue" | while read -r id file; do
    "$work/mutate" apply "$catalogue" "$id" "$root" >"$work/mutant.c" 2>/dev/null || continue
    mark=$(sha256sum <"$work/mutant.c")
    mark=$marks/${mark%% *}-${file//\//-}
    [[ ! -e $mark ]] || continue

    if cc -std=c23 -D_GNU_SOURCE -fsyntax-only -Werror=implicit-function-declaration \
      -iquote "$root/${file%/*}" \
      -I"$root"/lib/{library,launcher,observer,programs,simulator} -I"$root"/cmd/raftctl/{common,run,watch,judge,shell} -I"$build" "$work/mutant.c" 2>/dev/null; then
      touch "$mark"
    else
      echo "$id: $file does not compile with this edit"
    fi
  done
} | sed 's|^|tests/soak/mutants/catalogue:1: |' | conclude
