#!/bin/bash
# SPDX-License-Identifier: MIT
# Runs clang-tidy on all source files but the programs written for older versions; it prints clang's own warnings too. Skips
# a file if it, its headers and the checks have not changed. The static analyzer takes ten times as long as the other
# checks, so it sees only the 30 files that changed last; with TIDY_ALL=1 it sees all files (bin/soak analyze).
# shellcheck source=tests/house/common.bash
source "$(dirname "$0")/../common.bash"

common=$({ clang-tidy-22 --version && cat .clang-tidy tests/.clang-tidy; } 2>/dev/null | sha256sum)
marks=$build/tidy/${common:0:32}
mkdir -p "$marks"

# Without a history all files are new.
newest=$({ git status --porcelain | cut -c 4- && git log -n 100 --format= --name-only; } 2>/dev/null |
  awk '/[.]c$/ && !seen[$0]++ && ++count <= 30') || TIDY_ALL=1
[[ -n $newest ]] || TIDY_ALL=1

# check_files NAME CHECKS [HASH SOURCE]..: one process for several files, since it takes half of its time to start.
# shellcheck disable=SC2317 # called by the shells of xargs
check_files() {
  local name=$1 checks=$2 clean=() files=() output
  set -o pipefail
  shift 2
  while [[ $# -gt 0 ]]; do
    clean+=("$marks/$name-$1")
    files+=("$2")
    shift 2
  done
  if output=$(clang-tidy-22 --quiet --checks="$checks" -p "$build" \
    --extra-arg=-Wno-unknown-warning-option "${files[@]}" 2>/dev/null) &&
    ! grep -qE ': (warning|error):' <<<"$output"; then
    touch "${clean[@]}"
  else
    grep -E ': (warning|error):' <<<"$output" | sed "s|^$PWD/||" || printf '%s:1: clang-tidy failed\n' "${files[@]}"
  fi
}
export -f check_files
export build marks

# run_tidy NAME CHECKS COUNT: checks the files of stdin, COUNT in one process.
run_tidy() {
  local name=$1 hash source
  xargs -r "$(dirname "$0")/../hash-sources" | while read -r hash source; do
    [[ -e $marks/$name-$hash || -e $marks/all-$hash ]] || echo "$hash $source"
  done | xargs -r -P "$(nproc)" -n $(($3 * 2)) bash -c 'check_files "$@"' _ "$name" "$2"
}

sources=$(sed -n 's/.*"file": *"\([^"]*\)".*/\1/p' "$build/compile_commands.json" | sort -u | grep "^$PWD/" | sed "s|^$PWD/||" |
  grep -v -e ^tests/compat/programs -e "^${build#"$PWD/"}/")
[[ -z ${TIDY_ALL:-} ]] || newest=$sources
{
  grep -xF "$newest" <<<"$sources" | run_tidy all '' 1
  grep -vxF "$newest" <<<"$sources" | run_tidy quick '-clang-analyzer-*' 10
} | sort -u | conclude
