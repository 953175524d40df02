#!/bin/bash
# SPDX-License-Identifier: MIT
# service [RUNS [MISTAKE...]]
#     runs chaos with its defaults on a service that embeds the library (10 times each: none clock lossy hasty).
#     Each mistake must be found, with its cause, in 9 of 10 runs; without a mistake, all runs must pass

# shellcheck source=tests/soak/common.bash
source "$(dirname "$0")/common.bash"
make_work_folder
build_store
export RAFTCTL_HOME=$work/home LD_LIBRARY_PATH=$build
cd "$work"

declare -A causes=([clock]='reads a clock' [lossy]='omits a field' [hasty]='before the commit')
runs=${1:-10}
mistakes=("${@:2}")
[[ $# -gt 1 ]] || mistakes=(none clock lossy hasty)

# try MISTAKE: succeeds if the verdict of one run is right.
try() {
  local code=0
  "$raftctl" -c "$1" up 3 -d -f "$1.yaml" >"$1.out" 2>&1 && "$raftctl" -c "$1" chaos >"$1.out" 2>&1 || code=$?
  "$raftctl" -c "$1" down --wipe --yes >/dev/null 2>&1

  if [[ $1 == none ]]; then
    ((code == 0))
  else
    ((code == 10)) && grep -q "usual causes:.*${causes[$1]}" "$1.out"
  fi
}

campaign() {
  local right=0 needed=$runs run
  cat >"$1.yaml" <<END
embedded: true
program: $work/store {port} $1
put: {tcp: '{port}', send: "put {key} {value}\n", ok: stored}
get: {tcp: '{port}', send: "get {key}\n", value: 'value (\S+)', missing: missing}
END
  for ((run = 0; run < runs; run++)); do
    if try "$1"; then right=$((right + 1)); else tail -n 20 "$1.out"; fi
  done

  echo "service: $1: $right of $runs verdicts were right"
  [[ $1 == none ]] || needed=$((runs - runs / 10))
  ((right >= needed))
}

# The runs mostly wait, so the campaigns run side by side.
pids=()
for mistake in "${mistakes[@]}"; do
  campaign "$mistake" &
  pids+=($!)
done

failed=0
for pid in "${pids[@]}"; do wait "$pid" || failed=1; done
exit $failed
