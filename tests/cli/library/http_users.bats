#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# Which users of the machine a cluster serves over HTTP. Only root can act as another user.
# bats file_tags=library
load ../cli.bash

setup() { require_root; }
teardown() { cluster_down; }

# ask OPTION...: curl's code and body, as another user. A node that needs more than 800 ms answers 503, and is asked again.
ask() {
  local answer=' 503' url
  url=http://$(raftctl status n1 -o http)/kv/owner
  while [[ $answer == *' 503' ]]; do
    answer=$(setpriv --reuid=65534 --regid=65534 --clear-groups curl -s -w ' %{http_code}' "$@" "$url") || return
  done
  echo "$answer"
}

@test "another user can neither read nor write, and the error names the ways to admit users" {
  cluster_up 1
  raftctl put owner me
  run -0 ask -X PUT -d other
  assert_output --partial 'serves only root, not user 65534'
  assert_output --partial '--http-open'
  assert_regex "$output" ' 403$'
  run -0 ask
  assert_regex "$output" ' 403$'
  assert_equal "$(raftctl get owner)" me
  run -0 curl -s "http://$(raftctl status leader -o http)/kv/owner"
  assert_output me
}

@test "up --http-open admits every user until a cluster file closes the port" {
  cluster_up 1
  run -5 raftctl up --http-open
  assert_output --partial "stop it with raftctl -c default down, and try again"
  raftctl down
  raftctl up --http-open -d
  run -0 ask -X PUT -d other
  assert_output " 204"
  raftctl down
  raftctl up -d
  run -0 ask
  assert_output "other 200"
  raftctl down
  echo 'http_open: false' > "$RAFTCTL_HOME/closed.yaml"
  raftctl up -d -f "$RAFTCTL_HOME/closed.yaml"
  run -0 ask
  assert_regex "$output" ' 403$'
}

@test "RAFTCTL_HTTP_OPEN opens only the run that it starts" {
  cluster_home
  for _ in new existing; do
    RAFTCTL_HTTP_OPEN=1 raftctl up 1 -d
    run -0 ask -X PUT -d other
    assert_output " 204"
    run -5 raftctl up -d --no-http-open
    raftctl down

    raftctl up -d
    run -0 ask
    assert_regex "$output" ' 403$'
    raftctl down
  done
}

@test "another user with the token is served" {
  cluster_home
  echo 'http_token: sesame' > "$RAFTCTL_HOME/token.yaml"
  cluster_up 1 -f "$RAFTCTL_HOME/token.yaml"
  run -0 ask
  assert_regex "$output" ' 401$'
  run -0 ask -H "Authorization: Bearer sesame" -X PUT -d other
  assert_output " 204"
}

@test "up --no-http-open closes the port again, and --no-disk-faults overrides a file" {
  cluster_home
  printf 'nodes: 1\ndisk_faults: true\n' > "$BATS_TEST_TMPDIR/c.yaml"
  raftctl up -d -f "$BATS_TEST_TMPDIR/c.yaml" --http-open --no-disk-faults
  run ! raftctl disk n1 full
  assert_output --partial 'disk-faults'
  raftctl down
  run -2 raftctl up -d --http-open --no-http-open
  raftctl up -d --no-http-open
  run -0 ask
  assert_regex "$output" ' 403$'
}
