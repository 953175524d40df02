#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# exec as a job of an interactive shell.
# bats file_tags=programs,needs:less
# shellcheck disable=SC2016 # Most commands are for the terminal's shell.
load ../cli.bash
load screen

setup() {
  require_pidfd_getfd
  cluster_up 1 && cd "$BATS_TEST_TMPDIR" || return
  export PATH=${RAFTCTL_BIN%/*}:$PATH TERM=screen HISTFILE=/dev/null
  # It repeats each line in capitals, and counts each SIGINT.
  cat > app.py << 'END'
import os, signal, sys
signal.signal(signal.SIGINT, lambda *_: os.write(1, b"\ninterrupted\n"))
print(os.getpid(), file=open("app.pid", "w"), flush=True)
print("started", flush=True)
for line in sys.stdin:
    if line == "stop\n":
        os.kill(os.getpid(), signal.SIGSTOP)
    print(line.upper(), end="", flush=True)
END
  screen_open 120 40 'PS1="ready> " exec bash --norc --noprofile -i'
  screen_until 'ready>'
}

teardown() {
  screen_close
  cluster_down
}

enter() { screen_send "$1" && screen_keys Enter; }

# The script stands for `npm start`.
start_app() {
  enter 'raftctl exec app -- sh -c "trap : INT; python3 app.py; echo ended \$?"'
  screen_until '^started'
}

await_stopped() {
  screen_until 'Stopped.*raftctl exec'
  until grep -q '^State:.T' "/proc/$(< app.pid)/status"; do poll_pause; done
}

# The application gets the terminal again, and then ends.
continue_app() {
  enter fg
  until grep -q '^State:.S' "/proc/$(< app.pid)/status"; do poll_pause; done
  enter again
  screen_until '^AGAIN'
  screen_keys C-d
  screen_until 'ended 0'
}

@test "Ctrl-C reaches a client once, Ctrl-Z stops it, and fg continues it" {
  start_app
  screen_keys C-c
  screen_until '^interrupted'
  screen_keys C-z
  await_stopped
  continue_app
  assert_equal "$(screen_show | grep -c '^interrupted')" 1
}

@test "kill -STOP of the job stops a client, and fg continues it" {
  start_app
  kill -STOP -- "-$(cut -d ' ' -f 5 "/proc/$(< app.pid)/stat")"
  await_stopped
  continue_app
}

@test "a client that stops itself gives the terminal back" {
  enter 'raftctl exec app -- python3 app.py'
  screen_until '^started'
  enter stop
  await_stopped
  enter fg
  screen_until '^STOP'
  screen_keys C-d
  enter 'echo code $?'
  screen_until 'code 0'
}

@test "less reads the keys while a client writes into it" {
  enter 'raftctl exec app -- seq 1000000 | env -u LESS less; echo codes ${PIPESTATUS[*]}'
  screen_until '^39$'
  screen_keys Space
  screen_until '^70$'
  screen_keys q
  screen_until 'codes 141 0'
}

@test "Ctrl-C ends a bats run that has two clients in the background" {
  printf '%s\n' 'load "$(raftctl help bats-library)"' 'teardown() { cluster_down; }' '@test "two clients" {' 'cluster_up 1' \
    'for name in a b; do raftctl exec $name -- sh -c "echo \$\$ > $name.pid; exec sleep 600" 3>&- & done' \
    'sh -c ": > waits; exec sleep 600"' '}' > two.bats
  enter "env -u RAFTCTL_HOME -u BATS_TEST_NAME -u BATS_NO_PARALLELIZE_WITHIN_FILE RAFTCTL_TEST_ARTIFACTS=kept $BATS_ROOT/bin/bats two.bats"
  until [[ -s a.pid && -s b.pid && -e waits ]]; do poll_pause; done
  screen_keys C-c
  await_exit "$(< a.pid)"
  await_exit "$(< b.pid)"
  enter 'echo back $((1 + 1))'
  screen_until 'back 2'
}
