#!/bin/bash
# SPDX-License-Identifier: MIT
# coverage
#     which lines and branches of lib/library/raft the tests run; every line must run

# shellcheck source=tests/soak/common.bash
source "$(dirname "$0")/common.bash"
make_work_folder

# Prints one line for each file of gcov's report, and the sum.
sum_up() {
  awk '
    /^File/ { file = $2 }
    /^Lines executed/ { split($0, a, "[:% ]+"); lines = a[3]; of_lines = $NF }
    /^Taken at least/ { split($0, a, "[:% ]+"); branches = a[5]; of_branches = $NF; show() }
    /^No branches/ { branches = 100; of_branches = 0; show() }
    function show() {
      printf "%-34s lines %6.2f%% of %4d, branches %6.2f%% of %4d\n", file, lines, of_lines, branches, of_branches
      l += lines * of_lines; nl += of_lines; b += branches * of_branches; nb += of_branches
    }
    END { printf "%-34s lines %6.2f%% of %4d, branches %6.2f%% of %4d\n", "lib/library/raft", l / nl, nl, b / nb, nb }'
}

# Lines that never ran, and lines with a branch that was never taken.
list_untaken() {
  awk '
    function flush() {
      if (untaken > 1 || (untaken && text !~ /^switch /)) print "branch not taken: " file ": " text
      untaken = 0
    }
    /^branch .*(never executed|taken 0( |$))/ { untaken++; next }
    /^(branch|call|function)/ { next }
    {
      flush()
      split($0, part, ":")
      text = substr($0, length(part[1]) + length(part[2]) + 3)
      gsub(/^ +| +$/, "", text)
      if (part[2] + 0 == 0 && text ~ /^Source:/) { file = text; sub(/.*\//, "", file) }
      if (part[1] ~ /#####/) print "never ran: " file ": " text
    }
    END { flush() }'
}

dir=$build/coverage
build_target "$dir" tests/all -DCMAKE_C_COMPILER=gcc -DCMAKE_BUILD_TYPE=Debug -DRAFT_COVERAGE=ON
find "$dir" -name '*.gcda' -delete
for test in "$dir"/bin/test_raft_* "$dir"/bin/test_node_*; do
  "$test" >"$work/test.log" 2>&1 || { cat "$work/test.log" && fail "coverage: $test failed"; }
done
for test in "$root"/tests/stories/*.story; do
  "$dir/bin/run_stories" "$test" >"$work/test.log" 2>&1 || { cat "$work/test.log" && fail "coverage: $test failed"; }
done
(cd "$dir" && gcov --branch-probabilities --branch-counts --source-prefix "$root" --stdout \
  CMakeFiles/raft_raft.dir/lib/library/raft/*.gcda) >"$work/lines" 2>/dev/null
(cd "$work" && gcov --branch-probabilities --branch-counts --relative-only --source-prefix "$root" \
  "$dir"/CMakeFiles/raft_raft.dir/lib/library/raft/*.gcda) >"$work/gcov" 2>/dev/null
sum_up <"$work/gcov"
list_untaken <"$work/lines" | sort -u | tee "$work/untaken"
! grep -q '^never ran' "$work/untaken" || fail "coverage: some lines never ran"
