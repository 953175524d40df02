#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# Servers as people run them: TLS, headers, flags, their environment, and pytest.
# bats file_tags=programs,needs:etcd,needs:pytest,needs:tls
load ../cli.bash
load ../probes.bash

setup() { cluster_home && cd "$BATS_TEST_TMPDIR" || return; }
teardown() { cluster_down; }

recipes=$CHECKOUT/clusters/recipes

# connect_with LINE: watches the etcd of this test as the cluster far.
connect_with() {
  raftctl -c far down &> /dev/null || true
  cat > far.yaml << END
nodes: [$(raftctl port --format '{host: 127.0.0.1, port: {port}, port2: {port2}}')]
probe: {http: 'GET https://{host}:{port2}/version', cluster: '^', role: (etcdserver)}
roles: {etcdserver: leader}
$(grep ^put: in/etcd.yaml)
$1
END
  raftctl -c far connect far.yaml -t 0.1 &> /dev/null || true
}

@test "a private CA and a client certificate; a failed handshake has written nothing" {
  mkdir in
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout in/key.pem -out in/cert.pem \
    -subj /O=test -addext subjectAltName=IP:127.0.0.1
  sed -e 's|http://{host}:{port2}|https://{host}:{port2}|g; s|POST {port2}|POST https://{host}:{port2}|' \
    -e 's|^run: etcd|& --cert-file cert.pem --key-file key.pem --client-cert-auth --trusted-ca-file cert.pem|' \
    -e '$a tls: {ca: cert.pem, cert: cert.pem, key: key.pem}' "$recipes/etcd.yaml" > in/etcd.yaml
  cluster_up 1 -f in/etcd.yaml
  until_true raftctl put a 1
  connect_with ''
  until_true far_does 'not signed by tls.ca.*exit 6' put a 2 --at n1
  CURL_CA_BUNDLE=$PWD/in/cert.pem connect_with ''
  until_true far_does 'tls.cert and tls.key.*exit 6' put a 2 --at n1
  assert_equal "$(raftctl get a)" 1
  connect_with 'tls: {ca: in/cert.pem, cert: in/cert.pem, key: in/key.pem}'
  until_true raftctl -c far put a 3
  assert_equal "$(raftctl get a)" 3
}

@test "headers are sent, and no output has their values" {
  cat > echo.py << 'END'
import http.server, sys
class Echo(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200 if self.path == "/role" else 403)
        self.end_headers()
        self.wfile.write(f"leader {self.headers['Authorization']}".encode())
http.server.HTTPServer(("127.0.0.1", int(sys.argv[1])), Echo).serve_forever()
END
  cat > recipe.yaml << 'END'
run: python3 echo.py {port}
headers: {Authorization: Basic hush1234}
probe: {http: 'GET {port}/role', role: '(leader) Basic h...1234', term: 'absent (\d+)'}
put: {http: 'GET {port}/{key}/{value}', ok: done}
END
  cluster_up 1 -f recipe.yaml
  run -1 raftctl put a 1
  assert_output --partial "HTTP 403 'leader Basic ***'"
  raftctl report report.html
  for command in 'config -v' 'config --json recipe.yaml' 'config recipe.yaml' 'status --json' events logs; do
    # shellcheck disable=SC2086 # words
    raftctl $command
  done &> out
  run -1 grep hush out report.html
  for line in 'headers: A hush' 'headers: {A: "hush\nB: 1"}' 'headers: {A hush: 1}' 'tls: {key: hush}' 'tls: {key: out}'; do
    run -2 raftctl config - <<< $'run: env\n'"$line"
    assert_output --regexp ':2: (headers|tls)'
    refute_output --partial hush
  done
}

@test "a stopped cluster takes other requests and headers, and keeps its data" {
  printf '%s\n' 'run: tail -f /dev/null' 'files: {conf: b}' "put: {command: 'ln -s {value} {folder}/{key}', ok: '^'}" > old.yaml
  printf '%s\n' "$(< old.yaml)" "get: {command: 'readlink {folder}/{key}', value: '(.+)'}" 'headers: {A: hush}' > new.yaml
  raftctl up 1 -d -f old.yaml
  raftctl put a blue
  run -2 raftctl up -d -f new.yaml
  assert_output --partial 'which keeps the data'
  raftctl down
  run -2 raftctl up 2 -d -f new.yaml
  run -2 raftctl up -d -f - < <(sed 's/conf: b/conf: c/' new.yaml)
  raftctl up -d -f new.yaml
  assert_equal "$(raftctl get a)" blue
  run -2 raftctl up -d -f old.yaml
}

@test "--like takes further flags, and no setting that points at other data" {
  ETCD_DATA_DIR=$PWD/mine ETCD_WAL_DIR=$PWD/mine raftctl up 1 -d --like etcd -- --max-request-bytes 500
  assert [ ! -e mine ]
  raftctl events | grep 'ETCD_DATA_DIR is ignored'
  until_true raftctl put a 1
  run -1 raftctl put a "$(printf %0600d 1)"
  assert_output --partial 'request is too large'
  run -0 raftctl up 1 -d --like etcd
  assert_output --partial 'keeps the flags'
  run -2 raftctl up 1 -d --like etcd -- --max-request-bytes 900
  assert_output --partial 'which keeps the data'

  raftctl down
  run -2 raftctl up 1 -d --like etcd -- --data-dir other
  raftctl up 1 -d --like etcd --
  until_true raftctl put b "$(printf %0600d 1)"
  assert_equal "$(raftctl get a)" 1
  raftctl restart n1 -- --election-timeout 700 # etcd refuses a flag together with its variable.
}

@test "--like resumes a cluster with an older version of its recipe" {
  sed '/^cas:/,$d' "$recipes/etcd.yaml" > old.yaml
  cluster_up 1 -f old.yaml
  raftctl up 1 -d --like etcd
}

@test "a value that is too long for a command is refused at once" {
  raftctl up 1 -d -f - <<< $'run: tail -f /dev/null\nput: {command: "echo {key} {value}", ok: .}'
  run -1 raftctl put a - < <(printf %0131072d 1)
  assert_output --partial 'would exceed 128 KiB'
}

@test "a command may have several lines" {
  for text in $'>\n  echo a\n  b' $'|\n  echo a \\\n  b' $'echo a \\\n  b'; do
    for key in run program; do
      run -0 raftctl config - <<< "$key: $text"
      assert_output --partial 'echo a b'
    done
  done
}
