#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# config reads, checks and prints a cluster file, and creates nothing.
# bats file_tags=launcher
load ../cli.bash

setup() {
  cluster_home
  CLUSTERS=$CHECKOUT/clusters
}
teardown() { cluster_down; }

@test "config accepts every file in clusters/" {
  files=("$CLUSTERS"/*.yaml "$CLUSTERS"/course/*.json)
  assert [ ${#files[@]} -ge 11 ]
  for path in "${files[@]}"; do
    run -0 --separate-stderr raftctl config -f "$path"
    assert_equal "$stderr" ""
    assert_line --index 0 --partial "$path: cluster "
    refute [ -e "$RAFTCTL_HOME/data" ]
  done
}

@test "config prints what a file describes, as text and as JSON" {
  run -0 raftctl config -f "$CLUSTERS/figure7.yaml"
  assert_line --index 0 --partial "cluster figure7, 7 nodes, app kv, timing lan (500/50 ms)"
  assert_line --index 2 --partial "leader of term 8, voted for n1, log of 10 entries (terms 1 1 1 4 4 5 5 6 6 6)"
  run -0 --separate-stderr raftctl config -f "$CLUSTERS/course/stale_candidate_get_no_vote.json" --json
  assert_equal "$(json '["schema"], value["cluster"], value["app"], value["pre_vote"]' <<< "$output")" \
    "('raftctl.config/1', None, 'queue', False)"
  assert_equal "$(json '["nodes"][1]["start"]' <<< "$output")" \
    "{'role': 'follower', 'term': 5, 'voted_for': None, 'log': [1]}"
  assert_equal "$(json '["nodes"][1]["http"]' <<< "$output")" 127.0.0.1:8351
}

@test "config --json: each setting changes its own field and no other" {
  cd "$RAFTCTL_HOME"
  fields() { printf '%s\n' 'nodes: 3' "$1" > c.yaml && raftctl config c.yaml --json | tr -d ' "{}' | tr , '\n'; }
  fields '' > default
  for setting in 'app: bank' 'transport: tcp' 'pre_vote: false' 'check_quorum: false' 'fast_failover: true' \
    'lease_reads: true' 'http_open: true' 'snapshot_every: 77' 'entries_per_append: 5' 'restart: crash'; do
    assert_equal "$(fields "$setting" | grep -vxFf default)" "${setting/ /}"
  done
  assert_equal "$(fields 'election_timeout_ms: 700' | grep -vxFf default | xargs)" \
    "timing:custom election_timeout_ms:700 heartbeat_ms:70"
}

@test "config accepts a file for other hosts, which up refuses" {
  cd "$RAFTCTL_HOME"
  printf '%s\n' 'name: shop' 'http_token: secret' 'nodes:' '  - {host: 10.9.0.1, port: 9100}' \
    '  - {host: db2.example.org, port: 9100, http: none}' > shop.yaml
  run -0 raftctl config shop.yaml
  assert_line --regexp '^n2 +db2.example.org:9100 +none'
  assert_line --partial "for other hosts: use raftctl export"
  run -0 --separate-stderr raftctl config shop.yaml --json
  assert_equal "$(json '["local"], value["nodes"][0]["http"]' <<< "$output")" "(False, '10.9.0.1:9100')"
  run -2 raftctl up -d -f shop.yaml
  assert_output --partial "raftctl up only starts local nodes"
  echo '{"addresses": [{"ip": "10.9.0.1", "port": 9100}]}' > config.json
  run -2 raftctl config config.json
  assert_output --partial "a loopback address"
}

@test "config names typographic quotes in a recipe, unless they are in quotes" {
  cd "$RAFTCTL_HOME"
  recipe() { printf '%s\n' 'put:' '  http: PUT {port}/{key}/{value}' "  ok: $1" > c.yaml; }
  recipe $'\u2018yes\u2019'
  run -2 raftctl config c.yaml
  assert_output --regexp 'c.yaml:3: put.ok: .*U\+2018'
  recipe $'it\u2019s done'
  run -0 raftctl config c.yaml
  assert_output --partial U+2019
  recipe $'"\u2018yes\u2019"'
  run -0 raftctl config c.yaml
  refute_output --partial U+
}

@test "config prints each notice as a line" {
  cd "$RAFTCTL_HOME"
  echo '{"addresses": [{"ip": "127.0.0.1", "port": 9100}], "one": 1, "two": 2}' > config.json
  run -0 raftctl config config.json
  assert_line --regexp '^config.json:1: two: unknown field'
  echo 'http_token: "abc "' > c.yaml
  run -0 raftctl config c.yaml
  assert_line --partial "c.yaml:1: http_token: the token ends with a space"
}

@test "the schema offers only apps that up accepts, and config refuses the word embedded" {
  cd "$RAFTCTL_HOME"
  run -0 raftctl config --schema --json
  assert_equal "$(json '["definitions"]["cluster"]["properties"]["app"]["examples"]' <<< "$output")" "['kv', 'bank', 'queue']"
  echo 'app: embedded' > c.yaml
  run -2 raftctl config c.yaml
  assert_output --partial 'embedded: true'
}

@test "config reads ./raftctl.yaml, and reports if there is none" {
  cd "$RAFTCTL_HOME"
  run -2 raftctl config
  assert_output "raftctl: config: ./raftctl.yaml does not exist; specify a cluster file with -f FILE"
  echo 'nodes: 4' > raftctl.yaml
  run -0 raftctl config
  assert_line --index 0 "raftctl.yaml: cluster of any name, 4 nodes, app kv, timing lan (500/50 ms)"
  assert_equal "$(raftctl config raftctl.yaml)" "$output"
  run -2 raftctl config raftctl.yaml -f other.yaml
  assert_output "raftctl: config: expected one file, but got both raftctl.yaml and --file other.yaml"
  run -2 raftctl up raftctl.yaml
  assert_output "raftctl: up: use -f to pass a cluster file: raftctl up -f raftctl.yaml"
  touch 'my file'
  run -2 raftctl up 'my file'
  assert_output --partial "raftctl up -f 'my file'"
  mv raftctl.yaml raftctl.yml
  run -0 raftctl config
  assert_line --index 0 "raftctl.yml: cluster of any name, 4 nodes, app kv, timing lan (500/50 ms)"
  ln -s nowhere raftctl.yaml
  run -2 raftctl status
  assert_output "raftctl: status: raftctl.yaml: cannot read it: No such file or directory"
  rm raftctl.yaml
}
