# SPDX-License-Identifier: MIT
# etcd's part of bin/soak recipes.
# shellcheck shell=bash disable=SC2154 # recipes.sh sets the variables.

find_missing() { type -P etcd > /dev/null && type -P etcdctl > /dev/null || echo etcd or etcdctl; }

write_steadily() { exec python3 "$here/rest.py" "$("$raftctl" port)" POST /v3/kv/put '{"key": "YQ==", "value": "MQ=="}'; }

check_more() {
  # shellcheck disable=SC2016 # The command of the test expands the variable.
  "$raftctl" test -t 600 --like etcd -- sh -c 'ETCDCTL_API=3 etcdctl --endpoints "$RAFTCTL_ADDRESSES" put soak 1' ||
    fail "recipes: etcd's own client cannot write under raftctl test"
}
