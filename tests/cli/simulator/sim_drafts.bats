#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# The recipe that sim saves for a socket server that has received no writes. grpc.bats has gRPC's.
# bats file_tags=simulator,needs:jq
# shellcheck disable=SC1083,SC2154 # The braces are placeholders, and bats sets `stderr`.
load ../cli.bash
load ../lean.bash
load ../../programs/servers/virtual/subjects.bash

setup_file() { use_lean_python; }
setup() {
  cluster_home
  cd "$BATS_TEST_TMPDIR" || return 1
  export GOCACHE=${RAFTCTL_BIN%/bin/*}/go GOPROXY=off GOENV=off GOFLAGS='' XDG_CONFIG_HOME=$PWD/config
  require_virtual_time
  cp "$CHECKOUT/clusters/own/socket_raft.py" my.py
}
teardown() { cluster_down; }

# search CODE [OPTION..]
search() {
  run "-$1" --separate-stderr raftctl sim --nodes 3 --seeds 1..1 --for 600 "${@:2}" -- /usr/bin/python3 -S my.py {host}:{port} {peers}
}

@test "sim: a pass saves a recipe, overwrites no file, and ends with the next command" {
  echo mine > my-recipe.yaml
  search 0 --each '127.0.0.1:{port}'
  assert_equal "${lines[-1]}" 'raftctl sim -f my-recipe-2.yaml'
  assert_equal "$(cat my-recipe.yaml)" mine
  grep -q '^# reads: linearizable$' my-recipe-2.yaml

  search 0 --each '127.0.0.1:{port}' --json
  jq -e '.verdict == "held"' <<< "$output"
  [[ $stderr == *my-recipe-2.yaml && ! -e my-recipe-3.yaml ]]

  run -0 raftctl sim -f my-recipe-2.yaml --seeds 1..1 --for 600
  assert_line --regexp '^To test the log, .*my-recipe-2.yaml'
}

@test "sim: a finding saves a recipe too, and each of its outlines is valid" {
  sed -i 's/ and message."vote_granted".//' my.py
  search 10
  assert_equal "${lines[-1]}" 'raftctl sim -f my-recipe.yaml'

  echo 'package PACKAGE; service SERVICE { rpc METHOD(M) returns (M); }
    message M { string key = 1; string value = 2; bool success = 3; }' > FILE.proto
  local step count=0
  while read -r step; do
    printf '%s\n' 'proto: FILE.proto' "$step" | cat my-recipe.yaml - > enabled.yaml
    run -0 raftctl config enabled.yaml
    count=$((count + 1))
  done < <(sed -nE 's/^# ((put|get|reads): )/\1/p' my-recipe.yaml)
  assert_equal "$count" 11
}

@test "sim: no rule of an outline matches the name of a field or a stored value" {
  search 0
  local rule rules=0
  local reply='{"WrongLeader":false,"NoKey":false,"found":true,"Err":"OK","Value":"NoKey \"Err\":\"WrongLeader\"","value":""}'
  while read -r rule; do
    run -1 grep -P -e "$rule" <<< "$reply"
    rules=$((rules + 1))
  done < <(grep '^# get: ' my-recipe.yaml | grep -oP "(missing|refused): '?\K[^',}]+")
  ((rules >= 5))
}

@test "sim: a violation that is in doubt is printed, and is no pass" {
  cat > routed.py << 'END'
import my
class Node(my.Node):
    def on_append_entries(self, peer, message):
        super().on_append_entries(peer, message)
        if self.vote != self.name and message["term"] == self.term:
            self.send(peer, "append_entries", term=self.term, prev_log_index=9999, prev_log_term=0,
                      entries=[], leader_commit=0, route=self.name)
class Deaf(Node):
    def receive(self, message):
        if "route" not in message:
            super().receive(message)
my.Node = Deaf
my.main()
END
  printf '%s\n' 'nodes 3' 'start all' 'run for 3s' > s.story
  run -11 raftctl sim --story s.story -- /usr/bin/python3 -S routed.py {host}:{port} {peers}
  assert_line --regexp '^DOUBT: election_safety.* --fields ignore=route$'
  assert_line --regexp 'no finding .*in doubt: election_safety'

  run -11 --separate-stderr raftctl sim --json --story s.story -- /usr/bin/python3 -S routed.py {host}:{port} {peers}
  jq -e '.verdict == "inconclusive" and (.doubts[0] | contains("ignore=route"))' <<< "$output"
  run -10 raftctl sim --story s.story --fields ignore=route -- /usr/bin/python3 -S routed.py {host}:{port} {peers}

  # Saving the run does not change its verdict.
  run -11 raftctl sim --story s.story --svg s.svg -- /usr/bin/python3 -S routed.py {host}:{port} {peers}
  run -10 raftctl sim --story s.story --report s.html --fields ignore=route -- /usr/bin/python3 -S routed.py {host}:{port} {peers}
  assert [ -s s.svg -a -s s.html ]
}

@test "sim: a placeholder in the command of a stdio node gets a hint" {
  run -1 raftctl sim --seeds 1..1 -- /bin/sh -c 'exit 3' {index}
  assert_output --partial '{index} was not replaced'
  assert_line --regexp "^    raftctl sim --seeds 1..1 --each .* -- /bin/sh -c 'exit 3' .?.index"
}

@test "sim: the saved recipe has the ports that the nodes chose, and its outline uses them" {
  cat > own.py << 'END'
import socket, sys, my
index = int(sys.argv[1])
clients = socket.create_server(("127.0.0.1", 4001 + index))
names = [f"127.0.0.1:{port}" for port in (5001, 5002, 5003)]
sys.argv[1:] = [names.pop(index), *names]
my.main()
END
  run -0 raftctl sim --nodes 3 --seeds 1..1 --for 600 --each {port} -- /usr/bin/python3 -S own.py {index}
  assert_equal "$(grep -c '^  - {port: 400[123], port2: 500[123]}$' own-recipe.yaml)" 3
  grep -q "^# put: {tcp: '{port}'" own-recipe.yaml

  run -0 raftctl sim -f own-recipe.yaml --seeds 1..1 --for 600
  refute_output --partial 'ports of their own'
}

@test "sim: the saved recipe has a long election timeout, and an unknown name of a vote gets a hint" {
  sed -i 's/TIMEOUT = 0.05, 0.3/TIMEOUT = 0.5, 4/; s/vote_granted/backs_you/' my.py
  search 0
  grep -Eq '^election_timeout_ms: [2-6][0-9]{3} ' my-recipe.yaml
  [[ $stderr == *'--fields vote_granted='* ]]
  raftctl config my-recipe.yaml
}

@test "sim: a server that lists more nodes or fewer than are started is not called not live" {
  local peers=127.0.0.1:5001,127.0.0.1:5002,127.0.0.1:5003,127.0.0.1:5004,127.0.0.1:5005
  cat > five.py << END
import sys, my
names = "$peers".split(",")
sys.argv[1:] = [names.pop(int(sys.argv[1])), *names]
my.main()
END
  printf '%s\n' 'nodes 3' 'start all' verify 'kill leader' verify > s.story
  run -11 raftctl sim --story s.story --each {port} -- /usr/bin/python3 -S five.py {index}
  assert_output --regexp '5004.*5005.*run 5 nodes'

  # With a list of three, further nodes would be no members.
  sed -i 's/,127.0.0.1:5004,127.0.0.1:5005//; s/names.pop(int(sys.argv.1.))/f"127.0.0.1:{5001 + int(sys.argv[1])}"/' five.py
  sed -i 's/^my.main/sys.argv[2:] = [name for name in names if name != sys.argv[1]]\n&/' five.py
  run -0 raftctl sim -v --seeds 1..1 --for 600 --each {port} -- /usr/bin/python3 -S five.py {index}
  assert_line --regexp '^Not checked: five nodes .*own list'

  sed -i 's/^my.main/if int(sys.argv[1][-1]) > 3: my.TIMEOUT = 999\n&/' five.py
  printf '%s\n' 'nodes 5' 'start all' verify 'kill n1,n2' verify > s.story
  run -11 raftctl sim --story s.story --each {port} -- /usr/bin/python3 -S five.py {index}
  assert_output --partial 'dialled n5'
}

@test "sim: a refused client is told which ports the node has opened" {
  cat > fixed.yaml << 'END'
run: /usr/bin/python3 -S my.py 127.0.0.1:500{id} {peers}
each: '127.0.0.1:500{id}'
put: {http: 'PUT {port}/{key}', body: '{value}', ok: '200'}
get: {http: 'GET {port}/{key}', value: '(.*)', missing: '404'}
END
  run raftctl sim --nodes 3 --seeds 1..1 --for 600 -f fixed.yaml
  assert_output --regexp 'connection was refused.* 500[123] .* files:.* nodes:'
}

@test "sim: a server whose leader was not seen gets the outline of a probe" {
  cat > my.py << 'END'
import socket, sys
listener = socket.create_server(("127.0.0.1", int(sys.argv[1].split(":")[1])))
listener.accept()
END
  search 11
  grep -q '^# probe: ' my-recipe.yaml
}

# bats test_tags=needs:go
@test "sim: the first outline is that of the protocol between the nodes" {
  choose_subject tcp-go
  sed -i '/^put:/,$d' rpc_raft.yaml
  run -0 raftctl sim --nodes 3 --seeds 1..1 --for 600 -f rpc_raft.yaml
  [[ $(grep -m 1 '^# put: ' <<< "$output") == *"netrpc: '{port}/SERVICE.Put'"* ]]
  assert_line --regexp '^# The nodes call each other.s Raft'
  assert_line --partial "http: 'PUT {port2}/"
}
