#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# Processes that have nothing to do use almost no processor time. A busy machine only lowers their share.
load cli.bash

setup() { cluster_home; }
teardown() {
  for pid in "${readers[@]}"; do slay "$pid" || true; done
  cluster_down
}

# assert_idle: each process of the home uses less than 10 % of a processor.
assert_idle() {
  # shellcheck disable=SC2046 # one word for each process
  python3 - $(cluster_processes) << 'PYTHON'
import glob, sys, time
def read(pid):
    return sum(int(open(path).read().split()[0]) for path in glob.glob(f"/proc/{pid}/task/*/schedstat"))
for attempt in range(5):  # A start may not be over yet.
    began, before = time.monotonic_ns(), {pid: read(pid) for pid in sys.argv[1:]}
    time.sleep(0.4)
    shares = {pid: (read(pid) - ns) / (time.monotonic_ns() - began) for pid, ns in before.items()}
    print({open(f"/proc/{pid}/cmdline").read().replace("\0", " ")[-60:]: share for pid, share in shares.items()})
    if max(shares.values()) < 0.1:
        sys.exit()
sys.exit("a process does not rest")
PYTHON
}

@test "idle: nodes, supervisor and commands that follow, also with a dead node, a paused one, and frozen" {
  cluster_up 3 --transport tcp
  for command in web "events -f" "logs -f" "status -w" "wait term>=9999 --timeout 170"; do
    # shellcheck disable=SC2086
    "$RAFTCTL_BIN" $command &> /dev/null 3>&- &
    readers+=($!)
  done
  assert_idle
  raftctl kill n1
  raftctl pause n2
  assert_idle
  raftctl resume n2
  raftctl freeze
  assert_idle
}

@test "idle: the adapter of a program, also of one that has closed its output" {
  answer='{"src": "n1", "dest": "c1", "body": {"type": "init_ok", "in_reply_to": 1}}'
  raftctl up 1 -d -- sh -c "read -r _; echo '$answer'; exec sleep 1000"
  raftctl -c closed up 1 -d -- sh -c "read -r _; echo '$answer'; exec sleep 1000 >&-"
  assert_idle
}
