#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# bats file_tags=launcher,quick
load ../cli.bash

setup() { cluster_up 5; }
teardown() { cluster_down; }

@test "partition halves: the majority serves, the minority says why it does not" {
  must_put key old
  run -0 raftctl partition halves
  assert_output --regexp '^f[0-9]+ halves: n1 n2 \| n3 n4 n5  seq [0-9]+$'
  seq=${output##* }
  run -0 raftctl wait 'leader=n3 | leader=n4 | leader=n5' --after "$seq"
  run -0 raftctl put key new
  run raftctl put key lost --at n1 --timeout 2
  [[ $status -eq 6 || $status -eq 7 ]]
  assert_output --partial "n1 cannot reach a majority"
  raftctl heal
  wait_for healed converged
  assert_equal "$(raftctl get key)" new
}

@test "partition: every kind makes the links it says" {
  check() { # links KIND ARGUMENT..
    raftctl partition "${@:2}" > /dev/null
    printf '{"call": "%s", "links": %s, "status": %s}\n' "${*:2}" "$1" "$(raftctl status --json)" >> "$BATS_TEST_TMPDIR/rows"
  }
  check 12 halves
  check 12 random --seed 7
  check 8 isolate n1
  check 14 isolate n1,n2
  check 12 groups 1,2 3,4,5
  check 16 groups 1,2 3,4
  check 2 cut n1-n2
  check 4 cut n1-n2,n3
  check 2 cut n1 n2
  check 8 cut 1,2 3,4
  check 8 cut n1 '*'
  check 4 cut 1-2 3-4
  check 6 cut n1-n2 n2-n3 n5-n1
  check 1 one-way 'n1>n2'
  check 4 one-way 'n1>*'
  check 2 one-way 'n1>n2' 'n3>n4'
  check 4 one-way 1-2 3-4
  check 8 bridge
  check 8 bridge n3
  check 10 ring
  check 10 majority-ring
  check 12 star n3
  check 12 chain
  run -0 python3 -c 'import json, sys
for row in map(json.loads, sys.stdin):
    assert len(row["status"]["links"]) == row["links"], row' < "$BATS_TEST_TMPDIR/rows"
}

@test "partition cut: arguments with a dash are links, else two are sides" {
  run -0 raftctl partition cut 1-2 n3-4,5
  assert_output --partial " cut: n1-n2 n3-n4,n5  seq "
  run -0 raftctl faults
  assert_output --partial "n1-n2 n3-n4,n5"
  run -0 raftctl partition cut n1-n2 n3-n4,n5 # What is told can be said again.
  assert_output --partial " cut: n1-n2 n3-n4,n5  seq "
  run -0 raftctl partition isolate 1-2
  assert_output --partial " isolate: n1,n2  seq "
  for mixed in "1-2 3" "1 2-3" "1-2 3-4 5"; do
    # shellcheck disable=SC2086
    run -2 raftctl partition cut $mixed
    assert_output "raftctl: partition: cut needs links (n1-n2 ...) or two sides (1,2 3,4), not both"
  done
  run -2 raftctl partition one-way 'n1>n2' n3
  assert_output "raftctl: partition: one-way needs links (n1:n2 ...) or two sides (1,2 3,4), not both"
  run -2 raftctl partition cut 1 2 3
}

@test "partition takes groups without a kind, and * on either side of a link" {
  run -0 raftctl partition n1,n2 n3,n4,n5
  assert_output --partial " groups: n1 n2 | n3 n4 n5  seq "
  run -0 raftctl partition bridge n1 -v
  assert_line '  from n1: \ . . . .'
  run -0 raftctl partition 1-2 3
  assert_output --partial " groups: n1 n2 | n3 | n4 n5  seq "
  run -0 raftctl partition one-way '*>n1'
  assert_output --partial " one-way: n2,n3,n4,n5>n1  seq "
  run -0 raftctl partition one-way n1:all
  assert_output --partial " one-way: n1>n2,n3,n4,n5  seq "
  run -2 raftctl partition n1-n2
  assert_output 'raftctl: partition: "n1-n2" is a link; cut it with: raftctl partition cut n1-n2'
  run -2 raftctl partition halfs
  assert_output --partial 'unknown partition kind "halfs"'
}

@test "partition replaces, --add stacks" {
  raftctl partition cut n1-n2
  raftctl partition cut n3-n4
  assert_equal "$(raftctl faults --json | json '["faults"].__len__()')" 1
  raftctl partition cut n1-n2 --add
  assert_equal "$(raftctl faults --json | json '["faults"].__len__()')" 2
}

@test "partition --for ends by itself, without a supervisor too" {
  seq=$(seq_of partition isolate n1 --for 300ms)
  run -0 raftctl wait "event fault .*ended by itself" --after "$seq"
  run -0 raftctl assert healed
  raftctl partition isolate n1 --for 500ms
  kill -9 "$(supervisor_pid)"
  run -0 raftctl wait healed
}

@test "partition --for refuses a fault that would have ended already" {
  for none in 0 0s 0.0 0.0001ms; do
    run -2 raftctl partition isolate n1 --for "$none"
    assert_output "raftctl: partition: --for: $none is too short; specify a duration such as 500ms, or omit --for to keep the fault until heal"
  done
  for bad in -1 1e3 0X10 5d ''; do
    run -2 raftctl partition isolate n1 --for "$bad"
    assert_output --partial "\"$bad\" is not a duration"
  done
  run -0 raftctl assert healed
}

@test "partition isolate leader: another one leads, the old one steps down" {
  run -0 raftctl partition isolate leader
  [[ $output =~ isolate:\ (n[1-5]) ]]
  old=${BASH_REMATCH[1]}
  run -0 raftctl wait "leader!=$old"
  run -0 raftctl wait not "state $old=leader"
  raftctl heal
  wait_for converged
}

@test "partition -v shows the matrix" {
  run -0 raftctl partition cut n1-n2 -v
  assert_line '  from n1: \ X . . .'
  assert_line '  from n3: . . \ . .'
}

@test "partition survives a node's restart" {
  raftctl partition isolate n5
  raftctl restart n5
  run -1 raftctl assert healed
  assert_equal "$(raftctl status n5 --json | json '["nodes"][0]["faults"].__len__()')" 1
  run -1 raftctl assert "state n5=leader"
}

@test "partition refuses what fits no kind, and its complaints name things once" {
  run -2 raftctl partition
  run -2 raftctl partition sideways
  assert_output --partial 'unknown partition kind "sideways": expected one of halves, random, isolate'
  run -2 raftctl partition halves n1
  run -2 raftctl partition isolate
  run -4 raftctl partition isolate n9
  run -2 raftctl partition groups
  run -2 raftctl partition groups 1,2 2,3
  assert_output "raftctl: partition: groups: a node is named in two groups"
  run -2 raftctl partition cut n1
  run -2 raftctl partition cut n1-n1
  assert_output "raftctl: partition: cut: a node appears on both sides"
  run -2 raftctl partition cut n1-n2-n3
  run -2 raftctl partition cut n1:n2
  run -2 raftctl partition cut all 1,2,3,4,5
  assert_output --partial "both sides select all nodes; narrow one of them"
  run -2 raftctl partition one-way n1-n2
  run -2 raftctl partition star n1,n2
  assert_output "raftctl: partition: star: specify exactly one node as the hub"
  run -2 raftctl partition halves --for ever
  run -4 raftctl -c nosuch partition halves
  run -0 raftctl assert healed
}

@test "partition says when it restores the links of an earlier partition" {
  raftctl partition isolate n1
  run -0 raftctl partition isolate n2
  assert_line --index 1 'this replaces f1 (isolate n1); use --add to keep earlier partitions'
  run -0 raftctl partition isolate n2 n3
  refute_output --partial replaces
  run -0 raftctl partition isolate n4 --add
  refute_output --partial replaces
}
