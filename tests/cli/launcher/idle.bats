#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# Processes that have nothing to do sleep.
# bats file_tags=launcher
load ../cli.bash

setup() { cluster_home; }
teardown() {
  end_started "${readers[@]}"
  cluster_down
}

# assert_idle: each thread of the home's processes is seen asleep, which one that spins never is, and wakes up at most
# 500 times a second. A busy machine only lowers that number.
assert_idle() {
  # shellcheck disable=SC2046 # one word for each process
  python3 - $(cluster_processes) << 'PYTHON'
import glob, pathlib, sys, time
def read():
    """Returns for each thread whether it sleeps, and how often it has gone to sleep."""
    threads = {}
    for path in (path for pid in sys.argv[1:] for path in glob.glob(f"/proc/{pid}/task/*/status")):
        try:
            status = dict(line.split(":", 1) for line in pathlib.Path(path).read_text().splitlines())
        except OSError:
            continue  # The thread has ended.
        threads[path, status["Name"].strip()] = status["State"].split()[0] != "R", int(status["voluntary_ctxt_switches"])
    return threads
for attempt in range(100):  # A start may not be over yet.
    began, samples = time.monotonic(), [read()]
    for _ in range(10):
        time.sleep(0.03)
        samples.append(read())
    rates = {thread: (samples[-1][thread][1] - count) / (time.monotonic() - began)
             for thread, (_, count) in samples[0].items() if thread in samples[-1]}
    busy = {thread: rate for thread, rate in rates.items()
            if rate > 500 or not any(sample.get(thread, [False])[0] for sample in samples)}
    if rates and not busy:
        print("most wake-ups a second:", max(rates.values()))
        sys.exit()
sys.exit(f"threads that do not rest, and their wake-ups a second: {busy}")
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
