#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# What sim demands of a program at the end of a run, and whether its verdicts lead to the wrong line.
# bats file_tags=simulator,needs:go
load ../cli.bash
load ../lean.bash

setup_file() { use_lean_python; }
setup() {
  use_one_core
  cluster_home
  cd "$BATS_TEST_TMPDIR" || return 1
  root=$CHECKOUT
  python=/usr/bin/python3
  export GOCACHE=${RAFTCTL_BIN%/bin/*}/go GOPROXY=off GOENV=off GOFLAGS='' XDG_CONFIG_HOME=$PWD/config
  require_virtual_time
}
teardown() { cluster_down; }

# plant NAME: sets node to the arguments for a mistake of the catalogue.
plant() { mapfile -t node < <("$python" -B "$root/tests/programs/own/catalogue.py" "$1" .); }

# edit SCRIPT: sets node to the arguments for raft.py with this edit of sed.
edit() {
  sed "$1" "$root/clusters/own/raft.py" > my.py
  node=(-- "$python" -S my.py)
}

# play CODE NODES STEP..
play() {
  printf '%s\n' "nodes $2 T=300ms beat=100ms" 'start all' "${@:3}" > s.story
  run "-$1" raftctl sim -q --story s.story "${node[@]}"
}

@test "sim: each mistake of the catalogue fits its node" {
  PYTHONPATH=$root/tests/programs/own run -0 "$python" -B -c \
    'import catalogue as c; print(len([c.plant(name, c.Path()) for name in c.CATALOGUE]))'
  assert_output 30
}

@test "sim: each node of a lab must apply, and a folder beside the solution is named" {
  plant followers_never_apply
  rm lab/raft/raft.go
  mv lab/solution/raft.go lab/raft
  printf '%s\n' 'nodes 3 T=300ms beat=100ms' 'start all' 'elect n1' 'verify all' > s.story
  run -12 raftctl sim --story s.story "${node[@]}"
  assert_line --regexp 'using only the Raft implementation in .*/lab/raft; the code in lab/solution is not run$'
  assert_line --regexp '^NOT LIVE: n2 does not catch up: .* applied up to entry 0,'
  assert_line --partial 'causes:  a follower does not take its commit index'
  echo 'func (' >> lab/raft/raft.go
  run -1 raftctl sim --json --lab lab
  assert_output --regexp '"verdict": ?"failed"'
}

@test "sim: a node must acknowledge all entries, but its leader may repair only at writes" {
  local steps=('elect n1' 'isolate n3' 'ask n1 write count=20' 'run for 100ms' 'verify all')
  edit 's/elif "go_on_at" in body:/elif False:/'
  play 12 3 "${steps[@]}"
  assert_line --regexp '^NOT LIVE: n3 does not catch up: .* has not acknowledged entry 2[0-9], '
  refute_line --regexp 'causes: .*does not retry'
  assert_line --regexp '^  message: \{"src": "n3", "dest": "n1".*"success": false'
  refute_output --partial 'stack:'
  edit 's/first + BATCH_ENTRIES/first + (self.last_applied < len(self.log) - 1) * (1 if peer == "n3" else 99)/'
  play 0 3 "${steps[@]}"
}

@test "sim: a deposed leader is not blamed for failed elections if it is down" {
  edit 's/self.set_term(body\["term"\], None)/self.set_term(body["term"], self.voted_for)/'
  play 12 3 'elect n1' 'kill n1' verify
  assert_line --partial 'causes:  votes are refused wrongly'
  refute_line --regexp 'causes: .*deposed leader'
}

@test "sim: a silent UDP server is not blamed for its connections" {
  sed 's/^            self.campaign()/            self.become("follower") if self.term else self.campaign()/' \
    "$root/clusters/own/socket_raft.py" > my.py
  node=(-- "$python" -S my.py '{host}:{port}' '{peers}')
  play 12 3 'elect n1' 'restart all' verify
  assert_line --partial 'causes:  the thread or timer for elections'
  refute_line --regexp 'causes: .*a connection'
}

@test "sim: the flood of a socket server is shown in its messages" {
  local again='self.send(peer, "append_entries", prev_log_index=4711, prev_log_term=1, entries=[], leader_commit=0)'
  sed "s/^        index = self.match.*/        if not message['success']: return $again\n&/" \
    "$root/clusters/own/socket_raft.py" > my.py
  node=(-- "$python" -S my.py '{host}:{port}' '{peers}')
  play 12 '3 flood=300' 'elect n1 voters=n2' 'run for 300ms' 'elect n2 voters=n1' heal 'run for 3s'
  assert_line --regexp '^  message: n2 to n3: .*4711'
  assert_line --regexp '^  message: n3 to n2: .*success.*false'
  refute_line --regexp 'causes: .*were accepted'
}

@test "sim: a stuck follower that the leader needs for a majority has causes" {
  local steps=('elect n1 voters=n2' 'ask n1 write' 'run for 20ms' 'kill n2')
  edit 's/elif "go_on_at" in body:/elif False:/'
  play 12 3 "${steps[@]}" 'verify all'
  assert_line --regexp '^NOT LIVE: .* with a minority down'
  assert_line '  causes:  after a refusal the leader does not lower nextIndex far enough'
  assert_line --regexp '^  message: \{"src": "n3", "dest": "n1".*"success": false'

  # No follower has accepted anything from this leader.
  play 12 3 'elect n2 voters=n1' 'ask n2 write' 'run for 20ms' 'kill n2' 'verify all'
  assert_line '  causes:  after a refusal the leader does not lower nextIndex far enough'
  assert_line --regexp '^  message: \{"src": "n3", "dest": "n1".*"success": false'

  # The follower has all entries, so the replication is not blamed.
  edit 's/^    def commit_entries(.*/&\n        return/'
  play 12 3 "${steps[@]}" 'verify all'
  refute_output --partial nextIndex
}

@test "sim: the results of a lab's Start and GetState are checked" {
  plant start_returns_length
  sed -i 's/return r.Term, r.role == "leader"/return r.Term, r.role == "candidate"/' lab/solution/raft.go
  printf '%s\n' 'package raft' 'import ("io"; "log")' 'func init() { log.SetOutput(io.Discard) }' > lab/solution/quiet.go
  play 13 3 'elect n1' 'ask n1 write count=10' verify
  assert_line --regexp '^CRASHED: .*Start\(\) returned index [0-9], but applyCh .* index 1[0-9]'
  play 12 '3 snapshot=1000' 'elect n1' 'verify all'
  assert_line --partial 'GetState() does not show one term and one leader: n1 (1, false)'
  play 10 3 'cut *>*' 'run for 5s'
  assert_line --regexp '^UNSAFE: GetState\(\) says that n. and n. both lead'
}

@test "sim: a lab's Snapshot may have a result, its processors do not spin, and a skipped step is named" {
  cp -r "$root/tests/programs/own/lab" lab
  sed -e 's/^func (r \*Raft) Snapshot(.*/func (r *Raft) Snapshot(i int64, d []byte) bool { r.cut(int(i), d); return true }\nfunc (r *Raft) cut(index int, data []byte) {/' \
    -e 's/) GetState()/) State()/' -e 's|r.due = time.Time{} // The next.*|r.heartbeat()|' \
    -e 's/^\t"sync"/\t"runtime"\n&/' -e 's/^func Make(.*/&\n\truntime.GOMAXPROCS(8)/' lab/solution/raft.go > lab/raft/raft.go
  # shellcheck disable=SC2016
  printf '%s\n' 'nodes 3 T=300ms beat=100ms snapshot=5' 'start all' 'elect n2 voters=n3' heal \
    'for $i in 1..6' 'ask n2 write key=3 count=130' 'run for 300ms' end > s.story
  run -0 raftctl sim --json --story s.story --lab lab
  assert_output --regexp '"snapshots_taken": ?[1-9]'
  assert_line --partial 'GetState is not checked: Raft has no method GetState() (int, bool)'
}

@test "sim: a node that hangs shows its stacks" {
  plant apply_under_lock
  play 12 3 'elect n1' 'ask n1 write count=12' verify
  assert_line --partial 'causes:  a deadlock'
  assert_line --regexp '^  stack:   n. \[chan send\] applier raft.go:[0-9]+'
  assert_line --regexp '^  stack: .* < Snapshot raft.go:[0-9]+$'
  edit 's/^    def become_candidate(.*/&\n        __import__("threading").Event().wait()/'
  play 12 3 verify
  assert_line --regexp '^  stack:   n. become_candidate my.py:[0-9]+ < on_timer '
}

@test "sim: a leader that hangs shows its stacks, although a follower fell silent first" {
  sed -e 's/^    def on_append_entries(.*/&\n        __import__("threading").Event().wait()/' \
    -e 's/^    def replicate(.*/&\n        self.beats = getattr(self, "beats", 0) + 1\n        __import__("threading").Event().wait(None if self.beats > 5 else 0)/' \
    "$root/clusters/own/socket_raft.py" > my.py
  node=(-- "$python" -S my.py '{host}:{port}' '{peers}')
  play 12 3 'elect n1' 'run for 10s' verify
  assert_line --regexp '^  stack:   n1 replicate my.py'
  assert_line --regexp '^  stack:   n[23] on_append_entries my.py'
}

@test "sim: the proof has the snapshot that has cut a log" {
  plant snapshot_drops_suffix
  play 10 3 'elect n1' 'cut n3>n1' 'ask n1 write count=14' 'run for 250ms' 'elect n3'
  assert_line --regexp '^UNSAFE: n3 lost entry 14.* a snapshot up to entry 9$'
  assert_line --regexp '^  causes:  install_snapshot deletes'
  assert_line --regexp '^  message: .*"install_snapshot"'
}

@test "sim: the proof has the answer of an older term, and its messages are JSON" {
  plant old_ack_counted
  sed -i 's/"success": True/&, "note": chr(34)/' old_ack_counted.py
  play 10 5 'elect n1' 'run for 10ms' 'partition n1,n2' 'hold n2>n1' 'ask n1 write count=3' 'run for 10ms' \
    'elect n3 voters=n4,n5' heal 'run for 250ms' 'elect n1' 'partition n1-n3' 'cut n1>n2' \
    'ask n1 write' 'release n2>n1' 'run for 200ms'
  assert_line --regexp '^  causes:  a response from an older term is counted;[^;]*;[^;]*$'
  assert_line --regexp '^  message: \{"src": "n2".*"term": 1, .*"note"'
  sed -n 's/^  message: //p' <<< "$output" | "$python" -I -m json.tool --json-lines
}

@test "sim: a search has five nodes too, unless the program does not work with five" {
  plant small_majority
  run -10 raftctl sim --seed 1 --for 600 "${node[@]}"
  assert_line --regexp '^    nodes 5 '
  edit 's/^    def __init__(.*/&\n        assert len(init["node_ids"]) == 3/'
  run -0 raftctl sim --seed 1 "${node[@]}"
  assert_line --regexp 'searching with 3 nodes only, .*AssertionError'
  assert_line --regexp '^Not checked: five nodes; four nodes; .{,45}disk errors; .{,55}$'
}
