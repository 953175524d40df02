# SPDX-License-Identifier: MIT
# An operator's drills on a real server: bats operations.bats. Needs raftctl in PATH, or its path in RAFTCTL_BIN.
# SERVER is etcd (default), consul or vault. NEW_PROGRAM is the version to upgrade to (default: the installed one).
load "$("${RAFTCTL_BIN:-raftctl}" help bats-library)"

setup() {
  SERVER=${SERVER:-etcd}
  cluster_up 3 --like "$SERVER"
  wait_for healthy converged
  raftctl put colour blue
}
teardown() { cluster_down; }

# roll PROGRAM NODE...: restarts the nodes with this program, one at a time.
roll() {
  for node in "${@:2}"; do
    raftctl restart "$node" --program "$1"
    wait_for healthy converged
  done
}

# etcd cannot go back to an earlier minor version once all members are upgraded, so the rollback comes before that.
@test "a rolling upgrade and its rollback keep the data" {
  roll "${NEW_PROGRAM:-$SERVER}" n1 n2
  raftctl put size large
  roll "$SERVER" n2 n1
  [ "$(raftctl get size)" = large ]
  roll "${NEW_PROGRAM:-$SERVER}" n1 n2 n3
  [ "$(raftctl get colour)" = blue ]
}

@test "a member that has lost its disk is replaced" {
  raftctl kill n3
  rm -r "$(raftctl port n3 --format '{folder}')"
  raftctl member replace n3 --wipe --yes
  wait_for healthy converged
  kill_leader
  [ "$(raftctl get colour)" = blue ]
}

@test "the members grow to five and shrink to three" {
  raftctl member add
  raftctl member add
  wait_for healthy converged
  raftctl member remove n1 --yes
  raftctl member remove n2 --yes
  wait_for healthy converged
  kill_leader
  [ "$(raftctl get colour)" = blue ]
}

@test "a restore brings back the data of the backup" {
  raftctl backup "$BATS_TEST_TMPDIR/saved"
  raftctl put colour red
  raftctl restore "$BATS_TEST_TMPDIR/saved" --yes
  wait_for healthy converged
  kill_leader
  [ "$(raftctl get colour)" = blue ]
}
