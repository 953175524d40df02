#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# Signals for a client. tui/exec_terminal.bats has those of a terminal.
# bats file_tags=programs
load ../cli.bash

setup() { require_pidfd_getfd && cluster_home && cd "$BATS_TEST_TMPDIR" && cluster_up 1; }
teardown() { cluster_down; }

# await_state LETTER PID..: waits until each process has this state.
await_state() {
  local pid
  for pid in "${@:2}"; do
    until grep -q "^State:.$1" "/proc/$pid/status"; do poll_pause; done
  done
}

@test "a signal for exec or for its process group reaches the command once" {
  cat > count.py << 'END'
import os, signal, sys
if sys.argv[1] == "leaves":
    os.setpgrp()
wanted = {signal.SIGTERM, signal.SIGRTMIN, signal.SIGRTMIN + 1}
signal.pthread_sigmask(signal.SIG_BLOCK, wanted)
print("ready", flush=True)
while True:
    print(signal.sigwaitinfo(wanted).si_signo, flush=True)
END
  # A second copy would arrive before SIGRTMIN + 1. That of SIGRTMIN cannot merge with the first.
  run -0 python3 - "$RAFTCTL_BIN" << 'END'
import os, signal, subprocess, sys
for group in "stays", "leaves":
    with subprocess.Popen([sys.argv[1], "exec", "app", "--", "python3", "count.py", group], stdout=subprocess.PIPE,
                          preexec_fn=os.setpgrp) as job:
        try:
            job.stdout.readline()
            for send in [os.killpg, os.killpg, os.kill, os.kill] * 10:
                for number in signal.SIGTERM, signal.SIGRTMIN:
                    send(job.pid, number)
                    assert int(job.stdout.readline()) == number
                    os.kill(job.pid, signal.SIGRTMIN + 1)
                    assert int(job.stdout.readline()) == signal.SIGRTMIN + 1, (group, send, number)
        finally:
            job.kill()
END
}

@test "pause, resume, kill and stop reach all processes of a client, and are recorded" {
  start_shop() {
    rm -f pid
    "$RAFTCTL_BIN" exec shop -- sh -c "$1"'; setsid sleep 600 & echo $! > new; mv new pid; wait' 3>&- &
    until [ -e pid ]; do poll_pause; done
  }
  start_shop true
  first=$(< pid)
  start_shop true
  raftctl pause shop
  await_state T "$first" "$(< pid)"
  raftctl resume all
  grep -q '^State:.T' "/proc/$first/status"
  raftctl resume shop
  await_state S "$first" "$(< pid)"

  run -2 raftctl kill shop --wait
  run -2 raftctl restart shop
  raftctl kill shop
  [ ! -e "/proc/$first" ]
  run -1 raftctl pause shop

  start_shop 'trap "echo > tidied; exit" TERM'
  raftctl pause shop
  raftctl stop shop
  [ -e tidied ]
  start_shop 'trap "" TERM'
  raftctl stop shop,n1 --timeout 100ms
  wait $! || true

  assert_equal "$(raftctl timeline --json | grep -o '"name":"shop","action":"[a-z]*' | sed 's/.*"//' | xargs)" \
    'paused resumed killed paused stopped stopped'
  raftctl events | grep -q 'client shop killed'
  raftctl assert 'down n1'
}

@test "the suite of raftctl test and a proxy are no processes to kill" {
  "$RAFTCTL_BIN" proxy web > /dev/null 3>&- &
  wait_for 'event cluster new client web' --after 0
  until run raftctl kill web && ((status != 1)); do poll_pause; done
  kill $!
  assert_failure 5
  assert_output --partial 'is a proxy'

  run raftctl test 1 -- "$RAFTCTL_BIN" pause app
  assert_output --partial 'app is the suite'
}

@test "SIGTSTP and SIGCONT reach all descendants, also in another session" {
  cat > start.sh << 'END'
setsid sh -c 'echo $$ > daemon; exec tail -f /dev/null' &
sh -c 'tail -f /dev/null & echo $PPID $$ $! > family; wait'
END
  set -m
  "$RAFTCTL_BIN" exec app -- sh start.sh 3>&- &
  set +m
  job=$!
  until [[ -s family && -s daemon ]]; do poll_pause; done
  read -ra pids <<< "$job $(< family) $(< daemon)"
  for pair in "$job $job" "-$job -$job" "-$job $job"; do
    read -r stopped continued <<< "$pair"
    kill -TSTP -- "$stopped"
    await_state T "${pids[@]}"
    kill -CONT -- "$continued"
    await_state S "${pids[@]}"
  done

  # The whole group is stopped, and only exec is continued.
  kill -STOP -- "-$job"
  await_state T "${pids[@]:0:4}"
  kill -CONT "$job"
  await_state S "${pids[@]}"
  kill "$job"
  await_exit "$job"
}

@test "a signal for each process that looks like exec reaches the command" {
  "$RAFTCTL_BIN" exec app -- sh -c 'trap "exit 9" USR1; : > ready; tail -f /dev/null & wait' 3>&- &
  job=$!
  until [[ -e ready ]]; do poll_pause; done
  read -ra children <<< "$(cat "/proc/$job"/task/*/children)"
  for pid in "${children[@]}"; do
    if grep -qa raftctl "/proc/$pid/"{comm,cmdline,environ}; then kill -USR1 "$pid"; fi
  done
  kill -USR1 "$job"
  code=0
  wait "$job" || code=$?
  assert_equal "$code" 9
}

@test "a wrapper that a signal ends gets no advice about daemons" {
  # shellcheck disable=SC2016 # for the other shell
  run -137 raftctl exec app -- sh -c 'tail -f /dev/null & until grep -q tail /proc/$!/comm; do :; done; kill -KILL $$'
  assert_line 'raftctl: exec: warning: sh exited, so exec killed the processes that it left running: tail'
}
