# SPDX-License-Identifier: MIT
# Runs the tests that ctest knows. Their labels are their suite, their group and their folder.

# select_tests TREE LABELS: sets the array `selection` to the options of ctest.
select_tests() {
  local filter
  filter=$(print_filter)
  selection=(--test-dir "${trees[$1]}" -C house --fixture-exclude-any programs -L "^($2)\$" ${filter:+-R "$filter"})
  [[ -z $excluded ]] || selection+=(-LE "^$excluded\$")
}

# count_ctest LOG LABEL: prints the numbers of passed, failed and skipped tests, and records the skipped ones. A program
# without cmocka counts as one test. A program that runs again for its skipped tests does not count its other passes.
count_ctest() {
  awk -v label="$2" -v rerun="$rerun" -v list="$work/skipped" '
    BEGIN { while (rerun != "" && (getline <rerun) > 0) { split($0, field, "\t"); due[field[2], field[3]]++ } }
    /^[0-9]+\/[0-9]+ Test: / { program = $3; has_cmocka = failures = 0 }
    match($0, /\[ RUN      \] /) { test = substr($0, RSTART + RLENGTH); has_cmocka = 1; reason = "no reason was given" }
    /^skipped: / { reason = substr($0, 10) }
    /\[       OK \] / && (rerun == "" || due[program, test]-- > 0) { passed++ }
    /\[  SKIPPED \] / && test != "" { skipped++; print label "\t" program "\t" test "\t" reason >>list }
    /\[  (FAILED|ERROR) +\] / && test != "" { failures++ }
    /\[(       OK|  SKIPPED|  FAILED |  ERROR  ) \] / { test = "" }
    /^Test Passed\.$/ && !has_cmocka { passed++ }
    /^Test (Failed|timed out)|^Test time = .*Timeout|^\*\*\*Exception|^Test Timeout/ { failed += failures ? failures : 1 }
    END { print passed + 0, failed + 0, skipped + 0 }' "$1"
}

# Filters the output of ctest, so that a failure appears as soon as its test has ended.
show_failures() {
  local line
  sed -uE '/^Label Time Summary/,/^Total Test time/d' |
    grep --line-buffered -avE '^ *Start +[0-9]+: | Passed +[0-9.]+ sec$|^\[ +OK \]|^(Test project|100% tests|Total Test|No tests were|$)' |
    while IFS= read -r line; do say "$line"; done
}

# run_ctest TREE LABEL
run_ctest() {
  local dir=${trees[$1]} label=$2 start=$SECONDS counts=(0 0 0) status=0 selection
  local log=$dir/ctest-${label//\//-}.log
  rm -f "$dir/Testing/Temporary/LastTest.log"
  show_activity "$label" "$log"
  select_tests "$1" "$label"
  "$runner/measure" "$work/times" "$label" ctest "${selection[@]}" -j "$(($(nproc) * 2))" --output-on-failure 2>&1 </dev/null |
    tee "$log" | show_failures
  status=${PIPESTATUS[0]}
  show_activity
  awk -v label="$label" '$2 == "Test" && $3 ~ /^#/ && $NF == "sec" { print "-", $(NF - 1), label, $4 }' "$log" >>"$work/times"
  if [[ -r $dir/Testing/Temporary/LastTest.log ]]; then
    read -ra counts < <(count_ctest "$dir/Testing/Temporary/LastTest.log" "$label")
  fi
  [[ $status -eq 0 || ${counts[1]} -gt 0 ]] || counts[1]=1
  [[ ${counts[*]} == "0 0 0" ]] || report "$label" "${counts[@]}" $((SECONDS - start))
}
