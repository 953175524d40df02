# SPDX-License-Identifier: MIT
# Vault's part of bin/soak recipes.
# shellcheck shell=bash disable=SC2154 # recipes.sh sets the variables.

find_missing() { type -P vault > /dev/null || echo vault; }

write_steadily() {
  exec python3 "$here/rest.py" "$("$raftctl" port)" PUT /v1/kv/stopwatch '{"time": "TIME"}' \
    "X-Vault-Token=$("$raftctl" port n1 --format '{setup.token}')"
}

check_more() {
  # shellcheck disable=SC2016 # The command of the test expands the variables.
  "$raftctl" test -t 180 --like vault -- sh -c 'VAULT_ADDR=${RAFTCTL_ADDRESSES%%,*} \
    VAULT_TOKEN=$("$0" port n1 --format {setup.token}) vault kv put kv/soak a=1' "$raftctl" ||
    fail "recipes: Vault's own client cannot write under raftctl test"
}
