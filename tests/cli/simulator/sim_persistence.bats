#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# bats file_tags=simulator
load ../cli.bash
load ../lean.bash

setup_file() { use_lean_python; }
setup() {
  use_one_core
  require_processor
  cluster_home
  cd "$CLUSTER_HOME" || return
  NODE=(/usr/bin/python3 -S "$CHECKOUT/tests/programs/own/storage.py")
}
teardown() { cluster_down; }

@test "sim passes the correct ways to save, and names the mistake of each wrong one" {
  {
    printf 'nodes 3 T=500ms\nstart all\nverify\n'
    for crash in write 'sync --power' 'sync --torn' 'sync --skip 1 --torn' 'sync --skip 2 --torn' \
      'write --skip 3 --power' 'rename --power' 'unlink --power'; do
      printf 'restart followers --before %s\nask leader write count=4\nrun for 300ms\n' "$crash"
    done
    # No store makes all of these calls, so heal cancels the crashes that are left.
    printf 'heal\nverify\nask leader write key=new\nrun for 300ms\nrestart all --power\nverify all\n'
  } > saves.story
  while read -r store code text; do
    echo "$store"
    run "-$code" raftctl sim --story saves.story -- "${NODE[@]}" "$store" < /dev/null
    assert_output --regexp "$text"
    refute_output --partial '; not checked'
  done << 'END'
append            0  crashes after writing to n..jsonl, before its sync
sync-rename       0  crashes after syncing state.new, before renaming state.new to state.json
sqlite-full       0  crashes after syncing state.db, before removing state.db-journal
sqlite-wal-full   0  of state.db-wal
lmdb              0  unsynced bytes of data.mdb
in-place          13 crash: +n.: after opening state.json with O_TRUNC, before its write
rename-sync       13 crash: +n.: after renaming state.new to state.json, before its sync
sqlite-wal-normal 10 lost: +n.: the power cut took .* of state.db-wal
END
}

@test "a search crashes a node inside its save without a power cut, and its story names the call" {
  run -13 raftctl sim --nodes 3 --seed 7 --for 600 --faults crash -- "${NODE[@]}" in-place
  assert_line --regexp '^  crash: +n.: after opening state.json with O_TRUNC, before its write$'
  assert_line --regexp '^ +restart .* --before write'
  assert_line --partial 'hint:    a node can crash between any two system calls while it saves'
  assert [ -s storage.html ]
}

@test "a search tears writes only on request" {
  sed 's/ or b"\\0" in line//' "$CHECKOUT/clusters/own/raft.py" > trusting.py
  run -13 raftctl sim --nodes 3 --seed 27 --for 600 --faults torn -- /usr/bin/python3 -S trusting.py
  assert_line --regexp '^ +restart .* --torn$'
  run -2 raftctl sim --faults torn
  assert_output --partial 'torn requires files'
}

@test "a pass names a file whose writes the cuts cannot see" {
  run -0 raftctl sim --nodes 3 --seeds 1..7 --faults power -- "${NODE[@]}" mapped
  assert_line --regexp '^Not checked: .*the syncs of state.map \(written by mmap\)'
}

@test "a planned crash can hit a start, and heal cancels it" {
  printf '%s\n' 'nodes 3' 'kill n1 --before truncate' 'start all' 'run for 50ms' 'expect down n1' \
    'kill all --before write' heal 'start n1' 'until commit within=3s' 'expect up all' > plan.story
  raftctl sim --story plan.story -- "${NODE[@]}" append
  run -1 raftctl sim --story plan.story
  assert_output --partial -- '--before works only with a program'
  sed -i s/truncate/close/ plan.story
  run -1 raftctl sim --story plan.story -- "${NODE[@]}" append
  assert_output --partial 'one of these calls: open write'
}

@test "in sim, the sync of a closed file fails" {
  sed 's/os.fsync(directory)/os.close(directory); &; directory = os.dup(0)/' \
    "$CHECKOUT/clusters/own/raft.py" > closed.py
  run -13 raftctl sim --seed 1 -- /usr/bin/python3 -S closed.py
  assert_output --partial 'Bad file descriptor'
}
