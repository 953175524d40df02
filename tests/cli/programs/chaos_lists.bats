#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# chaos checks a queue for lost messages through the list step of its recipe.
# bats file_tags=programs
load ../cli.bash

setup() { cluster_home && cd "$BATS_TEST_TMPDIR" || return; }
teardown() { cluster_down; }

# start_queue BEHAVIOUR [RULE]: the first two puts and the first list are the trial of chaos.
# The queue that loses a message has no probe, because the check needs none.
start_queue() {
  cat > queue_server.py << 'END'
import http.server, json, sys
behaviour, values, lists = sys.argv[2], [], []

class Queue(http.server.BaseHTTPRequestHandler):
    def log_message(*_):
        pass

    def respond(self, **fields):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps(fields).encode())

    def do_PUT(self):
        values.extend(self.path[1:].split())
        self.respond(stored=True)

    def do_GET(self):
        shown = ["of another client"] + values
        lists.append(behaviour if lists else "")
        if lists[-1] == "loses" or lists[1:] == ["hides"] or lists[-1] == "hangs-up":
            print("dropped", shown.pop(3), flush=True)
        if lists[1:] == ["hangs-up"]:
            return
        if lists[-1] == "duplicates":
            shown.append(values[2])
        if lists[-1] in ("truncates", "lags") or behaviour == "empty":
            shown = [] if behaviour == "empty" else values[:2]
        self.respond(values=shown, whole=lists[-1] != "truncates")

http.server.HTTPServer(("127.0.0.1", int(sys.argv[1])), Queue).serve_forever()
END
  cat > recipe.yaml << END
run: python3 -S queue_server.py {port} $1
election_timeout_ms: 100
setup: {http: 'PUT {port}/', ok: .stored}
put: {http: 'PUT {port}/{value}', ok: .stored}
list: {http: 'GET {port}/', value: '${2-.values}', ok: .whole}
END
  [[ $1 == loses ]] || echo "probe: {command: echo leader 1, role: '[a-z]+', term: '\d'}" >> recipe.yaml
  raftctl up 1 -d -f recipe.yaml
}

run_chaos() { run "$1" raftctl chaos --faults none --for 1 "${@:2}"; }

@test "a queue that keeps its messages passes, and a duplicate is counted" {
  start_queue duplicates '"(\d+)"'
  run_chaos -0 --json
  assert_output --regexp '"writes":\{"checked":[1-9][0-9]*,"kept":[1-9][0-9]*,"lost":0,"unread":0,"duplicated":1\}'
}

@test "a lost message is reported with its value" {
  start_queue loses
  run_chaos -10
  assert_line --regexp '^UNSAFE after .*: 1 of [0-9]+ acknowledged writes is lost$'
  assert_output --partial "$(raftctl logs n1 | sed -n 's/.*dropped //p' | tail -n 1) at n1: ok"
}

@test "a message that one list hides is not lost" {
  start_queue hides
  run_chaos -0
  assert_output --regexp 'looked up in the list.* 0 lost'
}

@test "an incomplete list neither passes nor accuses" {
  start_queue truncates
  run_chaos -11 --json
  assert_output --regexp '"checked":0,"kept":0,"lost":0,"unread":[1-9]'
}

@test "a stale list neither passes nor accuses" {
  start_queue lags
  run_chaos -11
  assert_output --partial 'lacks the newest write'
}

@test "nothing is called lost after an unanswered request for the list" {
  start_queue hangs-up
  run_chaos -11 --json
  assert_output --partial '"lost":0,"unread":1,'
}

@test "chaos injects no fault if the list shows no write" {
  start_queue empty
  run_chaos -11
  assert_output --partial 'no fault was injected'
}
