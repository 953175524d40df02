#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# Runs the pages of "Test and operate a server or an application" from top to bottom.
# bats file_tags=cmd,needs:go,needs:nodejs,needs:etcd,needs:pytest,needs:ip,needs:tls,slow
load ../cli.bash
load ../docs.bash

setup() { begin_reading; }
teardown() { end_reading; }

# run_bats FILE [NAME=VALUE...]: runs a reader's tests, which must pass.
run_bats() {
  run -0 env -u RAFTCTL_HOME -u BATS_TEST_NAME -u BATS_NO_PARALLELIZE_WITHIN_FILE RAFTCTL_TEST_TIMEOUT=60 "${@:2}" \
    "$BATS_ROOT/bin/bats" --tap "$1" 3>&-
}

@test "page: raftctl-applications(7)" {
  require_pidfd_getfd
  run_page raftctl-applications.7
  assert_line --partial "was cut off from etcd"
}

@test "page: raftctl-chaos(7)" {
  require_pidfd_getfd
  local LUCKY='^ +[0-9.]+ s  ' LONG='^ok |^PASSED'
  run_page raftctl-chaos.7 's/--for 30/--for 3/'
}

@test "page: raftctl-operations(7)" {
  require_pidfd_getfd
  # On a busy machine, a stalled process causes real outages.
  run_page raftctl-operations.7 's/outage<10s/outage<5m/'
  assert_line blue
  refute_line red
  assert_line --regexp '^state_machine_safety +ok .*n1, n2 and n3 have the same hash'
}

@test "the test in raftctl-operations(7) passes" {
  require_pidfd_getfd
  read_program raftctl-operations.7 "Turn the drill into a test" > upgrade.bats
  run_bats upgrade.bats NEW_PROGRAM="${NEW_PROGRAM:-etcd}"
  assert_line "ok 1 a rolling upgrade loses no write"
}

@test "the recipe in raftctl-operations(7) is that of lease-tls.yaml" {
  assert_equal "$(read_program raftctl-operations.7 "Test your service" 2)" \
    "$(grep -vE '^(#|put:|get:|reads:)' "$ROOT/clusters/testing/lease-tls.yaml")"
}

@test "page: raftctl-servers(7)" {
  require_pidfd_getfd
  # etcdctl does not repeat a write that an election has lost.
  run_page raftctl-servers.7 's/^etcdctl .* put .*/until &; do poll_pause; done/'
  assert_line green
}

@test "page: raftctl-own-server(7)" {
  require_pidfd_getfd
  local LUCKY=' vote +term' LONG='vote_reply|^roles'
  run_page raftctl-own-server.7
  assert_line --regexp '^election_safety +ok'
  assert_line --regexp '^one_vote +not checked'
  is_whole || return 0
  assert_line --regexp 'ms +vote_reply +term [0-9]+, granted'
}

@test "page: raftctl-replay(7)" {
  require_pidfd_getfd
  local LONG='^UNSAFE|causes:|etcd\.story'
  run_page raftctl-replay.7 '/--like etcd/d'
}

@test "the test with dropped packets that raftctl-reference(7) names passes" {
  require_pidfd_getfd
  run_bats clusters/testing/keepalive.bats
  assert_line "ok 1 a watch needs keepalive to survive a power cut"
}

@test "page: raftctl-testing(7)" {
  require_pidfd_getfd
  run_page raftctl-testing.7
  is_whole || return 0
  read_program raftctl-testing.7 pytest 2 > test_app.py
  read_program raftctl-testing.7 "A client inside the test process" >> test_app.py
  pytest-3 test_app.py
}

# Prints the address of a stand-in for the tarball. `bin/soak tarball` tests the real one.
serve_tarball() {
  mkdir -p ~/raftctl-1.0.0-linux/bin && ln -s "$RAFTCTL_BIN" ~/raftctl-1.0.0-linux/bin/raftctl
  tar -C ~ -czf ~/raftctl.tar.gz raftctl-1.0.0-linux
  echo "file://$HOME/raftctl.tar.gz"
}

@test "the workflow in raftctl-testing(7) passes the page's tests in bats and Go, and adds nothing to the project" {
  require_pidfd_getfd
  mkdir -p runner shop/test && cd shop
  printf '%s\n' 'module example.com/shop' 'go 1.19' > go.mod
  read_program raftctl-testing.7 "The bats library" > rolling.bats
  read_program raftctl-testing.7 "Assert on the whole run" >> rolling.bats
  cp ~/clusters/testing/retry_test.go .

  # On a busy machine, a stalled process causes real outages and failovers.
  is_whole || sed -i "s/'outage<2s' failovers=0/'outage<5m' 'failovers<9'/" rolling.bats
  mv rolling.bats test

  # The packages are installed already, except for the one that runs bats in parallel.
  read_program raftctl-testing.7 "Tests in CI" > ~/workflow
  refute grep submodule ~/workflow
  sed -n "/sudo/d; s|\${{ vars.RAFTCTL_URL }}|$(serve_tarball)|; s/^ *- run: //p" ~/workflow > ~/steps
  type -P parallel > /dev/null || sed -i 's/ --jobs 2//' ~/steps

  export RAFTCTL_TEST_TIMING=wan RAFTCTL_TEST_TIMEOUT=2m GITHUB_PATH=~/path RUNNER_TEMP=~/runner GOPROXY=off
  export GOCACHE=${GOCACHE:-${RAFTCTL_BIN%/bin/*}/go}
  echo "$BATS_ROOT/bin" > ~/path
  local files
  files=$(find . | sort)
  while read -r -u 4 step; do
    env -u RAFTCTL_HOME -u BATS_TEST_NAME PATH="$(tac ~/path | paste -sd :):$PATH" bash -ec "$step" 3>&- >> ~/said
  done 4< ~/steps

  assert grep -q '^ok 2 a rolling restart' ~/said
  assert grep -qP '^ok\s+example.com/shop\s+\d' ~/said
  assert [ -x "$(tail -n 1 ~/path)/raftctl" ]
  assert_equal "$(find . | sort)" "$files"
}

@test "the commands that end a test in raftctl-testing(7) restore a killed and a paused node" {
  cluster_up 3
  raftctl kill n1
  raftctl pause n2
  # shellcheck disable=SC2016 # The backquotes are Markdown.
  steps=$(grep '^End each test with' "$CHECKOUT/man/raftctl-testing.7.md" | grep -oP '`\Kraftctl [^`]*')
  while read -r -u 4 -a words; do "${words[@]}"; done 4<<< "$steps"
  raftctl assert up all
}

@test "the recipes of raftctl-own-server(7) and raftctl-recipes(7) with a probe work" {
  cat > server << END
#!/bin/bash
IFS=, read -ra ports <<< "\${6//127.0.0.1:/}"
ports=("\${ports[@]:0:\$2-1}" "\$4" "\${ports[@]:\$2-1}")
IFS=,
exec python3 "$CHECKOUT/tests/programs/servers/http_raft.py" "\$2" "\${ports[*]}"
END
  chmod +x server
  read_program raftctl-own-server.7 "If no leader appears" > log.yaml
  raftctl up -d -c try-server -f log.yaml
  raftctl down -c try-server --wipe --yes
  read_program raftctl-recipes.7 EXAMPLES > raftctl.yaml
  raftctl up -d
  run -1 raftctl get colour
  until raftctl put colour green; do assert_equal $? 7; done # An election makes the outcome unknown.
  assert_equal "$(raftctl get colour)" green
  run -0 raftctl config
  assert_line "raftctl.yaml: a recipe for 3 servers with 1 probe, put, get; reads are linearizable"
  assert_line --regexp "^n1, probe of line 2: role=[a-z]+, term=[0-9]+$"
  refute_output --partial "no new response"
}

@test "the recipe of raftctl-own-server(7) with a shared file works" {
  require_pidfd_getfd
  cat > node.py << END
import json, runpy, sys
nodes = ["{ip}:{port}".format(**node) for node in json.load(open(sys.argv[1]))["addresses"]]
sys.argv[1:] = nodes.pop(int(sys.argv[2])), ",".join(nodes)
runpy.run_path("$HOME/clusters/own/socket_raft.py", run_name="__main__")
END
  read_program raftctl-own-server.7 "Passing addresses" > shared.yaml
  raftctl up -d -f shared.yaml
  wait_for leader
}

@test "the test in raftctl-testing(7) is that of app.bats" {
  local file=$ROOT/clusters/testing/app.bats
  assert_equal "$(read_program raftctl-testing.7 "TEST YOUR APPLICATION" 1)" "$(sed '/^#/d; /^@test "a lock/,/^$/d' "$file")"
}

@test "each recipe in the manual is valid" {
  awk '/^```/ { inside = /yaml/; count += inside; next } inside { print > count ".yaml" }' \
    "$ROOT"/man/raftctl-{servers,own-server,recipes}.7.md "$ROOT/clusters/README.md"
  cp "$ROOT/clusters/own/netrpc.yaml" .
  ln -s /bin/true server
  touch ca.pem client.pem client-key.pem
  for recipe in *.yaml; do
    grep -qE '^(run|nodes):' "$recipe" || echo 'run: ./server {port} {port2} {port3}' >> "$recipe"
    raftctl config "$recipe"
  done
}
