# SPDX-License-Identifier: MIT
# Drills of Patroni on etcd: bats patroni.bats, as an ordinary user. Needs raftctl in PATH, or its path in RAFTCTL_BIN.
load "$("${RAFTCTL_BIN:-raftctl}" help bats-library)"

setup() {
  : "${RAFTCTL_TEST_TIMEOUT:=3m}" # A former primary may have to copy the whole database.
  cluster_up 2 --like patroni
  wait_for healthy
  raftctl put colour blue
}
teardown() { cluster_down; }

@test "the primary outlives the leader of etcd" {
  raftctl kill etcd/leader --wait
  raftctl put size large
  wait_for leader overlap=0
}

@test "the primary steps down while etcd lacks a majority" {
  raftctl kill etcd/n1,etcd/n2
  wait_for no-leader
  raftctl start etcd/down
  wait_for healthy overlap=0
  [ "$(raftctl get colour)" = blue ]
}

@test "the standby replaces a crashed primary" {
  raftctl kill leader --wait
  raftctl put size large
  raftctl start down
  wait_for healthy overlap=0
}

@test "the standby takes over when the primary's site is cut off" {
  site=$(leader)
  raftctl partition "$site,etcd/$site"
  wait_for new-leader
  raftctl put size large
  raftctl heal
  wait_for healthy overlap=0
}
