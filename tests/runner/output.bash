# SPDX-License-Identifier: MIT
# The progress and the results of a run. Its processes share them through files in $work.

# say TEXT: in a terminal, the text replaces the line of progress.
say() {
  [[ ! -t 1 ]] || printf '\r\033[K'
  printf '%s\n' "$1"
}

# show_activity [TEXT LOG]: the progress shows this text with the last count of ninja or ctest in the log.
show_activity() {
  printf '%s\n' "${1-}" "${2-}" >"$work/activity"
}

describe_progress() {
  local text='' log='' ended
  { read -r text && read -r log; } <"$work/activity" || true
  [[ -z $text ]] || text+=" $(tail -n 20 "$log" 2>/dev/null | grep -oE '^[[ ]*[0-9]+/[0-9]+' | tail -n 1 | tr -d '[ ')"
  if [[ -e $work/ended ]]; then
    mapfile -t ended <"$work/ended"
    text+="${text:+, }bats files ${#ended[@]}/${#files[@]}"
  fi
  printf '%3d:%02d %s' $((SECONDS / 60)) $((SECONDS % 60)) "$text"
}

# Shows the progress each second in a terminal, else twice a minute, until its input has a line or ends.
show_progress() {
  local interval=30
  # bash can miss the end of a child that the same signal has ended, and `wait` then hangs.
  trap '' INT TERM HUP
  [[ ! -t 1 ]] || interval=1
  until read -r -t "$interval" || (($? <= 128)); do
    if [[ -t 1 ]]; then printf '\r\033[K%.79s' "$(describe_progress)"; else say "$(describe_progress)"; fi
  done
}

start_progress() {
  show_activity
  exec {to_progress}> >(show_progress)
  progress=$!
}

stop_progress() {
  [[ -n $progress ]] || return 0
  # `read -t` loses a line that arrives just as it times out, so there are two.
  (printf '\n\n' >&"$to_progress") 2>/dev/null || true # it ends by itself if its output is closed
  wait "$progress" || true
  progress=
  [[ ! -t 1 ]] || printf '\r\033[K'
}

# report PART PASSED FAILED [SKIPPED [SECONDS]]
report() {
  local cpu
  cpu=$(awk -v part="$1" '$3 == part { sum += $1 } END { printf "%.0f", sum }' "$work/times")
  say "$(printf '%-12s %5d passed, %d failed' "$1" "$2" "$3")${5:+  ($5 s, $cpu s of CPU)}"
  echo "$2 $3 ${4:-0}" >>"$work/counts"
}

# Each line of $work/times has the seconds of CPU ("-" = not measured), the real seconds, the part and, if any, the file.
show_slowest() {
  awk 'NF > 3 { printf "%7.1f s  %s%s\n", $2, $4, $1 == "-" ? "" : " (" $1 " s of CPU)" }' "$work/times" |
    sort -rn >"$build/times.txt"
  [[ -s $build/times.txt ]] || return 0
  echo "slowest files (all are in $build/times.txt):"
  head -n 10 "$build/times.txt"
}

show_skipped() {
  sort "$work/skipped" >"$build/skipped.txt"
  [[ -s $build/skipped.txt ]] || return 0
  echo "skipped tests, by reason (their names are in $build/skipped.txt):"
  cut -f 4 "$build/skipped.txt" | sort | uniq -c | sort -rn
}

# Prints the last line; fails if a test has failed.
conclude() {
  awk '{ p += $1; f += $2; s += $3 }
    END { print p " passed, " f " failed" (s ? ", " s " skipped" : ""); exit f > 0 }' "$work/counts"
}
