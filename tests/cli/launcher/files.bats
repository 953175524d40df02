#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# Cluster files: errors in them, up -f, and ./raftctl.yaml.
# bats file_tags=launcher
load ../cli.bash

setup() { cluster_home; }
teardown() { cluster_down; }

# file NAME LINE..: writes a file in the home
file() { printf '%s\n' "${@:2}" > "$RAFTCTL_HOME/$1"; }

@test "an error in a file is reported with line and field, and nothing is created" {
  file c.yaml 'name: demo' 'nodes:' '  - {}' '  - {}' '  - port: 85x'
  for command in "config" "up"; do
    run -2 raftctl "$command" -f "$RAFTCTL_HOME/c.yaml"
    assert_output "raftctl: $command: $RAFTCTL_HOME/c.yaml:5: nodes[2].port: expected a port 1..65535, got \"85x\""
  done
  file c.yaml 'nodes: [{port: 9101}, {port: 9101}]'
  run -2 raftctl up -f "$RAFTCTL_HOME/c.yaml"
  assert_output --partial "c.yaml:1: nodes[1].port: 127.0.0.1:9101 is already used by nodes[0].port (line 1)"
  file c.yaml 'name: null'
  run -2 raftctl up -f "$RAFTCTL_HOME/c.yaml"
  assert_output --partial "got null"
  file c.yaml 'nods: 3'
  run -2 raftctl up -f "$RAFTCTL_HOME/c.yaml"
  assert_output --partial "c.yaml:1: nods: unknown field; did you mean nodes?"
  refute [ -e "$RAFTCTL_HOME/data" ]
}

@test "up reports a path that is no regular file" {
  run -2 raftctl up -f "$RAFTCTL_HOME/nosuch.yaml"
  assert_output "raftctl: up: $RAFTCTL_HOME/nosuch.yaml: cannot read it: No such file or directory"
  run -2 raftctl up -f "$RAFTCTL_HOME"
  assert_output "raftctl: up: $RAFTCTL_HOME: it is a directory, not a file"
  : > "$RAFTCTL_HOME/c.yaml"
  run -2 raftctl up -f "$RAFTCTL_HOME/c.yaml"
  assert_output "raftctl: up: $RAFTCTL_HOME/c.yaml: the file is empty"
  truncate -s 100M "$RAFTCTL_HOME/c.yaml"
  run -2 raftctl up -f "$RAFTCTL_HOME/c.yaml"
  assert_output --partial "c.yaml: it is larger than 256 KiB"
  run -2 raftctl up -f /dev/zero
  assert_output --partial "/dev/zero: it is larger than 256 KiB"
  mkfifo "$RAFTCTL_HOME/pipe.yaml"
  run -2 raftctl up -f "$RAFTCTL_HOME/pipe.yaml"
  assert_output "raftctl: up: $RAFTCTL_HOME/pipe.yaml: it is a pipe without a writer"
  printf '\xff\xfen\0' > "$RAFTCTL_HOME/c.yaml"
  run -2 raftctl up -f "$RAFTCTL_HOME/c.yaml"
  assert_output --regexp "c.yaml:1: .* is not UTF-8 text"
  head -c 4096 "$RAFTCTL_BIN" > "$RAFTCTL_HOME/c.yaml"
  run -2 raftctl up -f "$RAFTCTL_HOME/c.yaml"
  assert_output --partial "c.yaml:"
  cp "$RAFTCTL_HOME/c.yaml" "$RAFTCTL_HOME/c.json"
  run -2 raftctl up -f "$RAFTCTL_HOME/c.json"
  assert_output --partial "c.json:"
  refute [ -e "$RAFTCTL_HOME/data" ]
}

@test "up -f creates the cluster of the file, starts it again, and makes it the current one" {
  file c.yaml 'name: demo' 'app: bank' 'timing: wan' 'nodes:' '  - {id: n2}' '  - {id: n4, http: none}' \
    '  - {id: n7}'
  run -0 --separate-stderr raftctl up -d -f "$RAFTCTL_HOME/c.yaml"
  assert_equal "$stderr" "demo is now the current cluster instead of default; switch back with: raftctl use default"
  run -0 raftctl status -o id
  assert_output "n2
n4
n7"
  assert_equal "$(raftctl status n4 -o http)" -
  assert_equal "$(raftctl status n2 -o http)" "$(raftctl status n2 -o udp)"
  assert_equal "$(raftctl status --json | json '["nodes"][1]["http"]')" None
  raftctl member add
  run -0 raftctl up -d -f "$RAFTCTL_HOME/c.yaml"
  assert_output --partial "is already running"
  raftctl down
  run -0 raftctl up -d -f "$RAFTCTL_HOME/c.yaml"
  run -0 raftctl status -o id
  assert_line n8
  # A removed cluster is no longer the current one.
  raftctl down --wipe --yes
  run -4 raftctl status
  assert_output --partial "cluster default does not exist"
}

@test "a node's name from the file can be used wherever n1 can" {
  file c.yaml 'timing: wan' 'nodes: [{name: alpha}, {name: beta}, {}]'
  run -0 raftctl config -f "$RAFTCTL_HOME/c.yaml"
  assert_line --index 1 --regexp '^ID +NAME +UDP'
  assert_line --index 2 --regexp '^n1 +alpha +a free port'
  raftctl up -d -f "$RAFTCTL_HOME/c.yaml"
  run -0 raftctl status
  assert_line --index 1 --regexp '^ID +NAME +PROCESS'
  assert_line --index 3 --regexp '^n2 +beta +up'
  assert_line --index 4 --regexp '^n3 +- +up'
  run -0 raftctl status -o id,name
  assert_line --index 0 "n1	alpha"
  assert_line --index 2 "n3	n3"
  assert_equal "$(raftctl status --json | json '["nodes"][1]["name"], value["nodes"][2]["name"]')" "('beta', None)"
  assert_equal "$(raftctl inspect alpha --json | json '["id"], value["name"]')" "('n1', 'alpha')"
  assert_equal "$(raftctl status '!alpha,!beta' -o id)" n3
  run -0 raftctl member ls
  assert_line --index 1 --regexp '^ID +NAME +MEMBER'
  assert_line --index 3 --regexp '^n2 +beta +voter'
  assert_line --index 4 --regexp '^n3 +- +voter'
  assert_equal "$(raftctl member ls --json | json '["members"][0]["name"], value["members"][2]["name"]')" "('alpha', None)"
  run -0 raftctl names nodes
  assert_line alpha
  if [[ $(leader) == n2 ]]; then raftctl transfer alpha > /dev/null; fi
  raftctl transfer beta > /dev/null
  wait_for leader=beta "state alpha=follower"
  raftctl partition cut alpha-beta > /dev/null
  run -0 raftctl faults
  assert_output --partial "n1-n2"
  raftctl heal beta > /dev/null
  must_put colour blue
  wait_for converged
  assert_equal "$(raftctl get colour --at alpha)" blue
  raftctl kill alpha > /dev/null
  wait_for down alpha
  # An unknown name is an error; wait does not wait for it.
  run -2 raftctl kill gamma
  assert_output --partial '"gamma" is not a target'
  run -2 raftctl wait up gamma
  assert_output --partial 'not a node: gamma'
  run -2 raftctl assert leader=gamma
  assert_output --partial 'not a node: gamma'
  # The name is stored with the cluster, and a node that is added later has none.
  raftctl down
  raftctl up -d
  raftctl member add > /dev/null
  run -0 raftctl status -o id,name
  assert_output "n1	alpha
n2	beta
n3	n3
n4	n4"
  file d.yaml 'nodes: [{name: omega}, {}, {}]'
  raftctl member remove n4 > /dev/null
  run -2 raftctl up -d -f "$RAFTCTL_HOME/d.yaml"
  assert_output --partial "has n1 with the name alpha, not the name omega, so it does not match"
}

@test "a node's name must be unique and cannot be a word with another meaning" {
  file c.yaml 'nodes:' '  - name: alpha' '  - name: alpha'
  run -2 raftctl up -f "$RAFTCTL_HOME/c.yaml"
  assert_output --partial "c.yaml:3: nodes[1].name: the name alpha is already used by nodes[0].name (line 2)"
  for name in leader n3 f1 not a-b 3 "''"; do
    file c.yaml "nodes: [{name: $name}]"
    run -2 raftctl up -f "$RAFTCTL_HOME/c.yaml"
    assert_output --partial "c.yaml:1: nodes[0].name: expected a name of 1 to 15 letters, digits or '_' that begins with a letter"
  done
}

@test "up -f with a file that differs from the cluster prints the difference and the solutions" {
  file c.yaml 'nodes: 1' 'timing: fast'
  raftctl up -d -f "$RAFTCTL_HOME/c.yaml"
  file d.yaml 'nodes: 3' 'timing: fast'
  run -2 raftctl up -d -f "$RAFTCTL_HOME/d.yaml"
  assert_output --regexp "1 node, not 3.*d.yaml.*--fresh --force deletes"
  file d.yaml 'nodes: 1' 'election_timeout_ms: 200'
  run -2 raftctl up -d -f "$RAFTCTL_HOME/d.yaml"
  assert_output --partial "is running with timing fast"
  file d.yaml 'nodes: [{start: {term: 5}}]'
  run -2 raftctl up -d -f "$RAFTCTL_HOME/d.yaml"
  assert_output --partial "has different start states, so it does not match"
  run -2 raftctl up -d -f "$RAFTCTL_HOME/d.yaml" --app bank
  assert_output --partial "has app kv, not bank (raftctl -c default up uses"
  # The first way out works in the folder of the file too.
  cd "$RAFTCTL_HOME"
  mv d.yaml raftctl.yaml
  run -2 raftctl up -d
  assert_output --partial "has different start states, so it does not match raftctl.yaml (raftctl -c default up uses it as it is"
  run -0 raftctl -c default up -d
  rm raftctl.yaml
  # A setting that is not in the file is no difference.
  file d.yaml 'restart: never'
  raftctl up -d -f "$RAFTCTL_HOME/d.yaml"
  raftctl down
  raftctl up -d --fresh --yes -f "$RAFTCTL_HOME/d.yaml" --timing fast
  assert_equal "$(raftctl status --json | json '["voters"]')" 3
}

@test "up N takes everything but the number of nodes from ./raftctl.yaml" {
  cd "$RAFTCTL_HOME"
  file raftctl.yaml 'name: shop' 'nodes: 2' 'app: bank'
  raftctl up 1 -d
  assert_equal "$(raftctl status -o id)" n1
  raftctl bank credit 5

  raftctl down
  file raftctl.yaml 'name: shop' 'nodes: 2' 'app: bank' 'timing: wan'
  raftctl up 1 -d
  assert grep -q '"timing": "wan"' data/shop/cluster.json

  file raftctl.yaml 'name: list' 'nodes: [{id: 1}, {id: 2}]'
  run -2 raftctl up 1 -d
  assert_output --partial 'omit the node count'
}

@test "up N ignores ./raftctl.yaml with a name or a program, and for a cluster that it has not created" {
  cd "$RAFTCTL_HOME"
  raftctl up 1 -d
  raftctl down
  file raftctl.yaml 'program: sh -c "exit 1"'
  run -0 raftctl up 1 -d
  assert_line --partial 'was not created from raftctl.yaml'

  raftctl -c named up 1 -d
  RAFTCTL_CLUSTER=variable raftctl up 1 -d
  file raftctl.yaml 'name: own' 'nodes: [{id: 1}, {id: 2}]'
  raftctl up 1 -d -- python3 "$CHECKOUT/clusters/own/raft.py"
}

@test "options of up override the environment, which overrides ./raftctl.yaml" {
  cd "$RAFTCTL_HOME"
  file raftctl.yaml 'name: here' 'nodes: 2' 'timing: fast' 'app: queue'
  RAFTCTL_TIMING=wan RAFTCTL_APP=kv run -0 raftctl up -d --app bank
  run -0 raftctl status --json
  assert_equal "$(json '["cluster"], value["voters"]' <<< "$output")" "('here', 2)"
  run -0 cat "$RAFTCTL_HOME/data/here/cluster.json"
  assert_output --partial '"app": "bank"'
  assert_output --partial '"timing": "wan"'
  # All commands in this folder use that cluster; in other folders they do not.
  raftctl -c other up 1 -d
  run -0 raftctl -c other status -o id
  assert_output n1
  run -0 raftctl status -o id
  assert_output "n1
n2"
  run -0 raftctl ls
  assert_line --regexp '^\* +here '
  run -0 raftctl -c other ls
  assert_line --regexp '^\* +other '
  assert_line --regexp '^ +here '
  cd /
  run -4 raftctl status
  cd "$RAFTCTL_HOME"
  run -2 raftctl up 3 -d
  assert_output --partial "cluster here has 2 nodes, not 3"
  file raftctl.yaml 'name: [1]'
  run -2 raftctl status
  assert_output --partial "status: raftctl.yaml:1: name: expected a name"
  run -0 raftctl ls
  assert_line --regexp '^ +here '
  run -0 raftctl -c here status -o id
  assert_line n2
  cd /
}

@test "up -f refuses a number or an app that the file contradicts" {
  file c.yaml 'app: queue' 'nodes:' '  - start: {log: [{term: 1, command: create x}]}' '  - {}'
  run -2 raftctl up 3 -d -f "$RAFTCTL_HOME/c.yaml"
  assert_output --partial "the file lists 2 nodes; omit the node count 3"
  run -2 raftctl up -d --app kv -f "$RAFTCTL_HOME/c.yaml"
  assert_output --partial "the initial logs in the file are for the app queue, not kv"
  run -4 raftctl status
}

@test "up -f reads the standard input and the course's config.json" {
  run -0 raftctl up -d -f - <<< '{"nodes": 1, "timing": "fast"}'
  raftctl down --wipe --yes
  file config.json '{"addresses": [{"ip": "localhost", "port": 21513, "internal_port": 21514, "colour": 1}]}'
  run -0 --separate-stderr raftctl up -d -f "$RAFTCTL_HOME/config.json"
  assert_equal "$stderr" "$RAFTCTL_HOME/config.json:1: addresses[0].colour: unknown field, ignored"
  assert_equal "$(raftctl status -o udp,http)" "127.0.0.1:21514	127.0.0.1:21513"
  run -0 cat "$RAFTCTL_HOME/data/default/cluster.json"
  assert_output --partial '"pre_vote": false'
  assert_output --partial '"app": "queue"'
}

@test "up reports a port of the file that is in use, and creates nothing" {
  file c.yaml 'nodes: [{port: 21521}]'
  raftctl up -d -f "$RAFTCTL_HOME/c.yaml"
  run -1 raftctl -c other up -d -f "$RAFTCTL_HOME/c.yaml"
  assert_output --partial "n1: "
  assert_output --partial "21521"
  assert_output --partial "choose a different port, or omit it to use free ports"
  run -4 raftctl -c other status
}

@test "up -f stores the start states for the first start of the nodes" {
  file c.yaml 'nodes:' '  - start: {term: 5, log: [1, 1, {term: 4, command: put a b}]}' '  - {}' '  - {}'
  raftctl up -d -f "$RAFTCTL_HOME/c.yaml"
  run -0 cat "$RAFTCTL_HOME/data/default/start.json"
  assert_equal "$(json '["schema"], value["nodes"][0]["term"], len(value["nodes"])' <<< "$output")" \
    "('raftctl.start/1', 5, 3)"
  raftctl down
  run -0 raftctl up -d -f "$RAFTCTL_HOME/c.yaml"
  assert_output --partial "cluster default keeps its logs, because the logs in the file apply only to a new cluster"
  raftctl down --wipe --yes
  refute [ -e "$RAFTCTL_HOME/data/default" ]
}

@test "nodes of a cluster with start states have the usual election timeout" {
  file c.yaml 'election_timeout_ms: 120000' 'nodes:' '  - start: {term: 5}' '  - {}' '  - {}'
  run -124 raftctl up -d -t 0.001 -f "$RAFTCTL_HOME/c.yaml" # No leader is to come.
  wait_for "up all"
  for node in n1 n2 n3; do # Nodes of a new cluster campaign within half of it.
    run -0 raftctl inspect "$node" --json
    assert_equal "$(json '["election_in_ms"] > 60000' <<< "$output")" True
  done
}

@test "a new cluster does not use the start states that a killed up left behind" {
  mkdir -p "$RAFTCTL_HOME/data/default"
  echo '{"schema":"raftctl.start/1","nodes":[{"id":1,"role":"follower","term":77,"voted_for":0,"peers":[],"log":[]}]}' \
    > "$RAFTCTL_HOME/data/default/start.json"
  raftctl up 1 -d
  run -0 raftctl logs n1
  refute_output --partial "start state"
  assert_equal "$(raftctl status -o term)" 1
}

@test "a file is refused if a log has too many terms" {
  file c.yaml 'nodes:' "  - start: {log: [$(seq -s , 1 1000)]}"
  run -0 raftctl up -d -f "$RAFTCTL_HOME/c.yaml"
  assert_output --partial "LEADER"
  raftctl down --wipe --yes
  file c.yaml 'nodes:' "  - start: {log: [$(seq -s , 1 1001)]}"
  run -2 raftctl up -d -f "$RAFTCTL_HOME/c.yaml"
  assert_output --partial "c.yaml:2: nodes[0].start.log[1000]: more than 1000 terms in one log"
}

@test "a stopped node keeps its HTTP and TCP ports, also after the supervisor has ended" {
  cluster_up 1 --timing fast --transport tcp
  http=$(raftctl status -o http)
  tcp=$(json '["nodes"][0]["port"]' < "$CLUSTER_HOME/data/default/cluster.json")
  refused() {
    run -0 python3 -c '
import socket, sys
for port in sys.argv[1:]:
    for probe, reuse in ("connect", 0), ("bind", 0), ("bind", 1): # most servers reuse addresses
        other = socket.socket()
        other.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, reuse)
        try:
            getattr(other, probe)(("127.0.0.1", int(port)))
            print(probe, "works")
        except OSError as error:
            print(probe, error.errno)' "${http##*:}" "$tcp"
    assert_output "connect 111
bind 98
bind 98
connect 111
bind 98
bind 98"
  }
  raftctl stop n1
  refused
  raftctl start n1
  slay "$(supervisor_pid)"
  raftctl kill n1
  refused
  raftctl start n1
  assert_equal "$(raftctl status -o http)" "$http"
}
