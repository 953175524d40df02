#!/bin/bash
# SPDX-License-Identifier: MIT
# seeds [N [FIRST]]
#     N seeds (1000) of the simulator for each of six kinds of clusters

# shellcheck source=tests/soak/common.bash
source "$(dirname "$0")/common.bash"
make_work_folder

# field NAME FILE: prints the sum of a field over all lines of JSON.
field() {
  { grep -oE "\"$1\":[0-9.e+]+" "$2" || true; } | awk -F: '{ sum += $2 } END { printf "%.0f", sum }'
}

# run_piece FIRST LAST FILE OPTION...: records a seed that crashes the simulator and continues with the next one.
run_piece() {
  local first=$1 last=$2 file=$3 status crashed
  shift 3
  while ((first <= last)); do
    status=0
    (cd "$work" && exec "$raftctl" sim --seeds "$first..$last" "$@" --json) \
      >>"$file" 2>"$file.err" || status=$?
    [[ $status -ne 0 && $status -ne 10 && $status -ne 12 ]] || return 0
    cat "$file.err" >>"$file.crashes"
    crashed=$(grep -oE -- '--seed [0-9]+' "$file.err" | grep -oE '[0-9]+' || true)
    [[ -n $crashed ]] || fail "seeds: $first..$last $* ended with $status: $(cat "$file.err")"
    echo '{"crashed":1}' >>"$file"
    ((crashed == first)) || run_piece "$first" $((crashed - 1)) "$file" "$@"
    first=$((crashed + 1))
  done
}

# run_seeds_of NAME N FIRST OPTION...: runs the seeds in parallel, one process for each core.
run_seeds_of() {
  local name=$1 count=$2 first=$3 piece=250 from to start=$SECONDS jobs=0
  local file=$work/seeds-$name
  shift 3
  for ((from = first; from < first + count; from += piece)); do
    to=$((from + piece - 1 < first + count - 1 ? from + piece - 1 : first + count - 1))
    ((jobs < $(nproc))) || { wait -n && jobs=$((jobs - 1)); }
    run_piece "$from" "$to" "$file.$from" "$@" &
    jobs=$((jobs + 1))
  done
  wait
  cat "$file".*[0-9] >"$file"
  cat "$file" >>"$work/seeds"
  cat "$file".*.crashes 2>/dev/null || true
  grep -oE '"(checker|broken|replay)":"[^"]+"' "$file" || true
  printf '%s: %s passed, %s unsafe, %s not live, %s crashed; %s operations, %s elections, %s crashes; %s s\n' \
    "$name" "$(field held "$file")" "$(field unsafe "$file")" "$(field not_live "$file")" \
    "$(field crashed "$file")" "$(field answered "$file")" "$(field elections "$file")" \
    "$(field crashes "$file")" $((SECONDS - start))
}

count=${1:-1000}
first=${2:-1}
dir=$build/soak
if [[ -z ${RAFTCTL_BIN-} ]]; then # the fastest build, since there are hours of it
  "$root/tests/bench/build.bash" "$dir" raftctl
  raftctl=$dir/bin/raftctl
fi
for nodes in 3 4 5 7; do
  run_seeds_of "$nodes-nodes" "$count" "$first" --nodes "$nodes"
done
run_seeds_of churn "$count" "$first" --churn
run_seeds_of fast-failover "$count" "$first" --fast-failover
awk -v held="$(field held "$work/seeds")" -v seconds="$(field virtual_seconds "$work/seeds")" \
  'BEGIN { printf "seeds: %d held, %.1f simulated hours\n", held, seconds / 3600 }'
[[ $(field held "$work/seeds") -eq $((6 * count)) ]] || fail "seeds: some did not hold"
