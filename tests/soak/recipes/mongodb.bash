# SPDX-License-Identifier: MIT
# MongoDB's part of bin/soak recipes.
# shellcheck shell=bash disable=SC2034,SC2154 # recipes.sh shares its variables.

# No write is acknowledged during an election or without a majority, which can take up most of a minute of chaos.
chaos_options=(--for 90)

find_missing() {
  if ! type -P mongod > /dev/null; then
    echo mongod
  elif ! python3 -c 'import pymongo' 2> /dev/null; then
    echo pymongo
  fi
}

write_steadily() { exec python3 "$here/mongodb.py" write "$("$raftctl" port)"; }

# expect_violation OPTION..: starts a cluster with w=1 and these options, in which chaos must find a violation.
expect_violation() {
  local code=0
  MONGODB_WRITE_CONCERN=1 "$raftctl" up 3 -d -t 180 "$@"
  "$raftctl" chaos --json --for 60 --faults partition > "$work/chaos" || code=$?
  [[ $code == 10 ]] || fail "recipes: with w=1, chaos has exited with $code: $(tail -n 1 "$work/chaos")"
  "$raftctl" down --wipe --yes
}

# The first read that misses a write ends a run. If reads may be stale, chaos goes on and counts the lost writes.
check_lost_writes() {
  local lost
  expect_violation --like mongodb

  sed 's/^reads: .*/reads: stale/' "$root/clusters/recipes/mongodb.yaml" > "$work/stale.yaml"
  expect_violation -f "$work/stale.yaml"
  lost=$(count_writes "$work/chaos" lost)
  echo "recipes: with w=1, chaos found $lost lost and $(count_writes "$work/chaos" kept) kept writes"
  [[ $lost -gt 0 ]] || fail "recipes: chaos has failed without finding a lost write: $(tail -n 1 "$work/chaos")"
}

check_without_pymongo() {
  mkdir "$work/python"
  echo 'raise ImportError' > "$work/python/pymongo.py"
  PYTHONPATH=$work/python "$raftctl" up 3 -d -t 180 --like mongodb
  "$raftctl" wait converged -t 180
  [[ $("$raftctl" put a 1 2>&1) == *"lacks pymongo"* ]] || fail "recipes: put does not name the missing pymongo"
  "$raftctl" down --wipe --yes
}

check_more() {
  check_lost_writes
  check_without_pymongo
  "$raftctl" test -t 180 --like mongodb -- python3 "$here/mongodb.py" isolate "$raftctl" ||
    fail "recipes: a client fault has not reached MongoDB's driver"
}
