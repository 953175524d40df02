# SPDX-License-Identifier: MIT
# Nomad's part of bin/soak recipes.
# shellcheck shell=bash disable=SC2154 # recipes.sh sets the variables.

find_missing() { type -P nomad > /dev/null || echo nomad; }

write_steadily() { exec python3 "$here/rest.py" "$("$raftctl" port)" PUT /v1/var/stopwatch '{"Items": {"time": "TIME"}}'; }

check_more() {
  # shellcheck disable=SC2016 # The command of the test expands the variable.
  "$raftctl" test -t 600 --like nomad -- sh -c 'NOMAD_ADDR=${RAFTCTL_ADDRESSES%%,*} nomad var put soak a=1' ||
    fail "recipes: Nomad's own client cannot write under raftctl test"
}
