# SPDX-License-Identifier: MIT
# A test with dropped packets: bats keepalive.bats. Needs etcd, curl and raftctl in PATH, or the path of raftctl in RAFTCTL_BIN.
load "$("${RAFTCTL_BIN:-raftctl}" help bats-library)"

setup() {
  cd "$BATS_TEST_TMPDIR" || return
  cluster_up 1 --like etcd --disk-faults
}
teardown() { cluster_down; }

# watch_key CLIENT OPTION...: watches the key k in the background, and returns once etcd has created the watch.
watch_key() {
  local request='{"create_request": {"key": "aw==", "start_revision": 1}}'
  raftctl exec --drop "$1" -- curl -sN "${@:2}" -d "$request" "$(raftctl port)/v3/watch" > "$1.out" 3>&- &
  wait_for_text created "$1.out"
}

poll_pause() { sleep 0.1; }

# wait_for_text TEXT FILE: fails if the last client exits first.
wait_for_text() { until grep -qs "$1" "$2"; do kill -0 $! && poll_pause || return; done; }

# A server that loses power closes no connection. Only the client with keepalive notices that, and reconnects.
@test "a watch needs keepalive to survive a power cut" {
  watch_key naive --no-keepalive
  watch_key mended --keepalive-time 1 --retry 9 --retry-all-errors

  raftctl kill --power n1
  raftctl start n1
  raftctl put k 1

  wait_for_text events mended.out
  [ "$(grep -c events mended.out)" = 1 ]
  [ "$(grep -c events naive.out)" = 0 ]
}
