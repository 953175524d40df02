#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# How a socket server starts in virtual time, above all through a start script.
# bats file_tags=simulator
# shellcheck disable=SC2016 # The start scripts expand their own variables.
load ../cli.bash
load ../lean.bash

setup_file() { use_lean_python; }
setup() {
  use_one_core
  cluster_home
  require_pidfd_getfd
  cd "$BATS_TEST_TMPDIR" || return 1
  require_virtual_time
  export SERVER="/usr/bin/python3 -S $PWD/my.py"
  story 'elect n1' 'elect n2' 'verify' 'restart all' 'verify'
}
teardown() { cluster_down; }

story() { printf '%s\n' 'nodes 3 T=1000ms beat=100ms' 'start all' "$@" > s.story; }
script() { printf '%s\n' "$@" > start.sh; }
edit() { sed "$1" "$CHECKOUT/clusters/own/socket_raft.py" > my.py; }
begins_with() { edit "s|^def main.*|&\n    $1|"; }
needs_recover() { edit 's/if os.path.exists(file)/& and "RECOVER" in os.environ/'; }

# sim CODE OPTION..
sim() { run "-$1" raftctl sim "${@:2}" -- sh "$PWD/start.sh" '{host}:{port}' '{peers}'; }
play() { sim "$1" --story s.story --trace; }
search() { sim "$1" --nodes 3 --faults crash --seeds 1..3 "${@:2}"; }

@test "sim: a restart runs the command that the start script chooses" {
  needs_recover
  script '[ -e state.json ] && export RECOVER=1' 'exec $SERVER "$@"'
  search 0

  script 'exec $SERVER "$@"'
  play 10
}

@test "sim: a search accuses no server whose script changes its command only in later terms" {
  edit 's/self.term, self.vote, self.log = json.load(stored)/&; assert self.term < 3 or os.environ["LATE"]/'
  script 'grep -qsv "^.[012]," state.json && export LATE=1' 'exec $SERVER "$@"'
  search 0

  script 'exec $SERVER "$@"'
  search 13 --shrink 0
}

@test "sim: a start script finds the files that it has written before" {
  needs_recover
  script '[ -e started ] && export RECOVER=1' ': > started' '$SERVER "$@" 2>&1 | cat'
  play 0
}

@test "sim: a search finds a start script that deletes the state" {
  edit ''
  script 'rm -f state.json' 'exec $SERVER "$@"'
  search 10 --shrink 0
}

@test "sim: a start script that fails or never repeats its command gets no verdict" {
  edit ''
  script 'mkdir lock || exit 3' 'exec $SERVER "$@"'
  play 11
  assert_output --regexp 'start script.*exit code 3'

  script 'PID=$$ exec $SERVER "$@"'
  story 'for $i in 1..10' 'restart n1' 'end'
  play 11
  assert_output --partial 'different commands'
}

@test "sim: a server keeps the directory and the files of its start script" {
  begins_with 'os.chdir("deeper"); os.chdir(open("../config").read().strip())'
  script 'mkdir -p data src/deeper' 'echo "$PWD/data" > src/config' 'cd src' 'exec $SERVER "$@"'
  search 0
}

@test "sim: a start script may enter a directory outside that of the node" {
  edit ''
  script 'cd "${0%/*}"' 'exec /usr/bin/python3 -S my.py "$@"'
  play 0
  [[ ! -e state.json ]]

  begins_with 'open("start.sh"); os.chdir(os.environ["OWN"])'
  script 'export OWN=$PWD' 'cd "${0%/*}"' 'exec $SERVER "$@"'
  play 0
}

@test "sim: a server is not accused if its script looks for the state in an outside directory" {
  needs_recover
  script 'cd "${0%/*}"' '[ -e state.json ] && export RECOVER=1' 'exec $SERVER "$@"'
  search 11
  assert_output --partial 'cannot judge restarts'
}

@test "sim: a server keeps its redirected stdin" {
  begins_with 'sys.argv[1:] = sys.stdin.read().split()'
  script 'echo "$@" | cat | $SERVER'
  play 0
  script 'printf "title\n$*" > answers' '{ read -r title; exec $SERVER; } < answers'
  play 0

  begins_with 'sys.argv[1:] = input().split(); assert not select.select([0], [], [], 0)[0]'
  script '{ echo "$@"; exec tail -f /dev/null; } | $SERVER'
  story 'elect n1'
  play 0
}

@test "sim: the trace shows the prompt at which a server waits" {
  begins_with 'input("Your id: ")'
  story 'run for 100ms'
  run raftctl sim --story s.story --trace -- /usr/bin/python3 -S my.py '{host}:{port}' '{peers}'
  assert_line --partial 'n1 prints: Your id:'
}

@test "sim: a server gets the arguments and variables that its wrapper gave it, not its own edits" {
  cat > title.c << 'END'
#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
int main(int argc, char **argv)
{
    struct sockaddr_in address = {AF_INET, htons(atoi(argv[1])), {inet_addr("127.0.0.1")}};
    fprintf(stderr, "got %s and %s\n", argv[2], getenv("LEVEL"));
    strtok(argv[2], ",");
    memset(getenv("LEVEL"), 0, strlen("debug"));
    int fd = socket(AF_INET, SOCK_DGRAM, 0);
    bind(fd, (struct sockaddr *)&address, sizeof address);
    for (char byte;;) recv(fd, &byte, 1, 0);
}
END
  cc -w -o title title.c
  story 'run for 100ms'
  run -0 raftctl sim --story s.story --trace -- env LEVEL=debug ./title '{port}' a,b,c
  assert_line --partial 'got a,b,c and debug'
}

@test "sim: a server with a #! line keeps its interpreter's option behind a wrapper" {
  begins_with 'assert sys.flags.no_site'
  sed -i '1i #! /usr/bin/python3  -S ' my.py
  chmod +x my.py
  script "exec $PWD/my.py"' "$@"'
  play 0
}

@test "sim: the files of a recipe or a start script do not count as stored state" {
  edit 's/^    def save(self).*/&\n        return/'
  script 'echo 1 > from-script' 'exec $SERVER "$@"'
  printf '%s\n' "run: sh $PWD/start.sh {host}:{port} {peers}" 'files: {./from-recipe: "{id}"}' > r.yaml
  run -0 raftctl sim --nodes 3 --seeds 1..1 --faults all,-crash -f r.yaml
  assert_line --partial 'stored nothing'

  begins_with 'open("from-recipe", "w").write("0")'
  sed -i 's/^    def save(self).*/&\n        return/' my.py
  run -0 raftctl sim --nodes 3 --seeds 1..1 --faults all,-crash -f r.yaml
  refute_line --partial 'stored nothing'
}
