#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# Faults on the traffic of servers with ports, and the start and end of such a server.
# bats file_tags=programs,needs:ip
load ../cli.bash
load ../probes.bash

setup() {
  cluster_home
  cd "$RAFTCTL_HOME" || return
  servers=$CHECKOUT/tests/programs/servers
}
teardown() { cluster_down; }

# up_chatter [LINE]: three servers that talk in many ways, with one more line in their cluster file.
up_chatter() {
  printf '%s\n' "run: python3 -S '$servers/chatter.py' {id} {port}" 'udp: true' "${1-}" > chatter.yaml
  raftctl up 3 -d --timing fast -f chatter.yaml # There is no leader to listen for.
}

check() { python3 -BS "$servers/faults.py" "$@"; }

# up_script SCRIPT: one server that is a shell script.
up_script() {
  printf '%s\n' "$1" > server.sh
  raftctl up 1 -d --folder . -- sh server.sh '{port}'
}

@test "servers: no message crosses a cut, and what cannot be cut is reported" {
  up_chatter
  require_pidfd_getfd
  run -0 check leaks 8
  assert_output --partial ': 0 messages crossed'
  run -0 raftctl events --type program
  assert_equal "${#lines[@]}" 3
  assert_line --index 0 --regexp 'faults miss its traffic with n.: it uses the Unix socket .*chatter'
  check large
  run -0 raftctl partition n1
  assert_line --regexp '^n.: faults miss its traffic with n.'
  grep 'does not fully apply' "$RAFTCTL_TEST_WARNINGS"
}

@test "servers: a broadcast to a subnet is reported" {
  up_script 'exec python3 -Sc "import socket, sys
s = socket.socket(type=socket.SOCK_DGRAM)
s.setsockopt(socket.SOL_SOCKET, socket.SO_BROADCAST, 1)
s.bind((\"127.255.255.255\", $1))
s.sendto(bytes(1), s.getsockname())
sys.stdin.read()"'
  require_pidfd_getfd
  wait_for event 'faults miss its multicast or broadcast' --after 0
}

@test "servers: a port that changes its node, and unusual sockets, are cut or reported" {
  unshare -rn true || skip 'no rights to make a network namespace'
  run unshare -rn python3 -BS "$servers/ports.py"
  [[ $output != *'Network faults are off'* ]] || skip 'this system forbids network faults'
  assert_success
}

@test "servers: cuts and delays work in real time too" {
  up_chatter 'program_real_time: true'
  require_pidfd_getfd
  check leaks 2
  check delay
}

@test "servers: loss, dup and reorder apply to UDP, and are reported for TCP" {
  up_chatter
  require_pidfd_getfd
  check shares
  run -0 raftctl events --type program
  assert_line --regexp 'n2 .* no effect on the TCP connections from n1'
}

@test "servers: link says that loss misses the traffic that wire cannot read" {
  cat > plain.py << 'END'
import select, socket, sys
own, peer = (("127.0.0.1", int(port)) for port in sys.argv[1:])
listener = socket.create_server(own)
while (link := socket.socket()).connect_ex(peer) != 0:
    select.select([], [], [], 0.02)
link.send(b"no HTTP")
select.select([], [], [])
END
  printf '%s\n' "run: python3 -S '$PWD/plain.py' {port} {peers}" "each: '{port}'" 'wire: etcd' > plain.yaml
  raftctl up 2 -d -f plain.yaml -t 0.1 || true # It has no leader.
  raftctl wait up all -t 60
  require_pidfd_getfd
  raftctl wait event 'messages are not checked' --after 0 -t 60
  run -0 raftctl link all loss=100%
  assert_output --partial 'no effect on traffic that is not read'
  until run -1 raftctl trace --election && [[ $output == *'cannot decode'* ]]; do poll_pause; done
}

@test "servers: a loss that misses the TCP between nodes cuts off no leader" {
  require_pidfd_getfd
  cat > beat.py << 'END'
import socket, sys, time
listener = socket.create_server(("127.0.0.1", int(sys.argv[2])))
print("is leader" if sys.argv[1] == "1" else "is follower", flush=True)
while sys.argv[1] != "1":
    listener.accept()[0].recv(1)
    print("heard", flush=True)
while True:
    for port in sys.argv[3].split(","):
        with socket.socket() as peer:
            if peer.connect_ex(("127.0.0.1", int(port))) == 0:
                peer.send(b"!")
    time.sleep(0.05)
END
  printf '%s\n' "run: python3 -S '$PWD/beat.py' {id} {port} {peers}" "each: '{port}'" 'udp: true' \
    "probe: {file: log, role: 'is (leader|follower)'}" > beat.yaml
  raftctl up 3 -d -f beat.yaml
  until [[ $(raftctl logs n2) == *heard* ]]; do poll_pause; done
  raftctl allow warning # The loss does not fully apply.
  raftctl link n1 loss=100%
  raftctl wait event 'no effect on the TCP' --after 0 -t 60
  run raftctl status
  assert_output --partial 'leader n1'
  run -0 raftctl timeline
  refute_output --partial 'cut off'

  raftctl partition isolate n1
  run -0 raftctl timeline
  assert_output --partial 'n1 was cut off'
  run raftctl status
  assert_output --partial 'stale leader'
}

@test "servers: bytes wait at a frozen node, and pass step by step" {
  up_chatter
  require_pidfd_getfd
  raftctl freeze || skip 'this system forbids tracing'
  raftctl continue
  run -0 check held
  assert_line --regexp '^n2.1 +in +TCP from n1: [0-9]+ bytes, \[1, "tcp", "a"'
  assert_line --partial 'n2.1 is socket server traffic: TCP can only be delivered, in order'
  check backlog
}

@test "servers: a node starts again while its datagrams wait for a paused or frozen one" {
  up_chatter
  require_pidfd_getfd
  check restart
}

@test "servers: hundreds of connections wait for a paused node" {
  up_chatter
  require_pidfd_getfd
  check crowd
}

@test "servers: all interfaces become the loopback, and stdin stays open" {
  up_script "exec python3 -Sc \"
import select, socket, sys
s = socket.create_server(('', \$1))
print(s.getsockname()[0], select.select([0], [], [], 0)[0])
s.accept()\""
  require_pidfd_getfd
  until run -0 raftctl logs n1 && [[ $output == *]* ]]; do poll_pause; done
  assert_output --partial '127.0.0.1 []'
}

@test "servers: the relay runs as a batch process, and the server does not" {
  up_script 'python3 -Sc "import os; print(\"policy\", os.sched_getscheduler(0))"; exec cat'
  require_pidfd_getfd
  read_policy() { python3 -Sc "import os; print(os.sched_getscheduler($1))"; }
  [[ $(read_policy 0) == 0 ]] || skip 'the tests do not run with SCHED_OTHER'
  until run -0 raftctl logs n1 && [[ $output == *policy* ]]; do poll_pause; done
  assert_output --partial 'policy 0'
  assert_equal "$(read_policy "$(raftctl status --json | json '["nodes"][0]["pid"]')")" 3
}

@test "servers: the calls of one whose main thread has ended are seen or reported" {
  up_script "exec python3 -Sc \"
import ctypes, os, socket, threading
def serve():
    while 'Z' not in open(f'/proc/{os.getpid()}/stat').read().split():
        pass
    s = socket.create_server(('127.0.0.1', \$1))
    t = socket.socket()
    t.bind(('', 0))
    print([t.getsockname()[0]])
    s.accept()
threading.Thread(target=serve).start()
ctypes.CDLL(None).pthread_exit(0)\""
  require_pidfd_getfd
  until run -0 raftctl logs n1 && [[ $output == *\'\]* ]]; do poll_pause; done
  assert_output --regexp "\['127.0.0.1'\]|its socket calls cannot be read"
}

@test "servers: a line that stdio would buffer reaches the log of a frozen one, without colours" {
  mkfifo input
  up_script 'exec sed "s/red/\x1b[1;31m&\x1b[0m/" 0<> input'
  raftctl freeze || true
  echo 'a red line' > input
  until grep -q line data/default/n1.log; do poll_pause; done
  grep -x 'a red line' data/default/n1.log
}

@test "servers: chaos passes none whose safety it has not judged, and a short timeout fails none" {
  cat > recipe.yaml << 'END'
run: sh -c 'echo leader; exec tail -f /dev/null' {port}
probe: {file: log, role: '(leader)'}
election_timeout_ms: 500
END
  cluster_up 1 -f recipe.yaml
  run -11 raftctl chaos --faults none --for 0.1 -t 0.1
  assert_line --partial 'raising --timeout to 35 s'
  assert_line --partial 'INCONCLUSIVE: safety was not judged. No node died by itself, and the healed cluster has a leader'
  refute_output --partial PASSED
  printf '%s\n' "put: {command: 'sh -c \"echo {value} > {key}; echo ok\"', ok: ok}" "get: {command: 'cat {key}', value: '(.+)'}" >> recipe.yaml
  raftctl down --wipe --yes
  cluster_up 1 -f recipe.yaml
  run raftctl chaos --faults none --for 0.1
  assert_by_answers 11 'INCONCLUSIVE: safety was not judged.' 'PASSED: (no check failed|only availability was checked)'
  raftctl down --wipe --yes
  write_recipe "{http: 'GET {port}/status', role: .role}"
  sed -i '/^reads/d' recipe.yaml
  cluster_up 1 -f recipe.yaml
  run raftctl chaos --faults none --for 0.6
  assert_by_answers 11 'INCONCLUSIVE: safety was not judged.' 'PASSED: (no check failed|only availability was checked)'
}

@test "servers: one that ends at its start is reported with the line that says why" {
  run -1 up_script 'echo starting; echo "error: unknown flag --peers"; echo "Usage: server" >&2; exit 3'
  assert_output --partial 'exit code 3: error: unknown flag --peers'
}

@test "servers: stop gives time to clean up, and the log has a bound" {
  unset PYTHONUNBUFFERED
  up_script "trap 'echo clean \$TERM \$PYTHONUNBUFFERED > ended; exit' TERM; yes \$(printf %0999d 0) | head -n 10000; touch ready
tail -f /dev/null & wait"
  until [[ -e ready ]]; do poll_pause; done
  raftctl stop n1 -t 60
  assert_equal "$(cat ended)" 'clean dumb 1'
  assert [ "$(cat data/default/n1.log* | wc -c)" -lt 9000000 ]
}

@test "servers: kill -9 of the node ends all processes of its server" {
  up_script 'setsid tail -f /dev/null & echo $! $$ > new; mv new pids; wait'
  until [[ -e pids ]]; do poll_pause; done
  read -r -a started < pids
  slay "$(node_pid n1)"
  for pid in "${started[@]}"; do await_exit "$pid"; done
}

@test "servers: a changed folder is noticed after a failed start, and after kill -9 of the keeper" {
  ended=$RAFTCTL_HOME/data/default/n1.ended
  echo 'import os, signal, socket, sys; print(os.getppid(), file=open(sys.argv[2], "w"), flush=True)
s = socket.create_server(("127.0.0.1", int(sys.argv[1]))); signal.pause()' > server.py
  printf '%s\n' "run: python3 -S '$PWD/server.py' {port} '$PWD/keeper'" 'files: {conf/a: text}' > recipe.yaml
  for cause in start keeper; do
    raftctl up 1 -d -f recipe.yaml
    if [[ $cause == start ]]; then
      mv "${ended%.*}/conf" . && ln -s "$PWD/conf" "${ended%.*}"
      raftctl kill n1
      until [[ -s $ended ]]; do poll_pause; done
      rm -r conf # The start cannot write the file of the recipe.
      run ! raftctl start n1
      mkdir conf
    else
      until [[ -s keeper ]]; do poll_pause; done
      kill -9 "$(< keeper)"
      raftctl wait down n1 -t 60
    fi
    until [[ ${ended%.*} -nt $ended ]]; do touch "${ended%.*}"; done
    raftctl start n1
    run -0 raftctl events
    assert_output --partial 'its folder was changed'
    raftctl down --wipe --yes
    rm keeper
  done
}

@test "servers: where a container forbids pidfd_getfd and tracing they run, and cuts and freeze are refused" {
  cat > contained << PYTHON
#!/usr/bin/env python3
import ctypes, os, struct, sys
# A seccomp filter: EPERM for the call 438, and for ptrace with PTRACE_SEIZE. LeakSanitizer needs the rest of ptrace.
ptrace = {"x86_64": 101, "aarch64": 117}[os.uname().machine]
lines = ctypes.create_string_buffer(struct.pack("HBBI" * 7, 32, 0, 0, 0, 21, 3, 0, 438, 21, 0, 3, ptrace, 32, 0, 0, 16, 21, 0, 1, 0x4206,
                                                6, 0, 0, 0x50001, 6, 0, 0, 0x7fff0000))
prctl = ctypes.CDLL(None).prctl
assert prctl(38, 1, 0, 0, 0) == 0 and prctl(22, 2, struct.pack("HP", 7, ctypes.addressof(lines))) == 0
os.execv("$RAFTCTL_BIN", ["raftctl", *sys.argv[1:]])
PYTHON
  chmod +x contained
  RAFTCTL_BIN=$PWD/contained up_chatter
  run -0 raftctl events --type program
  assert_line --regexp 'n1 .*Network faults are off: .*--cap-add=SYS_PTRACE'
  run ! ./contained partition n1
  assert_output --partial '--cap-add=SYS_PTRACE'
  run -5 raftctl partition n1
  assert_output --partial '--cap-add=SYS_PTRACE'
  run -5 raftctl chaos --faults partition --for 1
  run -5 raftctl freeze
  assert_output --partial 'Time control is unavailable'
}
