#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# raftctl test: a private cluster, a runner as a named client, and the checks at its end.
# bats file_tags=programs,needs:etcd
load ../cli.bash

setup() {
  cluster_home && cd "$BATS_TEST_TMPDIR" && mkdir tmp || return
  export no_proxy='*' NO_PROXY='*' TMPDIR=$PWD/tmp RAFTCTL_TEST_ARTIFACTS=$PWD/failures
}

teardown() { cluster_down; }

# run_script ARGUMENT..: runs the script on stdin under raftctl test.
run_script() {
  cat > script.sh
  raftctl test "$@" -- bash -e script.sh
}

# Prints the processes that have one of the private homes.
list_private() { grep -lzs "^RAFTCTL_HOME=$TMPDIR/" /proc/[0-9]*/environ || true; }

await_removal() {
  until [[ -z $(list_private)$(ls -A "$TMPDIR") ]]; do poll_pause; done
}

@test "test gives its command a cluster, passes its output and exit code on, and keeps the logs of a failure" {
  run -0 --separate-stderr run_script 2 --app bank << 'END'
cd /
[[ $RAFTCTL_ADDRESSES == "$(raftctl port)" && $RAFTCTL_ADDRESSES == *,* ]]
raftctl bank credit 5 > /dev/null
echo hello
END
  assert_output hello
  assert [ ! -e failures ]

  run -42 raftctl test 1 -- sh -c 'echo one; echo two >&2; echo three; exit 42'
  assert_equal "$(cat failures/*/output.txt)" $'one\ntwo\nthree'
  assert grep -qx ' *two' failures/*/summary.txt
  assert_line "The logs and a report are in $(echo "$PWD"/failures/test-*/test-*)"
  for file in n1.log events.txt report.html; do assert [ -s failures/*/*/"$file" ]; done
  assert grep -q leader failures/*/*/status.txt
  assert_equal "$(ls -A "$TMPDIR")" ''
}

@test "test keeps the end of a long output, and its command notices that the reader has left" {
  raftctl test 1 -- sh -c 'seq 500000; exit 1' | cksum > sum
  assert_equal "$(cat sum)" "$(seq 500000 | cksum)"
  tail -c 1M failures/*/output.txt | cmp - <(seq 500000 | tail -c 1M)
  raftctl test 1 -- yes | head -n 1
}

@test "test never uses an existing cluster, whatever names it" {
  cluster_up 1 -c shop
  raftctl -c shop put colour blue
  printf '%s\n' 'name: shop' 'nodes: 1' > raftctl.yaml

  RAFTCTL_CLUSTER=shop run -0 run_script -c shop --fresh --force --yes << 'END'
raftctl get colour && exit 1
raftctl put colour green
raftctl down --all --wipe --yes
END
  assert_output --partial -- '--cluster has no effect'
  assert_equal "$(raftctl -c shop get colour)" blue
}

@test "faults reach the command of test, but not its raftctl commands or its other clients" {
  require_pidfd_getfd
  run -0 run_script 1 --client shop << 'END'
ask() { "$@" curl -s -o /dev/null -m "${limit:-60}" "http://$address/health"; }
is_cut() { [[ $(limit=0.5 ask "$@" || echo $?) == 28 ]]; }
address=$RAFTCTL_ADDRESSES
ask
raftctl partition isolate shop
is_cut
raftctl put colour blue
raftctl load --for 100ms
ask raftctl exec other --

mkfifo ready
raftctl proxy third > ready &
read -r proxied < ready
address=$proxied ask
kill $!
wait

raftctl partition isolate other
is_cut raftctl exec other --
ask
raftctl heal
raftctl exec other -- raftctl exec nested -- true || (($? == 5))
END
}

@test "test fails after a fault without effect, a crash or a violation" {
  require_pidfd_getfd
  run -11 raftctl test 1 -- raftctl partition isolate app
  assert_output --partial 'app has never tried to connect'
  assert [ -s failures/*/*/report.html ]

  run -20 run_script 1 --restart never << 'END'
kill -ABRT "$(raftctl status n1 -o pid)"
raftctl wait event 'signal 6' --after 0
END
  assert_output --regexp 'n1 of cluster test-[0-9a-f]+ crashed'

  printf '%s\n' "run: sh -c 'echo leader 1; exec sleep 600' {port}" \
    "probe: {file: log, role: '^([a-z]+)', term: ' (\d+)'}" > rivals.yaml
  run -10 run_script 1 << 'END'
raftctl -c rivals up 2 -d -f rivals.yaml -t 0.1 || true
for node in n1 n2; do raftctl -c rivals wait state $node=leader; done
raftctl -c rivals down
END
  assert_output --partial 'cluster rivals is UNSAFE'
}

@test "test fails if its command leaves a script unfinished, unless it kills the script" {
  mkfifo out
  local begin='raftctl run - <<< "wait term>=1000 -t 10m" > out & read -r _ < out'
  run -11 run_script 1 <<< "raftctl put a 1; $begin"
  assert_output --partial 'run - was still running'
  run -0 run_script 1 <<< "raftctl put a 1; $begin; kill \$!"
}

@test "test may try a client's name until it exists, but fails for one that never does" {
  require_pidfd_getfd
  try='raftctl put colour blue; raftctl heal worker'
  run -0 raftctl test 1 -- sh -c "$try; raftctl exec worker -- true"
  run -11 raftctl test 1 -- sh -c "$try; true"
  assert_output --partial 'worker does not exist'
}

@test "an exit that a disk fault explains is no crash, but a signal during that fault is" {
  require_pidfd_getfd
  run -0 run_script 3 --disk-faults << 'END'
raftctl wait healthy
node=$(raftctl status followers -o id | head -n 1)
raftctl disk $node fail
raftctl put colour blue
raftctl wait down $node
END
  refute_output --partial crashed

  cat > fragile.yaml << 'END'
run: sh -c 'trap "exit 1" USR1; trap "touch f; sync f || echo follower" USR2; echo leader; while sleep 0.05; do :; done' {port}
probe: {file: log, role: '^(leader|follower)'}
END
  send='kill -$0 $(raftctl status n1 -o program_pid)'
  end="$send && raftctl wait down n1"
  error="raftctl disk n1 fail && ${send/\$0/USR2} && raftctl wait no-leader"
  run -0 raftctl test 1 -f fragile.yaml --disk-faults -- sh -c "$error && raftctl heal && $end" USR1
  run -20 raftctl test 1 -f fragile.yaml --disk-faults -- sh -c "$error && $end" KILL

  # The fault explains nothing unless it has made a call fail.
  run -20 raftctl test 1 -f fragile.yaml --disk-faults -- sh -c "raftctl disk n1 fail && $end" USR1
}

@test "a warning appears once in the output of test, and its advice fits" {
  require_pidfd_getfd
  run -11 run_script 1 << 'END'
raftctl partition isolate app
raftctl heal
raftctl partition isolate app
raftctl heal 2> own.txt
END
  assert_equal "$(grep -c 'never tried to connect.*RAFTCTL_ADDRESSES' <<< "$output")" 1
  refute_output --partial 'exec app'
  assert grep -q 'never tried to connect' own.txt
}

@test "test fails if no client has used a server, or nothing at all has used other nodes" {
  require_pidfd_getfd
  run -11 raftctl test 1 -- raftctl status
  assert_line --regexp '^raftctl: test: app never connected.*RAFTCTL_ADDRESSES'
  run -11 raftctl test 1 --like etcd -- true
  run -0 raftctl test 1 -- raftctl allow unused
  run -0 raftctl test 1 -- env RAFTCTL_TEST_WARNINGS= raftctl put colour blue
  run -11 raftctl test 1 -f "$CHECKOUT/clusters/recipes/etcd.yaml" -- raftctl status
  echo "{nodes: 1, program: python3 $CHECKOUT/clusters/own/raft.py}" > own.yaml
  run -11 raftctl test -f own.yaml -- true
  run -0 raftctl test -f own.yaml -- raftctl status

  for client in '' 'raftctl exec worker --'; do
    run -0 run_script 1 << END
$client curl -sf "http://\$RAFTCTL_ADDRESSES/health"
raftctl down
raftctl up -d
END
    refute_output --partial 'never connected'
  done
}

@test "the commands of a runner that filters variables reach the cluster of the test" {
  require_pidfd_getfd
  run -11 run_script 1 << 'END'
filtered() { env -i PATH="/nowhere:$PATH" HOME="$PWD" XDG_RUNTIME_DIR="$PWD" "$@"; }
filtered raftctl put colour blue
[[ $(filtered RAFTCTL_HOME="$RAFTCTL_HOME" raftctl get colour) == blue ]]
filtered raftctl exec worker -- curl -sf "http://$RAFTCTL_ADDRESSES/health"
filtered raftctl partition isolate app
END
  assert_output --partial 'app has never tried to connect'
}

@test "heal --reset notes that another worker has removed its fault, and a note keeps its label" {
  require_pidfd_getfd
  run -0 run_script 1 << 'END'
curl -sf "http://$RAFTCTL_ADDRESSES/health"
raftctl heal --reset 2> before.txt
raftctl link app delay=1ms
curl -sf "http://$RAFTCTL_ADDRESSES/health"
raftctl heal --reset 2>> before.txt
raftctl heal 2>> before.txt
raftctl heal --reset 2> after.txt
END
  assert_equal "$(cat before.txt)" ''
  assert grep -q '^raftctl: heal: note: .*parallel workers' after.txt
  assert_line "$(cat after.txt)"
}

@test "a plain heal notes that another process has healed its worker's fault" {
  require_pidfd_getfd
  run -0 run_script 2 << 'END'
raftctl allow unused
other_worker() { (raftctl heal && true); }
raftctl link n1-n2 delay=1ms
raftctl heal
raftctl heal 2> own.txt
raftctl link n1-n2 delay=1ms --for 1h
other_worker
raftctl heal 2>> own.txt
raftctl link n1-n2 delay=1ms
other_worker
raftctl heal 2> lost.txt
END
  assert_equal "$(cat own.txt)" ''
  assert grep -q '^raftctl: heal: note: .*parallel workers' lost.txt
}

@test "a fault on a client of a second server is refused, unless the client has a proxy" {
  require_pidfd_getfd
  run -0 run_script 1 << 'END'
raftctl allow unused
export RAFTCTL_CLUSTER=db
raftctl up 1 -d --like etcd --http-open # With closed ports, raftctl test would start it.
raftctl exec worker -- true
raftctl partition isolate worker || echo "refused with $?"

mkfifo ready
raftctl proxy worker > ready &
read -r proxied < ready
raftctl partition isolate worker
[[ $(curl -s -m 0.5 "$proxied/version" || echo $?) == 28 ]]
raftctl heal
kill $!
wait
END
  assert_line 'refused with 5'
  assert_line --regexp '^raftctl: partition: .*client worker.*cluster db'
}

@test "connections wait while their relay is busy, however many there are" {
  require_pidfd_getfd
  cat > burst.py << 'END'
import socket, sys, threading
listener = socket.create_server(("127.0.0.1", 0))
results = []
def dial():
    with socket.socket() as line:
        line.setblocking(False)
        results.append(line.connect_ex(listener.getsockname()))
print("ready", flush=True)
sys.stdin.readline()
threads = [threading.Thread(target=dial) for _ in range(500)]
for thread in threads:
    thread.start()
print("started", flush=True)
for thread in threads:
    thread.join()
print(len(results), *set(results) - {0, 115}, flush=True)  # 115 is EINPROGRESS.
END
  run -0 run_script 1 << 'END'
mkfifo input output
raftctl exec burst -- python3 burst.py < input > output &
exec 4> input 5< output
read -r <&5
kill -STOP $!
echo >&4
read -r <&5
curl -sf -o /dev/null "http://$RAFTCTL_ADDRESSES/health" # It passes the switchboard after the burst.
kill -CONT $!
cat <&5
END
  assert_output 500
}

@test "test reads a cluster file from a pipe" {
  run -0 --separate-stderr raftctl test -f - -- sh -c 'raftctl allow unused && raftctl status -o id' <<< 'nodes: 2'
  assert_output $'n1\nn2'
  run -0 --separate-stderr raftctl test -f <(echo 'nodes: 1') -- sh -c 'raftctl allow unused && raftctl status -o id'
  assert_output n1
}

@test "test removes its cluster and its command after SIGINT and after kill -9, and keeps the logs after SIGINT" {
  for signal in INT KILL; do
    rm -f started
    env --default-signal=INT "$RAFTCTL_BIN" test 1 -- sh -c 'touch started; exec sleep 600' 3>&- &
    until [[ -e started ]]; do kill -0 $! && poll_pause; done
    assert [ -n "$(list_private)" ]
    kill -s "$signal" $!
    code=0
    wait $! || code=$?
    assert_equal "$(kill -l "$code")" "$signal"
    await_removal
  done
  assert [ -s failures/*/*/n1.log ]
}

@test "test removes a cluster that is still starting after SIGINT and after kill -9" {
  printf '%s\n' "run: sh -c 'touch $PWD/started; exec sleep 600' {port}" \
    "probe: {file: log, role: '^(leader)'}" > silent.yaml
  for signal in INT KILL; do
    rm -f started
    env --default-signal=INT "$RAFTCTL_BIN" test 1 -f silent.yaml -t 10m -- touch ran 3>&- &
    until [[ -e started ]]; do kill -0 $! && poll_pause; done
    kill -s "$signal" $!
    wait $! || true
    await_removal
  done
  assert [ ! -e ran ]
}

@test "without interception, test says so, runs its command and refuses client faults" {
  run -5 "$CHECKOUT/tests/soak/systems/confined" "$RAFTCTL_BIN" test 1 -- \
    sh -c 'raftctl put colour blue && raftctl partition isolate app || raftctl link n1-app delay=1ms'
  assert_output --partial 'warning: cannot intercept'
  assert_line --regexp '^raftctl: partition: .*pidfd_getfd'
  assert_line --regexp '^raftctl: link: .*pidfd_getfd'
  refute_output --partial '\n'
}

@test "with --drop, a partition lets the TCP timeouts of the command of test fire" {
  require_pidfd_getfd
  cat > client.py << 'END'
import os, socket
line = socket.create_connection(os.environ["RAFTCTL_ADDRESSES"].split(":"))
line.setsockopt(socket.IPPROTO_TCP, socket.TCP_USER_TIMEOUT, 300)
assert os.system("raftctl -q partition isolate app") == 0
line.sendall(b"GET /health HTTP/1.0\r\n\r\n")
try:
    line.recv(1)
except TimeoutError as error:
    print(error.strerror)
END
  run -0 raftctl test 1 --drop -- python3 client.py
  assert_line 'Connection timed out'
}

@test "after down and up, the command of test is still a client, and servers still get network faults" {
  require_pidfd_getfd
  for nodes in --app=kv --like=etcd; do
    run -0 run_script 2 "$nodes" << 'END'
ask() { curl -s -o /dev/null -m "$1" "$(raftctl port n1)/health"; }
raftctl down
MARK=again raftctl up -d
grep -qzx MARK=again "/proc/$(raftctl status n1 -o pid)/environ"
raftctl partition isolate app
[[ $(ask 0.5 || echo $?) == 28 ]]
raftctl heal
ask 60
raftctl link n1-n2 delay=1ms
END
    refute_output --partial warning
  done
  await_removal
}

# If the relay passes a connect() to the kernel because no server has the port yet, a client that keeps
# trying often reaches the starting server directly.
@test "a client that keeps dialling while its server starts does not escape the faults" {
  require_pidfd_getfd
  cat > client.py << 'END'
import contextlib, os, socket, subprocess
host, port = os.environ["RAFTCTL_ADDRESSES"].removeprefix("http://").split(":")
for _ in range(4):
    assert os.system("raftctl down") == 0
    up = subprocess.Popen(["raftctl", "up", "-d"])
    while (line := socket.socket()).connect_ex((host, int(port))) != 0:
        assert not up.poll()
    with contextlib.suppress(OSError):  # The connection may have been reset.
        assert line.getpeername()[1] != int(port), "the relay does not carry this connection"
    assert up.wait() == 0
END
  run -0 raftctl test 1 --like etcd -- python3 client.py
}

@test "test rejects a bad command line, and leaves nothing behind" {
  run -2 raftctl test
  run -2 raftctl test npm test
  run -2 raftctl test go test -p 1
  assert_output --partial 'expected -- and a command'
  run -2 raftctl test --owner $$ -- true
  run -2 raftctl test --like etdc -- true
  assert_line --regexp '^raftctl: test: no recipe'
  assert_line '  did you mean: raftctl test --like etcd -- true'
  refute_output --partial 'raftctl up'
  run -2 raftctl test 1 --client n1 -- true
  run -127 raftctl test 1 -- ./missing
  await_removal
  assert [ ! -e failures ]
}

@test "test looks for its command before it starts the cluster" {
  printf '%s\n' "run: sh -c 'touch $PWD/started; echo leader; exec sleep 600' {port}" \
    "probe: {file: log, role: '^(leader)'}" > marks.yaml
  run -127 raftctl test 1 -f marks.yaml -- no-such-runner
  mkdir -m 0 closed
  PATH=$PATH:$PWD/closed run -127 raftctl test 1 -f marks.yaml -- no-such-runner
  rmdir closed
  run -126 raftctl test 1 -f marks.yaml -- ./marks.yaml
  run -126 raftctl test 1 -f marks.yaml -- ./tmp
  assert [ ! -e started ]

  # An empty entry of PATH is the current directory.
  ln -s /bin/sh runner
  PATH=$PATH: run -0 raftctl test 1 -- runner -c 'raftctl allow unused'
}

@test "under test, a naive retry writes twice to etcd, and a correct one does not" {
  require_pidfd_getfd
  cat > retry.sh << END
app() { "\${@:2}" python3 '$CHECKOUT/clusters/testing/app.py' "\$RAFTCTL_ADDRESSES" \$1; }
raftctl partition one-way all:app
app 'order pizza' &
until app orders raftctl exec reader -- | grep -q pizza; do kill -0 \$!; done
raftctl heal --reset
wait \$!
[[ \$(app orders) == pizza ]]
END
  run -0 raftctl test 1 --like etcd -- bash -e retry.sh
  NAIVE=1 run -1 raftctl test 1 --like etcd -- bash -e retry.sh
}
