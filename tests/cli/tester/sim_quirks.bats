#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# Stories and searches on a server with the habits and bugs of production libraries.
# bats file_tags=tester
load ../cli.bash

setup() {
  cluster_home
  cd "$BATS_TEST_TMPDIR" || return 1
  raftctl sim --story /dev/null -- cat 2> why || true
  ! grep -q "this machine cannot" why || skip "$(cat why)"
}
teardown() { cluster_down; }

# recipe [QUIRK..] writes kv.yaml.
recipe() {
  cat > kv.yaml << END
run: /usr/bin/python3 $CHECKOUT/tests/programs/servers/virtual/quirky_raft.py {host}:{port} {port2} {peers} $*
put: {tcp: '{port2}', send: "put {key} {value}\n", until: '\n', ok: '^value', refused: '^refused'}
get: {tcp: '{port2}', send: "get {key}\n", until: '\n', value: '^value (.*)', missing: '^missing', refused: '^refused'}
reads: linearizable
END
}

# story NODES_AND_OPTIONS [STEP..]
story() { printf '%s\n' "nodes $1 T=300ms beat=50ms" 'start all' "${@:2}" > s.story; }

play() { run "-$1" raftctl sim --story s.story -f kv.yaml; }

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
  assert_line --regexp '^UNSAFE.* key 4'
  assert_line --partial 'until answer'
}
