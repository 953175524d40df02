#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# Named clients of raftctl's own nodes. exec_servers.bats has those of servers.
# bats file_tags=programs
load ../cli.bash
load ../calm.bash

setup() { require_pidfd_getfd && cluster_home && cd "$BATS_TEST_TMPDIR" || return; }
teardown() { cluster_down; }

# ask NAME NODE CURL_OPTION..: a request of a client for the key k.
ask() { raftctl exec "$1" -- curl -sf --noproxy '*' "${@:3}" "http://$(raftctl port "$2")/kv/k"; }

# Starts a client with a child in another session. Sets exec_pid, and the array pids: guard, command, child.
start_family() {
  rm -f family
  # shellcheck disable=SC2016 # for the other shell
  "$RAFTCTL_BIN" exec app -- sh -c 'setsid tail -f /dev/null & echo $PPID $$ $! > family; wait' 3>&- &
  exec_pid=$!
  until [[ -s family ]]; do poll_pause; done
  read -ra pids < family
}

@test "exec passes input, output, descriptors, signals and the exit code" {
  cluster_up 1
  run -7 --separate-stderr raftctl exec app -- sh -c 'cat; cat <&5; echo error >&2; exit 7' <<< in 5<<< more
  # shellcheck disable=SC2154 # bats sets stderr.
  assert_equal "$output $stderr" $'in\nmore error'
  # The last digits are the signals 1 to 28. The C library uses 32 and 33 itself.
  assert_equal "$(raftctl exec app -- grep '^Sig[BI]' /proc/self/status | cut -c 18-)" \
    "$(env --default-signal=PIPE,XFSZ grep '^Sig[BI]' /proc/self/status | cut -c 18-)"
  run -0 python3 -c 'import subprocess, sys; print(subprocess.call(sys.argv[1:]))' "$RAFTCTL_BIN" exec app -- sh -c 'kill $$'
  assert_output -- -15
  "$RAFTCTL_BIN" exec app -- sh -c 'trap "exit 9" USR1; : > ready; tail -f /dev/null & wait' 3>&- &
  until [[ -e ready ]]; do poll_pause; done
  kill -USR1 $!
  local code=0
  wait $! || code=$?
  assert_equal "$code" 9
}

@test "exec explains a cluster that is down, a missing program, a wrong name and a 64th slot" {
  echo 'nodes: [{name: alpha}]' > one.yaml
  cluster_up -f one.yaml
  run -127 raftctl exec app -- no-such-program
  assert_output 'raftctl: exec: cannot run no-such-program: the command or its interpreter was not found in PATH'
  run -126 raftctl exec app -- ./one.yaml
  for name in alpha leader n2 ring my-app; do run -2 raftctl exec "$name" -- true; done
  run -2 raftctl exec app true -v
  run -5 raftctl exec app -- "$RAFTCTL_BIN" exec inner -- true
  run -4 raftctl partition isolate ap
  assert_output --partial 'no node or client ap in cluster default (its clients: app)'
  run -4 raftctl heal ap
  run -2 raftctl restart app
  for number in {3..63}; do raftctl exec "c$number" -- true; done
  run -1 raftctl exec c64 -- true
  assert_output --partial 'no room for client c64'
  run ! raftctl member add
  assert_output --partial 'no room for a node'
  raftctl down
  run -3 raftctl exec app -- touch ran
  assert [ ! -e ran ]
  raftctl up -d
  raftctl exec c64 -- true
}

@test "a client's fault reaches only it, also after a redirect, and the nodes stay healthy" {
  calm_up 3
  until ask app n1 -L -X PUT -d 1; do poll_pause; done
  raftctl partition cut app-leader
  run -28 ask app n1 -L -X PUT -d 2 -m 0.3
  run -5 raftctl exec app -- "$RAFTCTL_BIN" get k
  until output=$(ask other n2); do poll_pause; done
  assert_output 1
  wait_for healthy
  run -0 raftctl status
  assert_line 'clients: app (f1 cut app-n2), other'
  assert_equal "$(raftctl status n2 -o faults)" -
  assert_equal "$(raftctl faults --json | json '["clients"][0]')" "{'name': 'app', 'faults': ['f1']}"
  raftctl -q report run.html
  assert grep -q 'cut app-n2' run.html
  run -0 raftctl partition isolate n1
  assert_line --partial 'this replaces the partition of app; use --add to keep it'
  raftctl link all delay=1ms
  raftctl exec app -- curl -s --noproxy '*' "http://$(raftctl port n1)/health"
  assert_equal "$(raftctl exec app -- "$RAFTCTL_BIN" get k)" 1
}

@test "a cut holds the reply until heal, and heal --reset loses it" {
  calm_up 2
  raftctl exec app -- true
  for reset in '' --reset; do
    raftctl partition one-way leader:app
    ask app n2 -X PUT -d "v$reset" 3>&- &
    until [[ $(raftctl get k) == "v$reset" ]]; do poll_pause; done
    raftctl heal app $reset
    code=0
    wait $! || code=$?
    if [[ $reset ]]; then
      assert_equal "$code" 56 # The connection was reset.
    else
      assert_regex "$code" '^(0|22)$' # A slow node answers 503.
    fi
  done
}

@test "a script runs clients, and does not explain their exit codes" {
  cluster_up 1
  run -1 raftctl run - <<< $'exec app -- printf text\npartition isolate app\nexec app -- sh -c "exit 6"'
  assert_line '> partition isolate app'
  assert_line '  seen: exit code 6, no output'
}

@test "link delays both directions of a client" {
  cluster_up 1
  raftctl exec app -- true
  raftctl link app delay=150ms jitter=20ms
  run -0 raftctl exec app -- curl -s --noproxy '*' -o /dev/null -w '%{time_total}' "http://$(raftctl port)/health"
  assert awk "BEGIN { exit $output < 0.26 }"
}

@test "the last bytes of a client arrive after its end, and other connections are direct" {
  cat > sink.py << END
import socket, sys
server = socket.create_server(("127.0.0.1", int(sys.argv[1])))
open("$PWD/listens", "w").close()
while True:
    with open("$PWD/got", "a") as got:
        print(len(server.accept()[0].makefile("rb").read()), file=got)
END
  printf '%s\n' 'nodes: 1' "run: python3 $PWD/sink.py {port}" 'wire: bytes' > sink.yaml
  cluster_up -f sink.yaml
  until [[ -e listens ]]; do poll_pause; done
  raftctl exec app -- python3 -c '
import socket, sys
server = socket.create_server(("127.0.0.1", 0))
assert socket.create_connection(server.getsockname()).getpeername() == server.getsockname()
node = socket.create_connection(("127.0.0.1", sys.argv[1]))
assert node.getpeername()[1] != int(sys.argv[1])
node.sendall(b"x" * 50000)' "$(raftctl port --format '{port}')"
  until grep -qs . got; do poll_pause; done
  assert_equal "$(< got)" 50000
}

@test "a node refuses a client that has become another user" {
  require_root
  cluster_up 1
  run -0 raftctl exec app -- setpriv --reuid=65534 --regid=65534 --clear-groups curl -s --noproxy '*' "http://$(raftctl port)/kv/k"
  assert_output --partial 'serves only root, not user 65534'
}

@test "kill -9 of exec, its guard, its command or the supervisor leaves nothing behind" {
  cluster_up 1
  for victim in exec 0 1; do
    start_family
    if [[ $victim == exec ]]; then kill -9 "$exec_pid"; else kill -9 "${pids[victim]}"; fi
    code=0
    wait "$exec_pid" || code=$?
    assert_equal "$code" 137
    for pid in "${pids[@]}"; do await_exit "$pid"; done
  done
  start_family
  raftctl partition isolate app
  slay "$(supervisor_pid)"
  run -28 ask app n1 -m 0.2
  raftctl heal app # A new supervisor knows the name.
  raftctl exec app -- curl -s --noproxy '*' "http://$(raftctl port)/health"
  kill "$exec_pid"
  wait "$exec_pid" || true
  for pid in "${pids[@]}"; do await_exit "$pid"; done
}

@test "a node without power is silent to its peers and to clients until it starts" {
  require_processor
  for transport in udp tcp; do
    { calm_file 3 && printf '%s\n' 'fast_failover: true' 'disk_faults: true' "transport: $transport"; } > calm.yaml
    cluster_up -f calm.yaml
    wait_for converged
    seq=$(seq_of kill --power n1)
    run -28 ask app n1 -m 0.5
    run -0 raftctl events
    refute_output --partial 'early election'
    run -124 raftctl wait leader --after "$seq" -t 100ms
    raftctl start n1
    raftctl kill n1
    run -7 ask app n1
    raftctl down --wipe --yes
  done
}
