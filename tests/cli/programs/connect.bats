#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# raftctl connect. See also connect_answers.bats, and hosts.bats for nodes in network namespaces.
# bats file_tags=programs
load ../cli.bash
load ../probes.bash

setup() { cluster_home && cd "$BATS_TEST_TMPDIR" || return; }
teardown() { cluster_down; }

@test "connect: watches servers of a recipe, makes no faults, and leaves them running" {
  write_recipe "$STATUS"
  cluster_up 3 -f recipe.yaml
  run -2 raftctl connect recipe.yaml
  { sed '/^run\|^program/d' recipe.yaml; echo "nodes: [$(raftctl port --format '{host: {host}, port: {port}}')]"; } > far.yaml
  run -2 raftctl -c far connect far.yaml
  assert_output --partial "far.yaml has no \"cluster\" rule"
  sed -i "s/role:/cluster: '^', &/" far.yaml
  run -5 raftctl connect far.yaml
  assert_output --partial "already exists on this machine"
  raftctl -c far connect far.yaml -t 60
  run -0 raftctl -c far connect far.yaml -t 60
  refute_output --partial "is not watching"
  until_true raftctl -c far put colour blue
  assert_equal "$(raftctl ls --json | json '["clusters"][0]["app"], value["clusters"][1]["timing"]')" "(None, None)"
  for command in "kill n1" "partition n1" freeze chaos "member remove n1" transfer "load --for 0.1" "bench --for 0.1"; do
    # shellcheck disable=SC2086
    run -5 raftctl -c far $command
  done
  raftctl kill n3
  raftctl -c far wait not up n3
  run -11 raftctl -c far assert down n3
  run -11 raftctl -c far assert not down n3
  raftctl -c far down
  run -5 raftctl -c far up 3 -d
  assert_output --partial "cluster far is remote"
  run -0 raftctl get colour
  assert_output blue
}

@test "connect: shows the cause that a node gives, and accuses no node that was emptied" {
  write_status() { echo "{\"id\": \"n1\", \"role\": \"$1\", \"term\": $2, \"commit\": $2$3}" > new && mv new status; }
  write_status leader 5 ''
  raftctl up 1 -d -- python3 -m http.server -b 127.0.0.1 -d "$PWD" '{port}'
  echo "nodes: [{host: 127.0.0.1, port: 9100, http: '$(raftctl port)'}]" > far.yaml
  echo "name: far" >> far.yaml
  raftctl export systemd -f far.yaml -o far
  raftctl -c far connect far/cluster.json -t 60
  far_has() { { raftctl -c far status 2>&1 || true; } | grep -F "$1"; }
  write_status candidate 5 ', "cause": "another key"'
  until_true far_has "n1: another key"
  write_status follower 0 ', "lacks_vote": true'
  raftctl -c far wait not quorum
  far_has "n1 has no vote (its data is lost, or may be a copy)"
  run raftctl -c far check
  assert_line --regexp '^monotone +not checked +0 +a remote node may restart'
  raftctl -c far down
}

@test "connect: watches raftctl's own nodes with another app and lease reads" {
  cluster_up 1 --app bank --lease-reads
  raftctl -c far connect "$RAFTCTL_HOME/data/default/cluster.json" -t 60
  run -0 raftctl -c far connect "$RAFTCTL_HOME/data/default/cluster.json" -t 60
  refute_output --partial "is not watching"
  sed 's/127.0.0.1/127.0.0.2/' "$RAFTCTL_HOME/data/default/cluster.json" > moved.json
  run -0 raftctl -c far connect moved.json -t 60
  assert_output --partial "warning: cluster far is not watching n1 at 127.0.0.2"
  run -5 raftctl -c far bank credit 1
  run -2 raftctl -c far del colour
  assert_output --partial "cluster far is remote and does not support this command"
  raftctl -c far down
  run -3 raftctl -c far status
  assert_output --partial "connect FILE"
  for command in events top; do
    run -3 raftctl -c far "$command"
    assert_output --partial "connect FILE"
  done
  run -0 raftctl ls
  assert_line --regexp ' far +not watched +-/1 '
  run -0 raftctl -c far member ls
  assert_line --partial "far: not watched"
  assert_line --regexp '^n1 +voter +unknown '
  assert_equal "$(raftctl -c far member ls --json | json '["members"][0]["process"]')" unknown
  assert_equal "$(raftctl ls --json | json '["clusters"][1]["health"], value["clusters"][1]["up"]')" "('unknown', None)"
}

@test "connect: reads and writes nothing at a node of another cluster" {
  cluster_up 1
  raftctl put colour blue
  printf '%s\n' "name: far" "nodes: [{host: 127.0.0.1, port: 9100, http: '$(raftctl status --json | json '["nodes"][0]["http"]')'}]" > far.yaml
  raftctl export systemd -f far.yaml -o far
  run -124 raftctl -c far connect far/cluster.json -t 1
  until_true far_says status "a node of another cluster answers at its HTTP address"
  run ! raftctl -c far put colour red -t 1
  run ! raftctl -c far get colour -t 1
  refute_output --partial blue
  raftctl -c far down
  run -0 raftctl get colour
  assert_output blue
}

@test "connect: reads and writes nothing at a server that is no node" {
  raftctl up 1 -d -- python3 -m http.server -b 127.0.0.1 -d "$PWD" '{port}'
  printf '%s\n' "name: far" "nodes: [{host: 127.0.0.1, port: 9100, http: '$(raftctl port)'}]" > far.yaml
  raftctl export systemd -f far.yaml -o far
  run -124 raftctl -c far connect far/cluster.json -t 0.1
  until far_says status "names no node"; do poll_pause; done
  run -6 raftctl -c far get colour -t 0.3
  raftctl -c far down
  run -0 raftctl logs n1
  refute_output --partial /kv/
}

@test "connect: config says whether the hosts of a recipe are local" {
  for row in 127.0.0.1=True 10.9.0.1=False db.example.org=False; do
    printf '%s\n' "probe: $STATUS" "nodes: [{host: 127.0.0.1, port: 9100}, {host: ${row%=*}, port: 9101}]" > far.yaml
    assert_equal "$(raftctl config far.yaml --json | json '["local"]')" "${row#*=}"
  done
  run -0 raftctl config far.yaml
  refute_output --partial "raftctl export"
}

@test "connect: watches a member whose address comes late, and follows one that moves" {
  # write_members HTTP: the address of n2, always in the same configuration.
  write_members() {
    echo '{"index": 5, "committed": true, "members": [{"id": "n1", "as": "voter"},
      {"id": "n2", "as": "learner", "http": '"$1"'}, {"id": "n3", "as": "learner", "http": "'"${at[3]}"'"}]}' > new
    mv new n1/members
  }
  mkdir n1 n2 n3 n4
  echo '{"id": "n1", "role": "leader", "term": 1}' > n1/status
  echo '{"id": "n2", "role": "follower", "term": 1}' > n2/status
  echo '{"id": "n2", "role": "candidate", "term": 1}' > n3/status
  raftctl up 4 -d -- python3 -m http.server -b 127.0.0.1 -d "$PWD/n{id}" '{port}'
  IFS=, read -ra at <<< "$(raftctl port)"
  printf '%s\n' "name: far" "nodes: [{host: 127.0.0.1, port: 9100, http: '${at[0]}'}]" > far.yaml
  raftctl export systemd -f far.yaml -o far
  write_members null
  raftctl -c far connect far/cluster.json -t 60
  raftctl -c far wait event 'n3 process' --after 0 -t 60 # The configuration was read.
  write_members "\"${at[1]}\""
  raftctl -c far wait state n2=follower -t 60
  write_members "\"${at[2]}\""
  rm n2/status
  raftctl -c far wait state n2=candidate -t 60
  # After a restore, the newest configuration has a lower index.
  echo '{"id": "n4", "role": "follower", "term": 1}' > n4/status
  echo '{"index": 3, "committed": true, "members": [{"id": "n1", "as": "voter"},
    {"id": "n4", "as": "learner", "http": "'"${at[3]}"'"}]}' > new
  mv new n1/members
  raftctl -c far wait event 'n3 has left' --after 0 -t 60
  raftctl -c far wait state n4=follower -t 60
  raftctl -c far down
}

# serve_members KIND: the leader n1, and n2 as a voter or a learner.
# A server answers a PUT with what the script on_put prints, and with 409 if that fails (exit code 3: 503).
serve_members() {
  cat > server.py << 'END'
import functools, http.server, subprocess, sys
class Handler(http.server.SimpleHTTPRequestHandler):
    def do_PUT(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        script = subprocess.run(["sh", "on_put"], input=body, stdout=subprocess.PIPE, cwd=f"{self.directory}/..")
        self.send_response({0: 200, 3: 503}.get(script.returncode, 409))
        self.send_header("Content-Length", len(script.stdout))
        self.end_headers()
        self.wfile.write(script.stdout)
http.server.ThreadingHTTPServer(("127.0.0.1", int(sys.argv[2])), functools.partial(Handler, directory=sys.argv[1])).serve_forever()
END
  mkdir n1 n2
  echo '{"id": "n1", "role": "leader", "term": 1}' > n1/status
  echo '{"id": "n2", "role": "follower", "term": 1, "leader": "n1"}' > n2/status
  raftctl up 2 -d -- python3 "$PWD/server.py" "$PWD/n{id}" '{port}'
  IFS=, read -ra at <<< "$(raftctl port)"
  echo '{"index": 5, "committed": true, "members": [{"id": "n1", "as": "voter"},
    {"id": "n2", "as": "'"$1"'", "http": "'"${at[1]}"'"}]}' | tee n1/members > n2/members
  printf '%s\n' "name: far" "nodes:" "- {host: 127.0.0.1, port: 9100, http: '${at[0]}'}" \
    "- {host: 127.0.0.1, port: 9101, http: '${at[1]}'}" > far.yaml
  raftctl export systemd -f far.yaml -o far
  raftctl -c far connect far/cluster.json -t 60
}

@test "connect: each verb of member sends its request to the leader" {
  serve_members learner
  echo 'tr -d " " > request; echo "{\"index\": 5}"' > on_put
  sends() { far_does "$1" member "${@:3}" -t 1 && grep -F "$2" request; }
  until_true sends "^n2 is a learner .*exit 0" '[{"id":2,"as":"learner"}]' demote n2
  until_true sends "may still be completed.*exit 7" '[{"id":2,"as":"joining"}]' promote n2
  until_true sends "may still be completed.*exit 7" '[{"id":2,"as":"none"}]' remove n2
  until_true sends "may still be completed.*exit 7" '[{"id":3,"as":"learner","endpoint":"127.0.0.1:3","http":"127.0.0.1:4"}]' \
    add n3 127.0.0.1:3 127.0.0.1:4
  until_true sends "may still be completed.*exit 7" '[{"id":3,"as":"joining","endpoint":"127.0.0.1:3"}]' add n3 127.0.0.1:3 --force
  until_true sends "^n2 has the new address in the log; its Raft port is not checked .*exit 0" \
    '[{"id":2,"endpoint":"127.0.0.1:3","http":"'"${at[1]}"'"}]' move n2 127.0.0.1:3
  echo 'tr -d " " > request; echo "{\"index\": 6}"' > on_put # No node shows this entry.
  until_true sends "may still be completed.*exit 7" '[{"id":2,"as":"learner"}]' demote n2
  far_does "n2 is already a member.*exit 5" member add n2 127.0.0.1:3
  echo 'echo "{\"error\": \"not the leader\"}"; exit 3' > on_put
  until_true far_does "not done: .*not the leader.*exit 6" member remove n2 -t 1
  for words in add "add n3" "add x 127.0.0.1:3" "move n2" remove "remove n2 --wipe" "demote n2 127.0.0.1:3" "replace n2"; do
    # shellcheck disable=SC2086
    far_does "for nodes on other hosts, expected one of.*exit 2" member $words
  done
  raftctl -c far down
}

@test "connect: member move refuses an address that the probes contradict" {
  serve_members voter
  echo 'echo "{\"index\": 5}"' > on_put
  move_says() { far_does "$1" member move -t 1 "${@:2}"; }
  until_true move_says "n2 responds on 127.0.0.1, .* exit 5" n2 127.0.0.77:9101
  until_true move_says "n1 responds on 127.0.0.1, .* exit 5" n2 127.0.0.1:9100 "${at[0]}"
  until_true move_says "n1 responds on 127.0.0.1, .* exit 5" n2 "${at[0]}"
  until_true move_says "n1 responds on 127.0.0.1, .* exit 5" n2 "${at[0]}" "${at[1]}"
  # These requests reach the leader.
  until_true move_says "exit 0" n2 127.0.0.1:9101
  until_true move_says "exit 0" n2 127.0.0.77:9101 --force
  echo '{"index": 5, "committed": true, "members": [{"id": "n1", "as": "voter"},
    {"id": "n2", "as": "voter", "http": "127.0.0.1:1"}]}' > new
  mv new n2/members
  is_warned() { { raftctl -c far status 2>&1 || true; } | grep -F "n2: clients are redirected to 127.0.0.1:1,"; }
  until_true is_warned
  until_true far_does "^warning: n2: clients are redirected to 127.0.0.1:1," transfer n2 -t 1
  until_true far_does "^warning: n2: clients are redirected to 127.0.0.1:1," transfer -t 1
  rm n2/status
  until_true move_says "n2 is not responding, so its HTTP port is not known.* exit 5" n2 127.0.0.77:9101
  until_true move_says "not checked, and it has not responded yet .*exit 0" n2 127.0.0.1:9101 "${at[1]}"
  raftctl -c far down
}

@test "connect: shows no leader and sends no request while nodes of two foundings answer" {
  serve_members learner
  echo 'echo "{\"index\": 5}"' > on_put
  write_node() { echo "{\"id\": \"$1\", \"role\": \"$2\", \"term\": $3, \"founding\": \"$4\"}" > new && mv new "$1/status"; }
  write_node n1 leader 1 aa
  for role in follower leader; do
    write_node n2 "$role" 2 bb
    until_true far_does "separately created clusters" put colour red -t 1
    until_true far_does "^far: unknown.*different foundings" status
    far_does "exit 11" assert converged
    run raftctl -c far status
    refute_output --partial "stale leader"
    echo '{"id": "n2", "role": "follower", "term": 1}' > new && mv new n2/status # It was emptied.
    until_true far_does "exit 0" member demote n2 -t 1
    until_true far_does "exit 0" assert leader=n1
  done
  # The last answer of a removed node does not count after a restore.
  write_node n2 follower 1 aa
  until_true far_does '"founding": "aa".*"founding": "aa"' config
  echo '{"index": 6, "committed": true, "members": [{"id": "n1", "as": "voter"}]}' > new && mv new n1/members
  until_true far_does "^n1 exit 0" status -o id
  write_node n1 leader 2 cc
  until_true far_does "term 2" status
  until_true far_does "exit 0" member move n1 127.0.0.1:9100 -t 1
  raftctl -c far down
}

@test "connect: transfer says why a node cannot take over, and a foreign log does not count" {
  serve_members learner
  echo 'echo "{\"error\": \"no such voter\", \"refusal\": \"no_such_peer\"}"; false' > on_put
  until_true far_does "n2 cannot become the leader because it is not a voter; .*member promote n2.*exit 5" transfer n2
  echo 'echo "{\"error\": \"other words\", \"refusal\": \"no_such_peer\"}"; false' > on_put
  until_true far_does "there is no other voter.*member add.*exit 5" transfer
  # A node with the data of another founding says so, and its log does not count.
  echo '{"id": "n1", "role": "leader", "term": 1, "commit": 7}' > new && mv new n1/status
  echo '{"id": "n2", "role": "follower", "term": 9, "commit": 900, "cause": "other data"}' > new && mv new n2/status
  has_own_log() {
    { raftctl -c far status --json || true; } | json '["nodes"][1]["commit"], value["commit"], value["term"], value["nodes"][1]["lag"]' |
      grep -Fx '(900, 7, 1, None)'
  }
  until_true has_own_log
  raftctl -c far down
}
