#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# Programs that embed a node, built in each way that raftctl(3) describes.
# bats file_tags=library,needs:cxx,needs:git
load ../cli.bash
load ../installed.bash

export BATS_TEST_TIMEOUT=900 # one test compiles the library

setup() {
  cluster_home
  install_library
  mkdir "$RAFTCTL_HOME/program"
}
teardown() { cluster_down; }

# compile PROGRAM [FOLDER]: in a directory of its own, with what was installed and nothing of the checkout.
compile() {
  cp "$CHECKOUT/${2:-clusters/embed}/$1.c" "$RAFTCTL_HOME/program/"
  cd "$RAFTCTL_HOME/program" || return
  # shellcheck disable=SC2046 # words are what pkg-config prints
  "$compiler" -std=c11 -Wall -Wextra -Werror "$1.c" -o "$1" $(pkg-config --cflags --libs raftctl)
}

# run_program PROGRAM DIRECTORY: on ports that are free; another process may take them first.
run_program() {
  local base
  for _ in {1..20}; do
    base=$((16000 - RANDOM % 6000))
    run "./$1" "$2" "$base"
    [[ $output == *"in use"* ]] || return 0
  done
}

@test "embed: a program of 40 lines runs a node, and a second run finds its data" {
  compile solo
  assert [ "$(grep -c '[^[:space:]]' solo.c)" -le 45 ]
  run_program solo "$RAFTCTL_HOME/data"
  assert_success
  assert_output "balance 42"
  run_program solo "$RAFTCTL_HOME/data"
  assert_output "balance 84"
  run -0 ls -A "$RAFTCTL_HOME/program"
  assert_output $'solo\nsolo.c'
}

# build_project LINE..: builds solo.c as a CMake project that gets raftctl with these lines, and runs it.
build_project() {
  cp "$CHECKOUT/clusters/embed/solo.c" "$RAFTCTL_HOME/program/"
  cd "$RAFTCTL_HOME/program" || return
  printf '%s\n' "cmake_minimum_required(VERSION 3.21)" "project(solo C)" "$@" "add_executable(solo solo.c)" \
    "target_link_libraries(solo PRIVATE raftctl::raftctl)" > CMakeLists.txt
  run -0 cmake -S . -B build -G Ninja -DCMAKE_BUILD_TYPE=Debug -DCMAKE_C_FLAGS_DEBUG=-O0 -DCMAKE_C_COMPILER="$compiler"
  CCACHE_BASEDIR=$PWD run -0 cmake --build build
  run_program build/solo "$RAFTCTL_HOME/data"
  assert_output "$expected"
}

@test "embed: a CMake project finds the installed library" {
  export CMAKE_PREFIX_PATH=$prefix
  expected="balance 42" build_project "find_package(raftctl 0.16 REQUIRED)"
}

@test "embed: a CMake project fetches the sources with git, or adds their folder" {
  git init -q --bare "$RAFTCTL_HOME/raftctl.git"
  local git=(git -C "$CHECKOUT" "--git-dir=$RAFTCTL_HOME/raftctl.git" --work-tree=.
    -c core.compression=0 -c user.name=test -c user.email=test@localhost)
  "${git[@]}" add CMakeLists.txt lib
  "${git[@]}" commit -qm sources
  expected="balance 42" build_project "include(FetchContent)" \
    "FetchContent_Declare(raftctl GIT_REPOSITORY \"file://$RAFTCTL_HOME/raftctl.git\" GIT_TAG HEAD)" \
    "FetchContent_MakeAvailable(raftctl)"
  # The same build folder, so that the library is not compiled again.
  expected="balance 84" build_project "add_subdirectory(build/_deps/raftctl-src build/_deps/raftctl-build)"
  # An installed program needs nothing of the build folder.
  printf '%s\n' '#include <raftctl_node.h>' 'int main(void) { raftctl_close(0); }' > short.c
  printf '%s\n' 'add_executable(short short.c)' 'target_link_libraries(short PRIVATE raftctl::node)' \
    'install(TARGETS short)' >> CMakeLists.txt
  run -0 cmake --build build
  run -0 cmake --install build --prefix installed
  run -0 installed/bin/short
}

@test "embed: three nodes in one program agree" {
  compile trio
  mkdir "$RAFTCTL_HOME/data"
  run_program trio "$RAFTCTL_HOME/data"
  assert_regex "$status $output" '^(0 ok, balance 42|1 unknown, balance (0|42))$' # A stall can change the leader.
  run -0 ls "$RAFTCTL_HOME/data"
  assert_output $'n1\nn2\nn3'

  # The first command that runs is answered with "unknown", and must not run again.
  cat > unknown.c << 'EOF'
#include <raftctl.h>
static enum raft_error call(struct raft_server *server, struct raft_span command,
                            const struct raft_server_wait *wait, struct raft_server_reply *reply)
{
    static int runs;
    enum raft_error error = raft_server_call(server, command, wait, reply);
    if (error == RAFT_OK && reply->status == RAFT_REPLY_OK && runs++ == 0) {
        reply->status = RAFT_REPLY_UNKNOWN;
    }
    return error;
}
#define raft_server_call call
#include "trio.c"
EOF
  # shellcheck disable=SC2046 # words are what pkg-config prints
  "$compiler" -std=c11 unknown.c -o unknown $(pkg-config --cflags --libs raftctl)
  mkdir "$RAFTCTL_HOME/second"
  run_program unknown "$RAFTCTL_HOME/second"
  assert_regex "$status $output" '^1 unknown, balance (0|42)$'
}

# kill_after LINES PROGRAM DIRECTORY: prints the program's output, and kills it after so many lines.
kill_after() {
  local seen=0 line program
  for _ in {1..20}; do # another process may have the port
    exec {output_fd}< <(exec "./$2" "$3" $((16000 - RANDOM % 6000)) 1000000)
    program=$!
    while read -r -u "$output_fd" line; do
      echo "$line"
      ((++seen != $1)) || kill -9 "$program"
    done
    exec {output_fd}<&-
    ((seen == 0)) || return 0
  done
}

@test "embed: a state in LMDB loses nothing and repeats nothing after kill -9" {
  local last=0 first killed
  compile disk
  for killed in 2 70 130 3 60; do
    run kill_after "$killed" disk "$RAFTCTL_HOME/data"
    first=${output%%$'\n'*}
    echo "after $last came $first"
    ((first == last || first == last + 1)) # The last command may have run without an answer.
    last=${output##*$'\n'}
    ((last >= first + killed - 1))
  done
}

@test "embed: a program keeps its limit of open files and its functions with libraft's names" {
  compile guest tests/programs/embed
  run_program guest "$RAFTCTL_HOME/data"
  assert_success
  assert_output "200 open files"
}

@test "embed: a test stops a cluster of the installed library" {
  pkg-config --exists cmocka || skip "no cmocka here"
  cp "$CHECKOUT/tests/unit/examples/stopped_bank.c" "$RAFTCTL_HOME/program/"
  cd "$RAFTCTL_HOME/program" || return
  # shellcheck disable=SC2046 # words are what pkg-config prints
  "$compiler" -std=c11 -Wall -Wextra -Wpedantic -Werror stopped_bank.c -o stopped_bank \
    $(pkg-config --cflags --libs raftctl-test cmocka)
  run -0 ./stopped_bank
  assert_output --partial "2 test(s) run"
}

@test "embed: a CMake project runs the program of raftctl-test(3)" {
  cd "$RAFTCTL_HOME/program" || return
  read_program raftctl-test.3 EXAMPLES > five.c
  assert [ "$(grep -c raft_sim_ five.c)" -ge 5 ]
  printf '%s\n' "cmake_minimum_required(VERSION 3.21)" "project(five C)" "find_package(raftctl REQUIRED)" \
    "add_executable(five five.c)" "target_link_libraries(five PRIVATE raftctl::test)" > CMakeLists.txt
  run -0 env "CMAKE_PREFIX_PATH=$prefix" cmake -S . -B build -G Ninja -DCMAKE_C_COMPILER="$compiler"
  CCACHE_BASEDIR=$PWD run -0 cmake --build build
  run -0 build/five
}

@test "embed: each installed header stands alone, and is the one of the checkout" {
  cd "$prefix/include/raftctl" || return
  while read -r header; do
    echo "#include \"$header\"" > "$RAFTCTL_HOME/program/alone.c"
    "$compiler" -std=c11 -Wall -Wextra -Wpedantic -Werror -fsyntax-only "-I$PWD" "$RAFTCTL_HOME/program/alone.c"
    [[ $header == raftctl*.h ]] || cmp "$header" "$CHECKOUT"/lib/*/"$header"
  done < <(find . -name '*.h' -printf '%P\n')
}

@test "embed: a program in C++ includes all headers, links, and has a node" {
  cd "$RAFTCTL_HOME/program" || return
  cat > plus.cpp << 'EOF'
#include <raftctl_test.h>
#include <cstdio>
int main(int, char **argv)
{
    char why[256];
    raft_server *server;
    raft_server_config config = raft_server_defaults();
    raft_shm_event event = {};
    event.role.term = 5;
    config.cluster = event.numbers[2] == 5 ? "plus" : "";
    config.working_dir = argv[1];
    config.self.id = 1;
    config.self.endpoint = "127.0.0.1:0x";
    config.app = raft_app_bank_create();
    std::printf("%d %s\n", raft_server_open(&config, &server, why, sizeof why) == RAFT_OK, why);
}
EOF
  local plus found=
  for plus in g++ clang++-22; do
    type -P "$plus" > /dev/null || continue
    found+=" $plus"
    # shellcheck disable=SC2046 # words are what pkg-config prints
    "$plus" -std=c++17 -Wall -Wextra -Wpedantic -Wshadow -Werror plus.cpp -o plus $(pkg-config --cflags --libs raftctl)
    run -0 ./plus "$RAFTCTL_HOME/data"
    assert_output --partial "0 self.endpoint: expected HOST:PORT"
  done
  [[ -n $found ]] || skip "no C++ compiler here"
}

@test "embed: what the manual promises is in the headers" {
  functions=$(grep -ohE 'raft_[a-z_]+\(' "$CHECKOUT"/man/*.3.md | sort -u)
  assert [ "$(wc -l <<< "$functions")" -ge 10 ]
  for function in $functions; do
    grep -rqF "$function" "$prefix/include/raftctl" || fail "no header declares $function"
  done
}

@test "embed: a wrong configuration is refused by the name of its field" {
  compile solo
  run -1 ./solo "$RAFTCTL_HOME/data" 85x
  assert_output --partial "solo: self.endpoint: expected HOST:PORT"
  run -1 ./solo /proc/nowhere 9101
  assert_output --partial "solo: working_dir: cannot write in /proc/nowhere"
}
