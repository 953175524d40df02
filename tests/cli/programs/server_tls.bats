#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# The recipe etcd-tls, and the fields before_start, login, client_env and refuse.
# bats file_tags=programs,needs:etcd,needs:tls
load ../cli.bash
load ../helpers.bash

as_root() (eval "$(raftctl port --env)" && etcdctl "$@")

@test "etcd-tls admits only clients with a certificate and a user, and ignores the shell's variables" {
  ETCDCTL_CACERT=/missing ETCDCTL_USER=other:secret ETCDCTL_DISCOVERY_SRV=invalid cluster_up 3 --like etcd-tls
  raftctl wait healthy
  must_put colour blue
  assert_equal "$(as_root get colour --print-value-only)" blue

  shared=$(raftctl port n1 --format '{shared_folder}')
  for port in '{port}' '{port2}'; do
    address=$(raftctl port n1 --format "{host}:$port")
    ask() { curl -fs --http1.1 --noproxy '*' --cacert "$shared/ca.pem" "$@"; }
    ask --cert "$shared/client.pem" --key "$shared/client-key.pem" "https://$address/version"
    run ! ask "https://$address/version"
    run ! ask "http://$address/version"
  done

  run ! etcdctl --endpoints "$(raftctl port n1)" --cacert "$shared/ca.pem" --cert "$shared/client.pem" \
    --key "$shared/client-key.pem" get colour
  assert_output --regexp 'permission denied|user name is empty'

  # This revokes every token of root.
  raftctl get colour --at n2
  as_root user passwd root --interactive=false <<< raftctl
  assert_equal "$(raftctl get colour --at n2)" blue

  raftctl check | grep -E '^log_matching +not checked .*: its peers use TLS$'
  run -2 raftctl link all loss=20%

  raftctl member add
  raftctl backup saved
  must_put colour red
  raftctl restore saved --yes
  assert_equal "$(raftctl get colour)" blue
  raftctl wait healthy converged
  run -0 raftctl check
  assert_output --partial 'n1, n2, n3 and n4 have the same hash'
}

count_logins() {
  local shared
  shared=$(raftctl port n1 --format '{shared_folder}')
  curl -fs --http1.1 --noproxy '*' --cacert "$shared/ca.pem" --cert "$shared/client.pem" --key "$shared/client-key.pem" \
    "$(raftctl port n1)/metrics" | awk '/^grpc_server_started_total.*"Authenticate"/ { print $2 }'
}

@test "concurrent requests share one login" {
  cluster_up 1 --like etcd-tls
  raftctl wait healthy
  "$RAFTCTL_BIN" bench --clients 16 --for 10m &> /dev/null 3>&- &
  wait_for commit+100
  before=$(count_logins)

  as_root user passwd root --interactive=false <<< raftctl # This revokes the token.
  wait_for commit+100
  assert_equal "$(count_logins)" $((before + 1))
  slay $!
}

@test "the plain recipe refuses flags and variables for TLS" {
  run -2 raftctl up 1 -d --like etcd -- --client-cert-auth
  assert_output --partial etcd-tls
  ETCD_PEER_AUTO_TLS=true run -2 raftctl up 1 -d --like etcd
  assert_output --partial etcd-tls

  cluster_up 1 --like etcd
  run -2 raftctl restart n1 -- --cert-file=cert.pem
  assert_output --partial etcd-tls
  raftctl down
  ETCD_CERT_FILE=cert.pem run -2 raftctl up -d
  assert_output --partial ETCD_CERT_FILE
  run -2 raftctl up -d --like etcd-tls
  assert_output --partial 'without TLS'
}

@test "before_start runs for one node at a time, and its failure prevents the start" {
  cat > recipe.yaml << 'END'
run: sh -c 'case $0 in 1) echo is leader;; *) echo is follower;; esac; exec sleep 600' {id} {port}
before_start: sh -c 'cd "$0" && mkdir busy && ! cat refusal && echo {id} >> started && sync started && rmdir busy' {shared_folder}
probe: {file: log, role: 'is (\w+)'}
END
  cluster_up 3 -f recipe.yaml
  shared=$(raftctl port n1 --format '{shared_folder}')
  assert_equal "$(sort "$shared/started" | paste -sd ' ')" '1 2 3'

  echo 'not today' > "$shared/refusal"
  raftctl kill n2
  raftctl allow crash
  run ! raftctl start n2
  assert_output --partial 'before_start failed: not today'
}

@test "the plain recipe logs in with the variables of etcdctl" {
  password='a"b\c:d'
  ETCDCTL_USER=root ETCDCTL_PASSWORD=$password cluster_up 1 --like etcd
  ETCDCTL_API=3 etcdctl --endpoints "$(raftctl port)" --command-timeout 60s user add root --interactive=false <<< "$password"
  ETCDCTL_API=3 etcdctl --endpoints "$(raftctl port)" --command-timeout 60s auth enable
  must_put colour blue
  assert_equal "$(raftctl get colour)" blue
}

# A learner of a current etcd does this, and is promoted only if it answers its probes.
@test "a server that refuses the login has answered its probe" {
  cat > "$BATS_TEST_TMPDIR/recipe.yaml" << 'END'
run: python3 -m http.server -b 127.0.0.1 {port}
probe: [{http: 'GET {port}/', role: '(html)'}, {http: 'GET {port}/status', version: .version}]
roles: {html: leader}
login: {http: 'GET {port}/login', value: .token, when: '404'}
headers: {Authorization: '{login}'}
END
  cluster_up 1 -f "$BATS_TEST_TMPDIR/recipe.yaml"
  until raftctl config -v | grep login; do poll_pause; done
  run -0 raftctl config -v
  refute_output --partial failed
}

@test "a node that refuses the login gets its token from another node, and shows its role" {
  cat > "$BATS_TEST_TMPDIR/recipe.yaml" << 'END'
run: python3 -S server.py {id} {port}
probe: {http: 'GET {port}/status', role: '(leader|follower)'}
login: {http: 'GET {port}/login', value: 'token=(\w+)', when: '401', refused: '503'}
headers: {Authorization: '{login}'}
files:
  server.py: |
    import http.server, sys
    is_voter = sys.argv[1] == "3"
    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            if self.path == "/login":
                code, text = (200, "token=secret") if is_voter else (503, "")
            else:
                code, text = (200, "leader" if is_voter else "follower") if self.headers["Authorization"] == "secret" else (401, "")
            self.wfile.write(("HTTP/1.0 %d -\r\n\r\n%s" % (code, text)).encode())
    http.server.ThreadingHTTPServer(("127.0.0.1", int(sys.argv[2])), Handler).serve_forever()
END
  cluster_up 3 -f "$BATS_TEST_TMPDIR/recipe.yaml"
  raftctl wait healthy leader=n3
}

@test "port --env repeats a value that ends with a comma" {
  raftctl up 2 -d -f - <<< $'run: python3 -m http.server -b {host} {port}\nclient_env: {HOSTS: "{host},", HOST: "{host}"}'
  assert_equal "$(raftctl port --env)" $'export HOSTS=127.0.0.1,127.0.0.1\nexport HOST=127.0.0.1'
}
