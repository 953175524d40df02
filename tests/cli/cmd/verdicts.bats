#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# A test passes only on proof. `bin/soak verdicts` runs all the combinations of which the first test takes a sample.
# bats file_tags=cmd,needs:pytest
load ../cli.bash
load ../helpers.bash

export -f poll_pause # for the tests that these tests write

results() { grep -E '^(not )?ok' <<< "$output" | paste -sd,; }

# write_store: store.yaml is a server with probes, in which n2 leads the term of n1 while the file "rival" exists.
write_store() {
  mkdir data
  printf '%s\n' "run: python3 $CHECKOUT/tests/programs/verdicts/store.py {id} {port} $PWD" \
    "probe: {http: 'GET {port}/status', role: .role, term: .term}" > store.yaml
}

@test "no verdict passes a crash, a violation or a lost write" {
  mkdir path
  ln -s "$(realpath "$RAFTCTL_BIN")" path/raftctl
  as_user PATH="$PWD/path:$PATH" BATS="$BATS_ROOT/bin/bats" KINDS="built-in stdio server" \
    JUDGES="test chaos run bench check" \
    "$CHECKOUT/tests/programs/verdicts/matrix.py" 6 1
}

@test "a program that crashes while it is stopped fails a test, and another failing exit is a note" {
  cat > node.py << 'END'
import os, runpy, signal, sys
fails, program = sys.argv.pop(1) == "fails", sys.argv.pop(1)
signal.signal(signal.SIGTERM, lambda *_: os._exit(3) if fails else os.kill(os.getpid(), signal.SIGSEGV))
runpy.run_path(program, run_name="__main__")
END
  write_tests my.bats << 'END'
stdio() { cluster_up 1 -- python3 "$PWD/node.py" "$1" "$OWN/raft.py"; }
server() { cluster_up 2 -- python3 "$PWD/node.py" "$1" "$OWN/socket_raft.py" {host}:{port} {peers}; raftctl wait healthy; }
setup() { ulimit -c 0; }
teardown() { cluster_down; }
ATtest "server" { server crashes; raftctl stop n1; raftctl kill n2; raftctl events | grep 'signal 11'; touch seen; }
ATtest "stdio" { stdio crashes; raftctl stop n1; }
ATtest "end" { stdio crashes; }
ATtest "term" { stdio crashes; raftctl kill -s TERM n1; }
ATtest "asked" { stdio crashes; raftctl kill -s SEGV n1; }
ATtest "wrapped stdio" { cluster_up 1 -- bash -c '"$@"; exit $?' - python3 "$PWD/node.py" crashes "$OWN/raft.py"; raftctl stop n1; }
ATtest "wrapped server" {
  cluster_up 2 -- sh -c '"$@"; exit $?' - python3 "$PWD/node.py" crashes "$OWN/socket_raft.py" {host}:{port} {peers}
  raftctl stop n1
  raftctl kill n2
}
ATtest "fails" { server fails; raftctl stop n1; raftctl events | grep 'exit code 3'; }
END
  run -1 as_user OWN="$CHECKOUT/clusters/own" "$BATS_ROOT/bin/bats" --tap my.bats
  assert_equal "$(results)" "not ok 1 server,not ok 2 stdio,not ok 3 end,not ok 4 term,ok 5 asked,not ok 6 wrapped stdio,not ok 7 wrapped server,ok 8 fails"
  assert_equal "$(grep -c 'raftctl allow crash$' <<< "$output")" 6
  assert [ -e seen ]
  assert_line --partial 'note: the program of n1 failed while it shut down'
}

@test "a killed supervisor fails a test only if a node has vanished meanwhile" {
  write_tests my.bats << 'END'
setup() { cluster_up 3; node=$(node_pid n2); slay "$(supervisor_pid)"; }
teardown() { cluster_down; }
slay() { kill -KILL "$1"; until [[ $(ps -o state= "$1") != [RSD] ]]; do :; done; }
ATtest "idle" { :; }
ATtest "restarts" { raftctl restart n2; raftctl kill n3; }
ATtest "vanishes" { slay "$node"; }
END
  run -1 as_user "$BATS_ROOT/bin/bats" --tap my.bats
  assert_equal "$(results)" "ok 1 idle,ok 2 restarts,not ok 3 vanishes"
  assert_line --partial 'n2 of cluster default may have crashed'
}

@test "nothing excuses a record that could not be written" {
  write_tests my.bats << 'END'
setup() { cluster_up 1; raftctl allow crash violation warning; }
teardown() { cluster_down; }
ATtest "full" { (trap '' XFSZ; ulimit -f 0; raftctl load --rte 50 2>&1 || true) | cat; }
ATtest "deleted" { rm "$RAFTCTL_TEST_WARNINGS.ledger"; }
END
  run -1 as_user "$BATS_ROOT/bin/bats" --tap my.bats
  assert_equal "$(results)" "not ok 1 full,not ok 2 deleted"
  assert_line --partial 'its record could not be written'
}

@test "an allowed violation is judged again if it recurs in a later term, but not if it only persists" {
  write_store
  write_tests my.bats << 'END'
setup_file() { cluster_up 2 -f store.yaml; }
teardown_file() { cluster_down; }
rivals() { rm -f led-*; echo "$1" > rival; until [[ -e led-$1-1 && -e led-$1-2 ]]; do poll_pause; done; }
ATtest "allows" { raftctl allow violation; rivals 1; }
ATtest "persists" { raftctl restart n2; rivals 1; }
ATtest "recurs" { rivals 2; }
END
  run -1 as_user "$BATS_ROOT/bin/bats" --tap my.bats
  assert_equal "$(results)" "ok 1 allows,ok 2 persists,not ok 3 recurs,not ok 4 teardown_file failed"
  assert_line --regexp '^# allowed: cluster default is UNSAFE.* lead term 1 .*during "allows"'
  assert_line --regexp '^# cluster default is UNSAFE.* lead term 2 .found at [0-9:.]+.*during "recurs"'
}

@test "under raftctl test, one allowance covers the checks that fail before the next change of the cluster" {
  write_store
  echo "hash: {command: 'sh -c \"cat $PWD/hash.{id}\" {revision}', revision: '^(\d+)', value: 'is (\w+)'}" >> store.yaml
  # incidents COMMAND: two leaders in one term, then the command, then different data.
  incidents() {
    echo '7 is a' | tee hash.1 > hash.2
    as_user RAFTCTL_TEST_ARTIFACTS="$PWD/failures" "$RAFTCTL_BIN" test 2 -f store.yaml -- sh -c "raftctl allow violation unused
      touch rival; while raftctl check > /dev/null; do :; done; rm rival
      raftctl $1; echo '7 is b' > hash.2"
  }
  run -0 incidents faults
  assert_line --regexp '^allowed: .*state_machine_safety'
  run -10 incidents 'link all delay=1ms'
  assert_line --regexp '^allowed: .*election_safety'
  assert_line --regexp '^cluster .*state_machine_safety'
}

@test "outside a test, a script answers for the crashes of its own time, and check names them" {
  export RAFTCTL_TEST_WARNINGS=
  cluster_up 3
  # shellcheck disable=SC2016
  echo 'ulimit -c 0; kill -ABRT "$("$RAFTCTL_BIN" status "$1" -o pid)"; "$RAFTCTL_BIN" wait down "$1" || true' > crash
  play() { printf '%s\n' "$@" | raftctl run -; }

  run -1 play 'exec app -- sh crash n1' 'start n1'
  assert_line --partial 'n1 of cluster default crashed'
  run -0 play faults
  run -0 raftctl check
  assert_line --partial 'n1 of cluster default crashed'
  run -0 play 'exec app -- sh crash n2' 'allow crash' 'start n2'
  run -0 play 'let seq = -q put a 1' 'exec app -- sh crash n3' '! wait term>99 --after $seq' 'expect exit 20' 'start n3'

  run -1 play 'up 1 -d -c other' '-c other exec app -- env RAFTCTL_CLUSTER=other sh crash n1' 'down --wipe --yes -c other'
  assert_line --partial 'n1 of cluster other crashed'

  # Only the file names this cluster. Its crash is not that of the next script.
  printf 'name: demo\nnodes: 1\n' > demo.yaml
  run -1 play 'up -d -f demo.yaml' 'exec app -- sh crash n1'
  assert_line --partial 'n1 of cluster demo crashed'
  raftctl use default
  run -0 play '-c demo start n1'
}

@test "a crash of a node's daemon or of a client fails a test, unless its parent or raftctl accounts for it" {
  write_store
  # The subshell exits, so its child is a daemon. It waits until the test opens the FIFO.
  cat > node << 'END'
ulimit -c 0
sh -c 'kill -SEGV $$' 2> /dev/null
(sh -c 'read -r _ < "$0"; kill -SEGV $$' "$(dirname "$0")/fifo" &)
exec "$@"
END
  sed -i "s|^run: |run: sh $PWD/node |" store.yaml
  mkfifo fifo
  write_tests my.bats << 'END'
setup() { ulimit -c 0; cluster_up 1 -f store.yaml; }
teardown() { cluster_down; }
ATtest "daemon" { echo > fifo; until raftctl events | grep -q 'signal 11'; do poll_pause; done; }
ATtest "client" { run raftctl exec shop -- sh -c 'kill -BUS $$'; }
ATtest "asked" {
  raftctl exec shop -- sh -c 'touch runs; exec sleep 600' 3>&- &
  until [ -e runs ]; do poll_pause; done
  raftctl kill -s ABRT shop
  wait $! || true
}
END
  run -1 as_user "$BATS_ROOT/bin/bats" --tap my.bats
  assert_equal "$(results)" "not ok 1 daemon,not ok 2 client,ok 3 asked"
  assert_line --regexp 'process [0-9]+ of n1 of cluster default crashed'
  assert_line --partial 'client shop of cluster default crashed'
}

@test "any runner gets the verdict from review end, which names the members whose data it has not compared" {
  write_store
  echo "hash: {command: 'sh -c \"echo 7 is a\" {revision}', revision: '^(\d+)', value: 'is (\w+)'}" >> store.yaml
  mkdir own
  own() { RAFTCTL_HOME=$PWD/own RAFTCTL_TEST_WARNINGS=$PWD/own/.test-warnings RAFTCTL_TEST_ARTIFACTS=$PWD/failures raftctl "$@"; }
  own up 3 -d -f store.yaml
  own kill n3
  run -0 own review end
  assert_output --partial 'the data of n3 was not compared: it is not running'
  refute_output --partial n2
}

@test "outside a test, run and chaos name an uncompared member and a fault that has missed its client" {
  export RAFTCTL_TEST_WARNINGS=
  write_store
  echo "hash: {command: 'sh -c \"echo 7 is a\" {revision}', revision: '^(\d+)', value: 'is (\w+)'}" >> store.yaml
  cluster_up 3 -f store.yaml
  run -0 raftctl -q run - <<< $'kill n3\nexec app -- true\npartition isolate app'
  assert_line --partial 'data of n3 was not compared'
  assert_line --regexp 'warning: .*client app'

  run raftctl chaos --faults none --for 100ms
  assert_line --partial 'data of n3 was not compared'
  assert_line --regexp 'warning: .*client app'

  run -0 raftctl -q run - <<< down
  assert_line --partial 'data of n3 was not compared'
  assert_line --regexp 'warning: .*client app'
}

@test "a restart that loses only the last write fails a test, also with down and up, unless the test has removed it" {
  sed 's/if not line.endswith/if b"4242" in line or not line.endswith/' "$CHECKOUT/clusters/own/raft.py" > forgetful.py
  write_tests my.bats << 'END'
setup() { cluster_up 3 -- python3 "$PWD/forgetful.py"; raftctl put 1 4242; raftctl wait converged; }
teardown() { cluster_down; }
write() { raftctl wait healthy; raftctl put 2 2; raftctl wait converged; }
ATtest "restart" { raftctl stop all; raftctl start all; write; }
ATtest "down" { raftctl down; raftctl up -d; write; }
ATtest "removed" { raftctl down; find "$(raftctl path)"/n?/ -type f -delete; raftctl up -d; write; }
END
  run -1 as_user "$BATS_ROOT/bin/bats" --tap my.bats
  assert_equal "$(results)" "not ok 1 restart,not ok 2 down,ok 3 removed"
  assert_output --regexp 'not ok 1.*UNSAFE.*not ok 2.*UNSAFE.*note: not checked: .* across down and up'
}

@test "a test with a violation is not advised to allow its warnings" {
  write_store
  run -10 as_user RAFTCTL_TEST_ARTIFACTS="$PWD/failures" "$RAFTCTL_BIN" test 2 -f store.yaml -- \
    sh -c 'raftctl load --rte 5; touch rival; while raftctl check > /dev/null; do :; done'
  assert_line --partial 'raftctl allow violation'
  refute_output --partial 'allow warning'
}

@test "a check that is lost with its supervisor or its cluster is never silent" {
  require_pidfd_getfd
  write_store
  echo "hash: {command: 'sh -c \"echo 7 is a\" {revision}', revision: '^(\d+)', value: 'is (\w+)'}" >> store.yaml
  write_tests my.bats << 'END'
teardown() { cluster_down; }
miss() { cluster_up 1; raftctl exec shop -- true; raftctl partition isolate shop "$@"; }
signal() { local pid; pid=$(supervisor_pid); kill "$1" "$pid"; tail --pid="$pid" -s 0.01 -f /dev/null; }
ATtest "fresh" { miss; raftctl up -d --fresh --yes; }
ATtest "killed" { miss --for 1ms; raftctl wait event 'never tried' --after 0; signal -KILL; }
ATtest "data" { cluster_up 2 -f store.yaml; signal -TERM; }
END
  run -1 as_user "$BATS_ROOT/bin/bats" --tap my.bats
  assert_equal "$(results)" "not ok 1 fresh,not ok 2 killed,ok 3 data"
  assert_output --regexp 'not ok 1.*shop has never tried.*not ok 2.*shop has never tried'
  assert_line --partial 'the data of cluster default was not compared'
}
