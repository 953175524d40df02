#!/bin/bash
# SPDX-License-Identifier: MIT
# fuzz [SECONDS [NAME..]]
#     each fuzz target, or these (3600); continues from the inputs of the last time

# shellcheck source=tests/soak/common.bash
source "$(dirname "$0")/common.bash"

# Options of libFuzzer for one target.
fuzz_options() {
  case $1 in
  lies) echo "-entropic=0 -max_len=256" ;;
  *) echo "-max_len=4096" ;;
  esac
}

# fuzz_one DIR NAME SECONDS: keeps the inputs in DIR/found/NAME and adds the number of executions to DIR/found/NAME.count.
# AddressSanitizer records less here, which is a third faster; a failing input is run again with full reports.
fuzz_one() {
  local found=$1/found/$2 status=0 count all
  mkdir -p "$found"
  # shellcheck disable=SC2046 # options are words
  ASAN_OPTIONS=${ASAN_OPTIONS:+$ASAN_OPTIONS:}quarantine_size_mb=2:malloc_context_size=1 \
    "$1/bin/fuzz_$2" -max_total_time="$3" -timeout=20 -rss_limit_mb=2048 $(fuzz_options "$2") -print_final_stats=1 \
    -artifact_prefix="$found/" "$found" "$root/tests/fuzz/corpus/$2" >"$found.log" 2>&1 || status=$?
  count=$(sed -n 's/^stat::number_of_executed_units: *//p' "$found.log")
  all=$((${count:-0} + $(cat "$found.count" 2>/dev/null || echo 0)))
  echo "$all" >"$found.count"
  printf '%-10s %s executions (%s in all pieces), %s inputs kept, exit %d\n' "$2" "${count:-0}" "$all" \
    "$(find "$found" -type f | wc -l)" "$status"
  [[ $status -ne 0 ]] || return 0
  tail -n 40 "$found.log"
  find "$found" -type f \( -name 'crash-*' -o -name 'timeout-*' -o -name 'oom-*' -o -name 'leak-*' \) \
    -exec echo "again: $1/bin/fuzz_$2" {} \; -exec "$1/bin/fuzz_$2" {} \; 2>&1
  return "$status"
}

dir=$build/fuzz
seconds=${1:-3600}
names=("${@:2}")
if [[ ${#names[@]} -eq 0 ]]; then
  names=("$root"/tests/fuzz/fuzz_*.c)
  names=("${names[@]##*/fuzz_}")
  names=("${names[@]%.c}")
fi
build_target "$dir" fuzzers -DCMAKE_C_COMPILER=clang-22 -DRAFT_FUZZ=ON
export root
export -f fuzz_one fuzz_options
# shellcheck disable=SC2016 # expanded by the inner shell
printf '%s\n' "${names[@]}" |
  xargs -P "$(nproc)" -I{} bash -c 'fuzz_one "$@"' _ "$dir" {} "$seconds" || fail "fuzz: a target failed"
