#!/bin/bash
# SPDX-License-Identifier: MIT
# The top folder contains only known files; each source file is built and each header is included. Each bats file
# names its group, for bin/test GROUP.
# shellcheck source=tests/house/common.bash
source "$(dirname "$0")/../common.bash"

{
  find . -mindepth 1 -maxdepth 1 -printf '%P\n' | sort | while read -r name; do
    case $name in
    .ci | .clang-format | .clang-tidy | .devcontainer | .dockerignore | .editorconfig | .git | .gitattributes | .github | .gitignore | build*) ;;
    CHANGELOG.md | CMakeLists.txt | CMakePresets.json | LICENSE | README.md | go.mod) ;;
    bin | clusters | cmd | lib | man | tests) ;;
    *) echo "$name:1: does not belong at the top of the tree" ;;
    esac
  done
  # libraft.c and libraft_kv.c are built only where that library is installed.
  built=$(grep -oP '"file": *"\K[^"]*' "$build/compile_commands.json" | xargs -r -d '\n' realpath -m --relative-to=. | sort)
  list_sources '\.c' lib cmd clusters tests | grep -vE '^tests/.*/libraft(_kv)?\.c$' | comm -23 - <(echo "$built") |
    sed 's/$/:1: this file is not built/'
  headers=$(list_sources '\.h' lib cmd clusters tests)
  used=$(list_sources '\.[ch]' lib cmd clusters tests | xargs -r grep -hoE '^ *# *include *"[^"]+"' |
    sed 's/.*"\(.*\)"/\1/; s/.*\///' | sort -u)
  for header in $headers; do
    [[ $'\n'$used$'\n' == *$'\n'"${header##*/}"$'\n'* ]] || echo "$header:1: this header is not included"
  done
  list_sources '\.bats' tests/cli | xargs -r grep -LE '^# bats file_tags=(library|launcher|programs|simulator|cmd)\b' |
    sed 's/$/:1: no line "# bats file_tags=GROUP"/'
} | conclude
