#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# bats file_tags=programs
load ../cli.bash
load ../lean.bash

setup() {
  require_processor
  cluster_home
  cd "$CLUSTER_HOME" || return
  OWN=$CHECKOUT/clusters/own
}
teardown() { cluster_down; }

# Starts one node. For each line in the pipe `orders` it runs that Python code, and then adds a line to `done`.
up_obedient() {
  mkfifo orders
  cat > node.py << END
import json, os, sys, time
init = json.loads(input())
body = {"type": "init_ok", "in_reply_to": init["body"]["msg_id"]}
print(json.dumps({"src": init["dest"], "dest": init["src"], "body": body}), flush=True)
f = os.open("state", os.O_RDWR | os.O_CREAT | os.O_APPEND)
for line in os.fdopen(os.open("$PWD/orders", os.O_RDWR)):
    try:
        result = eval(line)
    except OSError as error:
        result = error.strerror
    with open("$PWD/done", "a") as done:
        print(result, file=done)
END
  printf 'nodes: 1\nprogram: /usr/bin/python3 %s\ndisk_faults: true\n%s\n' "$PWD/node.py" "${1:-}" > node.yaml
  raftctl up -d -f node.yaml -t 100ms || true # It never leads.
  raftctl wait 'up n1'
  STATE=$(find "$RAFTCTL_HOME" -type d -name n1)/state
}

order() {
  : > "done"
  echo "$1" > orders
}
result() {
  until [[ -s "done" ]]; do poll_pause; done
  cat "done"
}
obey() { order "$1" && result; }

@test "a full disk refuses new blocks, also in holes, but not overwrites and freed space" {
  up_obedient
  obey 'os.write(f, bytes(8192)), os.fsync(f)'
  obey '(g := os.open("other", os.O_RDWR | os.O_CREAT)), os.ftruncate(g, 1 << 20)'
  obey '(h := os.open("reserved", os.O_RDWR | os.O_CREAT)), os.posix_fallocate(h, 0, 8192)'
  raftctl disk n1 full
  full='No space left on device'
  assert_equal "$(obey 'os.write(f, b"x")')" "$full"
  assert_equal "$(obey 'os.pwrite(g, b"x", 4096)')" "$full"
  assert_equal "$(obey 'os.posix_fallocate(g, 0, 4096)')" "$full"
  assert_equal "$(obey 'os.pwrite(h, bytes(8192), 0), os.pwrite(h, b"x", 1)')" '(8192, 1)'
  assert_equal "$(obey 'os.statvfs(".").f_bavail, os.fstatvfs(f).f_bfree')" '(0, 0)'
  obey 'os.ftruncate(f, 0)'
  raftctl restart n1 -t 100ms || true # It never leads.
  assert_equal "$(obey '(s := os.statvfs(".")).f_bavail * s.f_frsize')" 8192
  assert_equal "$(obey 'os.write(f, bytes(8192))')" 8192
  assert_equal "$(obey 'os.write(f, b"x")')" "$full"
  raftctl heal
  assert_equal "$(obey 'os.write(f, b"x")')" 1
}

@test "kill --power and disk are refused without --disk-faults, which up can add later" {
  cluster_up 1
  for command in 'kill --power n1' 'disk n1 hold' 'disk n1 sync' 'chaos --faults power'; do
    # shellcheck disable=SC2086 # several words
    run -5 raftctl $command
    assert_output --partial 'without --disk-faults'
  done
  run -5 raftctl up -d --disk-faults
  run -2 raftctl disk n1 slow
  run -2 raftctl disk n1 delay=0
  run -2 raftctl kill --power -TERM n1
  run -2 raftctl -c shared up -d --disk-faults --folder . -- cat
  assert_output --partial 'needs a directory for each node'
  raftctl down
  raftctl up -d --disk-faults
  raftctl kill --power n1
}

@test "a power cut takes what a program has not synced, also after a plain kill" {
  up_obedient
  obey 'os.write(f, b"synced"), os.fsync(f), os.write(f, b"+1")'
  raftctl kill n1
  raftctl start n1
  obey 'os.write(f, b"+2")'
  run -0 raftctl kill --power n1
  assert_line '  n1: the power cut took 4 unsynced bytes of state'
  assert_equal "$(< "$STATE")" synced
  raftctl start n1
  obey 'os.write(f, b"+3")'
  raftctl disk n1 sync
  obey 'os.write(f, b"+4")'
  raftctl kill n1
  run -0 raftctl kill --power n1 --json
  assert_equal "$(json '["lost"][0]["bytes"]' <<< "$output")" 2
  raftctl start n1
  run -0 raftctl events
  assert_output --partial 'took 2 unsynced bytes'
  refute_output --partial 'folder was changed'
  obey 'os.write(f, b"+5")'
  raftctl down
  raftctl up -d -t 100ms || true
  raftctl kill --power n1
  assert_equal "$(< "$STATE")" synced+3+5
}

@test "a torn cut keeps some unsynced sectors, and a cut names a file that it cannot check" {
  up_obedient
  obey 'os.write(f, b"o" * 65536), os.fsync(f), os.write(os.open("state", os.O_RDWR), b"n" * 65536)'
  obey '__import__("mmap").mmap(f, 0)'
  run -0 raftctl kill --power --torn n1
  assert_line --regexp 'bytes of state; it kept [0-9]+ unsynced bytes; not checked: state \(written by mmap\)$'
  assert_equal "$(fold -w 512 "$STATE" | sort -u | tr -s no | xargs)" 'n o'
}

@test "a supervisor that is killed during a power cut loses nothing synced" {
  up_obedient
  obey 'os.write(f, b"synced"), os.fsync(f), os.write(f, b"+1")'
  raftctl kill n1
  exec 8< "${STATE%/state}.undo"
  flock 8 # The cut waits for this lock.
  raftctl kill --power n1 8<&- &
  until [[ -e ${STATE%/state}.undo/pending ]]; do poll_pause; done
  slay "$(supervisor_pid)"
  exec 8<&-
  wait $! || true
  raftctl up -d -t 100ms || true
  raftctl wait 'up n1'
  refute [ -e "${STATE%/state}.undo/pending" ]
  assert_regex "$(< "$STATE")" '^synced'
}

@test "a sync that is held or fails does not count, and a slow one does" {
  up_obedient 'program_real_time: true'
  raftctl disk n1 delay=50ms
  assert_equal "$(obey '-time.monotonic() + (os.write(f, b"slow"), os.fsync(f), time.monotonic())[2] >= .05')" True
  raftctl disk n1 fail
  assert_equal "$(obey 'os.write(f, b"+failed"), os.fsync(f)')" 'Input/output error'
  raftctl heal n1
  raftctl disk n1 hold
  order 'os.write(f, b"+held"), os.fsync(f)'
  until grep -q held "$STATE"; do poll_pause; done
  raftctl kill --power n1
  assert_equal "$(< "$STATE")" slow
}

@test "a disk fault that meets no call gets a note, and chaos does not count it" {
  cluster_up 1 --disk-faults
  "$RAFTCTL_BIN" chaos --faults none --clients 1 --for 1h > verdict 2>&1 3>&- &
  raftctl wait commit+10
  raftctl disk n1 delay=1ms
  raftctl wait commit+30
  run -0 raftctl heal
  refute_output --partial 'no effect'

  raftctl member add --learner
  raftctl stop n2
  raftctl disk n2 fail
  run -0 raftctl heal
  assert_output --partial 'note: f2 had no effect'

  raftctl disk n2 hold
  kill $! && wait $!
  run -0 cat verdict
  assert_line --partial 'not counted: 2 faults'
  assert_line --regexp 'faults tried: .*1 delay'
}

@test "a held sync covers only what was written before it began" {
  up_obedient 'program_real_time: true'
  raftctl disk n1 hold
  obey 'os.write(f, b"before"), (t := __import__("threading").Thread(target=os.fsync, args=(f,))).start()'
  # A write gets a second record as soon as the sync is pending.
  obey '(g := os.open("other", os.O_RDWR | os.O_CREAT))'
  until obey 'os.write(g, b"x")' && compgen -G "${STATE%/state}.undo/D*"; do poll_pause; done
  obey 'os.write(f, b"+during")'
  raftctl heal n1
  obey 't.join()'
  raftctl kill --power n1
  assert_equal "$(< "$STATE")" before
}

@test "a program whose sync is held can be frozen and paused, and goes on after heal" {
  up_obedient
  raftctl disk n1 hold
  order 'os.write(f, b"held"), os.fsync(f)'
  until grep -qs held "$STATE"; do poll_pause; done
  raftctl freeze
  raftctl thaw
  raftctl pause n1
  raftctl resume n1
  refute [ -s "done" ]
  raftctl heal
  assert_equal "$(result)" '(4, None)'
}

@test "our own nodes keep their data in a power cut, and a majority elects a leader" {
  cluster_up 3 --disk-faults
  must_put key value
  raftctl pause n1
  raftctl assert paused n1
  raftctl kill --power all
  raftctl start n1 n2
  assert_equal "$(raftctl get key -t 30)" value
  raftctl disk n1,n2 hold
  raftctl put large "$(printf 'x%.0s' {1..9000})" -t 200ms || true
  raftctl kill --power --torn n1 n2
  raftctl heal
  raftctl start n1 n2
  assert_equal "$(raftctl get key -t 30)" value
  raftctl check
}

@test "chaos accuses a program that never syncs, and names its file" {
  sed 's/os.fsync(/(/' "$OWN/raft.py" > unsynced.py
  raftctl up 3 -d --disk-faults -- /usr/bin/python3 unsynced.py
  run -10 raftctl chaos --faults power --for 100ms
  assert_line --regexp 'kill --power n1,n2,n3$'
  assert_line --regexp '^  n.: the power cut took [0-9]+ unsynced bytes of '
}

@test "a start that fails on a failing disk shows the error, and does not suggest --folder" {
  raftctl up 1 -d --disk-faults -- /usr/bin/python3 "$OWN/raft.py"
  raftctl disk n1 fail
  run -1 raftctl restart n1
  assert_output --partial 'Input/output error'
  refute_output --partial 'up --folder'
}

@test "sim cuts the power of a program that syncs, also between a message and its sync" {
  use_lean_python
  use_one_core
  sed '/^            os.fsync/d; s/^        self.outbox.clear()/&; os.fsync(self.file.fileno())/' "$OWN/raft.py" > late.py
  run -10 raftctl sim --nodes 3 --seed 1 --for 600 -- /usr/bin/python3 late.py
  assert_line --regexp '^  lost: +n.: the power cut took [0-9]+ unsynced bytes of '
  assert_line --regexp '^ +restart .* --power$'
  sed -i 's/ tries=200//' late.story
  raftctl sim --story late.story -- /usr/bin/python3 "$OWN/raft.py"
}

@test "sim cuts the power of a program that never syncs only on request" {
  use_lean_python
  use_one_core
  sed 's/os.fsync(/(/' "$OWN/raft.py" > unsynced.py
  run -0 raftctl sim --nodes 3 --seed 1 -- /usr/bin/python3 unsynced.py
  assert_line --partial 'Next: Add --faults all,power'
  run -10 raftctl sim --nodes 3 --seed 1 --for 600 --faults power -- /usr/bin/python3 unsynced.py
}

@test "a clock's rate warns of a timer that ignores it, even if the timer starts later" {
  up_obedient
  raftctl clock n1 rate=2
  assert [ ! -e "$RAFTCTL_TEST_WARNINGS" ]

  obey '__import__("signal").alarm(3600)'
  raftctl clock n1 offset=+1h
  raftctl heal
  run -0 cat "$RAFTCTL_TEST_WARNINGS"
  assert_equal "${#lines[@]}" 1
  assert_output --regexp 'f1 does not fully apply to n1.*alarm'

  run -0 raftctl clock n1 rate=2
  assert_output --regexp 'warning: f3 .*alarm'
}

# LMDB's lock file holds no data, but a node cannot start without its blocks.
@test "a built-in node restarts after a power cut on a full disk" {
  cluster_up 1 --disk-faults
  raftctl put a 1
  raftctl disk n1 full
  raftctl kill --power n1
  assert [ -s "$(find data -name lock.mdb)" ]
  raftctl start n1
}
