#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# bats file_tags=launcher
load ../cli.bash
load ../embedded.bash

@test "call takes its command from an argument, from stdin or from --write" {
  cluster_up 1 --embedded --write inc -- "${counterd[@]}"
  assert_equal "$(raftctl call inc)" 1
  assert_equal "$(printf inc | raftctl call -)" 2
  assert_equal "$(raftctl call)" 3
}

@test "call is refused on built-in nodes" {
  cluster_up 1
  run -2 raftctl call inc
  assert_output --partial embedded
}

@test "call: mistakes on the command line get a way out" {
  run -1 raftctl up 1 -d -- ./counterd
  refute_output --partial --folder
  raftctl down --wipe --yes

  run -0 raftctl up 1 -d --embedded -- ./shards '{dir}'
  assert_output --partial '{folder}'
  run -2 raftctl call
  assert_output --partial 'call COMMAND'
  run -2 raftctl call move 7 n2
  assert_output --partial "'move 7 n2'"
}

@test "call: a result that was cut off is an error, also when the next leader repeats it" {
  serve 3 sum
  raftctl wait converged
  raftctl break add after-apply --node leader --once
  raftctl call flood --timeout 60 2> errors 3>&- &
  local caller=$! code=0
  raftctl wait break
  raftctl kill leader
  raftctl continue
  wait $caller || code=$?
  assert_equal "$code" 7
  assert grep -q 'was applied' errors
  assert_equal "$(raftctl ask count)" 1
}
