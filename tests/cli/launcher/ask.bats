#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# bats file_tags=launcher
load ../cli.bash
load ../embedded.bash

@test "ask needs a majority, unless a stale answer will do" {
  cluster_up 2 --embedded -- "${counterd[@]}"
  raftctl call inc
  wait_for converged
  assert_equal "$(raftctl ask get)" 1

  raftctl kill n2
  run ! raftctl ask get -t 0.5
  assert_equal "$(raftctl ask get --stale --at n1)" 1
}
