#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# bats file_tags=launcher,quick
load ../cli.bash

setup() { cluster_up 5; }
teardown() { cluster_down; }

@test "heal ends all faults and is idempotent" {
  raftctl partition halves
  run -0 raftctl heal
  assert_output --regexp '^healed all  seq [0-9]+$'
  run -0 raftctl heal --all
  assert_output --regexp '^nothing to heal: there is no fault  seq [0-9]+$'
  run -0 raftctl assert healed
}

@test "heal ends one fault by its id" {
  raftctl partition cut n1-n2
  raftctl partition cut n3-n4 --add
  id=$(raftctl faults --json | json '["faults"][0]["id"]')
  run -0 raftctl heal "$id"
  assert_equal "$(raftctl faults --json | json '["faults"].__len__()')" 1
  run -0 raftctl heal "$id"
}

@test "heal ends the faults of a node" {
  raftctl partition cut n1-n2
  raftctl partition cut n3-n4 --add
  run -0 raftctl heal n2
  run -0 raftctl faults
  assert_output --partial "n3-n4"
  refute_output --partial "n1-n2"
}

@test "heal NODE leaves the faults that are aimed at other nodes" {
  raftctl partition isolate n1
  raftctl partition isolate n2 --add
  raftctl link all delay=1ms
  raftctl clock n3,n4 rate=1.1
  run -5 raftctl heal n3
  assert_output --partial 'raftctl heal f1 f2 f3 f4'
  run -0 --separate-stderr raftctl heal n1 --json
  assert_equal "$(json '["faults"]' <<< "$output")" "['f1']"
  run -0 raftctl heal n3 n4
  assert_line '  removed f4 (clock n3,n4 rate=1.1)'
  assert_line --partial 'raftctl heal f2 f3'
  run -0 raftctl heal all
  raftctl assert healed
}

@test "heal --newest ends the fault that was made last" {
  run -0 raftctl heal --newest
  raftctl partition cut n1-n2
  raftctl partition cut n3-n4 --add
  run -0 raftctl heal --newest
  assert_output --regexp '^healed f2  seq [0-9]+$'
  run -0 raftctl faults
  assert_output --partial "n1-n2"
  refute_output --partial "n3-n4"
  raftctl partition cut n3-n4 --add
  raftctl heal f1
  raftctl partition cut n1-n5 --add # It gets the first place in the list.
  run -2 raftctl heal --newest f1
  run -0 raftctl heal --newest
  assert_output --partial "healed f4 "
  run -0 raftctl heal 3 # n3 has a fault, so the number means the node.
  run -2 raftctl heal --newest --all
}

@test "heal says what it healed, and takes several faults" {
  raftctl partition cut n2-n3
  run -2 raftctl heal 1
  assert_output "raftctl: heal: 1 means node n1, which has no fault; did you mean fault f1?"
  run -0 raftctl heal n1
  assert_output --regexp '^nothing to heal: n1 has no fault  seq [0-9]+$'
  raftctl partition cut n4-n5 --add
  raftctl partition cut n1-n4 --add
  run -4 raftctl heal f1 f4
  run -0 raftctl heal f1 n5
  assert_line --index 0 --regexp '^healed f1,n5  seq [0-9]+$'
  assert_line --index 1 '  removed f2 (cut n4-n5)'
  run -0 raftctl faults
  assert_output --partial "n1-n4"
  refute_output --partial "n2-n3"
  refute_output --partial "n4-n5"
  run -0 raftctl heal f1
  assert_output --partial "nothing to heal: f1 ended before"
  run -0 raftctl heal n2 n2,n3 --json
  assert_equal "$(json '["nodes"]' <<< "$output")" "['n2', 'n3']"
}

@test "heal refuses an unknown fault" {
  run -4 raftctl heal f99
  assert_output --partial "fault f99 does not exist"
  run -4 raftctl heal n9
  run -2 raftctl heal bogus
  assert_output 'raftctl: heal: "bogus" is neither a fault (such as f1) nor a target (such as n1 or leader); list the faults with: raftctl faults'
  run -2 raftctl heal f0
  assert_output --partial '"f0" is neither a fault'
  run -2 raftctl heal --all f1
  raftctl down
  run -3 raftctl heal
}

@test "heal, faults and start name the nodes that they do not bring back" {
  raftctl pause n1,n2
  raftctl kill n3
  for command in heal faults; do
    run -0 raftctl $command
    assert_line 'n1, n2 are paused; resume them with: raftctl resume n1,n2'
    assert_line 'n3 is down; start it with: raftctl start n3'
  done
  run -0 raftctl heal n4
  refute_output --partial raftctl
  run -0 raftctl -c default start n2,n3
  assert_line --index 1 'n2 is paused; resume it with: raftctl -c default resume n2'
  raftctl assert paused n1,n2
}

@test "commands that fail because a majority is paused suggest resume" {
  raftctl pause all
  for command in status 'put a 1 -t 0.1' 'wait leader -t 0.1'; do
    # shellcheck disable=SC2086 # several words
    run ! raftctl $command
    assert_line --partial 'are paused; resume them with: raftctl resume n1,n2,n3'
  done
}
