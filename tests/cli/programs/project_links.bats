#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# --link: the files of the user's project in each node's directory, and the hints that suggest it.
# bats file_tags=programs
# shellcheck disable=SC1083 # The braces are placeholders.
load ../cli.bash
load ../lean.bash

setup_file() { use_lean_python; }
setup() {
  cluster_home
  cd "$BATS_TEST_TMPDIR" || return 1
  require_virtual_time
  mkdir project
  cd project || return 1
  cp "$CHECKOUT/clusters/own/socket_raft.py" my.py
}
teardown() { cluster_down; }

# server LINE..: node.py runs these lines, and then a correct Raft.
server() {
  printf '%s\n' 'import os, sys, my' "$@" 'my.main()' > node.py
  node=(-- /usr/bin/python3 -B node.py {host}:{port} {peers})
}

# search CODE ARGUMENT..
search() { run "-$1" raftctl sim --nodes 3 --seeds 1..1 --for 600 "${@:2}"; }

# follow_hint NAMES: the hint links exactly these, and its command works.
follow_hint() {
  local command
  command=$(grep '^    raftctl ' <<< "$output")
  assert_regex "$command" " --link $1( |$)"
  refute_output --partial ' --folder'
  run -0 eval "$command"
}

@test "link: sim suggests a file that the nodes miss silently, and the saved recipe keeps it" {
  touch config.ini state.json unused.txt
  server 'if not os.path.exists("config.ini"): del sys.argv[2:]'
  search 11 "${node[@]}"
  assert_output --partial 'merely read'
  [[ ! -e node-recipe.yaml ]]

  follow_hint config.ini
  cd ..
  run -0 raftctl sim -f project/node-recipe.yaml --seeds 1..1 --for 600
}

@test "link: the hint has the files of all nodes, but nothing that a node writes" {
  mkdir data
  touch data/node{1,2,3}.json data/log node1.json.bak
  server 'os.path.exists("data/log"); os.makedirs("data", exist_ok=True); open("data/log", "a")' \
    'open("data/node%s.json" % sys.argv.pop())'
  search 1 "${node[@]}" {id}
  follow_hint data/node1.json,data/node2.json,data/node3.json
}

@test "link: sim and up suggest a Python package" {
  mkdir myraft
  mv my.py myraft/node.py
  touch myraft/__init__.py
  local package=(-- /usr/bin/python3 -m myraft.node {host}:{port} {peers})
  search 1 "${package[@]}"
  follow_hint myraft

  run -1 raftctl up 1 -d "${package[@]}"
  follow_hint myraft
  refute_output --partial 'changed while'
}

@test "link: up suggests a directory of the command line if no leader appears, unless nodes create it" {
  mkdir conf data
  server 'os.makedirs(sys.argv.pop(), exist_ok=True)' 'if not os.path.isdir(sys.argv.pop()[7:]): my.TIMEOUT = 9999'
  run -0 raftctl up 2 -d --timing fast "${node[@]}" --conf=conf data
  require_pidfd_getfd
  follow_hint conf
  wait_for leader
}

@test "link: a recipe elsewhere gets its field, and the project itself its full path" {
  mkdir conf
  server 'os.stat(sys.argv.pop() + "/conf")'
  search 1 "${node[@]}" .
  assert_line --regexp "^    raftctl sim .* $PWD$"

  server 'os.stat("conf")'
  echo 'run: /usr/bin/python3 node.py {host}:{port} {peers}' > recipe.yaml
  cd ..
  search 1 -f project/recipe.yaml
  grep '^    link: ' <<< "$output" | sed 's/^ *//' >> project/recipe.yaml
  search 0 -f project/recipe.yaml
}

@test "link: sim refuses a write through a link, and up warns of it" {
  mkdir data
  echo mine > data/state
  server 'open("data/state", "w").write("theirs, and longer")'
  search 11 --link data "${node[@]}"
  assert_output --partial 'only for reading'
  refute_output --partial 'real time'
  assert_equal "$(cat data/state)" mine

  run -0 raftctl up 1 -d --link data "${node[@]}"
  assert_output --partial 'data changed while'
}

@test "link: sim refuses a start script that writes through a link" {
  mkdir data
  echo '/bin/true; /bin/touch data/new; exec /usr/bin/python3 "$@"' > start.sh
  search 11 --link data -- /bin/sh start.sh my.py {host}:{port} {peers}
  assert_output --partial 'changed data through its link'
}

@test "link: a wipe and a power cut leave the project alone, and the links come back" {
  mkdir conf
  echo mine > conf/a
  server 'assert open("conf/a").read() == "mine\n"'
  printf '%s\n' 'nodes 3' 'start all' verify 'restart all --power' verify 'kill n1' 'wipe n1' 'start n1' 'run for 2s' > s.story
  run raftctl sim --story s.story --link conf "${node[@]}"
  assert_output --partial 'no finding'

  raftctl up 1 -d --link ./conf/ "${node[@]}"
  raftctl down --wipe --yes
  assert_equal "$(cat conf/a)" mine
}

@test "link: a file that a node has stored stays, and other links need a new cluster" {
  echo mine > config
  server 'if os.path.islink("config"): open("new", "w").write("stored"); os.replace("new", "config")' \
    'assert open("config").read() == "stored"'
  run -0 raftctl up 1 -d --link config "${node[@]}"
  raftctl down
  run -0 raftctl up -d
  assert_output --partial 'n1 has its own config'
  assert_equal "$(cat config)" mine

  run -2 raftctl up 1 -d --link config,my.py "${node[@]}"
  assert_output --partial 'links to config, not config,my.py'
}

@test "link: a stdio node gets its links" {
  cp "$CHECKOUT/clusters/own/raft.py" mine.py
  run -0 raftctl sim --seed 1 --nodes 1 --link mine.py -- /usr/bin/python3 -B -m mine
  raftctl up 1 -d --link mine.py -- /usr/bin/python3 -B -m mine
}

@test "link: a name must be inside the project, and a program must see it" {
  local name
  for name in '' . .. ../project/my.py "$PWD/my.py" missing; do
    run -2 raftctl up 1 -d --link "$name" -- cat
    assert_output --partial 'cannot link'
  done

  run -2 raftctl up 1 -d --link my.py
  assert_output --partial 'require a program'
  run -2 raftctl sim --link my.py --folder . -- cat
  assert_output --partial 'omit --folder'

  printf '%s\n' 'program: cat' 'link: [my.py, missing]' > bad.yaml
  run -2 raftctl config bad.yaml
  assert_output --regexp 'bad.yaml:2: .*missing'
}
