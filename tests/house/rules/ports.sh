#!/bin/bash
# SPDX-License-Identifier: MIT
# Each port has a conformance suite, which tests all adapters of the port.
# shellcheck source=tests/house/common.bash
source "$(dirname "$0")/../common.bash"

for port in log comms serializer app; do
  suite=tests/unit/conformance/test_$port.c
  if [[ ! -r $suite ]]; then
    echo "$suite:1: port lib/library/$port has no conformance suite"
    continue
  fi
  for adapter in lib/library/"$port"/"$port"_*.c; do
    [[ -r $adapter ]] || continue
    name=${adapter##*/}
    name=${name%.c}
    # Adapters are what the port's header or its table of adapters can open.
    grep -qs "raft_${name}\b\|raft_${name}_" "lib/library/$port/$port.h" "lib/library/$port/${port}s.h" || continue
    grep -q "raft_${name}\b\|raft_${name}_" tests/unit/conformance/*.[ch] ||
      echo "$adapter:1: this adapter does not run through $suite"
  done
done | conclude
