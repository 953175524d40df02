#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# Named clients of etcd, in situations that its users have reported.
# bats file_tags=programs,needs:etcd
load ../cli.bash
load ../docs.bash

setup() {
  require_pidfd_getfd
  cluster_home && cd "$BATS_TEST_TMPDIR" || return
  export no_proxy='*' NO_PROXY='*'
  testing=$CHECKOUT/clusters/testing
}
teardown() {
  end_started "${client-}"
  cluster_down
}

etcd_up() {
  cluster_up "$@" --like etcd
  servers=$(raftctl port)
  raftctl exec app -- true
}

# start_client COMMAND..: runs it as the client app in the background, with its output in the file out.
start_client() {
  "$RAFTCTL_BIN" exec app -- "$@" > out 3>&- &
  client=$!
}

# put_until_seen VALUE: writes the key k until the client has printed this value.
put_until_seen() { until grep -qx "$1" out; do raftctl put k "$1" || poll_pause; done; }

# post PATH BODY: asks the only node, and repeats that until it succeeds.
post() { until curl -sf -d "$2" "$servers/v3/$1"; do poll_pause; done; }

# run_example NAIVE: runs the tests that users get.
run_example() {
  env -u RAFTCTL_HOME -u BATS_TEST_NAME -u BATS_NO_PARALLELIZE_WITHIN_FILE RAFTCTL_TEST_ARTIFACTS="$PWD/failures" \
    RAFTCTL_TEST_TIMEOUT=60 NAIVE="$1" "$BATS_ROOT/bin/bats" --tap "$testing/app.bats" 3>&-
}

@test "the tests of the example client pass" {
  run -0 run_example 0
  assert_line 'ok 2 a retry writes once'
}

@test "the tests of the example client find its two bugs" {
  run -1 run_example 1
  expect_block raftctl-testing.7 "Test your application" 2
}

@test "the holder of a lock loses a healthy cluster, and its lease ends" {
  etcd_up 3
  mkfifo jobs
  start_client sh -c '"$@" <> jobs' - python3 "$testing/app.py" "$servers" work
  until grep -q locked out; do poll_pause; done
  raftctl partition isolate app
  run -0 python3 "$testing/app.py" "$servers" work < /dev/null
  assert_output locked
  wait_for healthy
}

@test "keepalives arrive, and their replies are lost" {
  etcd_up 1
  lease=$(post lease/grant '{"TTL": 600}' | json '["ID"]')
  seconds_left() { post lease/timetolive "{\"ID\": \"$lease\"}" | json '["TTL"]'; }
  raftctl partition one-way leader:app
  until (($(seconds_left) < 599)); do poll_pause; done
  before=600
  until (($(seconds_left) > before)); do
    before=$(seconds_left)
    run -28 raftctl exec app -- curl -s -m 0.3 -d "{\"ID\": \"$lease\"}" "$servers/v3/lease/keepalive"
  done
}

@test "a watch hangs while its client reaches no node, and goes on after a reset" {
  etcd_up 3
  start_client etcdctl --endpoints "$servers" watch k
  put_until_seen before
  raftctl partition isolate app
  until raftctl put k during; do poll_pause; done
  run -1 raftctl exec app -- etcdctl --endpoints "$servers" --command-timeout 500ms get k
  refute grep during out
  kill -0 "$client"
  raftctl heal --reset
  until grep -q during out; do poll_pause; done
}

@test "a retry applies a write twice" {
  etcd_up 1
  raftctl exec app -- "$RAFTCTL_BIN" partition one-way leader:app # as a test under exec does
  start_client curl -sf --retry 30 --retry-delay 1 --retry-all-errors -d '{"key": "aw=="}' "$servers/v3/kv/put"
  until post kv/range '{"key": "aw=="}' | grep -q version; do poll_pause; done
  raftctl heal --reset
  wait "$client"
  assert [ "$(post kv/range '{"key": "aw=="}' | json '["kvs"][0]["version"]')" -ge 2 ]
}

@test "a server loses power, and its clients hang until it starts" {
  require_processor
  etcd_up 1 --disk-faults
  start_client curl -sN -d '{"create_request": {"key": "aw=="}}' "$servers/v3/watch"
  until grep -q created out; do poll_pause; done
  raftctl kill --power n1
  run -28 raftctl exec app -- curl -s -m 0.5 "$servers/version"
  kill -0 "$client"
  raftctl start n1
  wait "$client" || true # The new process does not know the connection.
}

@test "a breakpoint on replies says that it misses other clients" {
  etcd_up 1
  run -0 raftctl break add before-send --type reply --then drop
  assert_output --regexp "only raftctl's own put.*raftctl exec"
}
