#!/bin/bash
# SPDX-License-Identifier: MIT
# libraries [find|elect|seeds [SUBJECT..]]
#     etcd, and services on hashicorp/raft and libraft, in virtual time (tests/programs/servers/libraries).
#     find: a search of FOR (120; etcd 240) seconds finds each known bug in four fifths of TRIES (5) tries,
#     and its story fails again. elect: `elect` succeeds in 19 of 20 tries, also on etcd.
#     seeds: lists the findings of SEEDS (500) seeds with FAULTS (all), which must be checked in the
#     library's source

# shellcheck source=tests/soak/common.bash
source "$(dirname "$0")/common.bash"
# shellcheck source=tests/programs/servers/libraries/subjects.bash
source "$root/tests/programs/servers/libraries/subjects.bash"
[[ -n ${RAFTCTL_BIN-} ]] || "$root/bin/setup" go libraries etcd
results=$build/libraries
mkdir -p "$results"
make_work_folder
cd "$work"
export RAFTCTL_HOME=$work/home
failed=()

# What the verdict of each bug says.
declare -A verdicts=(
  [hashicorp:695]='^UNSAFE.*(digests|state)'
  [hashicorp:696]='^NOT LIVE.*transfer in progress'
  [hashicorp:697]='^NOT LIVE.*flood'
  [hashicorp:stale]='^UNSAFE.*read'
  [hashicorp:snapshot]='^UNSAFE'
  [etcd]='^UNSAFE.*no order of the requests'
  [libraft]='^UNSAFE|causes:.*later replaced'
)

# keep NAME copies the output and the stories of the last search to the results.
keep() {
  local folder=$results/${1/:/-}
  rm -rf "$folder"
  mkdir -p "$folder"
  cp output "$folder"
  find . -maxdepth 1 \( -name '*.story' -o -name '*.html' \) -exec mv -t "$folder" {} +
}

# replays VERDICT: one of the saved stories ends with this verdict.
replays() {
  local story
  for story in *.story; do
    "$raftctl" sim -q --story "$story" "${subject[@]}" >replay 2>&1 || true
    ! grep -qE "$1" replay || return 0
  done
  return 1
}

find_bug() {
  local tries=${TRIES:-5} found=0 seconds=120 try options=()
  [[ -n ${verdicts[$1]-} ]] || fail "libraries: $1 has no known bug"

  # libraft cannot recover from a crash while it creates its files, and such runs take long.
  [[ $1 != libraft ]] || options=(--faults 'all,-crash')

  # Its runs are the slowest.
  [[ $1 != etcd ]] || seconds=240

  for ((try = 1; try <= tries; try++)); do
    # With slow disks, the search finds other bugs of these libraries too.
    "$raftctl" sim -q --keep-going --shrink 20 --seed "${try}000000" --for "${FOR:-$seconds}" "${options[@]}" \
      "${subject[@]}" >output 2>&1 || true
    grep -E '^(UNSAFE|NOT LIVE|CRASHED|No finding)' output | sed "s/^/$1: /"
    if grep -qE "${verdicts[$1]}" output && replays "${verdicts[$1]}"; then
      found=$((found + 1))
    fi
    keep "$1-try$try"
  done

  echo "$1: found and replayed in $found of $tries tries"
  ((5 * found >= 4 * tries)) || failed+=("find $1")
}

count_elections() {
  local won=0 seed
  for seed in $(seq 20); do
    # The first election makes sure that n2 is a follower with a leader.
    printf '%s\n' "nodes 3 T=1000ms beat=100ms seed=$seed" 'start all' 'verify' 'elect n1 voters=!leader?' 'heal' \
      'verify all' 'elect n2 voters=!leader?' 'run for 100ms' 'expect leader=n2' >elect.story
    ! "$raftctl" sim -q --story elect.story "${subject[@]}" >output 2>&1 || won=$((won + 1))
  done
  rm elect.story

  echo "$1: elect succeeded in $won of 20 tries"
  ((won >= 19)) || failed+=("elect $1")
}

# A finding may be a real bug of the library, so only a search that cannot run fails this test.
list_findings() {
  local code=0
  "$raftctl" sim -q --keep-going --seeds "1..${SEEDS:-500}" ${FAULTS:+--faults "$FAULTS"} "${subject[@]}" \
    >output 2>&1 || code=$?
  grep -E '^(UNSAFE|NOT LIVE|CRASHED|No finding)' output | sed "s/^/$1: /"
  keep "$1-seeds"
  [[ $code == 0 || $code == 1[023] ]] || failed+=("seeds $1")
}

# run_part PART [SUBJECT..]
run_part() {
  local check names=(hashicorp libraft etcd) name
  case $1 in
    find) check=find_bug names=(hashicorp:695 hashicorp:697 hashicorp:stale libraft etcd) ;;
    elect) check=count_elections ;;
    seeds) check=list_findings ;;
    *) fail "libraries: expected find, elect or seeds, not $1" ;;
  esac
  [[ $# -eq 1 ]] || names=("${@:2}")

  for name in "${names[@]}"; do
    choose_library "$name"
    "$check" "$name"
  done
}

if [[ $# -gt 0 ]]; then
  run_part "$@"
else
  for part in elect find seeds; do run_part "$part"; done
fi

echo "libraries: the output and the stories of each search are in $results"
[[ ${#failed[@]} -eq 0 ]] || fail "libraries: failed: ${failed[*]}"
