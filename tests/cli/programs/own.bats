#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# Nodes that are a program of the user.
# bats file_tags=programs
load ../cli.bash

setup() {
  cluster_home
  cd "$RAFTCTL_HOME" || return
  root=$CHECKOUT
}
teardown() { cluster_down; }

# answer BODY: a program that answers init and then runs the lines of BODY.
write_program() {
  cat > my.py << EOF
import json, sys
def send(dest, **body):
    print(json.dumps({"src": me, "dest": dest, "body": body}), flush=True)
for line in sys.stdin:
    message = json.loads(line)
    body = message["body"]
    if body["type"] == "init":
        me = body["node_id"]
        send(message["src"], type="init_ok", in_reply_to=body["msg_id"])
$(sed 's/^/    /' <<< "$1")
EOF
}

# step_until TEXT: steps until one says this.
step_until() {
  for _ in {1..50}; do
    run -0 raftctl step
    [[ $output != *"$1"* ]] || return 0
  done
  false
}

@test "own nodes: a Raft in Python elects, replicates, survives kill, and shows its log" {
  raftctl up 3 -d -- python3 "$root/clusters/own/raft.py"
  raftctl put colour green
  raftctl put number 5
  raftctl cas number 5 6
  run -1 raftctl cas number 5 7
  assert_output --partial '"number" is not "5"'
  run -1 raftctl get nokey
  assert_output 'raftctl: get: no key "nokey"'
  old=$(leader)
  seq=$(raftctl kill "$old" -q)
  raftctl wait "leader!=$old" --after "$seq" --timeout 60
  assert_equal "$(raftctl get colour)" green
  raftctl start "$old"
  raftctl wait converged --timeout 60
  raftctl pause followers
  raftctl resume paused
  raftctl wait converged --timeout 60
  assert_equal "$(raftctl get number)" 6
  raftctl kill all
  raftctl start all
  raftctl wait leader --timeout 60
  assert_equal "$(raftctl get colour --timeout 60)" green
  run -0 raftctl log "$(leader)"
  assert_output --partial '"colour"'
  run -0 raftctl check
  assert_line --regexp '^election_safety +ok '
  assert_line --regexp '^self_checks +not checked '
}

@test "own nodes: time stands still, and a step is one message" {
  raftctl up 3 -d -- python3 "$root/clusters/own/raft.py"
  raftctl put a 0
  raftctl wait 'commit>=1' --timeout 60 # A client that knows a committed entry sends its command first.
  if ! raftctl freeze 2> "$RAFTCTL_HOME/why"; then
    grep -q 'Time control is unavailable' "$RAFTCTL_HOME/why"
    skip "$(cat "$RAFTCTL_HOME/why")"
  fi
  "$RAFTCTL_BIN" put a 1 --timeout 60 & # bats ends it, if a step fails
  until raftctl held | grep -q 'put a 1'; do poll_pause; done
  # Heartbeats on their way may come first.
  step_until "receives command of a client: put a 1"
  assert_output --partial "sends AppendEntries to n"
  step_until "sends AppendEntries reply"
  assert_output --partial "receives AppendEntries from n"
  # Without a message, a step lets the clock go on: so the nodes elect a new leader.
  raftctl kill leader
  raftctl step --until leader --count 2000
  raftctl thaw
  kill $! || true # Its node is dead, so no answer may come.
  wait $! || true
}

@test "own nodes: a follower that is frozen alone begins no elections" {
  raftctl up 3 -d -- python3 "$root/clusters/own/raft.py"
  node=$(raftctl status '!leader' -o id | sed -n 1p)
  if ! raftctl freeze "$node" 2> "$RAFTCTL_HOME/why"; then
    grep -q 'Time control is unavailable' "$RAFTCTL_HOME/why"
    skip "$(cat "$RAFTCTL_HOME/why")"
  fi
  term=$(raftctl status "$node" -o term)
  run -0 raftctl held
  refute_output --partial timer
  run ! raftctl wait down "$node" --timeout 3 # Several election timeouts pass.
  # An election that began before the freeze may show later.
  (($(raftctl status "$node" -o term | tr - 0) <= ${term/-/0} + 1))
}

@test "own nodes: a program that does not start says why" {
  run -2 raftctl up 2 -d -- nosuch
  assert_output 'raftctl: up: cannot find the program "nosuch"'
  echo 'print("hello")' > my.py
  run -2 raftctl up 2 -d -- ./my.py
  assert_output --partial "put its interpreter first"
  refute_output --partial chmod
  echo '#!/bin/sh' > my.sh
  run -2 raftctl up 2 -d -- ./my.sh
  assert_output --partial "chmod +x"
  run -2 raftctl up 2 -d -- 'python3 my.py'
  assert_output --partial "do not quote"
  run -1 raftctl up 2 -d -- python3 my.py
  assert_output --partial 'exit code 0; stdout has a line that is no JSON: "hello"; print debug output to stderr'
  raftctl down --wipe --yes
  echo 'def f(:' > my.py
  run -1 raftctl up 2 -d -- python3 my.py
  assert_output --partial "exit code 1: SyntaxError"
  raftctl down --wipe --yes
  run -1 raftctl up 1 -d -- sh -c 'printf "%0500d\n" 0 >&2; exit 3'
  assert_output --regexp '0\.\.\. \(raftctl logs n1 shows its full output\)'
}

@test "own nodes: debug output, a crash and an unknown command are explained" {
  write_program '
if body["type"] == "write" and body["key"] == "crash":
    raise ValueError("boom")
elif body["type"] in ("read", "write"):
    print("a message came", flush=True)
    send(message["src"], type="error", in_reply_to=body["msg_id"], code=10, text="not written yet")'
  raftctl up 1 -d -- python3 my.py
  run -1 raftctl put a 1
  assert_output "raftctl: put: n1 refused: not written yet"
  run -0 raftctl events
  assert_output --partial 'no JSON: "a message came"'
  run -7 raftctl put crash 1
  raftctl wait 'down n1' --timeout 60
  run ! raftctl status
  assert_output --partial "ValueError: boom"
}

@test "own nodes: commands that need nodes of raftctl are refused" {
  raftctl up 1 -d -- python3 "$root/clusters/own/raft.py"
  for command in "del a" "poke n1 term=9" "campaign n1" transfer "snapshot n1" "member add"; do
    run -2 raftctl $command
    assert_output --partial "runs stdio nodes, but this command requires built-in nodes"
  done
  run -2 raftctl sim --from default
  assert_output --partial "raftctl -c default sim"
  for verb in campaign transfer snapshot change poke; do # The node itself refuses them too.
    run -0 python3 -c 'import socket, sys
node = socket.socket(socket.AF_UNIX)
node.connect(sys.argv[1])
node.sendall(sys.argv[2].encode() + b"\n")
print(node.makefile().readline())' "$RAFTCTL_HOME/data/default/n1.sock" "{\"verb\": \"$verb\"}"
    assert_output --partial "$verb: this kind of node cannot do it"
  done
  run -2 raftctl break add before-persist
  # A node without peers sends nothing that shows its term or its log.
  assert_equal "$(raftctl status -o state,term,commit,log)" $'LEADER\t-\t-\t-'
  run -0 raftctl status
  assert_output --partial "n1 is assumed to be the leader"
  run -0 raftctl events --type role
  assert_output --regexp 'follower -> leader$'
  run -11 raftctl check
  refute_output --regexp ' ok '
  raftctl report r.html
  grep -q '"commit",1,null' r.html
  run -2 raftctl queue ls
  run -2 raftctl up 1 -- python3 my_raft.py
  assert_output --partial "cluster default has the program python3 "
}

@test "own nodes: chaos finds damage to the store of a follower, if it may make that node lead" {
  # Only reads see the damage. If a cas saw it too, chaos would report whichever request came first.
  local is_lost="command['type'] == 'read' and os.path.exists(f'$PWD/{self.id}.lost')"
  sed "s|if key not in self.store:|if key not in self.store or $is_lost:|" "$root/clusters/own/raft.py" > my.py
  raftctl up 3 -d -- python3 my.py
  run -0 raftctl chaos -v --for 0.1 --faults none
  assert_line --regexp '^keys read again at the end, under the leaders: n[123]$'
  assert_line --regexp '^not checked: stores: n[12],n[23] '
  follower=$(raftctl status followers -o id | head -n 1)
  touch "$follower.lost"
  run -10 raftctl chaos --for 0.1 --faults partition
  assert_line --partial " get at $follower: no such key"
  assert_equal "$(raftctl --json status | json '["faults"]')" '[]'
}

@test "own nodes: chaos names the rule that a program breaks, and the messages" {
  raftctl up 3 -d -- python3 "$root/tests/programs/own/mistake.py" own_vote_twice
  run -10 raftctl chaos --for 60 --seed 1
  local rule='leads term [0-9]+ \(its message [0-9]+\) with 1 of 3 votes'
  # If two timers end together, the check may first find that two nodes lead.
  assert_output --regexp "UNSAFE (after|.*found before).* ($rule|both lead term)"
  assert_line --regexp '^    [{]"src": "n.*"type": "request_vote",'
  run -0 raftctl events
  assert_output --regexp "$rule"
}

@test "own nodes: two leaders are shown with a message of each" {
  write_program '
if body["type"] == "init":
    send("n1" if me == "n2" else "n2", type="hello")
if body["type"] == "hello":
    send(message["src"], type="hello_too")
if body["type"].startswith("hello"):
    send(message["src"], type="heartbeat", term=1)'
  raftctl up 2 -d -t 0.1 -- python3 my.py || true
  raftctl wait 'up all' --timeout 60
  raftctl restart n1
  run -10 raftctl check --for 60
  raftctl stop all
  run -10 raftctl check
  assert_line --regexp '^UNSAFE: n[12] and n[12] both lead term 1$'
  assert_line --regexp '^    [{]"src": "n1".*"heartbeat"'
  assert_line --regexp '^    [{]"src": "n2".*"heartbeat"'
}

@test "own nodes: messages have an id and init has more keys, unless the program dies of them" {
  write_program '
assert 0 < message["id"] < 2**31 and line.count("\"id\"") == 1
if body["type"] == "write":
    print(json.dumps({**message, "dest": me, "body": {**body, "type": "again"}}), flush=True)
if body["type"] == "again":
    send(message["src"], type="write_ok", in_reply_to=body["msg_id"])'
  raftctl up 1 -d -- python3 my.py
  raftctl put 1 7
  raftctl down
  write_program '
if body["type"] == "write":
    send(message["src"], type="write_ok", in_reply_to=body["msg_id"])'
  sed -i 's/^    body = .*/&; assert len(message) == 3/' my.py
  raftctl up 1 -d -- python3 my.py
  raftctl put 1 7
  raftctl down
  sed -i 's/len(message) == 3/"data_dir" not in body/' my.py
  raftctl up 1 -d -- python3 my.py
  raftctl put 1 7
}

@test "own nodes: a start without an answer shows what has killed a thread" {
  cat > my.py << 'EOF'
import threading, time
input()
thread = threading.Thread(target=lambda: {}["lost"])
thread.start()
thread.join()
print("{init_ok", end="", flush=True)
time.sleep(600)
EOF
  run -1 raftctl up 1 -d -- python3 my.py
  assert_output --partial "its stderr contains: KeyError: 'lost'"
}

@test "own nodes: a verdict has its rule, messages and cause, and stays after a restart" {
  raftctl up 3 -d -- python3 "$root/tests/programs/own/mistake.py" second_vote
  raftctl restart all
  run -10 raftctl check --for 60
  assert_line --regexp '^one_vote +FAILED '
  assert_line --regexp '^promises +(ok|not checked) '
  raftctl restart all
  run -10 raftctl check
  assert_line --partial '  rule: a server votes for at most one candidate in a term'
  assert_line --regexp '^    [{]"src": "n.*"vote_granted": true'
  assert_line --partial '  usual causes: request_vote does not check'
  run raftctl status
  assert_line --regexp '^default: UNSAFE, '
  assert_line --regexp '^UNSAFE: n[1-3] voted twice'
  raftctl ls | grep -E 'default +UNSAFE'
}

@test "own nodes: put says that the program has crashed" {
  write_program 'assert body["type"] != "write", "no strings"'
  raftctl up 1 -d -- python3 my.py
  run raftctl put 1 7
  assert_output --partial "AssertionError: no strings"
}

@test "own nodes: what the nodes apply is compared" {
  write_program '
if body["type"] == "write":
    send("raftctl", type="applied", index=body["key"], command=body["value"])
    send(message["src"], type="write_ok", in_reply_to=body["msg_id"])'
  raftctl up 1 -d -- python3 my.py
  raftctl put 1 7
  raftctl restart all
  raftctl put 1 7
  run -11 raftctl check
  raftctl put 1 8
  run -10 raftctl check
  assert_line --partial 'n1 applied other commands up to entry 1 than n1 had applied'
  assert_line --regexp '^    .*"command": 7'
  assert_line --regexp '^    .*"command": 8'
}

@test "own nodes: a node whose folder was changed while it was down is not accused" {
  write_program '
if body["type"] == "write":
    open("state", "w").close()
    send("raftctl", type="applied", index=body["key"], command=body["value"])
    send(message["src"], type="write_ok", in_reply_to=body["msg_id"])'
  raftctl up 1 -d -- python3 my.py
  raftctl put 1 7
  raftctl restart n1
  run -0 raftctl status
  refute_output --partial edited
  raftctl kill n1
  until [[ -s data/default/n1.ended ]]; do poll_pause; done # kill waits only a second for it.
  until [[ data/default/n1/state -nt data/default/n1.ended ]]; do touch data/default/n1/state; done
  raftctl start n1
  raftctl put 1 8
  run -11 raftctl check
  assert_line --regexp '^state_machine_safety +unknown .*edited by hand: '
  run -0 raftctl events
  assert_output --partial "its folder was changed while it was down"
  refute_output --partial "applied other commands"
}

@test "own nodes: only a change of its files is an edit, and an earlier verdict stays" {
  write_program '
if body["type"] == "write":
    print(body["value"], file=open("state", "w"), flush=True)
    send("raftctl", type="applied", index=body["key"], command=body["value"])
    send(message["src"], type="write_ok", in_reply_to=body["msg_id"])'
  folder=data/default/n1
  raftctl up 1 -d -- python3 my.py
  raftctl put 1 7
  touch -d 2020-01-01 $folder/state && cp -p $folder/state old
  raftctl kill n1
  until [[ -s $folder.ended ]]; do poll_pause; done
  cp -al $folder backup && chmod -R go-rwx $folder && touch $folder/swap && rm $folder/swap
  raftctl start n1
  run -0 raftctl status
  refute_output --partial edited
  raftctl put 1 8
  run -10 raftctl check
  raftctl kill n1
  until [[ -s $folder.ended ]]; do poll_pause; done
  cp -p old $folder/state
  raftctl start n1
  run -10 raftctl check
  assert_line --regexp '^election_safety +not checked .*edited by hand$'
  run raftctl status
  assert_line --index 0 --regexp 'UNSAFE.*edited'
}

@test "own nodes: a check names the field that was not read" {
  sed 's/"last_log_index"/"x"/; s/"last_log_term"/"y"/' "$root/clusters/own/raft.py" > my.py
  raftctl up 3 -d -- python3 my.py
  run -0 raftctl check
  assert_line --regexp '^leader_append_only +not checked .* the field last_log_index was not found'
}

@test "own nodes: a correct node with another name or form of a field is not accused" {
  "$root/tests/programs/own/renamed.py" 1 python:array python:term
}

@test "own nodes: status shows the term of the leader, not a higher one" {
  raftctl up 3 -d -- python3 "$root/clusters/own/raft.py"
  local node term
  node=$(raftctl status followers -o id | head -n 1)
  term=$(raftctl status leader -o term)
  raftctl partition isolate "$node"
  raftctl wait "term>$term & leader" --timeout 60
  run raftctl status
  [[ ${lines[0]} =~ leader\ (n.),\ term\ ([0-9]+) ]] || skip "the machine is too busy for a leader"
  assert_line --regexp "^${BASH_REMATCH[1]} +up +LEADER +[a-z_]+ +${BASH_REMATCH[2]} "
}

@test "own nodes: up says what it has not understood, and a cluster file names it" {
  mkdir nodes
  cp "$root/clusters/own/raft.py" nodes
  sed -i 's/"term"/"age"/g' nodes/raft.py
  printf 'nodes: 3\nprogram: python3 nodes/raft.py\n' > own.yaml
  run -1 raftctl up -f own.yaml -d -t 100
  assert_output --partial 'request_vote: not understood: age; not found: term'
  assert_output --partial 'program_fields: term=NAME'
  raftctl down --wipe --yes
  echo 'program_fields: term=age' >> own.yaml
  raftctl up -f own.yaml -d
  raftctl put a 1
  raftctl up -f own.yaml -d
  sed -i 's/term=age/trem=age/' own.yaml
  run -2 raftctl config -f own.yaml
  assert_output --partial 'unknown field "trem": did you mean term=age?'
}

@test "own nodes: a field that may mark a pre-vote leaves votes unchecked until it is ignored" {
  "$root/tests/programs/own/mistake.py" --print forgotten_vote |
    sed 's/"type": "request_vote",/& "TraceID": "x7",/' > my.py
  printf 'nodes: 3\nprogram: python3 my.py\n' > own.yaml
  raftctl up -f own.yaml -d
  run -0 raftctl check
  assert_line --regexp '^one_vote +not checked .* ignore=TraceID '
  assert_line --regexp '^promises +not checked .* votes are not checked: TraceID '
  raftctl down --wipe --yes
  echo 'program_fields: ignore=TraceID' >> own.yaml
  raftctl up -f own.yaml -d
  raftctl restart all
  run -10 raftctl check --for 60
  assert_line --regexp '^promises +FAILED '
}

@test "own nodes: up says that no node has sent a message" {
  write_program 'pass'
  raftctl up 3 -d -t 1 -- python3 my.py || true
  raftctl wait 'up all' --timeout 60
  run -124 raftctl up -d -t 0.2
  assert_output --partial 'The nodes have not exchanged any messages'
}

@test "own nodes: a restarted node knows that the indexes count from 0" {
  sed -e 's/"dest": dest, "body": body}/"dest": dest, "body": shift(body, -1)}/' \
    -e '/def receive/{n;s/message\["body"\]/shift(&, 1)/}' \
    -e 's/^def error(/def shift(body, by):\n    return {k: v + by if k.endswith(("_index", "_commit")) else v for k, v in body.items()}\n&/' \
    "$root/clusters/own/raft.py" > zero.py
  raftctl up 3 -d -- python3 zero.py
  raftctl put a 1
  raftctl wait converged
  local commit
  commit=$(raftctl status leader -o commit)
  raftctl restart followers
  raftctl put a 2
  raftctl wait "commit>$commit & converged" --timeout 60
  raftctl check
  grep -r 'from_zero=prev_log_index' "$RAFTCTL_HOME" --include learnt-fields
  run -0 raftctl down --wipe --yes
  refute_output --partial 'was kept'
}

@test "own nodes: the help of up is enough to find a wrong vote" {
  "$root/tests/programs/own/mistake.py" --print forgotten_vote > my_raft.py
  raftctl help up | sed -n 's/^  \(raftctl .*\)/\1/p' | sed 's/  .*//' | grep -A2 my_raft.py > typed
  assert_equal "$(wc -l < typed)" 3
  while read -r _ words; do
    read -ra words <<< "$words"
    raftctl "${words[@]}" >> told || true
  done < typed
  grep 'UNSAFE .* forgot its vote for .* in term [0-9]*, or checks it wrongly: after a restart it granted another' told
  grep 'usual causes: the vote is not stored and synced .* compares votedFor wrongly' told
  grep '^    {.*"request_vote"' told | grep -v 100000000 # the request of the first vote
  run -0 raftctl events --json --type program
  assert_output --regexp '"change":"verdict","check":"promises","term":[1-9][0-9]*,"messages":\[\{"from":"n[1-3]","msg_id":[0-9]+'
}

@test "a write for a program skips a node that is down" {
  cluster_up 3 -- python3 "$root/clusters/own/raft.py"
  local killed
  until raftctl put 1 1 -t 5; do poll_pause; done
  killed=$(kill_leader)
  # An election can leave any write unknown, but a dead node would do so each time.
  until raftctl put 1 2 --via "$killed" -t 5; do poll_pause; done
  assert_equal "$(raftctl get 1)" 2
}

@test "own nodes: commit+N waits for further writes" {
  cluster_up 1 -- python3 "$root/clusters/own/raft.py"
  raftctl put 1 1
  run -124 raftctl wait commit+1 -t 0.1
  "$RAFTCTL_BIN" load 3>&- &
  raftctl wait commit+5
  slay $!
}

@test "own nodes: a restarted node that leads with only its own vote is reported" {
  sed 's/^        self.open_file(init.*/&\n        self.majority = 1 if self.current_term else self.majority/' \
    "$root/clusters/own/raft.py" > alone.py
  cluster_up 2 -- python3 alone.py
  raftctl put a 1
  raftctl kill all
  raftctl start n1
  wait_for event 'with 1 of 2 votes' --after 0
  run -10 raftctl check
}
