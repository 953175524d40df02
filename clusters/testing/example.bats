# SPDX-License-Identifier: MIT
# Tests to copy from: bats --jobs 2 example.bats. Needs raftctl in PATH, or its path in RAFTCTL_BIN.
load "$("${RAFTCTL_BIN:-raftctl}" help bats-library)"

setup() { cluster_up 3; }
teardown() { cluster_down; }

@test "a value outlives its leader" {
  raftctl put colour blue
  kill_leader
  [ "$(raftctl get colour)" = blue ]
}

@test "a value outlives a crash of all nodes" {
  raftctl put colour blue
  raftctl kill all
  raftctl start all
  [ "$(raftctl get colour)" = blue ]
}

@test "writes continue after a failover" {
  raftctl load 3>&- &
  writer=$!
  wait_for commit+10
  kill_leader
  wait_for commit+10
  kill "$writer"
  wait "$writer" || [ $? -eq 143 ]
}

@test "a node that was down catches up under load" {
  raftctl load 3>&- & # cluster_down ends it.
  raftctl kill n3
  wait_for commit+10
  raftctl start n3
  wait_for healthy 'last n3>=10'
}

@test "a leader that is cut off is replaced" {
  old=$(leader)
  raftctl partition isolate "$old"
  wait_for "leader!=$old"
  raftctl put colour blue
}

@test "a minority acknowledges no write" {
  raftctl kill n1,n2
  run raftctl put colour blue --timeout 200ms
  [ "$status" -eq 6 ] || [ "$status" -eq 7 ]
}

@test "a new member gets the data" {
  raftctl put colour blue
  raftctl member add
  wait_for healthy converged
  [ "$(raftctl get colour --stale --at n4)" = blue ]
}

@test "a write succeeds over bad links" {
  raftctl link all loss=10% delay=5ms
  raftctl put colour blue
  raftctl heal
  wait_for healthy converged
}
