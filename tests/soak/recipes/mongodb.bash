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

poll_pause() { sleep 0.5; }

# MongoDB saves each document that it rolls back, so its files confirm the loss.
await_rollback() {
  local end=$((SECONDS + 120))
  until grep -rqsF "$1" "$("$raftctl" path)"/n*/data/rollback; do
    [[ $SECONDS -lt $end ]] || fail "recipes: chaos has accused key $1, which MongoDB has not rolled back"
    poll_pause
  done
}

# Either a client or the final check reads the key first. Both name it in the text of the broken check.
check_lost_writes() {
  local code=0 key
  MONGODB_WRITE_CONCERN=1 "$raftctl" up 3 -d -t 600 --like mongodb
  "$raftctl" chaos --json --for 60 --faults partition > "$work/chaos" || code=$?
  [[ $code == 10 ]] || fail "recipes: with w=1, chaos has exited with $code: $(tail -n 1 "$work/chaos")"

  key=$(grep -oP '"state":"broken"[^}]*?(key|put) \K\d{7,}' "$work/chaos") ||
    fail "recipes: chaos has named no key: $(tail -n 1 "$work/chaos")"
  await_rollback "$key"
  echo "recipes: with w=1, chaos found a lost write of key $key, which MongoDB has rolled back"
  "$raftctl" down --wipe --yes
}

check_without_pymongo() {
  mkdir python
  echo 'raise ImportError' > python/pymongo.py
  PYTHONPATH=$PWD/python${PYTHONPATH:+:$PYTHONPATH} "$raftctl" up 3 -d -t 600 --like mongodb
  "$raftctl" wait converged -t 600
  [[ $("$raftctl" put a 1 2>&1) == *"lacks pymongo"* ]] || fail "recipes: put does not name the missing pymongo"

  rm -r python/*
  "$raftctl" put a 1 || fail "recipes: put still fails after pymongo has become available"
  "$raftctl" down --wipe --yes
}

check_more() {
  check_lost_writes
  check_without_pymongo
  "$raftctl" test -t 600 --like mongodb -- python3 "$here/mongodb.py" isolate "$raftctl" ||
    fail "recipes: a client fault has not reached MongoDB's driver"
}
