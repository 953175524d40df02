#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# The helper of a recipe: a process that all nodes need and none owns.
# bats file_tags=programs
load ../cli.bash

# The helper and its child list their process ids in the file pids. A node exits unless it can reach the helper.
setup() {
  cluster_home && cd "$BATS_TEST_TMPDIR" || return
  cat > helper.py << END
import os, socket, subprocess, sys, time
while os.path.exists("$PWD/hold"):
    time.sleep(0.02)
child = subprocess.Popen(["sleep", "600"])
print(os.getpid(), child.pid, os.getppid(), sys.argv[1], file=open("$PWD/pids", "w"), flush=True)
door = socket.create_server(("127.0.0.1", int(sys.argv[1])))
while True:
    door.accept()
END
  cat > recipe.yaml << END
helper: python3 -S $PWD/helper.py {helper_port}
run: bash -c 'echo > /dev/tcp/127.0.0.1/{helper_port} && exec sleep 600' {port}
END
}
teardown() { cluster_down; }

start() { raftctl up 2 -d -f recipe.yaml "$@" && read_pids; }
read_pids() { read -r helper child keeper port < pids; }
await_helper_end() { await_exit "$helper" && await_exit "$child" && await_exit "$keeper"; }

@test "the helper outlives all nodes, and ends with the cluster" {
  start
  raftctl kill all
  raftctl start all
  kill -0 "$helper" "$child"
  assert_equal "$(cut -d ' ' -f 1 pids)" "$helper"
  raftctl down
  await_helper_end
}

@test "two clusters have a helper each" {
  start
  local first=$helper first_port=$port
  start -c other
  assert_not_equal "$port" "$first_port"
  raftctl -c other down --wipe --yes
  await_helper_end
  kill -0 "$first"
  assert [ ! -e "$RAFTCTL_HOME/other" ]
}

@test "the helper ends with a killed supervisor, and the next supervisor starts a new one" {
  start
  kill -9 "$(ps -o ppid= -p "$keeper")"
  await_helper_end
  raftctl restart n1
  read_pids
  kill -0 "$helper"
}

@test "a killed helper or keeper leaves nothing, causes an event, and returns with the next node" {
  start
  for victim in helper keeper; do
    kill -9 "${!victim}"
    await_helper_end
    raftctl restart n1
    read_pids
    kill -0 "$helper"
  done
  assert_equal "$(raftctl events | grep -c "the recipe's helper was killed")" 2
}

@test "while the helper starts, the supervisor serves requests, and a node that waits for it can be ended" {
  start
  for end in 'kill n1' 'kill -s TERM n1' 'stop n1' 'kill n2'; do
    raftctl stop n1
    kill -9 "$helper"
    await_helper_end
    touch hold

    raftctl start n1 3>&- &
    until [[ $(raftctl status n1 -o process) == starting ]]; do kill -0 $! && poll_pause; done
    # shellcheck disable=SC2086 # It has several words.
    raftctl $end
    rm hold
    if [[ $end == *n1 ]]; then wait $! && return 1; else wait $!; fi

    raftctl start n1
    read_pids
  done
}

@test "the helper gets another port if its own was taken while the cluster was down" {
  start
  raftctl down
  await_helper_end
  local taken=$port
  python3 -S -c "import socket, subprocess, sys
with socket.create_server(('127.0.0.1', $taken)):
    sys.exit(subprocess.call(sys.argv[1:]))" "$RAFTCTL_BIN" up -d
  read_pids
  assert_not_equal "$port" "$taken"
}

@test "up fails if the helper exits, and names its log" {
  sed -i "s/^helper:.*/helper: sh -c 'exit 3' {helper_port}/" recipe.yaml
  run ! raftctl up 2 -d -f recipe.yaml
  assert_output --regexp 'helper exited with code 3.*helper.log'
}

@test "sim and connect refuse a helper" {
  run -11 raftctl sim -f recipe.yaml
  assert_output --partial 'has a helper'

  start
  sed -i "s/^run:.*/nodes: [{host: 127.0.0.1, port: $port}]/" recipe.yaml
  echo "probe: {command: echo leader, role: .+, cluster: .+}" >> recipe.yaml
  run -2 raftctl -c remote connect recipe.yaml
  assert_output --partial 'helper: raftctl starts no process'
}
