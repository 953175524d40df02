#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# bats file_tags=cmd
load ../cli.bash

@test "version prints one line, --json an object" {
  run -0 raftctl version
  assert_output --regexp '^raftctl [0-9]+\.[0-9]+\.[0-9]+$'
  assert_equal "$(raftctl version --json | json '["schema"]')" raftctl.version/1
}

@test "version -v tells builds apart: the commit, and what must fit together" {
  run -0 raftctl version -v
  assert_line --index 0 --regexp '^raftctl [0-9.]+$'
  assert_line --regexp '^commit ([0-9a-f]{7,}|unknown)$'
  for key in table wire library; do
    assert_line "$key $(raftctl version --json | json "['$key']")"
  done
}
