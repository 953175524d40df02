#!/bin/bash
# SPDX-License-Identifier: MIT
# recipes [NAME..]
#     each operation of each bundled recipe against the server's own account, also on the etcd, NATS and Patroni of Debian's
#     testing suite; then failovers against a client's stopwatch, and chaos; PARTS=operations or PARTS=clients selects one half

# The file recipes/NAME.bash may define, for the recipe NAME:
#   find_missing   prints what must be installed first, or nothing
#   write_steadily writes through the server's own client until it is killed, and prints a line for each acknowledgement
#   check_more     runs the checks that only this server needs; it starts and removes its own clusters
#   check_recipe   runs those that need no client library
# It may also set chaos_options, and writes_min for the writes that chaos must check.

# shellcheck source=tests/soak/common.bash
source "$(dirname "$0")/common.bash"
make_work_folder
export RAFTCTL_HOME=$work/home RAFTCTL_CLUSTER=recipes
here=$root/tests/soak/recipes
: > "$work/table"
[[ -n ${SOAK_RERUN-} ]] || exec 7>> "$work/table" # A rerun adds its rows to the first run's table.

# count_writes FILE FIELD: prints a field of "writes" in the result of chaos.
count_writes() {
  tail -n 1 "$1" | python3 -c 'import json, sys; print(json.load(sys.stdin)["writes"][sys.argv[1]])' "$2"
}

check_failovers() {
  "$raftctl" up 3 -d -t 600 --like "$name"
  export raftctl here
  export -f write_steadily
  python3 "$here/stopwatch.py" "$raftctl" bash -c write_steadily ||
    fail "recipes: a failover of $name differs from the client's"
  "$raftctl" down --wipe --yes
}

# On a busy machine, one run may check too few writes.
check_chaos() {
  local kept total=0
  "$raftctl" up 3 -d -t 600 --like "$name"
  while ((total < writes_min)); do
    "$raftctl" chaos --json "${chaos_options[@]}" > chaos || fail "recipes: chaos on $name has failed: $(tail -n 1 chaos)"
    kept=$(count_writes chaos kept)
    ((kept > 0)) || fail "recipes: chaos on $name has checked no write"
    total=$((total + kept))
  done

  echo "recipes: chaos on $name checked $total acknowledged writes"
  "$raftctl" down --wipe --yes
}

# Prints the version of the server in PATH, or fails.
print_version() {
  case $name in
  etcd*) etcd --version ;;
  mongodb) mongod --version ;;
  nats) nats-server --version ;;
  rabbitmq) basename "$(dirname "$(readlink -f "$(type -P rabbitmq-server)")")"/../plugins/rabbit_common-* ;;
  zookeeper) echo /usr/share/java/zookeeper-[0-9]*.jar ;;
  *) CHECKPOINT_DISABLE=1 "$name" --version ;;
  esac 2> /dev/null | grep -om1 '[0-9]\+\(\.[0-9]\+\)\+' | head -n 1 | grep .
}

# add_row VERSION RESULT SECONDS TEXT
add_row() { echo "$name|$1|$2|$3|$4" >&7; }

# try_part VERSION FUNCTION: runs it in a directory of its own, and adds a row with the names that it has written to `tried`.
try_part() {
  local start=$SECONDS result=passed code
  echo "recipes: $name $1: ${2#check_}"
  cd "$(mktemp -d -p "$work")"

  # After || or if, bash would ignore the failed commands of the function.
  set +e
  (set -e && "$2")
  code=$?
  set -e

  if ((code != 0)); then
    result="FAILED in the last of"
    { "$raftctl" status; "$raftctl" events | tail -n 50; "$raftctl" logs -n 15; } || true
  fi
  [[ ! -d $RAFTCTL_HOME ]] || "$raftctl" down --all --wipe --yes --quiet
  add_row "$1" "$result" "$((SECONDS - start)) s" "$(cat tried)"
}

# run_checks NAME..: calls each function check_NAME that exists.
run_checks() {
  local check
  for check; do
    [[ $(type -t "check_$check") ]] || continue
    printf '%s ' "$check" >> tried
    "check_$check"
  done
}

check_operations() {
  python3 -B "$here/operations.py" "$raftctl" "$name" > tried
  run_checks recipe
}

check_clients() { run_checks failovers chaos more; }

# try_operations ORIGIN [DIRECTORY]: tries the server in PATH, or that in the directory.
try_operations() {
  local PATH=${2:+$2:}$PATH version
  if [[ $# == 2 && ! -d $2 ]] || ! version=$(print_version); then
    add_row "$1" "not available" "" ""
  else
    try_part "$version" check_operations
  fi
}

try_clients() {
  local missing
  [[ $(type -t write_steadily) ]] || return 0

  missing=$(find_missing)
  if [[ -n $missing ]]; then
    add_row installed "not available" "" "$missing is not installed"
  else
    try_part "$(print_version)" check_clients
  fi
}

# PostgreSQL refuses root.
rerun_as_nobody() {
  setpriv --reuid 65534 --regid 65534 --clear-groups env -u SOAK_LEFT_OUT SOAK_RERUN=1 HOME=/nonexistent NEWER="$newer" \
    RAFTCTL_BIN="${RAFTCTL_BIN:-$build/bin/raftctl}" "$root/tests/soak/recipes.sh" "$name" || add_row "as nobody" FAILED "" ""
}

print_table() {
  awk -F '|' '{ printf "%-10s %-10s  %-21s %6s  %s\n", $1, $2, $3, $4, $5 }' "$work/table"
  grep -F '|not available|' "$work/table" | tr '|' ' ' >> "${SOAK_LEFT_OUT:-/dev/null}" # for bin/soak prerelease
}
trap 'print_table; remove_work_folder' EXIT

names=("$@")
[[ ${#names[@]} -gt 0 ]] || mapfile -t names < <(basename -s .yaml "$root"/clusters/recipes/*.yaml)
parts=${PARTS:-operations clients}
PATH=$PATH:/usr/sbin
"$raftctl" version > /dev/null

# NEWER names a directory that unpack-testing has filled before.
newer=$(realpath -m "${NEWER:-$work/newer}")
[[ -d $newer || $parts != *operations* ]] || "$here/unpack-testing" "$newer" || echo "recipes: the testing suite is not available"

for name in "${names[@]}"; do
  [[ -f $root/clusters/recipes/$name.yaml ]] || fail "recipes: there is no recipe $name"
  cd "$work"
  if [[ $name == patroni && $EUID == 0 ]]; then
    rerun_as_nobody
    continue
  fi

  chaos_options=(--for 60)
  writes_min=300
  unset -f write_steadily check_more check_recipe
  # shellcheck source=/dev/null
  [[ ! -f $here/$name.bash ]] || source "$here/$name.bash"

  if [[ $parts == *operations* ]]; then
    try_operations installed
    [[ ! $name =~ ^(etcd|nats|patroni) ]] || try_operations testing "$newer/${name%-tls}"
  fi
  [[ $parts != *clients* ]] || try_clients
done

! grep -q FAILED "$work/table" || fail "recipes: an operation has failed"
