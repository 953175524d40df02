# SPDX-License-Identifier: MIT
# Consul's part of bin/soak recipes.
# shellcheck shell=bash disable=SC2034,SC2154 # recipes.sh sets and reads the variables.

# After a pause, the term of Consul 1.7 can go back. chaos rightly fails then.
chaos_options+=(--faults "crash,partition")

find_missing() { type -P consul > /dev/null || echo consul; }

write_steadily() { exec python3 "$here/rest.py" "$("$raftctl" port)" PUT /v1/kv/stopwatch TIME; }

check_more() {
  # shellcheck disable=SC2016 # The command of the test expands the variable.
  "$raftctl" test -t 600 --like consul -- sh -c 'consul kv put -http-addr "${RAFTCTL_ADDRESSES%%,*}" soak 1' ||
    fail "recipes: Consul's own client cannot write under raftctl test"
}
