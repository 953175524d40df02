#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# Solutions of MIT's Raft lab. tests/programs/own/lab is a stand-in for one.
# bats file_tags=programs,needs:go
load ../cli.bash

setup() {
  cluster_home
  cd -P "$RAFTCTL_HOME" || return
  root=$CHECKOUT
  lab="$PWD/my \"lab\"/src"
  mkdir "${lab%/src}"
  cp -r "$root/tests/programs/own/lab" "$lab"
  export GOCACHE=${RAFTCTL_BIN%/bin/*}/go GOPROXY=off GOENV=off GOFLAGS='' XDG_CONFIG_HOME=$PWD/config
}
teardown() { cluster_down; }

build() { sh "$root/clusters/own/labrpc/build.sh" "$@"; }
list_lab() { find "$lab" -printf '%p %T@\n' | sort; }

@test "lab: calls, applyCh, snapshots and the persister work as in the lab's tester" {
  echo '// "apply out of order, expected index"' >> "$lab/raft/persister.go"
  build "$lab" node
  python3 "$root/tests/programs/own/lab/drive.py" ./node
}

@test "lab: CondInstallSnapshot is not called if the lab's tester does not call it" {
  echo '// "apply out of order, expected index"' >> "$lab/raft/persister.go"
  printf 'package raft\n\n// rf.CondInstallSnapshot(term, index, data)\n' > "$lab/raft/config.go"
  build "$lab" node
  run -1 python3 "$root/tests/programs/own/lab/drive.py" ./node
  assert_output --partial "AssertionError: CondInstallSnapshot refuses term 0"
}

@test "lab: up builds it, and up and restart build it again after an edit" {
  before=$(list_lab)
  raftctl up 1 -d --lab "${lab%/src}" --snapshot-every 2
  raftctl put colour green
  run -0 raftctl up -d --lab "$lab/raft"
  refute_output --partial built
  refute_output --partial restarting
  assert_equal "$(list_lab)" "$before"

  sed -i 's/"version 1"/version2/' "$lab/raft/raft.go"
  run -1 raftctl restart all
  assert_line --partial "$lab/raft/raft.go:33:14: undefined: version2"
  raftctl get colour # The old build still runs.
  sed -i 's/version2/"version 2"/' "$lab/raft/raft.go"
  run -0 raftctl up -d
  assert_line "restarting n1 with the new build; the data is kept"
  run -0 raftctl logs n1
  assert_output --partial "version 2"
  run -0 raftctl get colour
  assert_output green

  slay "$(supervisor_pid)"
  sed -i 's/"version 2"/"version 3"/' "$lab/raft/raft.go"
  run -0 raftctl up -d
  assert_line "restarting n1 with the new build; the data is kept"

  cp -r "$lab" other
  run -2 raftctl up -d --lab other
  assert_output --partial "has the lab in /"
  raftctl down --wipe --yes
  [[ ! -e $RAFTCTL_HOME/data/default ]]
}

@test "lab: the layouts without go.mod build and run" {
  rm "$lab/go.mod"
  build --check "$lab"
  sed -i 's,"lab/labrpc","../labrpc",; s/SnapshotValid/UseSnapshot/; s/$/\r/' "$lab"/*/*.go
  build "$lab" node
  raftctl up 1 -d --snapshot-every 1 -- ./node
  raftctl put a 1
  raftctl put a 2
  [[ ! -e data/default/n1/n1.state ]] # no snapshot without the lab's own fields in ApplyMsg
  sed -i 's,"../labrpc","labrpc",; s/CommandValid/Other/; s/CommandIndex/Index/' "$lab/raft/raft.go"
  build --check "$lab"
  mv "$lab" code
  build code node
  raftctl restart all
  raftctl put a 3
}

@test "lab: modules of other labs are not needed, and each folder may be a module" {
  printf 'module lab\ngo 1.15\nrequire example.invalid/other v1.0.0\n' > "$lab/go.mod"
  GOPROXY=off build --check "$lab"
  rm "$lab/go.mod"
  for name in raft labrpc; do printf 'module lab/%s\ngo 1.18\n' "$name" > "$lab/$name/go.mod"; done
  build "$lab" node
}

@test "lab: the tester of 2026 needs no module and no process" {
  mv "$lab/raft" "$lab/raft1"
  mkdir "$lab/tester1"
  printf 'module lab\ngo 1.18\nrequire example.invalid/porcupine v1.0.0\n' > "$lab/go.mod"
  printf '%s\n' 'package tester' 'import "example.invalid/porcupine"' 'var all []porcupine.Annotation' \
    'func show(file int) {' 'porcupine.Visualize(all, file)' '}' > "$lab/tester1/annotation.go"
  printf '%s\n' 'package tester' 'var rpcc *struct{ RPCMarshall func() bool }' \
    'func Annotate() bool { ok := rpcc.RPCMarshall(); return ok }' > "$lab/tester1/annotator.go"
  printf '%s\n' 'package raft' 'import "lab/tester1"' 'var _ = tester.Annotate()' > "$lab/raft1/note.go"
  build "$lab" node
  run -0 ./node < /dev/null
  sed -i /Visualize/d "$lab/tester1/annotation.go"
  build "$lab" node
}

@test "lab: a repository with several copies of the course names the one that runs" {
  mkdir -p repo/two/part/course
  cp -r "$lab" repo/two/part/course/src
  run -0 build --find repo
  assert_output "$PWD/repo/two/part/course/src/raft"

  mkdir repo/one
  cp -r "$lab" repo/one/src
  run -0 raftctl up 1 -d --lab repo
  assert_line --partial "only the Raft implementation in $PWD/repo/one/src/raft; to run a different one, pass its directory: repo/two/part/course/src"
  run -0 build --others repo/one
  assert_output ""
}

@test "lab: another signature of Make is named" {
  sed -i 's/^func Make(/&extra int, /' "$lab/raft/raft.go"
  run -1 raftctl up 1 -d --lab "$lab"
  assert_output --partial "raftctl calls Make(peers, me, persister, applyCh)"
}

@test "lab: errors say what is missing, and make no cluster" {
  mkdir empty
  run -2 raftctl up --lab empty
  assert_line "raftctl: up: no lab in empty: expected the directories src/labrpc and src/raft or src/raft1"
  cp -r "$lab" empty/a && cp -r "$lab" empty/b
  run -2 raftctl up --lab empty
  assert_output --partial "contains several labs; choose one of them: ./a ./b"
  run -2 raftctl up --lab "$lab" -- sh

  mkdir tools
  type -P dirname grep sed find sort cksum tr | xargs ln -s -t tools
  run -1 env PATH="$PWD/tools" "$RAFTCTL_BIN" up --lab "$lab"
  assert_output --partial "the lab requires Go, which is not in PATH"
  printf '#!/bin/sh\necho go version go1.17.13 linux/amd64\n' > tools/go && chmod +x tools/go
  run -1 env PATH="$PWD/tools" "$RAFTCTL_BIN" up --lab "$lab"
  assert_output --partial "raftctl needs Go 1.18, but this is Go 1.17; install a newer Go"
  [[ ! -e $RAFTCTL_HOME/data/default ]]
}

@test "lab: a Go before 1.22 is refused if it would change a loop" {
  [[ $(go version) == *" go1.1"* ]] || skip "this Go refuses a newer go.mod itself"
  sed -i 's/^go .*/go 1.22/' "$lab/go.mod"
  build --check "$lab"
  printf '%s\n' 'package raft' 'func ask(peers []int) {' '	for i := range peers {' 'go func() { println(i) }() } }' > "$lab/raft/ask.go"
  run -1 build --check "$lab"
  assert_output --partial "the loop variable i in $lab/raft/ask.go:3 needs Go 1.22, but this is Go 1.1"
}
