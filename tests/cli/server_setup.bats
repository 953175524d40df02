#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# What a recipe does around the start of its servers. Vault is played by servers/vault.
# bats file_tags=tester

load cli.bash

setup() {
  cluster_home && cd "$BATS_TEST_TMPDIR" || return
  export STAND_IN=$BATS_TEST_TMPDIR PATH=$BATS_TEST_DIRNAME/../servers:$PATH
}
teardown() { cluster_down; }

@test "--like vault initialises once, unseals after each start, and keeps its secrets until --wipe" {
  touch votes
  VAULT_RAFT_PATH=/elsewhere cluster_up 3 --like vault
  raftctl put colour 'dark "green"'
  token=$(raftctl port n1 --format '{setup.token}')
  run -0 curl -sf -H "X-Vault-Token: $token" "$(raftctl port leader)/v1/kv/colour"
  assert_output --partial green
  assert_equal "$(stat -c %a "$(raftctl port n1 --format '{shared_folder}')/token")" 600
  raftctl kill leader
  raftctl wait new-leader
  raftctl start down
  raftctl wait converged healthy
  raftctl down
  run -0 raftctl up -d --like vault
  assert_line 'the recipe shortens the timeouts of Vault: performance_multiplier is 1, not 5'
  assert_equal "$(raftctl get colour)" 'dark "green"'
  run -1 raftctl get other
  run -1 grep -F "$token" <<< "$(raftctl events && raftctl logs && raftctl config -v)"
  raftctl down --wipe --yes
  assert_equal "$(ls "$RAFTCTL_HOME/data")" ''
}

@test "--like vault has no leader until all nodes vote, and an interrupted setup goes on" {
  "$RAFTCTL_BIN" up 3 -d --like vault -t 1 || true
  raftctl wait event 'n1 cluster its voters: n1$' --after 0 -t 60

  # Setup mounts kv while a real Vault has only one voter. The stand-in must not give votes before that.
  token=$(raftctl port n1 --format '{setup.token}')
  until [[ $(curl -s --noproxy '*' -H "X-Vault-Token: $token" "$(raftctl port n1)/v1/kv/a") == '{"errors":[]}' ]]; do poll_pause; done
  run ! raftctl assert leader
  raftctl kill all
  touch votes
  raftctl start all
  raftctl wait converged -t 60
  raftctl put a 1
}

@test "sync_at_up keeps the files of the first start in a power cut" {
  [[ $HOSTTYPE == x86_64 ]] || skip "disk faults need x86-64"
  for wanted in true false; do
    printf '%s\n' "run: sh -c 'echo x > first; exec python3 -m http.server -b 127.0.0.1 {port}'" \
      "probe: {http: 'GET {port}/', role: '(html)'}" 'roles: {html: leader}' "sync_at_up: $wanted" > recipe.yaml
    cluster_up 1 -f recipe.yaml --disk-faults
    raftctl kill --power n1
    assert_equal "$([[ -s $RAFTCTL_HOME/data/default/n1/first ]] && echo true || echo false)" "$wanted"
    raftctl down --wipe --yes
  done
}
