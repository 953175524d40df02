# SPDX-License-Identifier: MIT
# Tests of a client of etcd: bats app.bats. Both fail with NAIVE=1, which gives app.py its two bugs.
# Needs etcd and raftctl in PATH, or the path of raftctl in RAFTCTL_BIN.
load "$("${RAFTCTL_BIN:-raftctl}" help bats-library)"

setup() {
  cluster_up 3 --like etcd
  app=(python3 "$BATS_TEST_DIRNAME/app.py" "$(raftctl port)")
}
teardown() { cluster_down; }

@test "a lock has one holder" {
  coproc raftctl exec a -- "${app[@]}" work 3>&-
  read -r <&"${COPROC[0]}"                       # a has the lock
  raftctl partition isolate a
  raftctl exec b -- "${app[@]}" work < /dev/null # b gets it when the lease of a ends
  echo job >&"${COPROC[1]}"
  read -r answer <&"${COPROC[0]}"
  [ "$answer" = "lost the lock" ]
}

@test "a retry writes once" {
  raftctl exec shop -- true                      # makes the name known
  raftctl partition one-way all:shop             # requests arrive, replies wait
  raftctl exec shop -- "${app[@]}" order pizza 3>&- &
  until "${app[@]}" orders | grep pizza; do kill -0 $!; done
  raftctl heal --reset                           # the reply is lost
  wait $!
  [ "$("${app[@]}" orders)" = pizza ]
}
