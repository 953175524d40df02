#!/bin/bash
# SPDX-License-Identifier: MIT
# All C files are formatted with clang-format. A file that has passed is skipped until it changes.
self=$(readlink -f "$0")
# shellcheck source=tests/house/common.bash
source "$(dirname "$0")/../common.bash"

mapfile -t settings < <(list_sources '/[.]clang-format' clusters cmd lib tests)
prepare_marks "$(type -P clang-format-22)" "$self" .clang-format "${settings[@]}"

# A file's name decides the order of its includes, so it belongs to the mark.
files=() clean=()
while read -r hash file; do
  mark=$marks/$hash-${file//\//-}
  [[ -e $mark ]] || files+=("$file") clean+=("$mark")
done < <(list_sources '\.[ch]' lib cmd clusters tests | xargs -r sha256sum)
[[ ${#files[@]} -gt 0 ]] || exit 0

if output=$(clang-format-22 --dry-run --Werror "${files[@]}" 2>&1); then
  touch "${clean[@]}"
  exit 0
fi

{ grep ': error:' <<<"$output" || echo "clang-format-22:1: ${output:-failed without a message}"; } |
  sed "s|^$PWD/||; s| error: | |" | conclude
