#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# A recipe means the same under `up` and in `sim`.
# bats file_tags=programs
load ../cli.bash

# The request and its key, the server's response, and the outcome. The status 0 closes the connection instead.
responses='put 1 200 stored success
put 2 200 maybe unknown
put 3 500 stored unknown
put 4 0 - unknown
put 5 400 invalid rejected
put 6 413 long rejected
put 7 408 late unknown
put 8 421 follower retried
put 9 401 TOKEN rejected
get 1 200 =1 success
get 2 410 gone missing
get 3 200 nothing rejected
get 4 500 =1 retried
get 5 0 - retried
get 6 301 moved rejected
get 7 307 moved retried
get 8 403 TOKEN rejected'

# n1 always leads, but only n2 accepts the setup, which issues the token that each request needs.
setup() {
  cluster_home && cd "$BATS_TEST_TMPDIR" || return
  cat > server.py << END
import http.server, socketserver, sys
rows = {tuple(row[:2]): row[2:4] for row in map(str.split, """$responses""".splitlines())}
leads = sys.argv[2] == "1"
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        status, body = rows.get((self.command.lower(), self.path[1:]), ("401", "TOKEN"))
        if self.path == "/status":
            status, body = "200", '{"role": "%s", "term": 1, "leader": 1}' % ("leader" if leads else "follower")
        elif self.path == "/init":
            status, body = ("307", "") if leads else ("200", "sesame")
        elif not leads or self.headers["X-Token"] != "sesame":
            status, body = "421", "follower"
        if status != "0":
            self.wfile.write(f"HTTP/1.0 {status} -\r\n\r\n{body}".replace("TOKEN", "expired sesame").encode())
    do_PUT = do_GET
socketserver.TCPServer.allow_reuse_address = True
socketserver.TCPServer(("127.0.0.1", int(sys.argv[1])), Handler).serve_forever()
END
  cat > recipe.yaml << 'END'
run: /usr/bin/python3 -S server.py {port} {id}
probe: {http: 'GET {port}/status', role: .role, term: .term, leader: .leader}
setup: {http: 'PUT {port}/init', ok: '\w*', keep: {token: '\w+'}}
headers: {X-Token: '{setup.token}'}
put: {http: 'PUT {port}/{key}', body: '{value}', ok: stored, refused: '421'}
get: {http: 'GET {port}/{key}', value: '=(.*)', missing: '410'}
END
}
teardown() { cluster_down; }

@test "each response has its documented outcome in real time, and secrets are masked" {
  local -A codes=([put:success]=0 [put:rejected]=1 [put:unknown]=7 [get:success]=0 [get:missing]=1 [get:rejected]=5)
  cluster_up 2 -c default -f recipe.yaml

  while read -r verb key _ body outcome; do
    local words=("$verb" "$key")
    [[ $verb == get ]] || words+=(1)

    if [[ $outcome == retried ]]; then
      run -6 raftctl "${words[@]}" --at n1
    else
      run "-${codes[$verb:$outcome]}" raftctl "${words[@]}" --at n1
    fi
    [[ $body != TOKEN ]] || assert_output --partial 'expired ***'
  done <<< "$responses"
}

@test "each response has the same outcome in virtual time, and secrets are masked" {
  local -A actions=([put]=write [get]=read)
  local -A results=([success]='(ok|1)' [rejected]=error [unknown]=unknown [retried]=no_leader [missing]='no such key')
  require_virtual_time

  printf '%s\n' 'nodes 2' 'start all' 'run for 3s' > s.story
  while read -r verb key _; do
    printf '%s\n' "ask n1 ${actions[$verb]} key=$key" 'run for 100ms'
  done <<< "$responses" >> s.story

  run -0 raftctl sim --story s.story --trace -f recipe.yaml
  while read -r verb key _ _ outcome; do
    assert_line --regexp "n1 answers .*${actions[$verb]} .*key $key.*: ${results[$outcome]}\$"
  done <<< "$responses"

  sed -i 's,/{key},/denied{key},' recipe.yaml
  run ! raftctl sim --nodes 2 --seeds 1..1 -f recipe.yaml
  assert_output --partial 'expired ***'
  refute_output --partial sesame
}
