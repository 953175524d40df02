#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# Requests to a program of the user and its answers, and deaths while it starts.
# bats file_tags=programs
load ../cli.bash

setup() {
  cluster_home
  cd "$RAFTCTL_HOME" || return
}
teardown() { cluster_down; }

# start_program: one node. The key of a request says how its program answers.
start_program() {
  cat > my.py << 'PYTHON'
import json, sys
for line in sys.stdin:
    message = json.loads(line)
    body = message["body"]
    how, _, number = str(body.get("key")).partition("-")
    answer = {"type": body["type"] + "_ok", "in_reply_to": body.get("msg_id")}
    if body["type"] == "init":
        init = body
    elif how == "code":
        answer.update(type="error", code=int(number))
    elif how == "value":
        answer["value"] = [None, "", "text", 7, {"a": [1]}][int(number)]
    elif how == "init":
        answer["value"] = init
    elif body["type"] == "read":
        answer["value"] = repr(stored)
    else:
        stored = body.get("value")
    text = json.dumps({"src": message["dest"], "dest": message["src"], "body": answer})
    if how == "bytes":  # A line of this length, and a short one in case it is refused.
        answer.update(type="error", code=20)
        text = text[:-1].ljust(int(number) - 1) + "}\n" + json.dumps({"src": "n1", "dest": message["src"], "body": answer})
    for part in text[:9], text[9:] + "\n":
        print(part, end="", flush=True)
PYTHON
  raftctl up 1 -d --timing wan -- python3 my.py
}

# with_client: Python on stdin has ask(KEY[, VALUE]), which returns the status and the body.
with_client() {
  python3 -c '
import http.client, json, sys
node = http.client.HTTPConnection(sys.argv[1])
def ask(key, value=None):
    node.request("GET" if value is None else "PUT", "/kv/" + key, value)
    answer = node.getresponse()
    return answer.status, answer.read().decode()
exec(sys.stdin.read())' "$(raftctl status n1 -o http)"
}

@test "own nodes: each error code and each kind of value has its meaning" {
  start_program
  with_client << 'PYTHON'
for code in [*range(32), 1000]:
    status, text = ask(f"code-{code}", "v")
    wanted = 404 if code == 20 else 400 if code in (10, 12, 21, 22) else 503
    assert status == wanted, (code, status, text)
    assert ("unknown" in text) == (wanted == 503 and code not in (1, 11, 14, 30)), (code, text)
assert ask("value-0")[0] == 404
assert [ask(f"value-{n}") for n in range(1, 5)] == [(200, ""), (200, "text"), (200, "7"), (200, '{"a":[1]}')]
for text in "0", "-5", "9223372036854775807":
    assert ask("k", text)[0] == 204 and ask("k") == (200, text), text
for text in "", "007", "+1", "-0", "1.5", "1 ", "9223372036854775808", "1" * 20:
    assert ask("k", text)[0] == 204 and ask("k") == (200, repr(text)), text
init = json.loads(ask("init")[1])
spec = json.load(open("data/default/cluster.json"))
assert (init["node_id"], init["node_ids"]) == ("n1", ["n1"]) and init["data_dir"].endswith("/n1")
assert all(init[name] == spec[name] for name in ("election_timeout_ms", "heartbeat_ms")), (init, spec)
PYTHON
  for code in 21 22; do
    run -1 raftctl cas "code-$code" a b
    assert_output --partial 'is not "a"'
  done
}

# The adapter has 1,024 places for requests, 16 MiB for lines that wait, and 1.5 MB for a line of the program.
@test "own nodes: more requests and bytes than the adapter holds, and the longest line" {
  start_program
  with_client << 'PYTHON'
for number in range(1100):
    assert ask("k", str(number))[0] == 204, number
for number in range(18):
    assert ask("k", "x" * 1000000)[0] == 204, number
assert [ask(f"bytes-{1500000 + more}", "v")[0] for more in (0, 1, 200000)] == [204, 404, 404]
assert ask("k", "last")[0] == 204 and ask("k") == (200, "'last'")
PYTHON
}

@test "own nodes: a program that ends before its answer to init, or gives another one" {
  for row in 'exit 0|exit code 0' 'kill -9 $$|signal' 'printf "{"; exit 4|exit code 4' \
    'echo "{\"src\": \"n1\", \"dest\": \"c1\", \"body\": {\"type\": \"init_ok\", \"in_reply_to\": 2}}"; read -r _|in_reply_to 2'; do
    run -1 raftctl up 1 -d --fresh --yes -- sh -c "read -r _; ${row%|*}"
    assert_output --partial "${row#*|}"
    raftctl down
  done
}

# The program tells its pid, and never answers init.
begin_start() {
  mkfifo started
  "$RAFTCTL_BIN" up 1 -d -- sh -c 'echo $$ > "$0"; exec sleep 1000' "$PWD/started" > out 2>&1 3>&- &
  up=$!
  read -r program < started
}

@test "own nodes: kill -9 of the adapter during the start ends the program and up" {
  begin_start
  for pid in $(cluster_processes); do
    [[ $(readlink "/proc/$pid/exe") != */raftadapter ]] || adapters+=("$pid")
  done
  kill -9 "$(node_pid n1)"
  status=0
  wait "$up" || status=$?
  assert_equal "$status" 1
  grep 'n1 did not start' out
  for pid in "$program" "${adapters[@]}"; do await_exit "$pid"; done
}

@test "own nodes: down ends a start whose up was killed" {
  begin_start
  slay "$up"
  raftctl down
  await_exit "$program"
}

@test "inspect shows the timing that the program got with init, and its fixed members" {
  start_program
  init=$(raftctl get init)
  run -0 raftctl inspect n1
  [[ $init =~ \"heartbeat_ms\":\ ?([0-9]+) ]]
  assert_line --regexp "^self.timers.heartbeat_interval_ms +${BASH_REMATCH[1]}.0$"
  run raftctl status --json
  assert_output --partial '"config":{"index":0,"committed":true,'
}

@test "own nodes: a stopped cluster does not advise up for what is refused afterwards" {
  start_program
  raftctl down
  raftctl member ls
  run -3 raftctl member add
  assert_output --partial "requires built-in nodes"
}
