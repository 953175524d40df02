#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# Each place of the search shows its mistake of the catalogue. test_hunt.c checks that a short search has these places.
# bats file_tags=simulator
load ../cli.bash
load ../lean.bash
load ../docs.bash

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

plant() { mapfile -t node < <("$python" -B "$root/tests/programs/own/catalogue.py" "$1" .); }

# play CODE NODES STEP..
play() {
  printf '%s\n' "nodes $2 T=500ms beat=100ms" 'start all' 'elect n1' heal 'run for 210ms' "${@:3}" > s.story
  run "-$1" raftctl sim -q --story s.story "${node[@]}"
}

@test "sim: a flood is not live and shows its loop, but a slow search for the end of a log is none" {
  local steps=('isolate n1' 'ask n1 write count=150' 'elect n2 voters=n3' 'ask n2 write count=150' 'run for 100ms'
    'elect n3 voters=n2' 'verify all')
  plant refusals_flood
  play 12 '3 flood=1000' "${steps[@]}"
  assert_line --regexp '^NOT LIVE: the nodes flood each other: 1000 messages in [0-9]+ ms .*; n1 got '
  expect_block raftctl-own-nodes.7 Verdicts 1
  assert_equal "$(grep -c '^  message: {"src": "n3", "dest": "n1".*"prev_log_index": 151' <<< "$output")" 3
  assert_equal "$(grep -c '^  message: {"src": "n1".*"go_on_at": 152' <<< "$output")" 3
  sed -i 's/body\["prev_log_index"\] + 1}/body["prev_log_index"]}/' refusals_flood.py
  play 0 '3 flood=200' "${steps[@]}"
}

@test "sim: a loop with one message at a time is a flood" {
  plant refusals_flood
  # Only the first refusal begins a loop.
  sed -i '/body\["go_on_at"\])$/{n; s/.*/            if getattr(self, "chain", 0) in (0, body["in_reply_to"]):\n                self.chain = self.next_id\n    &/}' refusals_flood.py
  play 12 '3 flood=2000' 'isolate n1' 'ask n1 write count=3' 'elect n2 voters=n3' 'run for 100ms' 'elect n3 voters=n2' 'verify all'
  assert_line --regexp '^NOT LIVE: the nodes flood each other: n1 has refused 1000 appends in a row in [12].[0-9] s, and n3 '
}

@test "sim: the replay of a flood leaves out repeated lines, unless --trace is given" {
  plant refusals_flood
  play 12 '3 flood=1000' 'isolate n1' 'ask n1 write count=3' 'elect n2 voters=n3' 'run for 100ms' 'elect n3 voters=n2' 'verify all'
  run -12 raftctl sim --story s.story "${node[@]}"
  assert [ "${#lines[@]}" -lt 300 ]
  assert_line --regexp '^\[.*\] n1 append refused to n3 .* \(20 times in this step; --trace shows the rest\)$'
  raftctl sim --story s.story --trace "${node[@]}" > trace || assert_equal $? 12
  assert [ "$(grep -c 'n1 append refused to n3' trace)" -gt 400 ]
}

@test "sim: many messages are no flood while entries are committed" {
  sed 's/^BATCH_ENTRIES = .*/BATCH_ENTRIES = 1/; /self.next_index\[peer\] += len(entries)/d' "$root/clusters/own/raft.py" > my.py
  node=(-- "$python" -S my.py)
  play 0 '3 flood=700' 'ask n1 write count=45' 'run for 150ms'
}

@test "sim: a search sends a cas to a deposed leader" {
  plant cas_refused_locally
  run -10 raftctl sim --nodes 3 --seed 12 "${node[@]}"
  assert_line --regexp '^  causes: +a node evaluates a cas against its own store'
}

@test "sim: a search shows the last messages of a node that stays behind" {
  # Rare heartbeats make the long wait for n3 cheap.
  sed -e 's/if prev >= len(self.log):/if prev >= len(self.log) or self.id == "n3":/' \
    -e 's/self.heartbeat = .*/self.heartbeat = 0.45/' "$root/clusters/own/raft.py" > my.py
  run -12 raftctl sim --seed 1 -- "$python" -S my.py
  assert_line --regexp '^NOT LIVE.*: n3 does not catch up'
  assert_line --regexp '^  message: \{"src": "n3", .*"go_on_at"'
}

@test "sim: a node that crashed in a save is needed, and crashes again" {
  plant log_saved_in_place
  play 10 3 'partition n1,n2' 'ask n1 write count=3' 'run for 110ms' 'kill n2 --before write' 'ask n1 write' \
    'run for 110ms' 'start n2' 'elect n2 voters=n3'
  assert_line --regexp '^UNSAFE: n2 forgot entry 4'
  plant half_record_kept
  play 10 3 'kill n2 --before write --skip 1' 'ask n1 write' 'run for 110ms' 'start n2' 'ask n1 write count=3' \
    'verify all' 'restart n2' 'elect n2'
  assert_line --regexp '^UNSAFE: n2 forgot entry'
}

@test "sim: a search cuts the power of a leader that has the only copy of a write" {
  plant leader_never_syncs
  run -10 raftctl sim --nodes 3 --seed 3 "${node[@]}"
  assert_line --regexp '^ +restart n. --power$'
  assert_line --regexp '^  lost: +n.: the power cut took [0-9]+ unsynced bytes'
}

@test "sim: a slow service lets a snapshot overtake a call of Snapshot" {
  plant snapshot_overtakes
  play 13 '3 snapshot=3 stagger=10 service=slow tries=200' 'elect n3' heal 'run for 210ms' 'hold n3>n1 append' \
    'link n3>n1 delay=20ms' 'ask n3 write count=6' 'run for 210ms' 'ask n3 write count=23' 'until snapshot' \
    'release *>*' 'run for 110ms'
  assert_line --regexp '^CRASHED: n1: .*index out of range'
}

@test "sim: a search has four nodes" {
  plant half_is_majority
  run -10 raftctl sim --seed 4 "${node[@]}"
  assert_line --regexp '^UNSAFE .* with 2 of 4 votes'
}

@test "sim: cas shows a command that is applied twice; a program without cas is searched without it" {
  plant applied_again_for_answer
  play 10 3 'ask n1 write' 'run for 10ms' 'ask n1 cas' 'run for 10ms'
  assert_line --regexp '^UNSAFE: .* the cas of key 1 from 1 to 2 .* answered another value'
  sed -i '/"cas": self.on_client_request/d' applied_again_for_answer.py
  run -0 raftctl sim -v --nodes 3 --seed 12 "${node[@]}"
  assert_line 'Not checked: cas (the program does not answer it with cas_ok or error 22).'
  assert_line 'Not checked: torn writes (--faults all,torn tries them).'
}

@test "sim: a program that ends at a matching cas is searched with cas" {
  plant applied_again_for_answer
  sed -i 's/command\["to"\]/command["too"]/' applied_again_for_answer.py
  run -13 raftctl sim --nodes 3 --seed 12 "${node[@]}"
  assert_line --regexp "^CRASHED .*KeyError: 'too'"
}

@test "sim: a program that ends at every cas is told so" {
  sed 's/command\["from"\]/command["form"]/' "$root/clusters/own/raft.py" > my.py
  run -0 raftctl sim --nodes 3 --seed 12 -- "$python" -S my.py
  assert_line --regexp "searching without cas requests, because .*KeyError: 'form'"
  assert_line --regexp '^Not checked: .*cas \(a node crashes at it\)'
}

@test "sim: old replies reach a leader that is asked to read" {
  plant old_replies
  play 10 3 'ask n1 write' 'run for 110ms' 'hold *>n1' 'run for 110ms' 'elect n2 voters=n3' 'ask n2 write' \
    'run for 110ms' 'ask n1 read' 'run for 1ms' 'partition one-way n1:all' 'release *>*' 'run for 10ms'
  assert_line --regexp '^UNSAFE: no order .* n1 got the read of key 1 .* answered 1 '
}

@test "sim: a save is blamed only if the finding shows lost data" {
  # It fails at its first append after a crash in a save, although the save is correct.
  sed -e 's/^            self.file.flush()/&; open("saving", "w").close()/' \
    -e 's/^            self.unsaved.clear()/&; os.remove("saving")/' \
    -e 's/^        self.next_id = 1/&; self.was_saving = os.path.exists("saving")/' \
    -e 's/^    def on_append_entries(.*/&\n        assert not self.was_saving or self.commit_index == 0/' \
    "$root/clusters/own/raft.py" > my.py
  run -13 raftctl sim --nodes 3 --seed 7 --for 600 --faults crash -- "$python" -S my.py
  assert_line --regexp '^ +(restart|kill) .* --before '
  refute_line --regexp 'hint: .*(save|fsync)'
}
