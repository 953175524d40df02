# SPDX-License-Identifier: MIT
# Tests of a service on etcd (lease.py, lease.yaml): bats lease.bats. Needs raftctl in PATH, or its path in RAFTCTL_BIN.
# TRUST=60 plants a bug: an instance then stays active after its lease has expired.
load "$("${RAFTCTL_BIN:-raftctl}" help bats-library)"

setup() {
  cluster_up 2 -f "$BATS_TEST_DIRNAME/lease.yaml"
  wait_for healthy
  raftctl put colour blue
}
teardown() { cluster_down; }

@test "the service outlives the leader of etcd" {
  raftctl kill etcd/leader --wait
  [ "$(raftctl get colour)" = blue ]
  wait_for overlap=0
}

@test "no instance is active while etcd lacks a majority" {
  raftctl kill etcd/n1,etcd/n2
  wait_for no-leader
  raftctl start etcd/down
  wait_for healthy overlap=0
  [ "$(raftctl get colour)" = blue ]
}

@test "the standby takes over from an instance that is cut off" {
  raftctl partition isolate leader
  wait_for new-leader
  raftctl put size large
  raftctl assert overlap=0 --hold 1s # Healing would end an overlap before the probes see it.
  raftctl heal
  wait_for healthy overlap=0
}
