#!/bin/bash
# SPDX-License-Identifier: MIT
# determinism [N]
#     N seeds (100) with gcc and clang and several options; all must give the same run

# shellcheck source=tests/soak/common.bash
source "$(dirname "$0")/common.bash"
make_work_folder

count=${1:-100}
declare -A expected=()
for compiler in gcc clang-22; do
  for level in -O0 -O2 "-O2 -fsanitize=address"; do
    dir=$root/build/determinism/$compiler${level//[^A-Za-z0-9]/-}
    if ! { cmake -S "$root" -B "$dir" -G Ninja -DCMAKE_C_COMPILER=$compiler -DCMAKE_BUILD_TYPE=None \
      -DCMAKE_C_FLAGS="$level" -DRAFT_TESTS=OFF && ninja -C "$dir" raftctl; } >"$work/build.log" 2>&1; then
      tail -n 40 "$work/build.log"
      fail "determinism: $compiler $level does not build"
    fi
    for nodes in 3 5 5; do
      line="$(cd "$work" && "$dir/bin/raftctl" sim --seeds "1..$count" --nodes $nodes --json |
        grep -oE '"hash":"[0-9a-f]+"' | tail -n 1)"
      echo "$compiler $level, $nodes nodes, $count seeds: $line"
      : "${expected[$nodes]:=$line}"
      [[ ${expected[$nodes]} == "$line" ]] || fail "determinism: the same seeds gave another run"
    done
  done
done
echo "determinism: held"
