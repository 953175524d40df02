#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# Writes and syncs of a program that fail in virtual time.
# bats file_tags=simulator
load ../cli.bash
load ../lean.bash

setup_file() { use_lean_python; }
setup() {
  use_one_core
  require_processor
  cluster_home
  cd "$CLUSTER_HOME" || return
  NODE=(/usr/bin/python3 -S "$CHECKOUT/tests/programs/own/journal.py")
}
teardown() { cluster_down; }

story() { printf '%s\n' "nodes $1 T=500ms" 'start all' 'verify' "${@:2}" > s.story; }

# play CODE LOG REACTION
play() { run "-$1" raftctl sim --story s.story -- "${NODE[@]}" "${@:2}"; }

# save CODE METHOD [early] plays the story on a server that does not sync what it reads at its start.
save() {
  local tcp="tcp: '{port}', until: '\\n'"
  cat > r.yaml << END
run: /usr/bin/python3 -BS $CHECKOUT/tests/programs/servers/saver.py {port} ${*:2}
probe: {$tcp, send: "status\n", role: '(leader)'}
put: {$tcp, send: "put {key} {value}\n", ok: '^ok'}
get: {$tcp, send: "get {key}\n", value: '^value (.*)', missing: '^missing'}
END
  run "-$1" raftctl sim --story s.story -f r.yaml
}

@test "sim: the data of a failed sync is lost in a power cut, unless a later sync saves it" {
  local write=('ask n1 write key=new' 'until answer')
  story 1 'disk n1 fail --next sync --skip 1' "${write[@]}" "${write[@]}" 'kill n1 --power' verify
  play 10 preallocated ignore_log
  assert_line --regexp '^UNSAFE.* to key 11 '
  assert_line --regexp '^  disk: +n1: syncing n1.jsonl fails with EIO$'
  assert_line --partial 'causes:  a node ignores a failed write or sync'
  assert_line --partial 'hint:    after a failed write or sync'

  story 1 'disk n1 fail --next sync' "${write[@]}" "${write[@]}" 'kill n1 --power' verify
  play 0 preallocated ignore_log
  assert_line --partial 'fails with EIO'
  refute_line --partial 'may not have tested'
}

@test "sim: a failed write writes nothing, whether it is synchronous or asynchronous" {
  story 1 'disk n1 fail --next write' 'ask n1 write key=new' 'run for 10ms' 'kill n1' verify
  for method in fdatasync O_DSYNC eventfd; do
    save 10 "$method" early
    assert_line --regexp '^  disk: +n1: writing to log fails with EIO$'
  done
}

@test "sim: a node may end or stop working after a disk error, also in its start, and verify restarts it" {
  story 3 'disk followers fail --next sync' 'ask leader write key=new' 'run for 5s' 'verify all' \
    'disk n2 fail --next sync' 'restart n2' 'run for 11s' 'verify all' 'expect up all'
  for reaction in exit exit_later terminate hang spin refuse; do
    play 0 append "$reaction"
    assert_equal "$(grep -c 'fails with EIO' <<< "$output")" 3
  done
  assert_line --partial 'is killed: the nodes flood each other'
}

@test "sim: a node that restarts after its disk error is not required to sync what it reads" {
  story 1 'disk n1 fail --next sync' 'ask n1 write key=new' 'run for 10ms' 'restart n1' 'kill n1 --power' verify
  save 0 fdatasync
  assert_line --partial 'the power cut took nothing'
}

@test "sim: heal cancels a planned disk error, and a wrong step is refused" {
  story 1 'disk n1 fail --next write' heal 'ask n1 write' 'until answer' 'expect up n1'
  play 0 append exit
  assert_line --partial 'disk fail --next took effect 0 of 1 time'
  for step in 'fail --next open' 'fail --skip 1' 'hold --next sync' 'fail --next sync --for 1s' 'fail'; do
    story 1 "disk n1 $step"
    play 1 append exit
    assert_output --partial 'fail --next sync'
  done
}

@test "sim: a story names each step that has waited for a call which never came" {
  story 1 'kill n1 --before mkdir' 'kill n1 --before sync' 'ask n1 write' 'until answer' 'readers all' 'run for 1s'
  play 11 append exit
  assert_line --partial -- 's.story:4: --before had no effect'
  refute_line --partial 's.story:5:'
  assert_line --partial 'readers sent no read'

  story 1 'readers all' 'ask n1 write' 'until answer' 'kill n1 --before sync' 'ask n1 write' 'run for 1s'
  play 0 append exit
  refute_line --partial 'may not have tested'
}

@test "sim: the page of a story shows the call that has failed" {
  story 1 'disk n1 fail --next sync' 'ask n1 write' 'run for 1s'
  raftctl sim --story s.story --report page.html -- "${NODE[@]}" append exit
  grep -q 'syncing n1.jsonl fails with EIO' page.html
}

@test "a search with io finds a node that ignores a failed sync of its vote, or of its log" {
  for reaction in ignore_vote ignore_log; do
    run -10 raftctl sim --json --nodes 3 --seed 1 --for 600 --shrink 0 --faults all,io -- "${NODE[@]}" append "$reaction"
    assert_output --regexp '"failed_calls": ?"n.: syncing n..jsonl fails with EIO'
  done
}

@test "a pass counts its disk errors, or says that it had none" {
  run -0 raftctl sim -v --nodes 3 --seeds 1..2 -- "${NODE[@]}" append exit
  assert_line --regexp '^Not checked: disk errors .*all,io'
  run -0 raftctl sim -v --nodes 3 --seeds 1..4 --faults io -- "${NODE[@]}" append exit
  assert_line --regexp '^No finding.* [0-9]+ disk errors'
  refute_line --regexp '^Not checked: (disk errors|the faults .*\b(io|crash)\b)'
}

@test "a search refuses io for nodes that have no files" {
  run -2 raftctl sim --for 1 --faults all,io
  assert_output --partial 'io requires a program'
  run -2 raftctl sim --lab . --faults io
  assert_output --partial Persister
  sed 's/self.file = open(.*/self.file = open("\/dev\/null", "r+b"); return/; s/os.fsync(self.file.fileno())$/pass/' \
    "$CHECKOUT/clusters/own/raft.py" > forgetful.py
  run -2 raftctl sim --seed 1 --faults io -- /usr/bin/python3 -S forgetful.py
  assert_output --partial 'io requires files'
}

@test "sim: a story is inconclusive if a planned fault of any kind has had no effect" {
  for step in 'disk n1 fail --next sync' 'disk n1 50ms --once' 'restart n1 --before rename'; do
    story 1 "$step" 'run for 1s'
    play 11 append exit
    assert_line --regexp 's.story:4: .* had no effect'
  done

  # verify cancels the crash, which leaves nothing for the later heal.
  story 1 'kill n1 --before mkdir' verify heal
  play 11 append exit
  run -11 raftctl sim --story s.story --json -- "${NODE[@]}" append exit
  assert_output --partial '"verdict":"inconclusive"'

  for step in 'drop n1>n2 snapshot' 'break add before-send type=snapshot then=drop'; do
    story 3 "$step" 'run for 1s'
    run -11 raftctl sim -q --story s.story
    assert_line --regexp 's.story:4: .* had no effect'
    run -11 raftctl sim --story s.story --svg s.svg

    sed -i 's/type=snapshot//; s/snapshot/any/' s.story
    run -0 raftctl sim --story s.story
  done
}
