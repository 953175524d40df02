#!/bin/bash
# SPDX-License-Identifier: MIT
# interruptions [N [SEED]]
#     kills the restore of another cluster's backup at N (20) random moments; after its advice, the cluster must have
#     all of the previous data or all of the restored data

# shellcheck source=tests/soak/common.bash
source "$(dirname "$0")/common.bash"
make_work_folder
export RAFTCTL_HOME=$work/home RAFTCTL_TIMEOUT=120
unset RAFTCTL_CLUSTER
cd "$work"

rounds=${1:-20} seed=${2:-$$}
data=$work/home/data/default
RANDOM=$seed

now_ms() { echo $((${EPOCHREALTIME/[.,]/} / 1000)); }

fail_round() {
  cat printed >&2
  fail "interruptions: round $round of seed $seed: $1"
}

# Prints the keys and values. The backup has first=saved, and no other key.
read_data() { "$raftctl" get --prefix '' | xargs; }

is_running() { [[ -e /proc/$restore/fd/2 ]]; }

# The nodes stop and the directories move within milliseconds, which a moment drawn from the whole command would rarely
# hit. So the rounds take turns: the whole command, the stop, the move, and the start that follows it.
await_moment() {
  local spins=0 ms=0
  case $((round % 4)) in
  0) ms=$((RANDOM % duration_ms)) ;;
  1)
    until grep -qs interrupted printed || ! is_running; do :; done
    spins=$((RANDOM % 2000))
    ;;
  2 | 3)
    until [[ -e $data/restoring ]] || ! is_running; do :; done
    if ((round % 4 == 2)); then spins=$((RANDOM % 300)); else ms=$((RANDOM % 100)); fi
    ;;
  esac

  while ((spins-- > 0)); do :; done
  ((ms == 0)) || sleep "$((ms / 1000)).$(printf %03d $((ms % 1000)))"
}

"$raftctl" up 3 -d >/dev/null
"$raftctl" put first saved >/dev/null
"$raftctl" backup saved.backup >/dev/null
restored=$(read_data)
"$raftctl" down --wipe --yes >/dev/null 2>&1
"$raftctl" up 3 -d >/dev/null

began=$(now_ms)
"$raftctl" restore saved.backup --other-cluster --yes >/dev/null 2>&1
duration_ms=$(($(now_ms) - began))

kept_old=0 kept_new=0 resumed=0 kills=0
for ((round = 1; kills < rounds; round++)); do
  "$raftctl" put first "round$round" >/dev/null
  "$raftctl" put second "round$round" >/dev/null
  previous=$(read_data)

  : >printed
  "$raftctl" restore saved.backup --other-cluster --yes >printed 2>&1 &
  restore=$!
  await_moment
  kill -9 "$restore" 2>/dev/null || true
  code=0
  wait "$restore" 2>/dev/null || code=$?

  # A restore that has ended before the signal does not count.
  ((code != 0)) || continue
  ((code == 137)) || fail_round "restore exited with $code"
  kills=$((kills + 1))
  [[ ! -e $data/restoring ]] || resumed=$((resumed + 1))

  # Without advice, the cluster must still be running.
  read -ra advice <<<"$(sed -n 's/^if this command is interrupted, run: raftctl //p' printed)"
  if ((${#advice[@]} > 0)); then
    "$raftctl" "${advice[@]}" >>printed 2>&1 </dev/null || fail_round "the advice failed"
  fi
  "$raftctl" wait healthy converged >>printed 2>&1 || fail_round "the cluster is not healthy"

  found=$(read_data)
  if [[ $found == "$previous" ]]; then
    kept_old=$((kept_old + 1))
    continue
  fi

  [[ $found == "$restored" ]] || fail_round "the cluster has neither the previous nor the restored data: $found"
  kept_new=$((kept_new + 1))

  # The line is repeated if a joining node has become a voter during the restore.
  kept=$(sed -n 's/^the previous data will be kept in //p' printed | tail -n 1)
  "$raftctl" restore "$kept" --yes >>printed 2>&1 || fail_round "the restore cannot be undone"
  [[ $(read_data) == "$previous" ]] || fail_round "$kept lacks the previous data"
done

echo "interruptions: seed $seed, $kills kills: $kept_old left the previous data, and $kept_new the restored data" \
  "($resumed hit the move of the directories)"
