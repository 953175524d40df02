#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# Roles and data of a server, read by its recipe; and chaos on it. The server is servers/http_raft.py.
# bats file_tags=programs
load ../cli.bash
load ../probes.bash

setup() { cluster_home && cd "$BATS_TEST_TMPDIR" || return; }
teardown() { cluster_down; }

cas_differs() { raftctl cas n 2 3 2>&1 | grep -F '"n" is not "2"'; }
config_has() { raftctl config | grep -E "$1"; }

@test "probes: roles, data, and a leader that is cut off" {
  require_pidfd_getfd
  write_recipe "$STATUS"
  cluster_up 3 -f recipe.yaml
  until_true raftctl put 'a b' 'x/ "y'
  run -0 raftctl get 'a b'
  assert_output 'x/ "y'
  run -1 raftctl get other
  until_true raftctl put n 1
  until_true config_has '^n2, probe of line 5: role=(leader|follower), term=[1-9]'
  old=$(leader)
  raftctl partition "$old"
  wait_for "leader!=$old"
  RAFTCTL_HISTORY=history until_true cas_differs
  grep '"status":"mismatch"}' history # The server does not show the present value.
  run ! raftctl put lost 1 --at "$old" -t 1
  run raftctl status "$old" -o state
  refute_output LEADER
  raftctl heal
  wait_for converged
  run -0 raftctl check
  assert_line --regexp '^election_safety +ok'
  assert_line --regexp '^log_matching +not checked'
}

@test "probes: a line from before a restart is not the present, and a silent node keeps its numbers" {
  cat > recipe.yaml << 'END'
run: sh -c 'test -e old || echo leader 7 | tee own.log; touch old; echo 5 > commit; exec sleep 600' {port}
probe:
  - {file: own.log, role: '^(\w+) \d', term: '^\w+ (\d+)'}
  - {command: sh -c 'cat commit || kill $$', commit: '^(\d+)$'}
END
  cluster_up 1 -f recipe.yaml
  wait_for leader term=7 commit=5
  raftctl restart n1
  wait_for up n1 commit=5
  run raftctl status n1 -o term
  assert_equal "$output" -
  seq=$(raftctl status --json | json '["seq"]')
  rm "$(raftctl port n1 --format '{folder}')/commit"
  wait_for event 'its probe has no usable answer' --after "$seq"
  raftctl assert commit=5
  run raftctl status n1 -o lag
  assert_equal "$output" -
  until_true config_has 'line 4: it fails: the command was killed by a signal'
}

@test "probes: config shows a reading that is newer than its start" {
  cat > recipe.yaml << END
run: sh -c 'exec sleep 600' {port}
probe: {command: cat $PWD/state, role: '^(\w+) \d', term: '^\w+ (\d+)'}
END
  echo leader 1 > state
  cluster_up 1 -f recipe.yaml
  echo leader 2 > new && mv new state
  run -0 raftctl config
  [[ $output == *"role=leader, term=2"* || $output == *"its values are stale"* ]]
}

@test "probes: a write that does not send its value is refused" {
  write_recipe "$STATUS"
  sed -i '/^put/s/{value}/x/' recipe.yaml
  run -2 raftctl up 3 -d -f recipe.yaml
  assert_output --partial "recipe.yaml:6: put: the request does not send the value"
}

@test "probes: the report shows a follower's new term" {
  cat > recipe.yaml << END
run: sh -c 'exec sleep 600' {port}
probe: {command: cat $PWD/state, role: '^(\w+) \d', term: '^\w+ (\d+)'}
END
  echo follower 3 > state
  raftctl up 1 -d -f recipe.yaml -t 0.1 || true # No node leads.
  report_has() { raftctl report - | grep -F "$1"; }
  until_true report_has 'n1 is a follower in term 3.'
  echo follower 4 > state
  until_true report_has 'n1 is a follower in term 4.'
}

@test "probes: healthy needs a follower, and the term beside a leader's name is not judged" {
  cat > recipe.yaml << END
run: sh -c 'exec sleep 600' {port}
probe: {command: 'cat $PWD/n{id}', leader: '^(\w+) ', term: ' (\d+)'}
END
  echo n1 4 | tee n1 > n2
  echo none 4 > n3
  cluster_up 3 -f recipe.yaml
  run -0 raftctl status
  assert_line --partial "degraded, leader n1, term 4"
  assert_line --partial "n3: not seen to follow the leader"
  echo n2 4 | tee n1 n2 > n3
  wait_for leader=n2 converged
  run -0 raftctl status
  assert_line --partial "healthy, leader n2, term 4"
  run -11 raftctl check
  assert_line --regexp '^election_safety +not checked .*term may be outdated'
  refute_line --regexp '^monotone .*the term of'
  run -0 raftctl events
  refute_output --regexp 'follows n. in term|follower -> follower'
  echo alpha 4 | tee n1 n2 > n3
  has_unknown_leader() { run raftctl wait leader -t 0.1 && [[ $output == *'the reported leader matches no node.'* ]]; }
  until_true has_unknown_leader
  assert_line --partial "it reports \"alpha\" as the leader, which matches no node's self field, name or address"
  refute_output --partial 'no probe shows it'
}

@test "probes: a leader with a term counts while its follower does not answer" {
  cat > recipe.yaml << END
run: sh -c 'exec sleep 600' {port}
probe: {command: "sh -c 'cat $PWD/n{id} || kill \$\$'", role: '^(\w+)', term: ' (\d+)'}
END
  echo leader 2 > n1
  echo follower 2 > n2
  echo follower 0 > n3
  cluster_up 3 -f recipe.yaml
  until_true config_has '^n2, .*role=follower'
  wait_for state n3=follower
  rm n2
  wait_for event 'its probe has no usable answer' --after 0
  echo candidate > new && mv new n3
  wait_for event 'follower -> candidate' --after 0
  wait_for leader=n1
  run -0 raftctl events
  refute_output --partial "candidate in term 0"
  run -11 raftctl assert stable --hold 1h --json
  assert_output --regexp '"holds": ?null.*not known.*no event shows|not known.*no event shows.*"holds": ?null'
}

@test "probes: the reason why a server has ended has no time stamp" {
  run ! raftctl up 1 -d -- sh -c 'echo "2026-01-31 12:00:00.5 C | main: no data"; exit 1' '{port}'
  assert_output --partial "exit code 1: main: no data"
}

@test "probes: a log line in JSON gives its message and its error as the reason of an end" {
  local cause="cannot open the data of this member in the folder that it was given: permission denied"
  printf '%s\n' '{"level":"fatal","ts":"2026-01-31T12:00:00Z","msg":"no start","error":"'"$cause"'","stacktrace":"a\n\tb"}' > line
  run ! raftctl up 1 -d -- sh -c "cat $PWD/line; exit 1" '{port}'
  assert_output --partial "exit code 1: no start: $cause"
}

@test "probes: a leader counts if the others show no role, and does not get their term" {
  require_pidfd_getfd
  cat > recipe.yaml << 'END'
run: sh -c 'if [ {id} = 2 ]; then echo leader; else echo term 3; fi; exec sleep 600' {port}
probe: {file: log, role: '^(leader)', term: '^term (\d+)'}
END
  cluster_up 3 -f recipe.yaml
  wait_for term=3
  run -0 raftctl status
  assert_line --partial "leader n2, term -,"
  assert_line "n1, n3: its role is not known"
  raftctl partition leader
  run -11 raftctl assert leader
}

@test "probes: a node that prints its leader but no role is a follower" {
  cat > recipe.yaml << 'END'
run: sh -c 'if [ {id} = 2 ]; then echo leader; fi; echo follows 2; exec sleep 600' {port}
probe: {file: log, role: '^(leader|follower)', leader: '^follows (\d)'}
END
  cluster_up 3 -f recipe.yaml
  wait_for converged
  run -0 raftctl status followers -o id
  assert_output $'n1\nn3'
}

@test "probes: a new supervisor keeps the servers, get names a lasting failure, and port needs no process" {
  write_recipe "$STATUS"
  sed -i 's/(?s)(.\*)/(.+)/' recipe.yaml
  cluster_up 1 -f recipe.yaml
  pid=$(raftctl status n1 -o pid)
  port=$(raftctl port)
  supervisor=$(ps -o ppid= -p "$pid")
  kill -9 $((supervisor))
  await_exit $((supervisor))
  raftctl heal
  until_true raftctl put empty ''
  assert_equal "$(raftctl status n1 -o pid)" "$pid"
  run -5 raftctl get empty
  assert_output --partial "the recipe's value rule does not match"
  raftctl down
  assert_equal "$(raftctl port)" "$port"
}

@test "probes: a wrong pattern is named with its line" {
  write_recipe "{file: log, role: '(became'}"
  run ! raftctl up 1 -d -f recipe.yaml
  assert_output --partial "line 5 of the recipe: missing closing parenthesis"
}

@test "probes: chaos passes a correct server, and says what it has not checked" {
  require_pidfd_getfd
  write_recipe "$STATUS"
  sed -i '/^reads/d; /^cas/d' recipe.yaml
  cluster_up 3 -f recipe.yaml
  run -2 raftctl chaos --faults loss
  run -0 raftctl chaos -v --seed 1 --for 2 --faults partition
  assert_line --partial "not checked: reads: the recipe does not set reads: linearizable"
  assert_line "not checked: cas: the recipe has none"
  assert_line --partial "PASSED: no check failed, and the healed cluster accepts writes; reads were not judged;"
}

@test "probes: chaos refuses a recipe whose put, get and cas do not fit together" {
  local put="put: {command: 'sh -c \"echo {value} > {key}; echo ok\"', ok: ok}" mistake
  local get="get: {command: 'cat {key}', value: '(.+)', missing: No such}"
  local cas="cas: {command: 'echo {key} {old} {value}', ok: .}"
  for mistake in "${get/(.+)/(.)}|get [0-9]+ at n1: 1" "$get"$'\n'"$cas|cas [0-9]+ 101 103 at n1: ok"; do
    printf '%s\n' "run: sh -c 'echo leader; exec sleep 600' {port}" "probe: {file: log, role: '(leader)'}" \
      "election_timeout_ms: 100" "reads: linearizable" "$put" "${mistake%|*}" > recipe.yaml
    cluster_up 1 -f recipe.yaml
    run -2 raftctl chaos
    assert_line --partial "no fault was injected, because the responses contradict each other: either a put, get or cas rule"
    assert_line --regexp "^  ${mistake#*|}$"
    raftctl down --wipe --yes
  done
}

@test "probes: chaos finds a server that reads from its own store" {
  require_pidfd_getfd
  write_recipe "$STATUS" local-read
  cluster_up 3 -f recipe.yaml
  run -10 raftctl chaos --seed 1 --for 200 --faults partition
  assert_output --partial "no order explains them"
}

@test "probes: a log shows two leaders of one term" {
  require_pidfd_getfd
  write_recipe "{file: log, role: 'became (\\w+)', term: 'in term (\\d+)'}" two-leaders
  echo "faults: [{link: all, delay: 60s}]" >> recipe.yaml
  raftctl up 2 -d -f recipe.yaml -t 1 || true
  wait_for state n1=leader state n2=leader
  run -10 raftctl check
  assert_output --regexp "n[12] and n[12] both lead term 1"
  assert_output --regexp "probe of n1 read: [^:]*became leader.*probe of n2 read"
  assert_output --partial "recipe's probe"
  run -10 raftctl check --save missing/evidence.json
  assert_output --partial "cannot write missing/evidence.json"
  run -10 raftctl check --save evidence.json --json
  assert_equal "$(json '["ok"]' <<< "$output")" False
  assert_equal "$(json '["checks"][0]["state"], len(value["status"]["nodes"]), value["events"][0]["seq"]' < evidence.json)" "('broken', 2, 1)"
}

@test "probes: a second leader of a term is a mistake, unless a folder was changed by hand" {
  printf '%s\n' "run: sh -c 'touch state; echo \$(cat $PWD/says{id}) in term 2; exec sleep 600' {port}" \
    "probe: {file: log, role: '(\\w+) in', term: 'term (\\d+)'}" > recipe.yaml
  for code in 10 11; do
    echo leader > says1 && echo follower > says2
    raftctl up 2 -d -f recipe.yaml -t 60
    raftctl kill all
    data=$RAFTCTL_HOME/data/default
    until [[ -s $data/n1.ended && -s $data/n2.ended ]]; do raftctl status > /dev/null || true; done
    echo follower > says1 && echo leader > says2
    while ((code == 11)) && [[ ! $data/n1 -nt says2 ]]; do touch "$data/n1/new" && rm "$data/n1/new"; done
    raftctl start all
    wait_for state n2=leader
    run "-$code" raftctl check
    assert_output --regexp "n[12] and n[12] both lead term 2"
    raftctl down --wipe --yes
    [ ! -e "$data" ]
  done
}

@test "probes: numbers that go back in an error or after a restart by a script are unknown" {
  cat > server.py << 'END'
import http.server, os, sys
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        code, pid, text = open(sys.argv[2]).read().split(" ", 2)
        if pid == str(os.getpid()):
            os._exit(0)
        self.send_response(int(code))
        self.end_headers()
        self.wfile.write(f"{text} pid {os.getpid()}".encode())
http.server.HTTPServer(("127.0.0.1", int(sys.argv[1])), Handler).serve_forever()
END
  say() { echo "$1 $2 $3 term $4 commit $5" > new && mv new says; }
  shows() { [ "$(raftctl status n1 --json | json "[\"nodes\"][0][\"$1\"]")" = "$2" ]; }
  printf '%s\n' "run: sh -c 'while python3 $PWD/server.py \$0 $PWD/says; do true; done' {port}" \
    "probe: {http: 'GET {port}/', role: '^(\\w+)', term: 'term (\\d+)', commit: 'commit (\\d+)'}" > recipe.yaml
  say 200 - leader 5 9
  raftctl up 1 -d -f recipe.yaml -t 60
  say 503 - follower 0 0
  until_true shows term None
  say 200 - leader 5 9
  until_true shows commit 9
  say 200 - leader 5 8 # Without an error or a restart, it is shown.
  until_true shows commit 8
  say 200 "$(curl -s "$(raftctl port)" | sed -n 's/.*pid //p')" leader 6 0
  until_true shows term 6
  shows commit None
}

# Each run waits for 30 s, the least --timeout for a server, so both run at the same time.
@test "probes: chaos neither fails nor passes a former leader whose log shows no end" {
  local rest=("election_timeout_ms: 50" "probe: {file: log, role: '^([a-z]+)', term: ' (\\d+)'}")
  printf '%s\n' "run: sh -c 'echo leader {id}; exec sleep 600' {port}" "${rest[@]}" > two.yaml
  printf '%s\n' "run: sh -c 'case {id} in 3) echo follower 2;; *) echo leader {id};; esac; exec sleep 600' {port}" \
    "${rest[@]}" > three.yaml
  raftctl -c two up 2 -d -f two.yaml -t 0.1 || true # Neither follows the other.
  raftctl -c three up 3 -d -f three.yaml -t 0.1 || true # n2 has a majority, but n1 never follows.
  RAFTCTL_CLUSTER=two wait_for state n1=leader state n2=leader
  RAFTCTL_CLUSTER=three wait_for state n1=leader leader=n2
  raftctl -c two chaos --faults none --for 0.1 -t 1 > two.out 2>&1 3>&- &
  local two=$! code=0
  run -11 raftctl -c three chaos --faults none --for 0.1 -t 1
  wait "$two" || code=$?
  assert_equal "$code" 11
  assert_output --partial "several nodes of the healed cluster claim to be the leader"
  grep -F "several nodes of the healed cluster claim to be the leader" two.out
  assert_line --regexp 'waiting .*n1 is leader.*n2 is leader'
}

@test "probes: the timeline shows no term while a follower shows none" {
  printf '%s\n' "run: sh -c 'exec sleep 600' {port}" \
    "probe: {command: cat $PWD/state, role: '^(\w+)', term: ' (\d+)'}" > recipe.yaml
  shows() { [[ $(raftctl timeline --json | json '["nodes"][0]["spans"][-1]["term"]') == "$1" ]]; }
  echo follower 3 > state
  raftctl up 1 -d -f recipe.yaml -t 0.1 || true # No node leads.
  for term in 3 None 3; do
    echo "follower $term" > new && mv new state
    until_true shows "$term"
  done
}

@test "probes: the event of a new follower has no term from before" {
  cat > recipe.yaml << END
run: sh -c 'echo leader 2; exec cat $PWD/lines' {port}
probe: {file: log, role: '^([a-z]+)', term: ' (\d+)'}
END
  mkfifo lines
  cluster_up 1 -f recipe.yaml
  exec {lines}> lines
  printf '%s\n' follower 'Term 3' >&"$lines"
  wait_for event 'follower in term 3' --after 0
  run -0 raftctl events
  assert_line --regexp 'leader -> follower$'
  refute_output --partial "follower in term 2"
}

@test "probes: a restarted follower that logs its role before it listens counts for the next leader" {
  cat > server.py << 'END'
import socket, sys, time
me, port, orders = sys.argv[1:]
print("state follower", flush=True)
listener = socket.create_server(("127.0.0.1", int(port)))
while (words := open(orders).read().split())[:1] != [me]:
    time.sleep(0.05)
print("state leader in term", words[1], flush=True)
time.sleep(600)
END
  printf '%s\n' "run: python3 $PWD/server.py {id} {port} $PWD/orders" \
    "probe: {file: log, role: 'state (\w+)', term: 'in term (\d+)'}" > recipe.yaml
  echo 1 1 > orders
  cluster_up 3 -f recipe.yaml
  raftctl kill n2
  raftctl start n2
  wait_for healthy

  raftctl kill n1 --wait 3>&- &
  wait_for down n1
  echo 3 2 > new && mv new orders
  wait $!
  run -0 raftctl timeline
  refute_output --partial ongoing
}

@test "probes: up waits again if the leader is lost before the others follow" {
  cat > recipe.yaml << END
run: sh -c 'exec sleep 600' {port}
probe: {command: 'cat $PWD/n{id}', role: '^(\w+)', term: ' (\d+)'}
END
  set_state() { echo "$2" > new && mv new "$1"; }
  set_state n1 'leader 2'
  set_state n2 'follower 2'
  set_state n3 'candidate 2'
  raftctl up 3 -d -f recipe.yaml > result 3>&- &
  until raftctl wait leader; do kill -0 $!; done
  set_state n1 'candidate 2'
  wait_for no-leader
  set_state n1 'leader 2'
  wait $!
  grep 'leader n1' result
}

@test "probes: without a known role, up leaves the cluster current and chaos counts no leaders" {
  printf '%s\n' "name: own" "run: sh -c 'exec sleep 600' {port}" "probe: {command: 'true', role: '(\\w+)'}" \
    "election_timeout_ms: 100" > recipe.yaml
  run -124 raftctl up 1 -d -f recipe.yaml -t 1
  assert_output --partial "cluster own is still running"
  assert_output --partial "own is now the current cluster"
  raftctl wait up all -t 60
  "$RAFTCTL_BIN" chaos --for 600 --faults pause --json > chaos.json 3>&- &
  local chaos=$!
  raftctl wait event 'n1 process paused' --after 0 -t 60
  kill "$chaos" # At its end it would wait long for a leader.
  wait "$chaos" || true
  grep -Eq '"leader_changes": ?null' chaos.json
  raftctl down
}

@test "probes: the cause of an unknown role is named, and no role is shown before it is seen" {
  cat > recipe.yaml << END
run: sh -c 'exec sleep 600' {port} {port2}
probe: {command: 'sh $PWD/answer', role: 'role (\w+)'}
END
  set_answer() { echo "$1" > new && mv new answer; }
  wait_says() { { raftctl wait leader -t 0.1 2>&1 || true; } | grep -F "$1"; }
  set_answer 'echo busy; exit 1'
  raftctl up 1 -d -f recipe.yaml -t 0.1 || true # No node leads.
  until_true wait_says 'n1: its probe command exited with an error: busy'
  set_answer 'echo state leader'
  until_true wait_says "n1: the role rule of the recipe does not match"
  set_answer 'echo role leader'
  wait_for leader
  run -0 raftctl events
  refute_output --partial follower
  run -0 raftctl timeline --json
  refute_output --partial '"follower"'
  set_answer 'echo state follower'
  until [[ $(raftctl status n1 -o state) == - ]]; do poll_pause; done
  set_answer 'echo role candidate'
  wait_for event 'n1 role candidate$' --after 0 # It is not known what it was just before.
  set_answer 'exec sleep 600'
  status_says() { { raftctl status 2>&1 || true; } | grep -F "$1"; }
  until_true status_says 'its last probe failed: no response within'
  run -0 raftctl port
  assert_line --partial "may be its peer port"
}

@test "probes: get prints a binary value whole, and an error in the words of the server" {
  cat > recipe.yaml << END
run: sh -c 'exec sleep 600' {port}
get: {command: 'sh $PWD/{key}', value: '(?s)\A(.*)'}
END
  echo "printf 'a\\0b\\377\\n'" > binary
  echo "printf 'access\\033 denied'; exit 1" > denied
  raftctl up 1 -d -f recipe.yaml
  raftctl get binary --raw | cmp - <(sh binary)
  run -6 raftctl get denied -t 2
  assert_line --index 0 --regexp "not done: n1 answered get with 'access.x1b denied'$"
}

@test "probes: port is that of put, and cas ends with 1 only for a key's state" {
  cat > recipe.yaml << 'END'
run: sh -c 'exec sleep 600' {port} {port2}
cas: {command: 'echo {key} {old} {value}', ok: done}
put: {command: 'echo {port2} {key} {value}', ok: done}
END
  raftctl up 1 -d -f recipe.yaml
  assert_equal "$(raftctl port 2>&1)" "$(raftctl port --format '{host}:{port2}')"
  run -2 raftctl get a
  assert_output --partial "does not define get"
  for _ in {1..9}; do # 8 commands run at once. Neither a refused one nor a finished one counts.
    run -5 raftctl cas a b 'c d'
    raftctl put a 'done'
  done
}

@test "probes: a leader without a majority is stale in the timeline and the report too" {
  printf '%s\n' "run: python3 -m http.server -b 127.0.0.1 {port}" "probe: {command: 'cat $PWD/n{id}', role: '(\\w+)'}" > recipe.yaml
  echo leader > n1
  echo follower | tee n2 > n3
  cluster_up 3 -f recipe.yaml
  wait_for 'event n1 role .*leader' --after 0 # Outages count from this event, which up does not wait for.
  seq=$(raftctl -q kill n2 n3)
  raftctl wait event 'n1 cluster .*no majority' --after "$seq" -t 60
  seq=$(raftctl -q start n2 n3)
  raftctl wait event 'n1 cluster a majority follows' --after "$seq" -t 60
  assert_equal "$(raftctl timeline --json | json '["nodes"][0]["spans"][-2]["detail"], value["nodes"][0]["spans"][-1]["detail"]')" \
    "('stale_leader', 'leader')"
  raftctl report run.html
  grep -Eq '"stale_leader"].*"reasons": ?\["[^"]*no majority' run.html
}

@test "probes: a request that waits for setup says so" {
  printf '%s\n' "run: python3 -m http.server -b 127.0.0.1 {port}" "setup: {command: 'false', ok: done}" \
    "put: {command: 'echo {key} {value}', ok: blue}" > recipe.yaml
  raftctl up 1 -d -f recipe.yaml
  put_says() { { raftctl put colour blue -t 1 2>&1 || true; } | grep -F "$1"; }
  until_true put_says 'the request was not sent to n1: setup has not succeeded yet'
}

@test "probes: a setup that fails but matches ok counts as done, and an event says so" {
  printf '%s\n' "run: python3 -m http.server -b 127.0.0.1 {port}" \
    "setup: {command: 'sh -c \"echo exists; false\"', ok: exists}" \
    "put: {command: 'echo {key} {value}', ok: blue}" > recipe.yaml
  raftctl up 1 -d -f recipe.yaml
  until_true raftctl put colour blue
  run -0 raftctl events
  assert_output --partial "setup has failed, but counts as done because ok matches: n1 answered setup with 'exists"
}

@test "probes: a refusal counts also if it takes long, and a history has no reads that may be stale" {
  cat > recipe.yaml << END
run: sh -c 'exec sleep 600' {port}
probe: {command: echo leader, role: '(.+)'}
# The server needs a second for each answer, and refuses the first one.
put: {command: "sh -c 'sleep 1; mkdir $PWD/{key} && echo busy || echo done {value}'", ok: done, refused: busy}
get: {command: echo old, value: '(.+)'}
END
  cluster_up 1 -f recipe.yaml
  export RAFTCTL_HISTORY=history
  raftctl put colour blue -t 60
  run -0 raftctl get colour
  run -0 raftctl check --history history
  assert_output --regexp "1 operation on.*contains only writes"
}

@test "probes: a history with a failed cas that shows no value passes only if it fits" {
  # judge CODE CALL=STATUS..: the calls follow a put of 1, one after the other.
  judge() {
    for step in '"verb":"put","value":"1"=ok' "${@:2}"; do
      printf '{"call":"c","key":"a",%s}\n{"answer":"c","status":"%s"}\n' "${step%=*}" "${step#*=}"
    done > history
    run "-$1" raftctl check --history history
  }
  cas='"verb":"cas","value":"9","expected"'
  judge 0 "$cas"':"2"=mismatch'
  judge 11 "$cas"':"1"=mismatch'
  judge 0 '"verb":"put","value":"2"=unknown' "$cas"':"1"=mismatch'
  judge 0 '"verb":"del"=unknown' "$cas"':"1"=mismatch'
  judge 10 "$cas"':"2"=mismatch' '"verb":"get"=not_found'
}

@test "probes: a failover counts from the last answer of a leader whose probe fails" {
  cat > recipe.yaml << 'END'
run: sh -c 'echo 1 > leader; exec sleep 600' {port}
probe: {command: sh -c 'cat leader || kill $$', leader: '^(\d)$'}
END
  cluster_up 3 -f recipe.yaml
  wait_for healthy leader=n1
  rm "$(raftctl port n1 --format '{folder}')/leader"
  until config_has '^n1, .*it fails' > /dev/null; do poll_pause; done

  sed -i s/1/2/ "$(raftctl port n2 --format '{folder}')/leader"
  wait_for 'event cluster it was the leader when it last answered' --after 0
}
