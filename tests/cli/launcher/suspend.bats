#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# The machine is suspended while a cluster runs. A test cannot do that, so it advances CLOCK_BOOTTIME alone, as a suspend does.
# bats file_tags=launcher

load ../cli.bash

# Preloaded into a program, it advances CLOCK_BOOTTIME by as many seconds as $SLEPT has bytes.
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
    struct stat slept;
    int result = (int)syscall(SYS_clock_gettime, id, time);
    if ((id == CLOCK_BOOTTIME || id == CLOCK_REALTIME) && stat(getenv("SLEPT"), &slept) == 0) {
        time->tv_sec += slept.st_size;
    }
    return result;
}
EOF
}

setup() {
  cluster_home
  require_preload
  export SLEPT=$CLUSTER_HOME/slept
}

teardown() { cluster_down; }

clocked() {
  ASAN_OPTIONS=${ASAN_OPTIONS:-}:verify_asan_link_order=0 LD_PRELOAD=$BATS_FILE_TMPDIR/clock.so "$RAFTCTL_BIN" "$@"
}

@test "an hour of suspend is in no outage, although the clocks of the nodes count it" {
  clocked up 3 -d
  clocked put colour green
  clocked kill n1 n2
  truncate -s 3600 "$SLEPT"
  clocked start down
  clocked put colour blue

  run -0 clocked events
  assert_output --partial 'the machine was suspended'
  assert_equal "$(clocked timeline --json | json '["outage_summary"]["longest_ms"] < 600000')" True
  clocked down
}
