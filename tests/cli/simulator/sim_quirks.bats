#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# Stories and searches on a server with the habits and bugs of production libraries.
# bats file_tags=simulator
load ../cli.bash
load ../lean.bash

setup_file() { use_lean_python; }
setup() {
  use_one_core
  cluster_home
  cd "$BATS_TEST_TMPDIR" || return 1
  require_virtual_time
}
teardown() { cluster_down; }

# recipe [QUIRK..] writes kv.yaml.
recipe() {
  cat > kv.yaml << END
run: /usr/bin/python3 -S $CHECKOUT/tests/programs/servers/virtual/quirky_raft.py {host}:{port} {port2} {peers} $*
put: {tcp: '{port2}', send: "put {key} {value}\n", until: '\n', ok: '^value', refused: '^refused'}
get: {tcp: '{port2}', send: "get {key}\n", until: '\n', value: '^value (.*)', missing: '^missing', refused: '^refused'}
reads: linearizable
END
}

# add_step NAME REQUEST RULES adds a step to kv.yaml.
add_step() { printf '%s\n' "$1: {tcp: '{port2}', send: \"$2\\n\", until: '\\n', $3}" >> kv.yaml; }

# story NODES_AND_OPTIONS [STEP..]
story() { printf '%s\n' "nodes $1 T=300ms beat=50ms" 'start all' "${@:2}" > s.story; }

play() { run "-$1" raftctl sim --story s.story -f kv.yaml; }

@test "sim: a send on a closed socket fails as it does on Linux" {
  cat > closed.py << END
import errno, runpy, socket, sys
link = socket.socket()
link.close()
try:
    link.send(b"late")
except OSError as error:
    assert error.errno == errno.EBADF
runpy.run_path("$CHECKOUT/clusters/own/socket_raft.py", run_name="__main__")
END
  echo 'run: /usr/bin/python3 -S closed.py {host}:{port} {peers}' > kv.yaml
  story 3 'run until leader'
  play 0
}

@test "sim: elect wins where followers keep their leader" {
  recipe loyal
  for nodes in 3 5; do
    # shellcheck disable=SC2016 # The variable is the story's.
    story "$nodes" 'for $i in 1..3' verify 'run for 200ms' 'elect n$i voters=!leader?' 'expect state n$i=leader' end
    play 0
  done
}

@test "sim: a saved story moves the voters' clocks only with elect=voters" {
  recipe loyal
  local steps=('elect n1' 'run for 200ms' 'elect n2 voters=n3')
  story '3 tries=1' "${steps[@]}"
  play 0
  refute_line --partial 'n3 has a clock'

  story '3 tries=1 elect=voters' "${steps[@]}" 'expect state n2=leader'
  play 0
  assert_line --partial 'n3 has a clock'
}

@test "sim: the trace says that elect has failed" {
  recipe
  story 3 'elect n1' 'kill n3' 'elect n2 voters=n3'
  play 0
  assert_line --partial 'n2 has not won'
}

@test "sim: separate heartbeats do not hide an endless repair" {
  story '3 flood=2000' 'verify all' 'restart follower' 'run for 4s' 'verify all'
  recipe blank
  play 0
  recipe blank stuck
  play 12
  assert_line --regexp '^NOT LIVE: .* has refused [0-9]+ appends'
}

@test "sim: a deposed leader is read after a slow successor has answered" {
  recipe slow local
  run -10 raftctl sim --nodes 3 --seed 6 --faults partition,clock -f kv.yaml
  assert_line --regexp '^UNSAFE.*no order of the requests'
  assert_line --partial 'until answer'
}

@test "sim: a pass of a server says what took place, and what to do next" {
  recipe loyal
  run -0 raftctl sim --nodes 3 --seeds 1..1 -f kv.yaml
  assert_line --regexp '^Not tried: snapshots'
  assert_line --regexp '^Planned situations reached: [1-9]'
  refute_output --partial '(in 0 of'
  refute_output --partial log_matching
  assert_equal "$(tail -n 3 <<< "$output" | grep -c '^Next: ')" 3
  assert_line --regexp '^Next: Add a snapshot step'
}

@test "sim: a pass says that no snapshot was installed, and that no member was changed" {
  recipe
  add_step snapshot snapshot "ok: '^ok'"
  run -0 raftctl sim --nodes 3 --seeds 1..1 -f kv.yaml
  assert_line --regexp '^Tried: snapshots taken'
  assert_line --regexp '^Not tried: snapshots installed'
  assert_line --regexp '^Not checked: .*membership changes'
}

@test "sim: without decoded traffic, a situation is timed by the answers" {
  recipe secret
  add_step probe status 'role: .role, term: .term'
  run -0 raftctl sim -v --nodes 3 --seed 6 --faults partition,clock,reorder -f kv.yaml
  assert_line --regexp '^  reached: reads during a change of leader'
  assert_line --regexp '^Not checked: whether a snapshot was taken or installed'
  refute_line --regexp '^Not tried: snapshots'
}

@test "sim: a walk finds a leader that a failed transfer has blocked" {
  recipe blocked
  add_step transfer 'transfer {to.host}:{to.port}' "ok: '^ok'"
  run -12 raftctl sim --nodes 3 --seeds 28..80 --for 600 --shrink 0 --faults partition,crash,transfer -f kv.yaml
  assert_line --regexp '^NOT LIVE.* though n. leads'
}

@test "sim: a story whose shrinking ended early is shrunk further by the printed command" {
  recipe fragile
  run -13 raftctl sim --nodes 3 --seeds 1..8 --for 600 --shrink 0 --faults crash -f kv.yaml
  local command
  command=$(sed -n 's/^Shrink further: //p' <<< "$output")
  for _ in {1..20}; do sed -i '0,/^start all/s//&\nheal/' kv.story; done # Steps that only shrinking removes.
  assert [ "$(grep -cv '^#' kv.story)" -gt 20 ]

  run -13 eval "$command"
  refute_line --partial 'Shrink further'
  assert [ "$(grep -cv '^#' kv-2.story)" -le 6 ]
  run -13 raftctl sim --story kv-2.story -f kv.yaml
}

@test "sim: --keep-going reports each distinct finding once, with its story" {
  recipe fragile slow local
  run -10 --separate-stderr raftctl sim --nodes 3 --seeds 5..6 --keep-going --json -f kv.yaml
  local result=$output
  assert_equal "$(json '["verdict"]' <<< "$result")" unsafe
  assert_equal "$(json '["findings"].__len__()' <<< "$result")" 2

  local -A codes=([unsafe]=10 [crashed]=13)
  for i in 0 1; do
    run "-${codes[$(json "['findings'][$i]['verdict']" <<< "$result")]}" \
      raftctl sim -q --story "$(json "['findings'][$i]['story']" <<< "$result")" -f kv.yaml
  done

  run -2 raftctl sim --seed 1 --keep-going -f kv.yaml
}

@test "sim: the causes include a follower that deletes entries without a conflict" {
  recipe truncates blank
  story 3 'elect n1' 'ask n1 write count=5' 'run for 500ms' 'elect n2 voters=n3'
  play 10
  assert_line --regexp 'causes: .*follower has deleted entries'
}

@test "sim: the causes include a new leader that commits no entry of its own" {
  recipe idle
  story 3 'elect n1' 'ask n1 write' 'run for 200ms' 'elect n2' verify
  play 12
  assert_line --regexp 'causes: .*no entry in its term'
}

@test "sim: the causes include a deposed leader that does not restart its timer" {
  recipe sleepy
  story 3 'elect n1' 'run for 200ms' 'partition n1,n2' 'ask n1 write' 'run for 1s' 'kill n2' verify
  play 12
  assert_line --regexp 'causes: .*does not restart its election timer'
}

@test "sim: a reader meets a new leader that a probe shows too late" {
  recipe secret eager
  add_step probe status 'role: .role, term: .term'
  local before=('elect n1' 'ask n1 write' 'until answer' 'isolate n1') after=('elect n2 voters=n3' 'ask n2 read' verify)
  story 3 "${before[@]}" "${after[@]}"
  play 0

  story 3 "${before[@]}" 'readers all' "${after[@]}"
  play 10
  assert_line --partial 'n2 has written a file, and gets a read of key 1'
  assert_line --regexp 'causes: +a read does not go through the log'
}

@test "sim: a server that logs its reads is not told that it does not" {
  recipe hasty
  story 3 'elect n1' verify 'isolate n1' 'ask n1 write' 'until answer' 'elect n2 voters=n3' verify
  play 10
  assert_line --regexp 'causes: +a write is acknowledged before it is committed'
  refute_output --regexp 'does not go through the log|lease'

  # An isolated node has confirmed this write, so no entry was ever committed.
  story 3 'elect n1' verify 'isolate n1' 'ask n1 write key=new' 'until answer' 'elect n2 voters=n3' verify
  play 10
  assert_line --regexp 'causes: +a write is acknowledged before it is committed: no majority'
  refute_line --regexp 'causes: .*replaced'
}

@test "sim: a stale read is blamed on the kind of leader that has answered it" {
  recipe local
  story 3 'elect n1' verify 'run for 200ms' 'elect n2 voters=n3' 'ask n2 write' 'until answer' 'ask n1 read' 'run for 5ms'
  play 10
  assert_line --regexp 'causes: .*, so an old leader answers it'
  refute_line --regexp 'causes: .*(outdated log|later becomes the leader)'
}

@test "sim: a probe is blamed for a standstill only if no client could have shown a leader" {
  recipe secret sleepy
  add_step probe status 'role: .role, term: .term'
  story 3 'elect n1' 'run for 200ms' 'partition n1,n2' 'ask n1 write' 'run for 1s' 'kill n2' verify
  play 12
  refute_line --regexp 'causes: .*probe'

  sed -i '/^\(put\|get\|reads\):/d; s/role: .role/role: "(follower)"/' kv.yaml
  story 3 verify
  play 12
  assert_line --regexp 'causes: .*probe'
}

@test "sim: a transfer is blamed for a standstill only if one was requested" {
  recipe idle
  add_step transfer 'transfer {to.host}:{to.port}' "ok: '^ok'"
  story 3 'elect n1' 'ask n1 write' 'run for 200ms' 'elect n2' verify
  play 12
  refute_line --regexp 'causes: .*transfer'

  recipe blocked
  add_step transfer 'transfer {to.host}:{to.port}' "ok: '^ok'"
  story 3 'elect n2' verify 'elect n1' verify 'isolate n2' 'ask n1 write' 'transfer n1 n2' 'kill n2' verify
  play 12
  assert_line --regexp 'causes: .*transfer'
  refute_line --regexp 'causes: .*no entry in its term'
}
