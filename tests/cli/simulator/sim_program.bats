#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# A program of the user in the simulator: findings, passes and refusals.
# bats file_tags=simulator,needs:go
load ../cli.bash
load ../lean.bash

setup_file() { use_lean_python; }
setup() {
  cluster_home
  cd "$BATS_TEST_TMPDIR" || return 1
  root=$CHECKOUT
  python=/usr/bin/python3
  require_virtual_time
}
teardown() { cluster_down; }

# variant FUNCTION LINE: my.py is raft.py with this line at the beginning of the function.
variant() { sed "s/^    def $1(.*/&\n        $2/" "$root/clusters/own/raft.py" > my.py; }

# raftctl waits for 40 virtual seconds before it calls my.py not live, and replays that several times.
beat_rarely() { sed -i 's/self.heartbeat = .*/self.heartbeat = 0.45/' my.py; }

# The processes that run a program of this test.
programs() { grep -lszF "$BATS_TEST_TMPDIR/my.py" /proc/[0-9]*/cmdline || true; }

@test "sim PROGRAM: a finding is small, outlives a print, and passes when the bug is mended" {
  use_one_core
  cp "$root/clusters/own/find_the_mistake.py" my.py
  ln -s nowhere my.story
  run -10 raftctl sim --nodes 3 --seed 1 --for 600 -- "$python" -S my.py
  assert_line --regexp '^UNSAFE after a search of .* s: .*n[1-5] '
  assert_line --regexp '^  rule: '
  assert_line --regexp '^1?[0-9] steps? shows? it: my-2.story$'
  assert_line "Again: raftctl sim --story my-2.story -- $python -S my.py"
  assert [ ! -e nowhere ]
  grep -q '"prints":.*"asks for votes in term 1"' my-2.html

  sed -i 's/^    def become_candidate(self):/&\n        say("one more \\033[1m")/' my.py
  run -10 raftctl sim --story my-2.story -- "$python" -S my.py
  assert_line --regexp '^\[.*\] n[1-3] prints: one more \\x1b\[1m$'
  COLUMNS=140 run -0 raftctl sim --story my-2.story --top --at 10 -- "$python" -S my.py
  assert_output --partial "3/3 up"
  grep -q '^nodes .* tries=200$' my-2.story
  sed -i s/tries=200/tries=3/ my-2.story
  run -0 raftctl sim --story my-2.story -- "$python" -S "$root/clusters/own/raft.py"
  assert_line --partial "it passed with 3 seeds"
  assert_line "no finding in my-2.story"
  assert_line --partial "search again: raftctl sim -- $python "
}

@test "sim PROGRAM: a saved story does not pass a program that never elects a leader" {
  printf 'nodes 3 tries=2\nstart n1\nask n1 write\nrun for 1s\n' > s.story
  run -0 raftctl sim --story s.story -- "$python" -S "$root/clusters/own/raft.py"
  refute_output --partial "no election"
  variant become_candidate 'return self.restart_election_timer()'
  run -11 raftctl sim --story s.story -- "$python" -S my.py
  assert_output --partial "no election was seen"
  sed -i 's/ tries=2//' s.story
  run -0 raftctl sim --story s.story -- "$python" -S my.py
  assert_output --partial "no election was seen"
  printf 'nodes 3 tries=2\nstart n1\n' > s.story
  variant become_candidate 'raise SystemExit(7)'
  run -11 raftctl sim --story s.story -- "$python" -S my.py
  assert_output --regexp "ended before an election: n[1-3]: the program exited with code 7"
}

@test "sim PROGRAM: a story that holds is played with further seeds" {
  variant on_append_entries 'assert int(time.monotonic() * 1e6) % 16 != 0'
  for seed in $(seq 100); do
    printf 'nodes 3 seed=%d\nstart all\nuntil lead within=5s\nrun for 10ms\n' "$seed" > s.story
    if raftctl sim -q --story s.story -- "$python" -S my.py; then break; fi
  done
  sed -i '1s/$/ tries=500/' s.story
  run -13 raftctl sim --story s.story -- "$python" -S my.py
  assert_line --regexp "^the story passes with seed=$seed, but not with seed=[0-9]+:$"
  assert_line --partial "AssertionError"
}

@test "sim PROGRAM: a pass says what was tried, and its seeds repeat in other processes" {
  variant send 'if body["type"] == "request_vote" and body["term"] > 2: body["Who"] = 1'
  run -0 raftctl sim -v --seeds 1..2 --faults all,-crash --report none.html -- "$python" -S my.py
  assert_line --partial "No HTML report was written"
  assert_line --regexp '^measured: election timeout 5[0-9]{2} ms, heartbeat 100 ms$'
  assert_line --regexp '^No finding in 2 runs with .* nodes: .* 0 crashes\.$'
  assert_line --regexp '^Not checked: the faults crash\.$'
  assert_line --regexp 'one_vote \(in [12] of 2 runs, Who in request_vote '
  hash=$(sed -n 's/^seed 2: passed .* hash //p' <<< "$output")
  run -0 raftctl sim --json --seed 2 --faults all,-crash -- "$python" -S my.py
  assert_equal "$(json '["verdict"]' <<< "$output")" held
  assert_equal "$(json '["hash"]' <<< "$output")" "$hash"
  assert_equal "$(programs)" ""
  assert [ ! -e my.story ]
}

@test "sim PROGRAM: the reasons for unchecked rules name the fields; silence is named first" {
  sed -e 's/"type": "request_vote",/& "Who": int(self.id[1:]),/' -e 's/"prev_log_index"/"zork"/' \
    "$root/clusters/own/raft.py" > my.py
  run -0 raftctl sim -v --seed 1 --time 1 -- "$python" -S my.py
  assert_line --regexp '^Not checked: one_vote \(Who in request_vote .* ignore=Who '
  assert_line --regexp 'monotone, promises \(the field prev_log_index was not found '
  refute_output --regexp ' 1 (elections|crashes)'
  # The made-up request must not keep the candidate of the real one.
  sed -e 's/"type": "request_vote",/& "Who": int(self.id[1:]),/' \
    -e 's/body\["candidate_id"\]/"n%d" % body["Who"]/' "$root/clusters/own/raft.py" > my.py
  printf 'nodes 3 T=1s beat=250ms\nstart all\nverify\nrestart all\nverify\n' > again.story
  run -0 raftctl sim --story again.story --fields ignore=Who -- "$python" -S my.py
  variant become_candidate 'return'
  run -12 raftctl sim --story again.story -- "$python" -S my.py
  assert_line --regexp '^NOT LIVE: no node has sent a message to another node; '
}

@test "sim PROGRAM: one that confirms no write, ends, or cannot run in virtual time does not pass" {
  variant on_client_request 'if body["type"] == "write": return'
  beat_rarely
  run -12 raftctl sim -- "$python" -S my.py
  assert_line --partial "no write was confirmed"
  variant become_candidate 'raise KeyError("mine")'
  run -13 raftctl sim -- "$python" -S my.py
  assert_line --regexp "^CRASHED after .*: n[1-5]: .* exit code 1: KeyError: 'mine'$"
  assert_line --regexp '^  stderr: .*line [0-9]+, in become_candidate$'
  variant become_candidate 'os.fork()'
  run -11 raftctl sim -- "$python" -S my.py
  assert_line --index 0 --partial "starts another process"
  assert_line --index 1 --partial "raftctl up 3 -d -- $python -S my.py && raftctl chaos"
  run -1 raftctl sim -- cat
  assert_output --partial "n1 has not answered init"
  run -1 raftctl sim -- no-such-program
  assert_output --partial 'cannot find the program "no-such-program"'
}

@test "sim PROGRAM: a write must be confirmed after the faults; errors are quoted" {
  printf 'nodes 3 T=1s beat=250ms\nstart all\nverify\nrestart all\nverify\n' > again.story
  variant on_client_request 'if body["type"] == "write" and self.current_term > 1: return'
  run -12 raftctl sim --story again.story -- "$python" -S my.py
  assert_line --regexp '^NOT LIVE: no write was confirmed '
  variant apply 'if command and command["type"] == "read": return error("13", "mine")'
  beat_rarely
  run -12 raftctl sim -- "$python" -S my.py
  assert_line --regexp '^NOT LIVE.*; errors: [0-9]+, .* "13" .*: mine$'
  refute_output --partial "hint:"
  sed 's/error(20,/error(13,/' "$root/clusters/own/raft.py" > my.py
  run -0 raftctl sim --seed 1 -- "$python" -S my.py
  assert_line --partial "reads of a missing key"
  assert_line --partial "but little was tried"
}

@test "sim PROGRAM: one that fails without a hidden file or a refused call is not accused" {
  variant become_candidate 'open("\/proc\/self\/status")'
  run -11 raftctl sim -- "$python" -S my.py
  assert_line --index 0 --partial "tried to use /proc/self/status, which is not available"
  variant become_candidate 'if not os.path.exists("\/proc\/meminfo"): return'
  run -11 raftctl sim -- "$python" -S my.py
  assert_line --index 0 --regexp 'use /proc/meminfo, .* no read was answered'
  variant become_candidate 'os.sendfile(2, os.open(__file__, os.O_RDONLY), 0, 1)'
  run -11 raftctl sim -- "$python" -S my.py
  assert_line --index 0 --partial "tried to use sendfile()"
  variant become_candidate 'if not os.path.exists("\/proc\/stat"): os._exit(1)'
  run -11 raftctl sim -- "$python" -S my.py
  assert_line --index 0 --partial "tried to use /proc/stat"
}

@test "sim PROGRAM: one that fails silently without a file that libraries often try is not accused" {
  for failure in 'sys.exit(1)' 'Node.count_votes = lambda *_: None'; do
    sed "s/^if __name__.*/if not os.path.exists('\/proc\/stat'): $failure\n&/" \
      "$root/clusters/own/raft.py" > my.py
    run -11 raftctl sim -- "$python" -S my.py
    assert_line --index 0 --partial "the program needs files in /proc or /sys"
  done
  variant become_candidate 'if len(os.sched_getaffinity(0)) < 5: return'
  run -11 raftctl sim -- "$python" -S my.py
  assert_line --index 0 --partial "more processors"
  variant become_candidate 'assert os.sendfile(os.open("a", 65), os.open(__file__, 0), 0, os.cpu_count()) == 4'
  run -0 raftctl sim --seed 1 -- "$python" -S my.py
}

@test "sim PROGRAM: a story cannot expect what the messages do not show" {
  printf '%s\n' 'nodes 3 T=1s beat=250ms' 'start all' 'verify' 'expect leader commit=1+' > s.story
  run -0 raftctl sim --story s.story -- "$python" -S "$root/clusters/own/raft.py"
  echo 'expect leader applied=1+' >> s.story
  run ! raftctl sim --story s.story -- "$python" -S "$root/clusters/own/raft.py"
  assert_output --regexp 'the messages of n[1-3] do not show whether it is applied=1\+'
  sed -i '$s/.*/expect not leader follower applied=1+\nexpect not leader applied=1+/' s.story
  run -1 raftctl sim --story s.story -- "$python" -S "$root/clusters/own/raft.py"
  assert_output --regexp 's.story:6: the messages of n[1-3] do not show whether it is applied=1\+'
  for condition in converged 'n1 seen=pre_vote'; do
    printf '%s\n' 'nodes 3 T=1s beat=250ms' 'start all' "expect not $condition" > s.story
    run -1 raftctl sim --story s.story -- "$python" -S "$root/clusters/own/raft.py"
    assert_output --regexp 's.story:3: the messages .*do not show whether'
  done
}

@test "sim PROGRAM: a restarted one has only the commit index that it shows" {
  sed 's/self.append(None).*/self.send_entries()/' "$root/clusters/own/raft.py" > my.py
  printf '%s\n' 'nodes 3' 'start all' 'run until leader' 'put 1 1' 'run until all commit=1' \
    'restart all' 'run until all commit=0' 'expect not converged' 'put 1 2' \
    'run until converged' 'expect all commit=2' > s.story
  run -0 raftctl sim --story s.story -- "$python" -S my.py
  assert_line --regexp 'answers: ok$'
  refute_output --partial "ok, entry"
  printf '%s\n' 'nodes 3' 'start all' 'run until leader' 'kill n2' 'run for 100ms' 'start n2' \
    'run for 1s' > s.story
  run -0 raftctl sim --story s.story --svg - -- "$python" -S my.py
  assert_line --partial '<path class="unknown"'
}

@test "sim --story: lines that do less than they seem to give a warning" {
  printf '%s\n' 'seed 1 nodes=3 time=10000ms' 'expect not n1 seen=joined' > s.story
  run -0 raftctl sim --story s.story
  assert_line --partial "warning: line 1: seed without faults= injects no faults"
  assert_line --partial "warning: line 2: seen=joined is never true in expect"
}

@test "sim PROGRAM: a story says that a term has gone back" {
  variant on_append_entries 'self.current_term = body["term"]'
  printf '%s\n' 'nodes 3' 'start all' 'elect n2' 'run for 300ms' 'partition isolate n1' \
    'run for 2500ms' 'heal' 'run for 300ms' > s.story
  run -0 raftctl sim --story s.story -- "$python" -S my.py
  assert_line --regexp 'not checked: monotone: .* n1 showed term [2-9] .* append_entries in term 1:'
}

@test "sim PROGRAM: a correct one is not accused after wipe" {
  printf '%s\n' 'nodes 3 T=1s beat=250ms' 'start all' verify 'wipe all' 'start all' verify > s.story
  run -0 raftctl sim --story s.story -- "$python" -S "$root/clusters/own/raft.py"
  assert_line --partial "warning: line 4: wipe disables the safety checks"
  assert_line "inconclusive: no finding in s.story before wipe"
  refute_output --partial "it passed"
  printf '%s\n' 'nodes 3' 'start all' 'until lead within=5s' >> s.story # A later cluster does not hide it.
  run -0 raftctl sim -q --story s.story -- "$python" -S "$root/clusters/own/raft.py"
  assert_output "raftctl: sim: warning: safety was not checked after wipe: a lost write would pass"
  raftctl sim --story s.story --report s.html -- "$python" -S "$root/clusters/own/raft.py"
  grep -Eq '"name": ?"safety", ?"state": ?"not_checked"' s.html
  run -0 raftctl sim --json --story s.story -- "$python" -S "$root/clusters/own/raft.py"
  assert_output --regexp '"verdict": ?"inconclusive".*"held": ?0,.*"safety after wipe"'
  assert_line --partial "safety was not checked after wipe"
  printf '%s\n' 'nodes 3' 'start all' 'poke n1 term=2' 'poke n1 vote=n2' 'ask n1 read' > s.story
  run -0 raftctl sim -q --story s.story
  assert_line --partial "warning: line 4: poke disables the safety checks"
  assert_line "raftctl: sim: warning: safety was not checked after poke: a lost write would pass"
}

@test "sim PROGRAM: the command that repeats a finding has the rules of the search" {
  variant become_candidate 'assert self.current_term < 2'
  sed -i 's/"prev_log_index": first - 1/& or -1/; s/prev = \(body."prev_log_index".\)/prev = max(0, \1)/' my.py
  run ! raftctl sim --seed 1 --shrink 0 -- "$python" -S my.py
  assert_line --regexp '^Again: .* --fields .?from_zero=unknown'
}

@test "sim PROGRAM: an unknown log stays unknown when its node is down" {
  for condition in 'not n1 log=7' 'last n1>=0'; do
    printf '%s\n' 'nodes 3 T=1s beat=250ms' 'start all' verify 'kill n1' "expect $condition" > s.story
    run -1 raftctl sim --story s.story --fields from_zero=unknown -- "$python" -S "$root/clusters/own/raft.py"
    assert_output --partial s.story:5:
  done
}

@test "sim PROGRAM: a hint names the first step that was not seen" {
  variant count_votes 'return'
  run -12 raftctl sim -- "$python" -S my.py
  assert_line --partial "hint:    no leader was seen"
  variant append 'return self.send_entries()'
  beat_rarely
  run -12 raftctl sim -- "$python" -S my.py
  assert_line --partial "hint:    no log entry was seen"
  variant commit_entries 'return'
  beat_rarely
  run -12 raftctl sim -- "$python" -S my.py
  assert_line --partial "hint:    no commit was seen"
  variant apply_entries 'return'
  beat_rarely
  run -12 raftctl sim -- "$python" -S my.py
  assert_line --partial "hint:    a node must apply committed entries"
}

@test "sim PROGRAM: a vote without in_reply_to for a made-up request is judged, not passed on" {
  printf '%s\n' 'nodes 3' 'start all' 'until vote within=5s' 'restart sender' 'run for 5ms' > s.story
  local plain='s/^    def reply(self, request, body):/&\n        if "vote_granted" in body: return self.send(request["src"], body)/'
  "$python" "$root/tests/programs/own/mistake.py" --print forgotten_vote | sed "$plain" > my.py
  run -10 raftctl sim --story s.story -- "$python" -S my.py
  assert_output --partial "(raftctl made up this request)"
  sed "$plain" "$root/clusters/own/raft.py" > my.py
  run -0 raftctl sim --story s.story --trace -- "$python" -S my.py
  refute_output --partial "refused"
  assert_output --partial "has entry 1 of term 1, according to the messages"
}

@test "sim PROGRAM: a value under another name is not taken for a missing key" {
  sed 's/"type": "read_ok", "value"/"type": "read_ok", "val"/' "$root/clusters/own/raft.py" > my.py
  beat_rarely
  run -12 raftctl sim --seed 1 -- "$python" -S my.py
  assert_output --partial 'answered read with a read_ok that has "val" but no "value"'
}

@test "sim PROGRAM: only one that writes no file is told to leave out crashes" {
  use_one_core
  "$python" "$root/tests/programs/own/mistake.py" --print forgotten_vote > my.py
  run -10 raftctl sim --seed 1 --for 600 --faults crash -- "$python" -S my.py
  assert_output --partial "forgot its vote"
  refute_output --partial "stores nothing"
  variant save_and_send 'self.unsaved = type(self.unsaved)()'
  run -10 raftctl sim --seed 1 --for 600 --faults crash -- "$python" -S my.py
  assert_line "  hint:    if the program stores nothing yet, add --faults all,-crash"
}

@test "sim PROGRAM: wrong answers name the three causes that fit" {
  variant apply 'if self.role != "leader": return None'
  printf '%s\n' 'nodes 3 T=500ms' 'start all' 'elect n1' 'ask n1 write key=new' 'run for 1s' 'elect n2' verify > s.story
  run -10 raftctl sim -q --story s.story -- "$python" -S my.py
  assert_line --regexp '^UNSAFE: an acknowledged write is missing: n1 confirmed '
  assert_equal "$(grep -c '^  causes:' <<< "$output")" 3
  assert_line --partial 'causes:  a follower stores or applies entries that it was not sent'
  refute_output --regexp 'restarted|does not go through the log'
}

@test "sim PROGRAM: a missing key is blamed neither on a repeated request nor on a commit that took place" {
  # The unknown message could be a forwarded request.
  local forget='self.send(self.peers[0], {"type": "gossip"}); return self.reply(message, error(20, "none"))'
  variant on_client_request "if body['type'] == 'read': $forget"
  local steps=('nodes 3 T=500ms' 'start all' 'elect n1' 'ask n1 write' 'run for 1s' 'elect n2')
  printf '%s\n' "${steps[@]}" 'ask n2 read' 'run for 1ms' > s.story
  run -10 raftctl sim -q --story s.story -- "$python" -S my.py
  assert_line --regexp 'causes: .*a new leader that has not yet committed'
  refute_line --regexp 'causes: .*applied twice'

  printf '%s\n' "${steps[@]}" 'run for 1s' 'ask n2 read' 'run for 1ms' > s.story
  run -10 raftctl sim -q --story s.story -- "$python" -S my.py
  assert_line --regexp 'causes: .*, so a leader that has not yet applied'
}

@test "sim PROGRAM: entries that differ are shown in their messages, as check shows them" {
  # Each follower gets another command as entry 1, which long messages do not show.
  variant send 'if body.get("entries"): body = {"a": "a" * 300, **body, "z": "z" * 300, "entries": [{**e, "command": e["command"] or {"type": "read", "key": "for " + dest}} for e in body["entries"]]}'
  run -10 raftctl sim --seed 1 --for 600 -- "$python" -S my.py
  assert_line --regexp '^UNSAFE .*entry 1 of term [0-9]+ differs on n'
  assert_equal "$(grep -o '^  message: {"src".* (entry 1: .*for n.' <<< "$output" | grep -o 'for n.' | sort -u | wc -l)" 2
  sed -i 's/ \* 300//g' my.py
  raftctl up 3 -d -- "$python" -S my.py
  raftctl put a b --timeout 60
  raftctl wait converged --timeout 60
  run -10 raftctl check
  assert_line --regexp 'entry 1 of term [0-9]+ differs on n'
  assert_line --regexp '^    \{"src": .*"append_entries".*"key": "for n[1-3]".*\}$'
  assert [ "$(grep -o '"for n."' <<< "$output" | sort -u | wc -l)" -ge 2 ]
}

@test "sim PROGRAM: one without Raft does not pass; wrong answers are told in their order" {
  cat > my.py << 'END'
import json, sys
values = {}
for line in sys.stdin:
    message = json.loads(line)
    body, me = message["body"], message["dest"]
    reply = {"type": body["type"] + "_ok", "in_reply_to": body["msg_id"]}
    if body["type"] != "init" and me not in sys.argv:
        reply.update(type="error", code=11)
    elif body["type"] == "write":
        values[body["key"]] = body["value"]
    elif body["type"] == "read":
        key = body["key"]
        reply.update({"value": values[key]} if key in values else {"type": "error", "code": 20})
    print(json.dumps({"src": me, "dest": message["src"], "body": reply}), flush=True)
END
  run -11 raftctl sim --seed 1 --faults all,-crash -- "$python" -S my.py n1
  assert_output --partial "no election was seen"
  run -10 raftctl sim --seed 1 --for 600 -- "$python" -S my.py n1 n2 n3
  assert_line --regexp 'answered ok at [0-9]+ ms; then n1 got the read'
  refute_output --partial "hint:"
  echo 'open("config.json")' > my.py
  run -1 raftctl sim -- "$python" -S my.py
  assert_line --partial "hint: each node runs in its own empty directory"
}

@test "sim PROGRAM: an interrupt while it shrinks saves the story" {
  cp "$root/clusters/own/find_the_mistake.py" my.py
  run python3 -c '
import signal, subprocess, sys
sim = subprocess.Popen(sys.argv[1:], stderr=subprocess.PIPE)
next(line for line in sim.stderr if b"shrinking" in line)
sim.send_signal(signal.SIGINT)
sim.communicate()' "${RAFTCTL_BIN:-raftctl}" sim --seed 1 --for 600 -- "$python" -S my.py
  assert_line --regexp '^UNSAFE after '
  run -10 raftctl sim -q --story my.story -- "$python" -S my.py
}

@test "sim PROGRAM: an interrupt prints the counts and leaves no process" {
  cp "$root/clusters/own/raft.py" my.py
  run -130 python3 -c '
import os, pty, signal, subprocess, sys
ours, its = pty.openpty()
sim = subprocess.Popen(sys.argv[1:], stderr=its, start_new_session=True)
os.close(its)
seen = b""
while b" runs, " not in seen:
    seen += os.read(ours, 100)
os.killpg(sim.pid, signal.SIGINT)
sys.exit(sim.wait())' "${RAFTCTL_BIN:-raftctl}" sim --for 600 -- "$python" -S my.py
  assert_line --regexp '^Interrupted\. No finding in [0-9]+ runs? '
  for path in $(programs); do await_exit "$(cut -d/ -f3 <<< "$path")"; done
}

@test "sim PROGRAM: --folder is the working folder, and one node is a cluster" {
  mkdir project
  cp "$root/clusters/own/raft.py" project/mine.py
  run -0 raftctl sim --seed 1 --nodes 1 --folder project -- "$python" -m mine
  assert_line --regexp '^No finding in 1 run with 1 node'
  run -1 raftctl sim --for 1 --folder project/mine.py -- cat
  assert_output --partial "cannot use project/mine.py: Not a directory"
  run -2 raftctl sim --folder project
}

@test "sim PROGRAM: --snapshot-every reaches init, also in the saved story" {
  variant __init__ 'self.every = init.get("snapshot_every")'
  sed -i 's/^    def on_append_entries(.*/&\n        assert self.every != 77/' my.py
  run -13 raftctl sim --seed 1 --snapshot-every 77 -- "$python" -S my.py
  grep -q "^nodes .* snapshot=77" my.story
  run -2 raftctl sim --snapshot-every 77
  assert_output --partial "--snapshot-every needs a PROGRAM"
}

@test "sim PROGRAM: wrong options, and stories after --" {
  run -2 raftctl sim --faults wipe -- cat
  assert_output --partial "a search supports only these faults: loss,"
  run -2 raftctl sim --top -- cat
  run -2 raftctl sim python3 my.py
  assert_output --partial "use -- PROGRAM to test a program"
  run -2 raftctl sim --lab . -- cat
  run -2 raftctl sim --story split_vote --folder . -- split_vote
  run -2 raftctl sim --replay x -- cat
  run -2 raftctl sim --fields nosuch=x -- cat
  printf 'nodes 3\npoke n1 term=5\n' > poke.story
  run -1 raftctl sim --story poke.story -- cat
  assert_line --partial "poke.story:2: poke works only with built-in nodes"
  printf 'nodes 3\nstart all\nrun until leader\n' > own.story
  run -0 raftctl sim -- own.story
  assert_output --partial "candidate -> leader"
  run -0 raftctl sim --for 600 --seeds 1..3
  assert_output --regexp '^No finding in 3 runs '
}

@test "sim PROGRAM: a node that has stopped sending appends is not called a leader" {
  printf 'nodes 3 T=1s beat=250ms\nstart all\nask n1 write\nrun for 1s\nverify\n' > mute.story
  cat > my.py << 'END'
import json, sys
for line in sys.stdin:
    message = json.loads(line)
    def send(dest, **body):
        print(json.dumps({"src": message["dest"], "dest": dest, "body": body}), flush=True)
    kind, number = message["body"]["type"], message["body"].get("msg_id")
    if kind == "init":
        send(message["src"], type="init_ok", in_reply_to=number)
    elif kind in ("read", "write"):
        send(message["src"], type="error", code=11, in_reply_to=number)
    if kind == "write" and message["dest"] == "n1" and "once" not in globals():
        once = send("n2", type="append_entries", term=1, leader_id="n1", prev_log_index=0,
                    prev_log_term=0, entries=[], leader_commit=0)
END
  run -12 raftctl sim --story mute.story -- "$python" -S my.py
  assert_line --regexp '^NOT LIVE: .* no leader is seen \(n1 last sent append_entries [0-9.]+ s ago\)'
  refute_output --partial 'of a leader:'
}

@test "sim PROGRAM: a story whose shrinking ended early passes when the bug is mended" {
  cp "$root/clusters/own/find_the_mistake.py" my.py
  printf '%s\n' 'nodes 5 T=536ms beat=100ms seed=1 tries=50' 'start all' 'kill n1 --before rename' \
    'until campaign' 'clock n2,n3 +1608ms' 'run for 5ms' 'kill n2 --before link' 'run for 1s' > long.story
  run -10 raftctl sim --story long.story --shrink 0 -- "$python" -S my.py
  assert_line --partial 'shrinking ended early'

  sed -i 's/tries=[0-9]*/tries=2/' my.story
  run -0 raftctl sim --story my.story -- "$python" -S "$root/clusters/own/raft.py"
}

# A correct server may need all its peers for its first start, and would fail a story that begins with the kill.
@test "sim PROGRAM: shrinking keeps a fault after the cluster has first worked" {
  sed 's/len(self.votes) < self.majority/len(self.votes) < 3/' "$root/clusters/own/raft.py" > my.py
  printf '%s\n' 'nodes 3 T=536ms beat=100ms seed=1 tries=1' 'start all' 'run for 2s' 'verify' 'heal' 'kill n1' \
    'restart n2' 'restart n3' 'verify' > long.story
  run -12 raftctl sim --story long.story --shrink 600 -- "$python" -S my.py
  run -0 grep -v -e '^#' -e '^nodes' my.story
  assert_output --regexp $'^start all\nverify\nkill n1\n'
}

@test "sim PROGRAM: a wrong vote is blamed on a late append only after one" {
  sed '/and candidate_log >= own_log/d' "$root/clusters/own/raft.py" > my.py
  local start=('nodes 3 T=536ms beat=100ms seed=1' 'start all' 'elect n1 voters=n2' 'run for 150ms')
  printf '%s\n' "${start[@]}" 'elect n3 voters=n2' > plain.story
  run -10 raftctl sim --story plain.story -- "$python" -S my.py
  assert_line --partial 'causes:  request_vote does not compare'
  refute_output --partial 'arrived late'

  printf '%s\n' "${start[@]}" 'hold n1>n2' 'run for 200ms' 'ask n1 write' 'run for 5ms' 'deliver n1>n2 3' \
    'run for 5ms' 'release n1>n2' 'run for 5ms' 'elect n3 voters=n2' > late.story
  run -10 raftctl sim --story late.story -- "$python" -S my.py
  assert_output --partial 'arrived late'
}
