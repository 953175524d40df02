#!/bin/bash
# SPDX-License-Identifier: MIT
# recipes [NAME..]
#     each recipe in tests/soak/recipes: failovers against a client's stopwatch, and three runs of chaos;
#     skips a server that is not in PATH

# The file recipes/NAME.bash defines, for the recipe NAME:
#   find_missing   prints what must be installed first, or nothing
#   write_steadily writes through the server's own client until it is killed, and prints a line for each acknowledgement
#   check_more     runs the checks that only this server needs; it starts and removes its own clusters
# It may also set chaos_options, and writes_min for the writes that a run of chaos must check.

# shellcheck source=tests/soak/common.bash
source "$(dirname "$0")/common.bash"
make_work_folder
export RAFTCTL_HOME=$work/home RAFTCTL_CLUSTER=recipes
here=$root/tests/soak/recipes
cd "$work" # A failed run of chaos saves its history in the current directory.

# count_writes FILE FIELD: prints a field of "writes" in the result of chaos.
count_writes() {
  tail -n 1 "$1" | python3 -c 'import json, sys; print(json.load(sys.stdin)["writes"][sys.argv[1]])' "$2"
}

check_failovers() {
  "$raftctl" up 3 -d -t 180 --like "$name"
  export raftctl here
  export -f write_steadily
  python3 "$here/stopwatch.py" "$raftctl" bash -c write_steadily ||
    fail "recipes: a failover of $name differs from the client's"
  "$raftctl" down --wipe --yes
}

check_chaos() {
  local run kept
  for run in 1 2 3; do
    "$raftctl" up 3 -d -t 180 --like "$name"
    "$raftctl" chaos --json "${chaos_options[@]}" > "$work/chaos" || {
      tail -n 1 "$work/chaos"
      fail "recipes: run $run of chaos on $name has failed"
    }
    kept=$(count_writes "$work/chaos" kept)
    echo "recipes: run $run of chaos on $name checked $kept acknowledged writes"
    [[ $kept -ge $writes_min ]] || fail "recipes: chaos must check at least $writes_min writes"
    "$raftctl" down --wipe --yes
  done
}

# For check_more: the value must survive a replacement, growing and shrinking, and then the loss of the last founder.
check_members() {
  "$raftctl" up 3 -d -t 180 --like "$name"
  "$raftctl" wait healthy -t 60
  "$raftctl" put colour green -t 60
  "$raftctl" kill n3
  "$raftctl" member replace n3 --wipe --yes
  "$raftctl" member add
  "$raftctl" stop n1
  "$raftctl" member remove n1
  "$raftctl" wait healthy converged -t 60
  "$raftctl" kill n2
  [[ $("$raftctl" get colour -t 60) == green ]] || fail "recipes: $name has lost a value while its members changed"
  "$raftctl" down --wipe --yes
}

names=("$@")
[[ ${#names[@]} -gt 0 ]] || mapfile -t names < <(basename -s .bash "$here"/*.bash)
for name in "${names[@]}"; do
  [[ -f $here/$name.bash ]] || fail "recipes: there is no test for $name in $here"
  chaos_options=(--for 60)
  writes_min=300
  # shellcheck source=/dev/null
  source "$here/$name.bash"

  missing=$(find_missing)
  if [[ -n $missing ]]; then
    echo "recipes: $name skipped, because $missing is not installed"
    continue
  fi

  check_failovers
  check_chaos
  check_more
  echo "recipes: $name held"
done
