#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# Socket servers in virtual time, with short stories. `bin/soak sockets` runs the searches.
# bats file_tags=simulator
# shellcheck disable=SC1083 # The braces are placeholders.
load ../cli.bash
load ../lean.bash
load ../../programs/servers/virtual/subjects.bash

setup_file() { use_lean_python; }
setup() {
  use_one_core
  cluster_home
  cd "$BATS_TEST_TMPDIR" || return 1
  export GOCACHE=${RAFTCTL_BIN%/bin/*}/go GOPROXY=off GOENV=off GOFLAGS='' XDG_CONFIG_HOME=$PWD/config
  require_virtual_time
}
teardown() { cluster_down; }

story() { printf '%s\n' 'nodes 3 T=1000ms beat=100ms' 'start all' "$@" > s.story; }

# play CODE [OPTION..]
play() { run "-$1" raftctl sim --story s.story "${@:2}" "${subject[@]}"; }

# edit SCRIPT: the subject is socket_raft.py with this edit of sed.
edit() {
  sed "$1" "$CHECKOUT/clusters/own/socket_raft.py" > my.py
  subject=(-- /usr/bin/python3 -S my.py {host}:{port} {peers})
}

# survives SUBJECT [RESTART]: it keeps its data through faults, and does the same again.
survives() {
  choose_subject "$1"
  story 'elect n1' 'ask n1 write' 'run for 20ms' 'isolate n1' 'elect n2 voters=n3' 'ask all write' \
    'run for 20ms' "${2:-restart all --power}" 'verify all'
  play 0 --trace
  assert_line --regexp 'n2 .*-> leader'
  local first=$output
  play 0 --trace
  assert_equal "$output" "$first"
}

# fails_until_fixed SUBJECT:BUG CODE REGEXP
fails_until_fixed() {
  choose_subject "$1"
  play "$2" -q
  assert_line --regexp "$3"
  choose_subject "${1%:*}"
  play 0 -q
}

@test "sim: a Python server over UDP" { PYTHONPATH='' survives udp-python; }
@test "sim: a Python server over TCP" { PYTHONPATH='' survives tcp-python; }
@test "sim: a Python server over HTTP, with a probe of its log" { PYTHONPATH='' survives http-python 'restart all'; }

# bats test_tags=needs:go
@test "sim: a Go server over net/rpc, with a file from its recipe" { survives tcp-go; }

# bats test_tags=needs:node
@test "sim: a Node.js server over HTTP" { survives http-js; }

# bats test_tags=needs:etcd
@test "sim: etcd, whose messages are decoded" {
  survives etcd
  assert_line --regexp 'n2 sends append to n3: term'
}

# bats test_tags=needs:etcd
@test "sim: a transfer step gets the name that the successor's probe has read" {
  choose_subject etcd
  story 'elect n1' 'verify all' 'run for 500ms' 'transfer n1 n3' 'run for 500ms' 'expect leader=n3'
  play 0
  assert_line --partial 'n1 completes the transfer step'
}

# bats test_tags=needs:etcd
@test "sim: a serializable read of etcd is stale" {
  story 'verify all' 'isolate n3' 'elect n1 voters=n2' 'ask n1 write' 'run for 50ms' 'ask n3 read' 'run for 50ms'
  fails_until_fixed etcd:serializable 10 '^UNSAFE: no order of the requests'
}

# bats test_tags=needs:node
@test "sim: a power cut takes the log that a server has not synced" {
  story 'elect n1' 'ask n1 write' 'run for 50ms' 'restart all --power' 'verify all'
  fails_until_fixed http-js:nosync 13 'JSON'
}

@test "sim: a leader blocks on the socket of a follower that does not read" {
  story 'elect n1' 'verify all' 'freeze n3' 'ask n1 write count=100' 'run for 3s' 'verify'
  fails_until_fixed tcp-python:blocks 12 '^  stack: +n1 flush'
}

@test "sim: a search without a recipe shrinks a finding, and names what it has not checked" {
  edit 's/ and message."vote_granted".//'
  run -10 raftctl sim --nodes 3 --seed 1 --for 600 "${subject[@]}"
  assert_line --regexp "^Again: raftctl sim --story my.story -- .* '\{peers\}'$"
  [[ -s my.html ]]

  mv my.story s.story
  play 10
  edit ''
  play 0
  run -0 raftctl sim -v --nodes 3 --seeds 1..1 "${subject[@]}"
  assert_line --regexp '^Not checked: linearizability.*put and get'
}

@test "sim: --each, --join, --fields and env reach the server" {
  edit 's/"term"/os.environ["WORD"]/g'
  story 'elect n1' 'expect n1 leader'
  WORD=era play 0 --each '127.0.0.1:{port}' --join ' ' --fields term=era

  printf '%s\n' 'run: /usr/bin/python3 -S my.py {host}:{port} {peers}' 'env: {WORD: era}' > my.yaml
  subject=(-f my.yaml)
  play 0 --fields term=era
}

@test "sim: each node has its own host, and all listen on the same port of all interfaces" {
  edit 's/udp.bind(.*/udp.bind(("", 5000))/; s/"%s:%d" % udp.getsockname()/sys.argv[1]/'
  printf '%s\n' 'run: /usr/bin/python3 -S my.py {host}:{port} {peers}' \
    'nodes: [{host: 127.0.0.1, port: 5000}, {host: 127.0.7.2, port: 5000}]' > my.yaml # n3 gets the next host.
  subject=(-f my.yaml)
  story 'elect n2 voters=n1' 'expect n2 leader' 'elect n1 voters=n3' 'expect n1 leader'
  play 0

  # On one host they cannot.
  subject=(--each '127.0.7.{id}:5000' -- /usr/bin/python3 -S my.py {host}:{port} {peers})
  play 11
  assert_output --partial 'port 5000'
}

@test "sim: a leader lasts although its heartbeats are rarer than the story assumes" {
  edit 's/^HEARTBEAT, TIMEOUT = .*/HEARTBEAT, TIMEOUT = 3, 5/'
  story 'verify'
  play 0
}

@test "sim: a frozen leader does not hide its successor from a probe without terms" {
  edit ''
  printf '%s\n' 'run: /usr/bin/python3 -S my.py {host}:{port} {peers}' \
    "probe: {file: log, role: 'became (\w+)'}" > my.yaml
  subject=(-f my.yaml)
  story 'elect n3' 'freeze n3' 'verify'
  play 0
}

@test "sim: a verdict that rests on a probe quotes it, and names it as a cause" {
  edit 's/^            self.vote = peer/&; print("voted for the leader in term", self.term)/'
  printf '%s\n' 'run: /usr/bin/python3 -S my.py {host}:{port} {peers}' \
    "probe: {file: log, role: '(\w+) in term', term: 'term (\d+)'}" > my.yaml
  subject=(-f my.yaml)
  story 'run for 2s'
  play 10
  assert_line --regexp '^  message: the probe of n. read: voted for the leader in term 1'
  assert_line --regexp '^  causes: .*probe'
  refute_output --partial 'according to the messages'

  sed -i 's/probe: .*/probe: {file: log, role: "I am (.*)"}/' my.yaml
  run -11 raftctl sim --nodes 3 --seeds 1..1 -f my.yaml
  assert_line --partial 'the probe of n1 has matched nothing'
}

# bats test_tags=needs:go
@test "sim: an error of net/rpc is in the trace, the verdict and the page" {
  # The elections continue for 40 virtual seconds, so slow timers save many messages.
  sed -e 's/^func (r .Raft) AppendEntries.*/&\nif len(args.Entries) > 0 { return rpc.ServerError("no space") }/' \
    -e 's/= [15]00 \* time.Millisecond$/& * 4/' \
    "$subjects_folder/rpc_raft.go" > my.go
  go build -o rpc_raft my.go
  cp "$subjects_folder/rpc_raft.yaml" .
  subject=(-f rpc_raft.yaml)
  story 'verify'
  play 12
  assert_line --regexp '\] n. responds to n. with an error: Raft.AppendEntries: no space'
  assert_line --regexp '^  message: n. responds .*no space'
  assert_line --regexp '^  causes: .*error'

  play 12 --report page.html
  grep -q 'no space' page.html
}

@test "sim: nodes that all draw the same timeouts elect a leader after they restart together" {
  edit 's/^def main.*/&\n    random.seed(int(time.time()))/'
  story 'elect n1' 'run for 100ms' 'restart all' 'verify'
  play 0
}

@test "sim: setup runs before the first request, and its values are kept" {
  choose_subject tcp-python
  sed "s,tcp_raft.py,'$subjects_folder/tcp_raft.py',; s,{key},{setup.word}{key},g" "${subject[1]}" > my.yaml
  echo "setup: [{tcp: '{port2}', send: \"put a b\\n\", ok: done|follower, keep: {word: (o)}}]" >> my.yaml
  subject=(-f my.yaml)
  story 'verify all'
  play 0
}

@test "sim: a step that runs a command is left out, with what depends on it" {
  edit ''
  for source in "command: 'touch $PWD/ran {key} {value}'" "session: 'touch $PWD/ran', send: '{key} {value}'"; do
    printf '%s\n' 'run: /usr/bin/python3 -S my.py {host}:{port} {peers}' "put: {$source, ok: done}" \
      "get: {command: 'touch $PWD/ran {key}', value: '(.*)'}" > my.yaml
    run -0 raftctl sim --nodes 3 --seeds 1..1 -f my.yaml
    assert_line --regexp 'the put step in line 2 .* runs a command.*linearizability .* not checked'
    [[ ! -e ran ]]
  done
}

@test "sim: a server that cannot run in virtual time is not accused" {
  local change
  for change in 's/^    while True:/    os.system("true")\n&/' 's/time.monotonic()/time.process_time()/' \
    's/^    while True:/    socket.socket(socket.AF_INET, socket.SOCK_RAW, 1)\n&/'; do
    edit "$change"
    run -11 raftctl sim --nodes 3 --seeds 1..1 "${subject[@]}"
    assert_output --partial chaos
  done

  echo 'run: cat {shared_folder} {port}' > my.yaml
  run -11 raftctl sim -f my.yaml
  assert_output --regexp 'shared_folder.*chaos'
}

@test "sim and up: a server with fixed addresses is told about placeholders" {
  run -11 raftctl sim -- /usr/bin/python3 -S "$CHECKOUT/clusters/own/socket_raft.py" 127.0.0.1:0 127.0.0.1:1
  assert_output --partial '{host}:{port}'
  refute_output --partial chaos
  run -1 raftctl up 2 -d -- /usr/bin/python3 -c 'raise OSError(98, "Address already in use")'
  assert_output --partial '{port}'
}

@test "sim: a server with fixed addresses is recognized behind a wrapper" {
  require_pidfd_getfd
  local open
  for open in 'create_server(("127.0.0.1", 0))' 'socket(type=SOCK_DGRAM); port.bind(("127.0.0.1", 0))'; do
    printf '%s\n' 'from socket import *; import time' "port = $open" 'while True: time.sleep(0.05)' > my.py
    run -11 raftctl sim -- sh -c "/usr/bin/python3 -S '$PWD/my.py'; exit"
    assert_output --partial '{host}:{port}'
  done
}

@test "sim: a hidden file is blamed for a stall only if the server needs it" {
  edit 's,^    while True:,    time.sleep(0.1); os.path.exists("/proc/stat") or time.sleep(1000)\n&,'
  run -11 raftctl sim --nodes 3 --seeds 1..1 "${subject[@]}"
  assert_output --partial /proc/stat

  sed -i 's/ or time.sleep/; time.sleep/' my.py
  run -11 raftctl sim --nodes 3 --seeds 1..1 "${subject[@]}"
  assert_output --partial 'no leader was seen'
  refute_output --partial /proc/stat
}

@test "sim: a program that embeds a node is refused without put and get" {
  local program
  for program in 'cat' 'cat {port}'; do
    printf '%s\n' "program: $program" 'embedded: true' > my.yaml
    run -11 raftctl sim -f my.yaml
    assert_output --regexp 'embeds.*chaos'
  done
}

@test "chaos names the sim command for a server that it accuses" {
  require_pidfd_getfd
  edit 's/ and message."vote_granted".//'
  raftctl up 3 -d "${subject[@]}"
  RAFTCTL_TEST_WARNINGS='' run -10 raftctl chaos --situations
  local command
  command=$(sed -n 's/^to find a failure that replays exactly: //p' <<< "$output")

  story 'elect n1 voters=n2' 'elect n3' 'run for 200ms'
  run -10 eval "$command --story s.story"
}

@test "sim: a forwarding loop is shown with its request, its stack and its story" {
  cp "$CHECKOUT/clusters/own/socket_raft.py" .
  cat > loop.py << 'END'
import socket, sys, threading, socket_raft
address = ("127.0.0.1", int(sys.argv.pop(1)))
def forward():
    listener, waiting = socket.create_server(address), []
    while True:
        waiting += [listener.accept()[0], socket.create_connection(address)]
        waiting[-1].sendall(waiting[-2].recv(100))
threading.Thread(target=forward, daemon=True).start()
socket_raft.main()
END
  cat > loop.yaml << 'END'
run: /usr/bin/python3 -BS loop.py {port2} {host}:{port} {peers}
put: {tcp: '{port2}', send: "PUT {key} {value}", ok: OK}
get: {tcp: '{port2}', send: "GET {key}", value: '.*'}
END
  run -11 raftctl sim --nodes 3 --seeds 1..1 --for 600 -f loop.yaml
  assert_line --regexp 'connections.*"(PUT|GET) '
  assert_line --regexp 'forward loop.py:[0-9]+'

  run -11 raftctl sim --story loop.story -f loop.yaml
  assert_output --partial 'open files'
}

@test "sim: a server learns of a closed port only after the delays of its links" {
  cat > knock.py << 'END'
import socket, sys, time
own, peer = ((host, int(port)) for host, port in (a.split(",")[0].split(":") for a in sys.argv[2:4]))
listener, udp = socket.create_server(own), socket.socket(type=socket.SOCK_DGRAM)
udp.bind(own)
udp.connect(peer)
time.sleep(1 if sys.argv[1] == "1" else 60)
for name, knock in ("tcp", lambda: socket.create_connection(peer)), ("udp", lambda: udp.recv(udp.send(b"?"))):
    began = time.monotonic()
    try:
        knock()
    except ConnectionRefusedError:
        print(f"{name} refused after {time.monotonic() - began:.1f} s", flush=True)
time.sleep(60)
END
  printf '%s\n' 'nodes 3' 'network n1>n2 delay=300ms' 'start all' 'link n2>n1 delay=500ms' 'run for 500ms' 'kill n2' \
    'run for 3s' > s.story
  subject=(-- /usr/bin/python3 -S knock.py {id} {host}:{port} {peers})
  play 0 --trace
  assert_line --partial 'tcp refused after 0.8 s'
  assert_line --partial 'udp refused after 0.8 s'
}
