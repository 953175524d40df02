# SPDX-License-Identifier: MIT
# Vault's part of bin/soak recipes.
# shellcheck shell=bash disable=SC2154 # recipes.sh sets the variables.

find_missing() { type -P vault > /dev/null || echo vault; }

write_steadily() {
  exec python3 "$here/rest.py" "$("$raftctl" port)" PUT /v1/kv/stopwatch '{"time": "TIME"}' \
    "X-Vault-Token=$("$raftctl" port n1 --format '{setup.token}')"
}

# The backup needs the keys of a cluster that is gone.
check_restore_into_new_cluster() {
  "$raftctl" up 3 -d -t 600 --like vault
  "$raftctl" put colour green -t 60
  "$raftctl" backup vault.saved
  "$raftctl" down --wipe --yes

  "$raftctl" up 3 -d -t 600 --like vault
  "$raftctl" wait healthy -t 60
  "$raftctl" restore vault.saved --yes -t 600
  [[ $("$raftctl" get colour -t 60) == green ]] || fail "recipes: Vault's backup has not outlived its cluster"
}

# Consul's backup is the same archive without the sealed sums, and Vault's leader would panic on it.
check_backup_of_consul() {
  local pids code=0
  mkdir archive
  tar xzf vault.saved -C archive
  tar czf consul.saved -C archive meta.json state.bin SHA256SUMS

  pids=$("$raftctl" status -o pid)
  "$raftctl" restore consul.saved --yes || code=$?
  ((code == 5)) || fail "recipes: the restore of Consul's backup into Vault has exited with $code"
  "$raftctl" put colour red -t 60
  [[ $("$raftctl" status -o pid) == "$pids" ]] || fail "recipes: Consul's backup has ended a node of Vault"
  "$raftctl" down --wipe --yes
}

check_more() {
  check_restore_into_new_cluster
  check_backup_of_consul

  # shellcheck disable=SC2016 # The command of the test expands the variables.
  "$raftctl" test -t 600 --like vault -- sh -c 'VAULT_ADDR=${RAFTCTL_ADDRESSES%%,*} \
    VAULT_TOKEN=$("$0" port n1 --format {setup.token}) vault kv put kv/soak a=1' "$raftctl" ||
    fail "recipes: Vault's own client cannot write under raftctl test"
}
