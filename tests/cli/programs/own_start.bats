#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# How a program of the user is started and stopped, and what becomes of its output.
# bats file_tags=programs
load ../cli.bash

setup() {
  cluster_home
  cd "$RAFTCTL_HOME" || return
  own=$CHECKOUT/clusters/own
}
teardown() { cluster_down; }

# write_node BEFORE AFTER: node.sh runs these commands before and after it answers init.
write_node() {
  cat > node.sh << EOF
$1
read -r init
echo '{"src": "n1", "dest": "c1", "body": {"type": "init_ok", "in_reply_to": 1}}'
$2
while :; do read -r line; done
EOF
}

await_log() {
  until raftctl logs n1 | grep -qF -- "$1"; do poll_pause; done
}

# A supervisor that stalls for a second gives 124.
assert_still_starting() {
  run raftctl start n1 -t 0.1
  while ((status == 124)); do run raftctl start n1 -t 0.1; done
  assert_failure 1
  assert_output --partial "n1 is still starting"
}

@test "own nodes: a slow start, a banner and a message before init_ok are no errors" {
  mkfifo built
  write_node "printf '\n> node@1.0.0 start\n'; read -r line < $PWD/built
echo '{\"src\": \"n1\", \"dest\": \"n2\", \"body\": {\"type\": \"request_vote\", \"term\": 1}}'" ""
  run -124 raftctl up 1 -d -t 0.1 -- sh node.sh
  assert_output --partial "raftctl logs n1"
  await_log "> node@1.0.0 start"
  assert_still_starting
  slay "$(supervisor_pid)"
  assert_still_starting
  [[ -e data/default/n1.new ]]
  echo > built
  raftctl up -d -t 60
  [[ ! -e data/default/n1.new ]]
}

@test "own nodes: a disk that fails to make the data folder is a storage error" {
  require_preload
  write_node "" ""
  raftctl up 1 -d -- sh node.sh
  raftctl down
  cc -shared -fPIC -include errno.h -o mkdir.so -x c - <<< 'int mkdir(void) { errno = EIO; return -1; }'
  ASAN_OPTIONS=${ASAN_OPTIONS:-}:verify_asan_link_order=0 LD_PRELOAD=$PWD/mkdir.so \
    run -74 "${RAFTCTL_BIN%/*}/raftadapter" --spec data/default/cluster.json --id 1 --data d --key none
  assert_output --partial "cannot create d: Input/output error"
}

@test "own nodes: only a program that fails after it has read init gets init with fewer keys" {
  echo 'read -r init; echo "$init" >> inits; exit "$1"' > strict.sh
  run -1 raftctl up 1 -d --folder . -- sh strict.sh 3
  run -0 python3 -c 'import json
for line in map(json.loads, open("inits")):
    more = set(line["body"]) - {"type", "msg_id", "node_id", "node_ids"}
    print(json.dumps("id" in line), json.dumps(bool(more)))'
  assert_equal "${lines[*]}" 'true true false true true false false false'
  raftctl down --wipe --yes
  rm inits
  run -1 raftctl up 1 -d --folder . -- sh strict.sh 0
  assert_output --partial 'it did not reply to init'
  assert_equal "$(wc -l < inits)" 1
}

@test "own nodes: a start that fails shows what stdout had, or names --folder" {
  printf '%s\n' 'read -r init; printf "$1"; read -r line' > wrong.sh
  local answer='{"src": "n1", "dest": "c1", "body": {"type": "init_ok"}}'
  run -1 raftctl up 1 -d -- sh wrong.sh "$answer"
  assert_output --partial "stdout does not end with a newline"
  raftctl down --wipe --yes
  run -1 raftctl up 1 -d -- sh wrong.sh "$answer\n"
  assert_output --partial "expected init_ok with in_reply_to 1"
  raftctl down --wipe --yes
  printf '%s\n' "thread 'main' panicked at a.rs:4:7:" 'Function not implemented' 'note: a' > panic
  run -1 raftctl up 1 -d -- sh -c "cat '$PWD/panic' >&2; exit 101"
  assert_output --partial "a.rs:4:7: Function not implemented; io_uring needs program_real_time"
  raftctl down --wipe --yes
  write_node "" ""
  run -1 raftctl up 1 -d -- sh -c 'sh node.sh'
  assert_output --partial "up --folder ."
  raftctl down --wipe --yes
  raftctl up 1 -d --folder . -- sh -c 'sh node.sh'
}

@test "own nodes: a syntax error is not blamed on the directory" {
  echo 'def broken(' > node.py
  run -1 raftctl up 1 -d -- python3 node.py
  assert_output --partial SyntaxError
  refute_output --partial "up --folder"
}

@test "own nodes: a missing file is named once, and the corrected command replaces the failed cluster" {
  run -1 raftctl up 3 -d -- sh node.sh
  assert_output --partial "node.sh does not exist"
  refute_output --regexp "did not start.*did not start|--folder"
  raftctl logs n1,n2,n3 | grep node.sh
  run -1 raftctl sim -- python3 node.py
  refute_output --partial "--folder"

  write_node "" ""
  raftctl up 1 -d -- sh node.sh
  raftctl down
  run -2 raftctl up 3 -d -- sh node.sh # This cluster has run.
}

@test "own nodes: a plain up retries a failed program, and a node count asks for built-in nodes" {
  run -1 raftctl up 1 -d -- sh node.sh
  run -1 raftctl up -d
  assert_output --partial "node.sh does not exist"
  run -0 raftctl up 1 -d
  assert_output --partial "built-in nodes replace it"
  raftctl put colour green

  run -1 raftctl -c socket up 1 -d -- python3 node.py '{port}'
  assert_output --partial "node.py does not exist"
  run -1 raftctl -c library up 1 -d --embedded -- python3 node.py '{id}' '{folder}'
  assert_output --partial "node.py does not exist"
}

@test "own nodes: a failed cluster is not replaced after the user has put data into it" {
  run -1 raftctl up 1 -d -- sh node.sh
  local folder
  folder=$(raftctl path)
  raftctl down
  until [[ $folder/n1/state -nt $folder/unstarted ]]; do echo restored > "$folder/n1/state"; done
  run -2 raftctl up 3 -d
  [ -s "$folder/n1/state" ]
}

@test "own nodes: a program that ends after the timeout of kill has not crashed" {
  write_node "trap '' TERM; trap 'exit 0' USR2" ""
  raftctl up 1 -d --restart crash -- sh "$PWD/node.sh"
  run -1 raftctl kill -s TERM n1 -t 0.01
  raftctl kill -s USR2 n1
  raftctl wait down n1 -t 60
  assert_equal "$(raftctl status --json | json '["nodes"][0]["exit"]["asked"]')" True
}

@test "own nodes: a program that exits with 0 after a signal of kill, or dies of it, has not crashed" {
  write_node "trap 'exit 0' USR2; trap 'exit 3' USR1" ""
  raftctl up 1 -d --restart never -- sh "$PWD/node.sh"
  for row in USR2:True USR1:False HUP:True; do
    raftctl start all
    raftctl kill -s "${row%:*}" n1
    raftctl wait down n1 -t 60
    assert_equal "$(raftctl status --json | json '["nodes"][0]["exit"]["asked"]')" "${row#*:}"
  done
}

@test "own nodes: signals reach the program, and stop gives it a grace period" {
  write_node "trap 'echo usr2 >&2' USR2; trap 'sleep 0.05 && echo clean >> $PWD/ends; exit' TERM" ""
  raftctl up 1 -d -- sh -c "trap : USR2; sh $PWD/node.sh; :"
  raftctl kill -s USR2 n1
  await_log usr2
  raftctl pause n1
  raftctl restart n1 -t 60
  raftctl kill -s TERM n1
  raftctl start n1
  raftctl freeze || true # Some systems forbid it.
  raftctl stop n1 -t 60
  assert_equal "$(cat ends)" $'clean\nclean\nclean'
  write_node "trap '' TERM" ""
  raftctl start n1
  raftctl stop n1 -t 0.1
  assert_equal "$(raftctl events --type process | grep -c 'killed by signal 9')" 1
}

@test "own nodes: a node with endless output answers, and tells each kind of mistake once" {
  write_node "" "echo one; echo two; echo '{}'; head -c 4000000 /dev/zero; echo; echo ready
yes \$(printf %0999d 0) >&2 & yes \$(printf %0999d 0) &"
  raftctl up 1 -d -- sh node.sh
  until raftctl events --type program | grep -q "more than"; do poll_pause; done
  until [[ -e data/default/n1.log.1 ]]; do poll_pause; done
  raftctl inspect n1
  raftctl stop n1 -t 60
  run -0 raftctl events --type program
  assert_equal "${#lines[@]}" 3
  assert_line --index 0 --partial 'no JSON: "one"'
  assert_line --index 1 --partial "a message has no src"
  assert [ "$(cat data/default/n1.log* | wc -c)" -lt 9000000 ]
}

@test "own nodes: config shows the program, and warns of words for a shell" {
  printf 'nodes: 3\nprogram: sh ~/node.sh\n' > own.yaml
  run -0 raftctl config own.yaml
  assert_line "program: sh '~/node.sh', in the folder of each node"
  assert_line --partial 'own.yaml:2: program: the program receives "~/node.sh" literally'
  run -0 --separate-stderr raftctl config own.yaml --json
  assert_equal "$(json '["program"]' <<< "$output")" "sh '~/node.sh'"
}

@test "own nodes: raft.py carries a value of 1 MiB, and refuses what no message can carry" {
  raftctl up 2 -d --timing wan -- python3 "$own/raft.py"
  head -c 1048576 /dev/zero | tr '\0' x > value
  raftctl put large - -t 60 < value
  run -1 raftctl put large - -t 60 < <(tr x '"' < value)
  assert_output --partial "the request has more than"
  assert_equal "$(raftctl get large -t 60 | wc -c)" 1048577
}

@test "own nodes: the leader of raft.py ignores the refusal of an older term" {
  run -0 python3 -B -c 'import sys
sys.path.insert(0, sys.argv[1])
from raft import Node
one, two = (Node({"node_id": name, "node_ids": ["n1", "n2"]}) for name in ("n1", "n2"))
def elect():
    one.become_candidate()
    two.receive(one.outbox.pop())
    one.receive(two.outbox.pop())
    return one.outbox.pop()
late = elect()
elect()
two.receive(late)
one.receive(two.outbox.pop())
print(one.role, one.current_term)' "$own"
  assert_line "leader 2"
}

@test "own nodes: down during the start returns after the program and its parent have ended" {
  write_node "echo \$\$ \$PPID > '$PWD/pids'; while :; do :; done" ''
  raftctl up 1 -d -- sh node.sh 3>&- &
  until [[ -s pids ]]; do poll_pause; done
  raftctl down
  for pid in $(< pids); do assert [ ! -e "/proc/$pid" ]; done
  wait $! || true # It fails, because the cluster was stopped.
}

@test "own nodes: up warns of a file that the nodes share in their directory" {
  mkdir project && cp "$own/raft.py" project && cd project
  run -0 raftctl up 3 -d --folder . -- python3 -m raft
  refute_output --partial 'share'
  raftctl down

  sed -i '$a # An edit before the start is not a write of a node.' raft.py
  run -0 raftctl up 3 -d -c other --folder . -- sh -c 'echo 1 > state.json; exec python3 -m raft'
  assert_output --regexp 'share state.json, which'
}
