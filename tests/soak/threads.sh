#!/bin/bash
# SPDX-License-Identifier: MIT
# threads [FILE...]
#     nodes, supervisors and programs that embed a node under ThreadSanitizer: the tests in C that have threads, and
#     these of tests/cli (embed_node hosts key member raftnode snapshot tcp); set RAFTCTL_FORCE_TAKEOVERS=1 for more
#     changes of thread

# shellcheck source=tests/soak/common.bash
source "$(dirname "$0")/common.bash"
make_work_folder

# All tests run to the end: one that fails on a slow machine must not hide a race.
dir=$build/threads
failed=()
mapfile -t tests < <(grep -rlE --include='test_*.c' 'pthread_create|start_loop|raftctl_open|log_thread' "$root/tests/unit" |
  sed 's|.*/||; s/[.]c$//')
build_target "$dir" cli -DCMAKE_C_COMPILER=gcc -DRAFT_THREADS=ON
ninja -C "$dir" "${tests[@]}" >>"$dir/build.log" 2>&1 || fail "the build failed; see $dir/build.log"
mkdir -m 1777 "$work/races"
export TSAN_OPTIONS=log_path=$work/races/of:exitcode=0 BATS_TEST_TIMEOUT=${BATS_TEST_TIMEOUT:-400}
for file in "${tests[@]}"; do
  "$dir/bin/$file" >"$work/test.log" 2>&1 || { cat "$work/test.log" && failed+=("$file"); }
done
echo "threads: ${#tests[@]} programs ended"
[[ $# -gt 0 ]] || set -- embed_node hosts key member raftnode snapshot tcp
for file in "$@"; do
  RAFTCTL_BIN=$dir/bin/raftctl bats "$root"/tests/cli/*/"$file.bats" || failed+=("$file.bats")
done
! cat "$work/races"/* 2>/dev/null || fail "threads: there are races"
echo "threads: no races"
[[ ${#failed[@]} -eq 0 ]] || fail "threads: failed: ${failed[*]}"
