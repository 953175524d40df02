#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# The wall clock is set while a cluster runs: by NTP, in a virtual machine, or by hand. No command
# depends on it, and events keep their order and their distances.
# bats file_tags=launcher

load ../cli.bash
load ../calm.bash

# Preloaded into a program, it sets CLOCK_REALTIME back by as many seconds as $BACK has bytes.
setup_file() {
  "${CC:-cc}" -shared -fPIC -x c -o "$BATS_FILE_TMPDIR/clock.so" - << 'EOF'
#define _GNU_SOURCE
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>
int clock_gettime(clockid_t id, struct timespec *time)
{
    struct stat back;
    int result = (int)syscall(SYS_clock_gettime, id, time);
    if (id == CLOCK_REALTIME && stat(getenv("BACK"), &back) == 0) {
        time->tv_sec -= back.st_size;
    }
    return result;
}
EOF
}

setup() {
  cluster_home
  require_preload
  export BACK=$CLUSTER_HOME/back
}

teardown() { cluster_down; }

# Runs a command, and all processes that it starts, with this clock.
clocked() {
  ASAN_OPTIONS=${ASAN_OPTIONS:-}:verify_asan_link_order=0 LD_PRELOAD=$BATS_FILE_TMPDIR/clock.so "$RAFTCTL_BIN" "$@"
}

set_back() { truncate -s "$1" "$BACK"; }

@test "writes succeed after load and bench when the clock was set back" {
  cluster_up 3 --timing fast
  raftctl load --for 1 -r 1000
  raftctl bench --clients 4 --for 1
  set_back 30
  for i in {1..5}; do clocked put colour "$i"; done
  assert_equal "$(raftctl get colour)" 5
}

@test "a report and a timeline show the whole run when the clock was set back" {
  clocked up 3 -d --timing fast
  set_back 3600
  freeze_converged
  before=$(clocked status leader -o id)
  seq=$(clocked -q kill leader)
  clocked thaw
  clocked wait leader --after "$seq"
  clocked report "$CLUSTER_HOME/run.html"
  python3 - "$CLUSTER_HOME/run.html" << 'EOF'
import json, re, sys
page = open(sys.argv[1], encoding="utf-8").read()
data = json.loads(re.search(r"<script type=\"application/json\" id=\"data\">(.*?)</script>", page, re.S).group(1))
times = [event[0] for event in data["events"]]
assert 0 < data["length_ms"] < 600000, data["length_ms"]
assert sum(election["result"] == "elected" for election in data["elections"]) >= 2, data["elections"]
assert times == sorted(times) and times[-1] > 0, times
EOF
  clocked timeline --json > "$CLUSTER_HOME/timeline"
  python3 - "$CLUSTER_HOME/timeline" "$before" << 'EOF'
import json, sys
nodes = json.load(open(sys.argv[1]))["nodes"]
assert all(span["from"] <= span["to"] for node in nodes for span in node["spans"]), nodes
killed = next(node for node in nodes if node["id"] == sys.argv[2])
assert [span["state"] for span in killed["spans"]][-2:] == ["leader", "down"], killed
EOF
}

@test "events show the time of the present clock" {
  clocked up 1 -d --timing fast
  set_back 3600
  clocked events --json > "$CLUSTER_HOME/events"
  python3 - "$CLUSTER_HOME/events" << 'EOF'
import datetime, json, sys
times = [json.loads(line)["time"] for line in open(sys.argv[1])]
last = datetime.datetime.fromisoformat(times[-1].replace("Z", "+00:00"))
age = datetime.datetime.now(datetime.timezone.utc) - last
assert 3590 < age.total_seconds() < 4200, (age, times)
EOF
}
