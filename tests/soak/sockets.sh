#!/bin/bash
# SPDX-License-Identifier: MIT
# sockets [SUBJECT[:BUG]..]
#     socket servers in virtual time (tests/programs/servers/virtual/subjects.bash). A correct one
#     passes SEEDS (200; etcd 100) seeds and repeats the first 20 beside busy loops. The search
#     finds each bug, and its story fails again but passes without the bug

# shellcheck source=tests/soak/common.bash
source "$(dirname "$0")/common.bash"
# shellcheck source=tests/programs/servers/virtual/subjects.bash
source "$root/tests/programs/servers/virtual/subjects.bash"
make_work_folder
cd "$work"
export RAFTCTL_HOME=$work/home

# run_seeds COUNT FILE writes the line of each seed, whose hash covers all bytes and their times.
run_seeds() {
  if ! "$raftctl" sim -q -v --seeds "1..$1" "${subject[@]}" >output; then
    cat output
    return 1
  fi
  grep '^seed .* hash ' output | sort -k 2n >"$2"
}

# The loops end with the subshell that feeds them.
beside_busy_loops() (
  for _ in $(seq "$(nproc)"); do
    # shellcheck disable=SC2034 # Only the open descriptor matters.
    exec {feed}> >(until read -rt 0; do :; done)
  done
  "$@"
)

check_correct() {
  local seeds=200 repeats=20

  # Debian's etcd can return a stale read, which `bin/soak libraries` must find.
  if [[ $1 == etcd ]]; then
    seeds=100
    sed '/^reads:/d' "$root/clusters/recipes/etcd.yaml" >etcd.yaml
    subject=(-f etcd.yaml)
  fi
  seeds=${SEEDS:-$seeds}
  ((seeds >= repeats)) || repeats=$seeds

  # Python lists the directory of its script, so a new file there moves all later allocations.
  # gRPC orders some of its work by address, and would then send other bytes.
  touch output first second

  run_seeds "$seeds" first || fail "sockets: $1 is accused, or cannot run"
  echo "$1: $(grep '^No finding' output)"

  beside_busy_loops run_seeds "$repeats" second || fail "sockets: $1 fails on a busy machine"
  [[ $(wc -l <second) -eq $repeats ]] || fail "sockets: $1 did not print each seed"
  head -n "$repeats" first | diff - second || fail "sockets: the same seeds gave $1 another run"
  echo "$1: $repeats seeds repeat on a busy machine"
}

check_bug() {
  local found=0 replayed=0 story
  "$raftctl" sim -q --seed 1 --for 600 "${subject[@]}" >output || found=$?
  story=$(sed -n 's/^[0-9]* steps* shows* it: //p' output)
  [[ $found == 1[023] && -n $story ]] || fail "sockets: $1 was not found: $(cat output)"
  grep -E '^(UNSAFE|NOT LIVE|CRASHED|[0-9]+ steps? show|[0-9]+ of )' output | sed "s/^/$1: /"

  "$raftctl" sim -q --story "$story" "${subject[@]}" >output || replayed=$?
  [[ $replayed == "$found" ]] || fail "sockets: the story of $1 ends with $replayed, not $found"

  choose_subject "${1%:*}"
  "$raftctl" sim -q --story "$story" "${subject[@]}" >output ||
    fail "sockets: the story of $1 fails without the bug: $(cat "$story" output)"
  echo "$1: the story fails again, and passes without the bug"
}

[[ $# -gt 0 ]] || set -- "${buggy_subjects[@]}" "${correct_subjects[@]}"
for name; do
  choose_subject "$name"
  if [[ $name == *:* ]]; then
    check_bug "$name"
  else
    check_correct "$name"
  fi
done
echo "sockets: held"
