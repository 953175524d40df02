#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# raftctl connect. hosts.bats has it with nodes in network namespaces.
load cli.bash
load probes.bash

setup() { cluster_home && cd "$BATS_TEST_TMPDIR" || return; }
teardown() { cluster_down; }

@test "connect: watches servers of a recipe, makes no faults, and leaves them running" {
  write_recipe "$STATUS"
  cluster_up 3 -f recipe.yaml
  run -2 raftctl connect recipe.yaml
  { sed '/^run\|^program/d' recipe.yaml; echo "nodes: [$(raftctl port --format '{host: {host}, port: {port}}')]"; } > far.yaml
  run -2 raftctl -c far connect far.yaml
  assert_output --partial "far.yaml has no rule for cluster"
  sed -i "s/role:/cluster: '^', &/" far.yaml
  run -5 raftctl connect far.yaml
  assert_output --partial "is one of this machine"
  raftctl -c far connect far.yaml -t 60
  run -0 raftctl -c far connect far.yaml -t 60
  refute_output --partial "does not watch"
  until_true raftctl -c far put colour blue
  assert_equal "$(raftctl ls --json | json '["clusters"][0]["app"], value["clusters"][1]["timing"]')" "(None, None)"
  for command in "kill n1" "partition n1" freeze chaos "member remove n1" transfer; do
    # shellcheck disable=SC2086
    run -5 raftctl -c far $command
  done
  raftctl kill n3
  raftctl -c far wait not up n3
  run -11 raftctl -c far assert down n3
  run -11 raftctl -c far assert not down n3
  raftctl -c far down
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
  assert_line --regexp '^monotone +not checked +0 +a node that runs elsewhere'
  raftctl -c far down
}

@test "connect: watches raftctl's own nodes with another app and lease reads" {
  cluster_up 1 --app bank --lease-reads
  raftctl -c far connect "$RAFTCTL_HOME/data/default/cluster.json" -t 60
  run -0 raftctl -c far connect "$RAFTCTL_HOME/data/default/cluster.json" -t 60
  refute_output --partial "does not watch"
  sed 's/127.0.0.1/127.0.0.2/' "$RAFTCTL_HOME/data/default/cluster.json" > moved.json
  run -0 raftctl -c far connect moved.json -t 60
  assert_output --partial "warning: far does not watch n1 at 127.0.0.2"
  run -5 raftctl -c far bank credit 1
  run -2 raftctl -c far del colour
  assert_output --partial "cluster far is only watched"
  raftctl -c far down
  run -3 raftctl -c far status
  assert_output --partial "connect FILE"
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

# far_does PATTERN COMMAND..: its output and "exit CODE", in one line, match the pattern.
far_does() { { raftctl -c far "${@:2}" 2>&1 && echo "exit 0" || echo "exit $?"; } | tr '\n' ' ' | grep -E "$1"; }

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
  far_does "n2 is a member already.*exit 5" member add n2 127.0.0.1:3
  echo 'echo "{\"error\": \"not the leader\"}"; exit 3' > on_put
  until_true far_does "not done: .*not the leader.*exit 6" member remove n2 -t 1
  for words in add "add n3" "add x 127.0.0.1:3" "move n2" remove "remove n2 --wipe" "demote n2 127.0.0.1:3" "replace n2"; do
    # shellcheck disable=SC2086
    far_does "for nodes on other hosts there are.*exit 2" member $words
  done
  raftctl -c far down
}

@test "connect: member move refuses an address that the probes contradict" {
  serve_members voter
  echo 'echo "{\"index\": 5}"' > on_put
  move_says() { far_does "$1" member move -t 1 "${@:2}"; }
  until_true move_says "n2 answers on 127.0.0.1, .* exit 5" n2 127.0.0.77:9101
  until_true move_says "n1 answers on 127.0.0.1, .* exit 5" n2 127.0.0.1:9100 "${at[0]}"
  # These requests reach the leader.
  until_true move_says "exit 0" n2 127.0.0.1:9101
  until_true move_says "exit 0" n2 127.0.0.77:9101 --force
  echo '{"index": 5, "committed": true, "members": [{"id": "n1", "as": "voter"},
    {"id": "n2", "as": "voter", "http": "127.0.0.1:1"}]}' > new
  mv new n2/members
  is_warned() { { raftctl -c far status 2>&1 || true; } | grep -F "n2: redirects to it name 127.0.0.1:1,"; }
  until_true is_warned
  until_true far_does "^warning: n2: redirects to it name 127.0.0.1:1," transfer n2 -t 1
  until_true far_does "^warning: n2: redirects to it name 127.0.0.1:1," transfer -t 1
  rm n2/status
  until_true move_says "n2 does not answer, so its HTTP port is not known.* exit 5" n2 127.0.0.77:9101
  until_true move_says "not checked, and it has not answered yet .*exit 0" n2 127.0.0.1:9101 "${at[1]}"
  raftctl -c far down
}

@test "connect: shows no leader and sends no request while nodes of two foundings answer" {
  serve_members learner
  echo 'echo "{\"index\": 5}"' > on_put
  write_node() { echo "{\"id\": \"$1\", \"role\": \"$2\", \"term\": $3, \"founding\": \"$4\"}" > new && mv new "$1/status"; }
  write_node n1 leader 1 aa
  for role in follower leader; do
    write_node n2 "$role" 2 bb
    until_true far_does "different foundings" put colour red -t 1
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
  echo 'echo "{\"error\": \"no such voter\"}"; false' > on_put
  until_true far_does "n2 cannot lead: it is no voter .*member promote n2.*exit 5" transfer n2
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

# describe_folders COUNT RULES: far.yaml has servers that answer with the files in n1, n2, ...
describe_folders() {
  raftctl up "$1" -d -- python3 -m http.server -b 127.0.0.1 -d "$PWD/n{id}" '{port}'
  printf '%s\n' "probe: {http: 'GET {port}/status', $2}" "get: {http: 'GET {port}/{key}', value: '(.+)'}" \
    "put: {command: 'ln -s {value} $PWD/n{id}/{key}', ok: '^'}" \
    "nodes: [$(raftctl port --format '{host: {host}, port: {port}}')]" > far.yaml
}
connect_folders() { describe_folders "$@" && raftctl -c far connect far.yaml -t 60; }

# serve_states: two servers that answer with what write_state NODE SELF ROLE TERM [CLUSTER] gives them.
write_state() { echo "{\"self\": \"$2\", \"role\": \"$3\", \"term\": $4, \"cluster\": ${5-7}}" > new && mv new "$1/status"; }
serve_states() {
  mkdir n1 n2
  write_state n1 a leader 3
  write_state n2 b follower 3
  connect_folders 2 "role: .role, term: .term, self: .self, cluster: .cluster"
}
far_says() { { raftctl -c far "$1" 2>&1 || true; } | grep -F "$2"; }

@test "connect: asks servers of which only the leader has a term, and does not guess a leader by a number" {
  mkdir n1 n2 n3
  echo '{"role": "follower", "leader": "n1"}' | tee n1/status > n3/status
  echo '{"role": "leader", "leader": "n1", "term": 3}' > n2/status
  echo blue | tee n1/colour > n2/colour
  connect_folders 3 "role: .role, term: .term, cluster: '^'"
  until_true far_does "^blue exit 0" get colour --stale --at n1
  until_true far_does "^blue exit 0" get colour --at n2
  echo '{"role": "leader", "term": 9}' > new && mv new n3/status # Followers without a term do not decide this.
  until_true far_says status 'far: unknown, leader -'
  echo '{"role": "follower", "leader": "n1"}' > new && mv new n1/status && cp n1/status new && mv new n3/status
  raftctl -c far down
  cp n1/status new && mv new n2/status # They follow a server that is not in the file.
  run -124 raftctl -c far connect far.yaml -t 1
  until_true far_says status 'far: unknown, leader -, term -, commit -, 3/3 up'
  far_does "exit 11" assert no-leader
  raftctl -c far down
  sed -i 's/role: .role, term: .term/leader: .leader/' far.yaml
  run -124 raftctl -c far connect far.yaml -t 1
  until_true far_says status 'names the leader "n1"'
  raftctl -c far down
}

@test "connect: neither shows nor asks a server of another cluster" {
  mkdir n1 n2 n3
  write_state n1 a leader 3
  write_state n2 b follower 3
  write_state n3 a leader 9 8
  connect_folders 3 "role: .role, term: .term, self: .self, cluster: .cluster"
  for cluster in 8 null; do
    until_true far_does "exit 0" put "before$cluster" 1 --via n3
    write_state n3 a leader 9 "$cluster"
    until_true far_does "n3 shows (a|no) value for cluster.*, so" put foreign 1 --at n3 -t 1
    until_true far_does 'leader n1, term 3, .* 2/3 up.*n3: .*(another value than|no value for cluster)' status
    write_state n3 c follower 3
    raftctl -c far wait state n3=follower -t 60
  done
  write_state n3 c leader 9 8 # An emptied server can have its former self.
  raftctl -c far wait not up n3 -t 60
  # A candidate without a value counts only if it has shown the right one before.
  write_state n3 c candidate 9 null
  until_true far_does '2/3 up.*n3: it answers, but shows no value for cluster' status
  write_state n2 b candidate 3 null
  until_true far_does '2/3 up.*n2 +up +candidate' status
  raftctl kill n2
  raftctl -c far wait not up n2 -t 60
  raftctl start n2
  until_true far_does 'n2: it answers, but shows no value for cluster' status
  # The value stays if other servers take all addresses at once, and when the watchers start again.
  for node in n1 n2 n3; do write_state "$node" "$node" leader 9 8; done
  until_true far_does '0/3 up.*n1: the rule for cluster finds another' status
  seq=$(raftctl -c far events --json | tail -n 1 | json '["seq"]')
  raftctl -c far events --json | grep -F 'watcher: up' | grep -oP '"numbers":\[\d+,\K\d+' | xargs kill -KILL
  raftctl -c far wait event 'another value than the majority' --after "$seq" -t 60
  run ! raftctl -c far put foreign 1 -t 1
  assert_equal "$(echo n*/foreign)" 'n*/foreign'
  run -0 raftctl -c far events
  refute_output --partial "term 9"
  raftctl -c far down
  write_state n2 b follower 9 8 && write_state n3 c follower 9 8
  raftctl -c far connect far.yaml -t 60
  until_true far_does "exit 0" put last 1
  raftctl -c far down
}

@test "connect: follows a change of the members, also with a node that was away" {
  mkdir n1 n2 n3
  write_state n1 a leader 3
  write_state n2 b follower 3
  write_state n3 c follower 3
  connect_folders 3 "role: .role, term: .term, self: .self, cluster: .cluster"
  raftctl -c far wait up all -t 60
  raftctl kill n3
  raftctl -c far wait not up n3 -t 60
  write_state n1 a follower 4 '"[a b c d]"'
  write_state n2 b leader 4 '"[b c d a]"'
  write_state n3 c follower 4 '"[c d a b]"'
  until_true far_does "^ok +n2" put first 1
  raftctl start n3
  raftctl -c far wait state n3=follower -t 60
  raftctl -c far down
}

@test "connect: without a majority, shows and asks no node" {
  mkdir n1 n2 n3
  write_state n1 a follower 3
  describe_folders 3 "role: .role, term: .term, cluster: .cluster"
  run -124 raftctl -c far connect far.yaml -t 1
  until_true far_does '0/3 up.*n1: it answers, but no majority' status
  until_true far_does "n1 shows a value for cluster that no majority has confirmed" get status --stale --at n1 -t 1
  write_state n2 b follower 3 8
  until_true far_does '0/3 up.*n2: it answers, but no majority' status
  write_state n3 c leader 3 8
  raftctl -c far wait state n2=follower -t 60
  until_true far_does 'leader n3, .* 2/3 up.*n1: the rule for cluster finds another value than' status
  raftctl -c far down
}

@test "connect: sends no request to a copy that forms a separate cluster" {
  write_node() { echo "{\"self\": \"$1\", \"leader\": \"$2\", \"term\": $3}" > new && mv new "$1/status"; }
  mkdir n1 n2 n3
  for node in n1 n2 n3; do write_node "$node" n1 2; done
  connect_folders 3 "leader: .leader, term: .term, self: .self, cluster: '^'"
  until_true far_does "n1 leads, and n3 was asked exit 6" put copy 1 --at n3 -t 1
  write_node n2 n2 3
  until_true far_does "n2 says that it leads, but no majority agrees" get status --stale --at n2 -t 1
  until_true far_does "^ok +n1" put first 1 --via n2
  write_node n1 n1 3 # n3 still names n1.
  until_true far_does "n1 says that it leads, but no majority agrees" get status --at n1 -t 1
  run ! raftctl -c far put copy 1 -t 1
  assert_equal "$(echo n*/copy)" 'n*/copy'
  raftctl -c far down
}

# connect_script: one server whose answers are the files role and cluster. Its put runs on_put.
connect_script() {
  echo leader > role && echo a > cluster && touch on_put
  echo 'if rm hold 2> /dev/null; then read -r _ < release; fi; cat cluster' > probe
  printf '%s\n' "probe: [{command: 'cat $PWD/role', role: '(\\w+)'}, {command: 'env -C $PWD sh probe', cluster: '(\\w+)'}]" \
    "put: {command: 'env -C $PWD sh -c \"ln -sf {value} {key}; sh on_put\"', ok: '^'}" \
    "nodes: [{host: 127.0.0.1, port: 9101}]" > far.yaml
  raftctl -c far connect far.yaml -t 60
  until far_does "exit 0" put first 1; do poll_pause; done
}

@test "connect: without self the cluster cannot change, and an error has no value for it" {
  connect_script
  echo z > new && mv new cluster
  until far_says status 'finds another value than the majority'; do poll_pause; done
  echo 'echo a; false' > new && mv new probe
  until far_says status 'shows no value for cluster'; do poll_pause; done
  raftctl -c far down
}

@test "connect: reads the cluster before each request" {
  connect_script
  mkfifo release && touch hold # The repeated probe hangs, so it does not see the change.
  while [[ -e hold ]]; do poll_pause; done
  : > cluster
  run ! raftctl -c far put second 1 -t 1
  [[ ! -L second ]]
  raftctl -c far down
}

@test "connect: does not acknowledge a write if the server has changed meanwhile" {
  connect_script
  echo ': > cluster' > on_put
  far_does "shows no value for cluster after the request.*exit 7" put second 1 -t 60
  raftctl -c far down
}

@test "connect: confirms the cluster before it shows a change that another probe has read" {
  connect_script
  # The next answer for the role is the first one of another server.
  rm role && mkfifo role
  { : > cluster && echo follower > new && mv new role && echo follower; } > role
  until far_says status 'shows no value for cluster' && ! far_says status LEADER; do poll_pause; done
  run -0 raftctl -c far events
  refute_output --partial follower
  raftctl -c far down
}

@test "connect: compares no terms across a restore, and shows no outage at its own start" {
  serve_states
  run -0 raftctl -c far timeline --json
  refute_output --partial '"down"'
  write_state n1 a follower 2
  raftctl -c far wait event 'its term went back' --after 0 -t 60
  write_state n2 b leader 3
  raftctl -c far wait event 'n2 role .*leader in term 3' --after 0 -t 60
  run raftctl -c far check
  refute_output --partial "both lead"
  raftctl -c far report far.html
  grep -Eq '"anew_ms": ?\[[0-9]' far.html
  grep -Eq '"watched": ?true, ?"shortest_gap_ms": ?500' far.html
  rm n1/status n2/status
  until_true far_says status '0/2 up'
  far_says config '(HTTP 404)'
  write_state n1 a leader 4
  raftctl -c far wait event 'no majority answered' --after 0 -t 60
  write_state n2 b leader 5
  until_true far_says events 'leader in term 5'
  write_state n1 a leader 5
  until_true far_says check 'both lead term 5'
  run -0 raftctl -c far down --wipe --yes
  assert_output --partial "the servers keep their data"
}

@test "connect: without a leader the quorum is unknown, and a report keeps changes apart" {
  serve_states
  raftctl -c far wait quorum -t 60
  write_state n2 b candidate 4
  raftctl -c far wait state n2=candidate --hold 1.1s -t 60
  write_state n1 a candidate 4
  raftctl -c far wait state n1=candidate -t 60
  run -11 raftctl -c far assert quorum # Both answer, but either may have no vote.
  far_says status '2/2 up, quorum -'
  raftctl -c far report far.html
  grep -q 'n2 is a candidate.*n1 is a candidate' <(tr -d '\n' < far.html)
  raftctl -c far down
}

@test "connect: a server that is made anew and leads the leader's term makes the leader unknown" {
  serve_states
  write_state n2 b follower 1
  raftctl -c far wait event 'term went back' --after 0 -t 60
  write_state n2 z leader 3
  until_true far_does "^far: unknown, leader -, term 3.*several nodes say that they lead" status
  run -11 raftctl -c far check
  assert_line --regexp '^election_safety +not checked .* may have been restored'
  raftctl -c far down
}

@test "connect: two leaders of a term are a mistake only if they lead at one moment" {
  serve_states
  write_state n1 a follower 3 # A restore that lowers nothing.
  raftctl -c far wait state n1=follower -t 60
  write_state n2 b leader 3
  raftctl -c far wait event 'n2 role .*leader in term 3' --after 0 -t 60
  run -11 raftctl -c far check
  assert_line --regexp '^election_safety +not checked .* may have been restored'
  write_state n1 a leader 3
  until_true far_says check 'both lead term 3'
  run -10 raftctl -c far check
  raftctl -c far down
}

@test "connect: counts no server twice" {
  serve_states
  write_state n2 a leader 3
  until_true far_says status 'the same self as'
  run -1 raftctl -c far assert up all
  run raftctl -c far check
  refute_output --partial "both lead"
  write_state n2 b follower 3
  raftctl -c far wait up all -t 60
  raftctl -c far down
  printf '%s\n' "probe: $STATUS" "nodes: [{host: 127.0.0.1, port: 9100}, {host: 127.0.0.1, port: 9100}]" > far.yaml
  run -2 raftctl config far.yaml
  assert_output --partial "n2 has the host and port of n1"
}

@test "connect: a member that is restored alone does not make the leader stale in the timeline" {
  serve_states
  write_state n2 b leader 2
  raftctl -c far wait event 'n2 role .*leader in term 2' --after 0 -t 60
  run -0 raftctl -c far timeline
  assert_line --regexp '^n1 [^S]*L[^S]*$'
  raftctl -c far down
}

@test "connect: without terms, the timeline shows the leader that a majority names" {
  printf '%s\n' "probe: [{command: 'cat $PWD/n{id}', leader: '(n.)'}, {command: 'echo n{id}', self: '(n.)', cluster: n}]" \
    "nodes: [$(printf '{host: 127.0.0.1, port: %s},' 9101 9102) {host: 127.0.0.1, port: 9103}]" > far.yaml
  echo n1 | tee n1 n2 > n3
  raftctl -c far connect far.yaml -t 60
  raftctl -c far wait converged -t 60
  echo n3 > new && mv new n3
  raftctl -c far wait event 'n3 leader +leads' --after 0 -t 60
  run -0 raftctl -c far timeline
  assert_line --regexp '^n1 [^S]*L[^S]*$'
  raftctl -c far down
}
