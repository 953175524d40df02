#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# The addresses of servers are tested in recipes.bats.
# bats file_tags=launcher
load ../cli.bash

setup() { cluster_up 3; }

teardown() { cluster_down; }

@test "port prints the addresses of HTTP in one line" {
  run -0 raftctl port
  assert_output "$(raftctl status -o http | paste -sd,)"
  run -0 raftctl port n3 n1
  assert_output "$(raftctl status -o http n1,n3 | paste -sd,)"
  run -0 raftctl port n2 --format 'n{id}'
  assert_output n2
  run -1 raftctl port --format '{port2}'
  assert_output "raftctl: port: n1 has no such port"
  run -2 raftctl port --format '{prot}'
  assert_output "raftctl: port: --format: unknown placeholder {prot}; did you mean {port}?"
  raftctl down
  run -3 raftctl port
}
