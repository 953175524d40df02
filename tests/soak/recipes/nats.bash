# SPDX-License-Identifier: MIT
# NATS's part of bin/soak recipes.
# shellcheck shell=bash disable=SC2034,SC2154 # recipes.sh sets and reads the variables.

# In NATS 2.9.10, replicas can diverge after a partition. chaos rightly fails then.
chaos_options=(--for 90 --faults crash)

find_missing() {
  if ! type -P nats-server > /dev/null; then
    echo nats-server
  elif ! python3 -c 'import ctypes.util, sys; sys.exit(not ctypes.util.find_library("nats"))'; then
    echo libnats
  fi
}

write_steadily() { exec python3 "$here/nats.py" write "$("$raftctl" port)"; }

check_more() {
  # shellcheck disable=SC2016 # The command of the test expands the variable.
  "$raftctl" test -t 600 --like nats -- sh -c 'python3 "$0" once "$RAFTCTL_ADDRESSES"' "$here/nats.py" ||
    fail "recipes: NATS's own client cannot publish under raftctl test"
}
