#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# bats file_tags=launcher
load ../cli.bash

setup() { cluster_home; }
teardown() { cluster_down; }

@test "path prints the directory of a running or stopped cluster, and nothing for an unknown one" {
  raftctl -c a up 1 -d
  assert [ "$(raftctl -c a path)" -ef "$RAFTCTL_HOME/data/a" ]
  raftctl -c a down
  assert [ "$(raftctl -c a path)" -ef "$RAFTCTL_HOME/data/a" ]
  run -4 --separate-stderr raftctl -c b path
  assert_output ""
}
