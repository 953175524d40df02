#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# What a recipe does around the start of its servers. Vault is played by servers/vault.
# bats file_tags=programs

load ../cli.bash

setup() {
  cluster_home && cd "$BATS_TEST_TMPDIR" || return
  export STAND_IN=$BATS_TEST_TMPDIR PATH=$CHECKOUT/tests/programs/servers:$PATH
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
  assert_line 'unless you override it, the recipe sets performance_multiplier to 1 instead of 5, which shortens the timeouts of Vault'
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

# Writes the recipe of a server whose n1 leads. Node N responds to the setup with the status in the file N.status, and
# with the body in the file body.
write_setup_recipe() {
  cat > server.py << END
import http.server, os, sys
class Handler(http.server.BaseHTTPRequestHandler):
    def reply(self, status, body):
        self.send_response(status)
        self.end_headers()
        self.wfile.write(body.encode())
    def do_GET(self):
        self.reply(200, '{"leader": "n1", "env": "%s %s"}' % (os.getenv("FIRST"), os.getenv("SECOND")))
    def do_PUT(self):
        open(f"$PWD/{sys.argv[2]}.asked", "w").close()
        self.reply(int(open(f"$PWD/{sys.argv[2]}.status").read()), open("$PWD/body").read())
http.server.HTTPServer(("127.0.0.1", int(sys.argv[1])), Handler).serve_forever()
END
  touch body
  printf '%s\n' "run: python3 $PWD/server.py {port} {id}" "probe: {http: 'GET {port}/', leader: .leader}" \
    "setup: {http: 'PUT {port}/init', ok: '\\A\\z'}" "$@" > recipe.yaml
}

@test "an unfinished setup is reported with the server's response, in which only secrets are masked" {
  write_setup_recipe "headers: {X-Token: sesame, X-Direct: 'true'}"
  echo 500 > 1.status
  printf 'sealed=true sesame' > body
  "$RAFTCTL_BIN" up 2 -d -c default -f recipe.yaml -t 1 || true
  until [[ $(raftctl status 2>&1) == *'HTTP 500'* ]]; do poll_pause; done
  run -124 raftctl up -d -t 1
  assert_output --partial "setup step 1 is unfinished: n1 answered setup with HTTP 500 'sealed=true ***'"
  refute_output --partial probe
}

@test "up names a node that has exited before the setup, and does not wait for its timeout" {
  write_setup_recipe
  sed -i '1i import sys; sys.argv[2] == "3" and sys.exit("no licence")' server.py
  run -1 raftctl up 3 -d -c default -f recipe.yaml -t 1h
  assert_output --partial 'no licence'
  raftctl allow crash
}

@test "a redirected setup step is not done until another node accepts it" {
  write_setup_recipe
  echo 307 | tee 1.status > 2.status
  echo 204 > 3.status
  cluster_up 3 -c default -f recipe.yaml
  assert [ -e 3.asked ]
}

@test "a refused setup step goes to the leader, and to no other node" {
  write_setup_recipe
  sed -i 's/"leader": "n1"/"leader": "n3"/' server.py
  echo 400 > 1.status
  echo 204 | tee 2.status > 3.status
  sed -i 's|open("\(.*\)/body").read()|"no" if sys.argv[2] == "1" else ""|' server.py
  cluster_up 3 -c default -f recipe.yaml
  assert [ -e 1.asked ]
  assert [ ! -e 2.asked ]
  assert [ -e 3.asked ]
}

@test "a setup step that may have run goes to no other node" {
  write_setup_recipe
  sed -i 's/"leader": "n1"/"leader": "n2"/' server.py
  echo 504 > 1.status
  echo 204 > 2.status
  printf no > body
  "$RAFTCTL_BIN" up 2 -d -c default -f recipe.yaml -t 1 || true
  until [[ $(raftctl status 2>&1) == *'HTTP 504'* ]]; do poll_pause; done

  echo 400 > next && mv next 1.status
  until [[ $(raftctl status 2>&1) == *'HTTP 400'*'no other node is asked'* ]]; do poll_pause; done
  rm 1.asked
  until [[ -e 1.asked ]]; do poll_pause; done
  assert [ ! -e 2.asked ]
}

@test "a recipe sets default environment variables, and up prints its notice" {
  write_setup_recipe "env: {FIRST: 'node{id}', SECOND: recipe}" 'notice: mind the gap'
  echo 204 > 1.status
  SECOND=user run -0 raftctl up 1 -d -c default -f recipe.yaml
  assert_line 'mind the gap'
  assert_equal "$(curl -s --noproxy '*' "$(raftctl port)" | json '["env"]')" 'node1 user'
  run -2 raftctl config - <<< $'run: env\nenv: {A=B: c}'
  assert_output --partial 'expected a variable name'
}

@test "--like resumes a cluster that was created from a recipe of 0.7, even with added flags" {
  # These servers exit immediately. up starts them only after it has accepted the stored cluster.
  mkdir fake
  for program in consul nats-server vault java; do
    printf '#!/bin/sh\necho "$*" > %q\nexit 3\n' "$PWD/started" > "fake/$program"
    chmod +x "fake/$program"
  done
  PATH=$PWD/fake:$PATH

  for name in consul nats vault zookeeper; do
    [[ $name != zookeeper || -e /usr/share/java/zookeeper.jar ]] || continue
    for flag in '' ' -Dflag'; do
      sed "/^run: java/{s/java/&$flag/;b}; /^run:/s/\$/$flag/" "$CHECKOUT/tests/compat/recipes-0.7/$name.yaml" > old.yaml
      run -1 raftctl up 1 -d -c default -f old.yaml
      raftctl down
      rm "$(raftctl path)/unstarted" # 0.7 left no such marker, with which up replaces a cluster.
      mv started first
      run -1 raftctl up -d --like "$name"
      assert_output --partial 'keeps the recipe that it was created with'
      cmp first started
      raftctl down --wipe --yes
    done
  done

  # Only a new cluster keeps NATS from announcing its addresses. A user may have added that flag to an old one.
  run -1 raftctl up 1 -d --like nats
  grep -e --no_advertise started
  sed '/^run:/s/$/ --no_advertise/' "$CHECKOUT/tests/compat/recipes-0.7/nats.yaml" > old.yaml
  raftctl down --wipe --yes
  run -1 raftctl up 1 -d -c default -f old.yaml
  raftctl down
  rm "$(raftctl path)/unstarted"
  run -1 raftctl up -d --like nats -- --no_advertise
  assert_output --partial 'keeps the recipe that it was created with'
}

@test "sync_at_up keeps the files of the first start in a power cut" {
  require_processor
  for wanted in true false; do
    printf '%s\n' "run: sh -c 'echo x > first; exec python3 -m http.server -b 127.0.0.1 {port}'" \
      "probe: {http: 'GET {port}/', role: '(html)'}" 'roles: {html: leader}' "sync_at_up: $wanted" > recipe.yaml
    cluster_up 1 -f recipe.yaml --disk-faults
    raftctl kill --power n1
    assert_equal "$([[ -s $RAFTCTL_HOME/data/default/n1/first ]] && echo true || echo false)" "$wanted"
    raftctl down --wipe --yes
  done
}
