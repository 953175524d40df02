#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# The short interface, raftctl_node.h: programs with the installed shared library, of this version and of others.
# bats file_tags=library,needs:cxx
load ../cli.bash
load ../installed.bash

setup() {
  cluster_home
  install_library
  root=$CHECKOUT
  LD_LIBRARY_PATH=$(pkg-config --variable=libdir raftctl-node)
  export LD_LIBRARY_PATH
  mkdir "$RAFTCTL_HOME/program"
  cd "$RAFTCTL_HOME/program" || return
  (umask 077 && head -c 32 /dev/urandom > key)
}
teardown() {
  if [[ -v nodes ]]; then
    kill "${nodes[@]}" 2> /dev/null || true
    wait "${nodes[@]}" || true # a leader hands over first
  fi
  cluster_down
}

# compile FOLDER/PROGRAM [OPTION..]: with what was installed and nothing of the checkout.
compile() {
  # shellcheck disable=SC2046 # words are what pkg-config prints
  "$compiler" -std=gnu11 -Wall -Wextra -Werror "$root/$1.c" -o "${1##*/}" "${@:2}" \
    $(pkg-config --cflags --libs raftctl-node) -pthread
}

# start_nodes PROGRAM: three of them, on ports that are free; clients use $port + 11 to 13.
start_nodes() {
  local id members
  for _ in {1..20}; do
    port=$((16000 - RANDOM % 6000))
    members="1=127.0.0.1:$((port + 1)) 2=127.0.0.1:$((port + 2)) 3=127.0.0.1:$((port + 3))"
    nodes=()
    for id in 1 2 3; do
      "./$1" "$id" "$RAFTCTL_HOME/n$id" $((port + 10 + id)) "$members" 2> "n$id.err" 3>&- &
      nodes+=($!)
    done
    ! say 1 get > first || ! say 2 get >> first || ! say 3 get >> first || return 0
    kill "${nodes[@]}" || true
    wait "${nodes[@]}" || true
  done
}

# say ID LINE..: sends lines to a program and prints its answers. Fails if it has ended.
say() {
  local line answer socket
  until { exec {socket}<> "/dev/tcp/127.0.0.1/$((port + 10 + $1))"; } 2> /dev/null; do
    kill -0 "${nodes[$1 - 1]}" 2> /dev/null || return 1
    poll_pause
  done
  for line in "${@:2}"; do
    printf '%s\n' "$line" >&"$socket"
    read -r answer <&"$socket" || return 1
    echo "$answer"
  done
  exec {socket}>&-
}

@test "embed: large.c brings its state over a restart in pieces" {
  compile clusters/embed/large -std=gnu23
  local count=0
  for _ in {1..20}; do # A port may be in use, and a snapshot may not be stored before the end.
    run ./large "$RAFTCTL_HOME/large" "1=127.0.0.1:$((16000 - RANDOM % 6000))"
    [[ $output != *"in use"* ]] || continue
    assert_output --regexp "^(restored, )?from $count to [0-9]+\$"
    ((${output##* } >= count + 20000)) # A command without an answer may have run too.
    count=${output##* }
    [[ $output != restored* ]] || break
  done
  assert_output --regexp '^restored, from [1-9]'
}

@test "embed: each node of a counter takes commands, and kill -9 of a leader loses and repeats none" {
  local count leader
  compile clusters/embed/counterd
  start_nodes counterd
  assert_equal "$(say 1 inc) $(say 2 inc) $(say 3 inc) $(say 2 get)" "ok 1 ok 2 ok 3 ok 3"
  read -r _ _ leader _ <<< "$(say 1 status)"
  kill -9 "${nodes[leader - 1]}"
  for count in 4 5 6; do
    assert_equal "$(say $((leader % 3 + 1)) inc)" "ok $count"
  done
}

@test "embed: a node without a key does not start, and a new cluster waits for all members" {
  run_dict 'Dict(cluster="one", id=1, members="1=127.0.0.1:9", directory="data")'
  assert_failure
  assert_output --regexp 'key_file.*/dev/urandom'
  assert [ ! -e data ]

  compile clusters/embed/counterd
  local id net=127.$((RANDOM % 200 + 20)).$((RANDOM % 250))
  for id in 1 2 3; do
    ./counterd $id "n$id" 0 "$(for i in {1..5}; do echo "$i=$net.$i:9100"; done)" 2> "n$id.err" 3>&- &
    nodes+=($!)
  done
  until grep -q 'Start n4 and n5$' n1.err; do kill -0 "${nodes[0]}"; poll_pause; done
}

# n2 joins the drill with the original's log, whose configurations have the original's addresses.
@test "embed: a recovered cluster sends nothing to the addresses of the original" {
  unshare -rn true 2> /dev/null || skip "this user may not make network namespaces"
  compile clusters/embed/counterd
  cat > drill << 'END'
ip link set lo up
start() { ./counterd "$1" "$2/n$1" $((7000 + $1)) "${@:3}" 2>> log & }
say() { echo "$2" | python3 -c '
import socket, sys
client = socket.create_connection(("127.0.0.1", 7000 + int(sys.argv[1]))).makefile("rw", buffering=1)
for line in sys.stdin:
    print(line, end="", file=client, flush=True)
    print(client.readline(), end="")' "$1" 2> /dev/null; }
until_ok() { until [[ $(say "$@") == ok* ]]; do jobs -r | grep -q . || exit; done; }
trap 'kill -9 $(jobs -p)' EXIT

start 1 real 1=127.0.0.1:9101
start 2 real '1=127.0.0.1:9101 2=127.0.0.1:9102' joins
until_ok 1 'add 2 127.0.0.1:9102'
until_ok 2 get
say 1 "$(yes inc | head -n 200)" > /dev/null
kill -9 $(jobs -p)
wait
"$1" --id 1 --data drilled/n1/log --recover real/n1 || exit

python3 -uc '
import select, socket
old = [socket.socket(type=socket.SOCK_DGRAM) for _ in range(2)]
for port, listener in enumerate(old, 9101):
    listener.bind(("127.0.0.1", port))
print("listening")
select.select(old, [], [])
print("contacted")' > original &
until [[ -s original ]]; do :; done
start 1 drilled '1=127.0.0.1:9201 2=127.0.0.1:9202'
start 2 drilled '1=127.0.0.1:9201 2=127.0.0.1:9202'
until [[ $(say 2 get) == ok* || $(< original) == *contacted ]]; do jobs -r | grep -q . || exit; done
END
  unshare -rn bash drill "${RAFTCTL_BIN%/*}/raftnode" 3>&-
  assert_equal "$(cat original)" listening
}

@test "embed: a program with an event loop of its own is a replicated cache in C++" {
  type -P g++ > /dev/null || skip "no C++ compiler here"
  # shellcheck disable=SC2046 # words are what pkg-config prints
  g++ -std=c++23 -Wall -Wextra -Werror "$root/clusters/embed/cache.cpp" -o cache \
    $(pkg-config --cflags --libs raftctl-node libevent_core)
  start_nodes cache
  assert_equal "$(say 1 "set colour deep green" "get colour")" $'ok\nok deep green'
  assert_equal "$(say 2 "get colour" "del colour" "get colour")" $'ok deep green\nok\nno'
  run say 3 "set size large" "sett size small" "set size" "get size"
  assert_output --regexp $'^ok\nerror [^\n]*\nerror [^\n]*\nok large$'
}

@test "embed: three nodes in Python share a dict, without a struct of the library" {
  local sanitizer python
  sanitizer=$(ldd "$LD_LIBRARY_PATH/libraftctl-node.so.2" | awk '/[at]san/ { print $3 }')
  python=$(python3 -c 'import sys; print(sys.executable)') # python3 may be a shell script, which breaks with a sanitizer
  for _ in {1..20}; do # another process may have a port
    run env LD_PRELOAD="$sanitizer" ASAN_OPTIONS=detect_leaks=0 "$python" "$root/clusters/embed/dict.py" "$RAFTCTL_HOME/dict" $((16000 - RANDOM % 6000))
    [[ $output == *"in use"* ]] || break
  done
  assert_success
  assert_output "put green after None
put red after green
put blue after red
get ['blue', 'blue', 'blue']"
  run -0 env LD_PRELOAD="$sanitizer" ASAN_OPTIONS=detect_leaks=0 PYTHONPATH="$root/clusters/embed" "$python" -B -c '
from unittest.mock import Mock
import dict as example
example.lib = Mock(**{"raftctl_config_new.return_value": 1, "raftctl_open.return_value": 1})
old, new = example.Dict(), example.Dict()
old.change(1, "x"), old.change("a", "y")
old.functions["snapshot"](None, None)
for image in example.lib.raftctl_write.call_args[0][1], b"{\"b\": 2}":
    new.functions["restore"](None, image, len(image))
    print(new.state)'
  assert_output "{1: 'x', 'a': 'y'}
{'b': 2}"
  run -1 env LD_PRELOAD="$sanitizer" ASAN_OPTIONS=detect_leaks=0 PYTHONPATH="$root/clusters/embed" "$python" -B -c 'import dict; dict.Dict(keyfile="key")'
  assert_line --partial "ValueError: keyfile: there is no such field"
}

# run_dict PYTHON: runs this code with a function `start` that opens a node of a class like Dict, on a port that is free.
run_dict() {
  local sanitizer python
  sanitizer=$(ldd "$LD_LIBRARY_PATH/libraftctl-node.so.2" | awk '/[at]san/ { print $3 }')
  python=$(python3 -c 'import sys; print(sys.executable)')
  for _ in {1..20}; do
    run env LD_PRELOAD="$sanitizer" ASAN_OPTIONS=detect_leaks=0 PYTHONPATH="$root/clusters/embed" "$python" -Bu -c "
from dict import Dict, lib
def start(kind):
    return kind(cluster='one', id=1, members='1=127.0.0.1:$((16000 - RANDOM % 6000))', directory='data', key_file='key')
$1"
    [[ $output == *"in use"* ]] || return 0
  done
}

@test "embed: an exception in Python loses no write, and a bad command gets an error" {
  local acknowledged
  run_dict '
class Wrong(Dict):
    def change(self, key, value):
        self.state["seen"] = {key}  # JSON has no sets, so the first snapshot fails
        return super().change(key, value)
node = start(Wrong)
for command in [1], "ab", [[], 1], ["key", eval("[" * 150 + "]" * 150)]:
    try:
        node.send(lib.raftctl_call, command)
    except ValueError:
        print("refused")
for i in range(300):  # A snapshot is due after 16 MiB.
    node.put(i, "x" * 60000)
    print("stored")
node.close()'
  assert_success
  assert_line --regexp 'snapshot.* has failed: TypeError'
  assert_equal "$(grep -c '^refused' <<< "$output")" 4
  acknowledged=$(grep -c '^stored' <<< "$output")

  run_dict '
class Wrong(Dict):
    def change(self, key, value):
        raise KeyError("in apply")
start(Wrong).get(0)'
  assert_failure 1
  assert_line "KeyError: 'in apply'"

  run_dict "
node = start(Dict)
print(all(node.get(i) for i in range($acknowledged)))
node.close()"
  assert_output True

  run_dict '
node = start(Dict)
Dict.restore = lambda self, state: 1 / 0
print("restore returns", node.functions["restore"](None, b"[]", 2))
node.close()'
  assert_line --partial ZeroDivisionError
  assert_line 'restore returns 1'
}

# run_grown PROGRAM [LATER]: on a port that is free.
run_grown() {
  for _ in {1..20}; do
    run "./$1" "$RAFTCTL_HOME/data" $((16000 - RANDOM % 6000)) "${@:2}"
    [[ $output == *"in use"* ]] || return 0
  done
}

@test "embed: programs run with a library whose structs have grown, and with an older one" {
  local later=$RAFTCTL_HOME/later
  compile tests/programs/embed/grown
  # A later version: each struct has another field, which the library reads or sets.
  cp -r "$root/lib/library/embed" "$RAFTCTL_HOME/embed"
  mkdir "$later"
  mv "$RAFTCTL_HOME/embed" "$later"
  sed -i '/^struct .* {$/,/^};$/s/^};$/    uint64_t later;\n};/' "$later/embed/raftctl_node.h"
  assert [ "$(grep -c later\; "$later/embed/raftctl_node.h")" -eq 3 ]
  sed -i '/^    if (problem != nullptr) {/i problem = config->later != 0 ? "it was read" : problem;' "$later/embed/config.c"
  sed -i 's/{\.size = status->size,/&.later = 7,/' "$later/embed/status.c"
  # shellcheck disable=SC2046 # words are what pkg-config prints
  "$compiler" -std=c23 -D_GNU_SOURCE -fPIC -shared "-I$later" "-I$root/lib/library" "$later"/embed/*.c -Wl,-soname,libraftctl-node.so.2 \
    "-Wl,--version-script=$root/lib/library/embed/node.map" -o "$later/libraftctl-node.so.2" $(pkg-config --libs raftctl)
  # shellcheck disable=SC2046
  "$compiler" -std=gnu11 -DLATER "-I$later/embed" "$root/tests/programs/embed/grown.c" -o grown_later \
    $(pkg-config --libs raftctl-node)

  run_grown grown
  assert_output "ok hello"
  run_grown grown_later
  assert_output "ok hello later 0"
  run_grown grown_later yes
  assert_output --partial "the program sets a field that this version of the library does not support"
  LD_LIBRARY_PATH=$later
  run_grown grown
  assert_output "ok hello"
  run_grown grown_later
  assert_output "ok hello later 7"
  run_grown grown_later yes
  assert_output "it was read"
}

@test "embed: the manual page names each function of the short interface" {
  local names
  names=$(sed -n 's/^function \(.*\): .*/\1/p' "$root/lib/library/embed/interface.txt")
  assert [ "$(wc -l <<< "$names")" -ge 20 ]
  for name in $names; do
    grep -qw "$name" "$root/man/raftctl-node.3.md" || fail "raftctl-node(3) lacks $name"
  done
}

@test "embed: the header describes each function, field and error of the short interface" {
  local names described
  names=$(sed -n 's/^function \(.*\): .*/\1/p; s/^enum \(.*\) = .*/\1/p; s/^struct .* //p' "$root/lib/library/embed/interface.txt" |
    grep -v '^reserved')
  assert [ "$(wc -l <<< "$names")" -ge 50 ]

  # A declaration is described by a comment on its line, or by one above it in its paragraph.
  described=$(awk '/^$/ { has_comment = 0 } /^ *\/\*/ { has_comment = 1 } /^ *\/?\*/ { next }
    has_comment || /\/\*/ { sub(/\/\*.*/, ""); print }' "$root/lib/library/embed/raftctl_node.h")
  for name in $names; do
    grep -qE "\b$name([;()[]| =)" <<< "$described" || fail "raftctl_node.h does not describe $name"
  done
}

@test "embed: the shared library shows its own functions only, and needs no other package to build with" {
  run -0 sh -c "nm -D --defined-only --format=posix $LD_LIBRARY_PATH/libraftctl-node.so.2 | cut -d@ -f1 | cut -d' ' -f1 | sort -u"
  assert_output "$({
    echo RAFTCTL_NODE_1
    sed -n 's/^function \(.*\): .*/\1/p' "$root/lib/library/embed/interface.txt"
  } | sort)"
  printf '%s\n' "cmake_minimum_required(VERSION 3.21)" "project(grown C)" "find_package(raftctl REQUIRED COMPONENTS node)" \
    "add_executable(grown $root/tests/programs/embed/grown.c)" "target_link_libraries(grown PRIVATE raftctl::node)" > CMakeLists.txt
  run -0 env "CMAKE_PREFIX_PATH=$prefix" cmake -S . -B build -G Ninja -DCMAKE_C_COMPILER="$compiler"
  run -0 cmake --build build
  run_grown build/grown
  assert_output "ok hello"
}
