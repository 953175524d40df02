#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# raftnode --backup and --recover, with one node. hosts.bats restores whole clusters.
# bats file_tags=library
load ../cli.bash

setup() {
  cluster_home
  cd "$RAFTCTL_HOME" || return
  PATH=$(dirname "$(realpath "$RAFTCTL_BIN")"):$PATH
  raftctl up 1 -d --timing fast --snapshot-every 64
  must_put colour green
  DATA=data/default/n1
  SPEC=data/default/cluster.json
}

teardown() {
  end_started ${LOAD:+"$LOAD"} ${OTHER:+"$OTHER"}
  cluster_down
}

recover() { raftnode --spec "$SPEC" --id 1 --data "$1" --recover "${@:2}"; }
last_entry() { raftnode --dump "$1" --first -1 --json | json "$2"; }

@test "backup: copies of a log that is written and compacted are complete, and found a cluster" {
  "$RAFTCTL_BIN" load --for 170s > /dev/null 3>&- &
  LOAD=$!
  local made=0 former=0
  while ((made < 5)); do
    run raftnode --data "$DATA" --backup file
    [[ $status -ne 75 ]] || continue # The log changed during each attempt.
    assert_success
    ((${output##* } > former + 64)) || continue # A snapshot lies between two of them.
    former=${output##* } made=$((made + 1))
    recover "new$made" file
    assert_equal "$(last_entry "new$made" '["index"]')" $((former + 1))
  done
  assert_equal "$(stat -c %a file new1 new1/data.mdb | xargs)" "600 700 600"
  assert_equal "$(find . -name '.copy.*' -o -name '*.part')" ""
}

@test "backup: a file, a pipe and a data folder give the same entries, and one more in a higher term" {
  raftctl down
  local last
  last=$(last_entry "$DATA" '["index"]')
  run -0 raftnode --data "$DATA" --backup file --offline
  assert_output "backup of n1 up to entry $last"
  run -0 recover a file
  assert_line --partial "a has the data of n1 up to entry $last."
  assert_line "n1 is expected at 127.0.0.1:$(json '["nodes"][0]["port"]' < "$SPEC")"
  raftnode --data "$DATA" --offline --backup - | recover b -
  recover c "$DATA"
  run -64 raftnode --id 7 --data deep/er --recover a
  assert_output --partial "pass --data deep/er/log"
  run -64 raftnode --id 7 --data deep/er/log/ --recover a
  assert_output --partial "n7 is not a member in this copy"
  raftnode --id 1 --data deep/er/log/ --recover a
  for folder in a b c; do diff <(raftnode --dump "$DATA") <(raftnode --dump "$folder" --last -2); done
  diff <(raftnode --dump a) <(raftnode --dump deep/er/log --last -2)
  assert_equal "$(last_entry a '["term"]')" $(($(last_entry "$DATA" '["term"]') + 1))
  echo 2 | tee a/state_differs > deep/er/state_differs
  run -0 recover d a
  assert_output --partial "recover: warning: the state of n1 differed from the majority's"
  run -0 raftnode --data deep/er/log/ --offline --backup file
  assert_output --partial "backup: warning: the state of n1 differed from the majority's"
  # The markers of the former log go when it is replaced, and not before.
  rm -r deep/er/log a/data.mdb
  touch deep/er/data_lost a/data_lost
  run -64 recover a missing
  assert [ -e a/state_differs ]
  recover a file
  raftnode --id 1 --data deep/er/log --recover file
  assert_equal "$(find a deep -name state_differs -o -name data_lost)" ""
}

@test "backup: --dump checks a whole backup, and prints its entries" {
  raftctl snapshot n1 --keep 0
  must_put shape round
  raftctl down
  raftnode --data "$DATA" --offline --backup file
  run -0 --separate-stderr raftnode --dump file --first -1
  assert_output "$(raftnode --dump "$DATA" --first -1)"
  assert_regex "$stderr" "^complete backup of n1 up to entry [0-9]+, cluster $(json '["cluster"]' < "$SPEC")"
  LC_ALL=C sed 's/green/great/g' file > changed # in the snapshot
  run -65 raftnode --dump changed --first -1
  run -65 raftnode --dump - < <(head -c 10000 file)
  run -65 prlimit --fsize=1000000 "$(dirname "$RAFTCTL_BIN")/raftnode" --dump /dev/zero # It has no end.
  assert_output --partial "is not a complete backup"
}

@test "backup: a backup names its cluster and app, and exits with 11 if its node is not running" {
  run -0 raftnode --spec "$SPEC" --data "$DATA" --backup file
  refute_output --partial warning
  run -0 raftnode --dump file
  assert_line --regexp "^cluster name: default, app: kv, made: $(date -u +%Y)"

  sed 's/"app": "kv"/"app": "bank"/' "$SPEC" > bank.json
  SPEC=bank.json run -65 recover new file --other-cluster
  assert_output --partial 'data of the app kv'

  raftctl kill n1
  run -11 raftnode --data "$DATA" --backup file
  assert_output --regexp "warning: no node is running on $DATA, which was last written at 20"
  run -0 raftnode --dump file
  assert_line --partial 'cluster name: unknown, app: unknown'
  assert_line --partial 'its node was not running'
}

# A name that exists for a moment changes the time of its folder, and would stay after kill -9.
@test "backup: a backup to a pipe makes no name in the data folder" {
  python3 -c 'import os; os.open(".", os.O_TMPFILE | os.O_RDWR)' || skip "the file system lacks O_TMPFILE"
  raftctl down
  touch -d @1000 "$DATA"
  raftnode --data "$DATA" --offline --backup - > file
  assert_equal "$(stat -c %Y "$DATA")" 1000
}

# Removed members would not be called, and could found a second cluster.
@test "backup: the dump of a log that has only a snapshot shows where it ends" {
  local last
  last=$(last_entry "$DATA" '["index"]')
  raftctl snapshot n1 --keep 0
  raftctl down
  run -0 raftnode --dump "$DATA" --first -1
  assert_output --regexp "^ *$last +1 snapshot$"
  run -0 raftnode --dump "$DATA" --first -1 --json
  assert_output ''
}

@test "backup: without --spec, the members of the copy join the recovered node" {
  raftctl member add
  raftctl member add --learner
  for folder in entries snapshot; do
    run -0 raftnode --id 1 --data "$folder/log" --recover "$DATA"
    assert_line --regexp '^n2 is expected at the address that the program gives'
    assert_line --regexp '^n3 is expected at the address that the program gives'
    run -0 raftnode --dump "$folder/log" --first -1
    assert_output --partial 'n1 n2 (joining) n3 (learner)'
    must_put "$folder" 1
    raftctl snapshot n1
  done
}

@test "backup: a recovered cluster redirects to its present ports" {
  raftctl member add --learner # n1 stays the leader.
  raftctl down
  mv "$DATA" kept
  recover "$DATA" kept
  cp -r data/default data/copy
  rm -r data/copy/n2
  export RAFTCTL_CLUSTER=copy
  run raftctl up -d
  wait_for leader
  raftctl start all
  url=http://$(raftctl port n2)/kv/colour
  # converged ignores a learner, and a learner forgets a leader that stalls.
  until to=$(curl -s --noproxy '*' -X PUT -d red -o /dev/null -w '%{redirect_url}' "$url") && [[ -n $to ]]; do poll_pause; done
  assert_equal "$to" "http://$(raftctl port n1)/kv/colour?redirected=1"
}

@test "backup: with 0 to 40 KiB free, --recover and --backup name the full disk, and work after it" {
  require_tmpfs
  raftnode --data "$DATA" --backup file
  mkdir small
  run -0 unshare -rm bash -c 'mount -t tmpfs -o size=8m tmpfs small || exit
    for free in 0 4 8 12 16 40; do
      cat /dev/zero > small/fill 2> /dev/null
      truncate -s "-${free}K" small/fill
      for copy in file "$0"; do raftnode --spec "$1" --id 1 --data small/n1 --recover "$copy"; echo "exit $?"; done
      raftnode --data "$0" --backup small/file; echo "exit $?"
      rm small/fill
    done
    raftnode --spec "$1" --id 1 --data small/n1 --recover file' "$DATA" "$SPEC"
  assert_equal "$(grep -c '^exit 74$' <<< "$output")" 18
  assert_equal "$(grep -ci 'no space\|no room\|full' <<< "$output")" 18
}

# A copy is made in parts of 1,024 entries, or of about 2 MiB.
@test "backup: a log and a snapshot that need several parts come back whole" {
  raftctl down --wipe --yes
  raftctl up 1 -d --timing fast --snapshot-every 1000000 # A fast bench must not cause a snapshot.
  put_large() { for key; do head -c 1000000 /dev/zero | tr '\0' "$key" | raftctl put "$key" -; done; }
  put_large a b c
  raftctl snapshot n1
  put_large d e f
  while (($(raftctl status n1 -o commit) < 1100)); do raftctl bench --for 100ms --outstanding 16; done
  raftctl down
  raftnode --data "$DATA" --offline --backup - | recover new -
  diff <(raftnode --dump "$DATA" --first 8) <(raftnode --dump new --first 8 --last -2)
  raftnode --spec "$SPEC" --id 1 --data new --key data/default/key 2> log 3>&- &
  LOAD=$!
  until raftnode --spec "$SPEC" --id 1 --status | grep -q Leader; do kill -0 "$LOAD"; poll_pause; done
  url=http://127.0.0.1:$(json '["nodes"][0]["http_port"]' < "$SPEC")/kv
  for key in a c d f; do assert_equal "$(curl -s "$url/$key" | tr -cd "$key" | wc -c)" 1000000; done
}

@test "backup: the data of each earlier version can be recovered" {
  for archive in "$CHECKOUT"/tests/compat/data/*/kv.tar.xz; do
    rm -rf kv new
    tar -xf "$archive" --exclude 'kv/n[2-4]'
    raftnode --spec kv/cluster.json --id 2 --data new --recover kv/n5
    assert_equal "$(raftnode --dump new --first -2 --last -2 --json)" "$(raftnode --dump kv/n5 --first -1 --json)"
    assert_equal "$(last_entry new '["index"] - 1')" "$(raftnode --dump kv/n5 --first -1 | awk '{print $1}')"
  done
}

@test "backup: a backup that is put in the place of the data has no vote" {
  raftctl down
  raftnode --data "$DATA" --offline --backup file
  mkdir copy
  cp file copy/data.mdb
  raftnode --spec "$SPEC" --id 1 --data copy --key none 2> log 3>&- &
  LOAD=$!
  until raftnode --spec "$SPEC" --id 1 --status > status; do kill -0 "$LOAD"; poll_pause; done
  grep -F "data folder has no vote" status
}

@test "backup: a node that keeps its former data takes nothing from the recovered cluster" {
  raftctl member add
  wait_for converged
  raftnode --data "$DATA" --backup file
  must_put colour red
  raftctl down
  raftnode --dump data/default/n2 > before
  recover new file
  raftnode --spec "$SPEC" --id 1 --data new --key none 2> log1 3>&- &
  LOAD=$!
  raftnode --spec "$SPEC" --id 2 --data data/default/n2 --key none 2> log2 3>&- &
  OTHER=$!
  until grep -qF "n1 has the data of another founding" log2; do
    kill -0 "$OTHER"
    diff before <(raftnode --dump data/default/n2)
    poll_pause
  done
  diff before <(raftnode --dump data/default/n2)
}

@test "backup: data is never overwritten, and a wrong copy is refused" {
  raftnode --data "$DATA" --backup file
  run -64 recover "$DATA" file
  assert_output --partial "$DATA already contains data: stop its node, and move the directory away"
  head -c 10000 file > short
  tar -czf archive file
  for copy in short archive /dev/null; do
    run -65 recover new "$copy"
    assert_output --partial "$copy is not a complete backup"
  done
  LC_ALL=C sed 's/green/great/g' file > changed
  run -65 recover new changed
  run -64 recover new missing
  sed 's/"cluster": ".*"/"cluster": "00000000000000aa"/' "$SPEC" > other.json
  SPEC=other.json run -65 recover new file
  assert_output --partial "but other.json describes cluster 00000000000000aa"
  eval "$(sed -n 's/.*, run: //; s/--data new/--data advised/p' <<< "$output")"
  assert_equal "$(raftnode --dump advised --position | json '["cluster"]')" 00000000000000aa
  run -64 raftnode --spec "$SPEC" --id 2 --data new --recover file
  assert_output --partial "has no node n2"
  assert [ ! -e new/data.mdb ]
  cp file kept
  run -64 raftnode --data new --backup file
  run -65 raftnode --spec other.json --data "$DATA" --backup file
  run -65 raftnode --id 2 --data "$DATA" --backup file
  assert_output --partial "$DATA contains the data of n1, not of n2"
  raftnode --spec "$SPEC" --id 1 --data "$DATA" --backup right
  run -0 raftnode --spec missing --data "$DATA" --backup right
  assert_output --partial "warning: --spec is ignored"
  run -64 raftnode --data "$DATA" --backup new
  assert_output --partial "new is not a regular file"
  run -64 raftnode --data "$DATA" --backup "$DATA/data.mdb"
  assert_output --partial "is in the data directory of a node"
  run -64 raftnode --spec "$SPEC" --data "$DATA" --backup "$SPEC"
  assert_output --partial "is not a readable backup"
  run -64 raftnode --data "$DATA" --backup "$DATA/../key"
  assert_output --partial "is not a readable backup"
  run -74 bash -c "raftnode --data $DATA --backup - > /dev/full"
  cmp file kept
  echo half | tee new/data.mdb.part > new/data.mdb.new # as after kill -9
  mkdir new/.copy.abcdef
  touch new/.copy.abcdef/lock.mdb
  recover new file
  assert_equal "$(ls -A new)" $'data.mdb\nlock.mdb\norigin.1'
  run -64 raftnode --data "$DATA" --backup new/data.mdb # Its node has never run.
  assert_output --partial "is in the data directory of a node"
}

@test "backup: no file of the user is replaced or moved" {
  mkdir mine
  echo notes | tee mine/{notes,nightly.part,nightly.healthy} > notes
  # This is an intact file of LMDB, whose tables have other names.
  raftnode --data "$DATA" --backup - | LC_ALL=C sed s/numbered/numerous/g | tee other.mdb > mine/other.mdb

  for name in notes other.mdb; do
    run -64 raftnode --data "$DATA" --backup mine/$name
    assert_output --partial "$name exists and is not a readable backup"
    cmp $name mine/$name
  done

  raftnode --data "$DATA" --backup mine/nightly
  cp mine/nightly healthy
  raftctl down
  run -11 raftnode --data "$DATA" --backup mine/nightly
  cmp healthy mine/nightly.former.1
  cmp notes mine/nightly.part
  cmp notes mine/nightly.healthy
}

@test "backup: after a killed --recover the node bootstraps no cluster, and --recover works again" {
  raftctl down
  mkfifo pipe # Nothing writes to it, so --recover waits.
  raftnode --spec "$SPEC" --id 1 --data new --recover pipe 3>&- &
  LOAD=$!
  until [[ -e new/data.mdb.part ]]; do kill -0 "$LOAD"; poll_pause; done
  kill -9 "$LOAD"
  wait "$LOAD" || true
  run -64 recover new missing
  mkdir -p new/origin.1/in-the-way # This one fails while it saves the store.
  run ! recover new "$DATA"
  assert_output --partial "cannot write in new"
  rm -r new/origin.1
  assert_equal "$(echo new/data.mdb*)" new/data.mdb.part
  raftnode --spec "$SPEC" --id 1 --data new --key none 2> log 3>&- &
  LOAD=$!
  until raftnode --spec "$SPEC" --id 1 --status > status; do kill -0 "$LOAD"; poll_pause; done
  grep -F "recover has not finished, so this node will not bootstrap a cluster" log
  kill "$LOAD"
  wait "$LOAD"
  LOAD=
  recover new "$DATA"
  run -64 recover other missing
  SPEC=missing run -64 recover third "$DATA"
  assert_equal "$(find new other third -name '*.part' | paste -sd ' ')" "other/data.mdb.part third/data.mdb.part"
}

@test "backup: a founder warns if the cluster has grown and founding is majority" {
  raftctl member add
  raftctl member add
  raftctl down
  raftnode --spec "$SPEC" --id 1 --data "$DATA" --key none 2> log 3>&- &
  LOAD=$!
  until grep -F "Set founding to all. With \"founding: all\", restoring a backup requires raftnode --recover" log; do kill -0 "$LOAD"; poll_pause; done
  grep -F "n2 is not an initial member, and founding is majority" log
}

@test "backup: root recovers for the owner of the folder above" {
  mkdir theirs
  chown 12345:54321 theirs || skip "this user may not give files away"
  recover theirs/n1 "$DATA"
  raftnode --data theirs/n1 --offline --backup file
  assert_equal "$(stat -c %u:%g theirs/n1 theirs/n1/* | sort -u)" 12345:54321
}

@test "backup: --dump blames a missing TMPDIR, and not the backup" {
  raftnode --data "$DATA" --backup good
  TMPDIR=$PWD/missing run raftnode --dump good
  assert_failure
  assert_not_equal "$status" 65
  assert_output --partial "$PWD/missing"
  assert_output --partial TMPDIR
}

@test "backup: a backup to stdout uses TMPDIR, or the data directory if TMPDIR is unusable" {
  TMPDIR=$PWD/missing raftnode --data "$DATA" --backup - > fallback 2> errors
  assert grep -q 'missing.*using the data directory instead' errors
  recover a fallback

  unshare -rm mount -t tmpfs none "$PWD" || skip "small volumes need user namespaces"
  head -c 1000000 /dev/zero | raftctl put large -
  raftctl down
  mkdir small volume
  # shellcheck disable=SC2016 # The inner shell expands the variables.
  unshare -rm bash -ec '
    mount -t tmpfs -o size=512k none small
    TMPDIR=$PWD/small raftnode --data "$1" --offline --backup - > small_tmpdir 2> errors

    mount -t tmpfs -o "size=$(($(du -sk "$1" | cut -f1) + 256))k" none volume
    cp -r "$1" volume/n1
    cat /dev/zero > volume/filler || truncate -s -64k volume/filler
    TMPDIR= raftnode --data volume/n1 --backup - > /dev/null 2>> errors || true
    TMPDIR=$PWD raftnode --data volume/n1 --offline --backup - > full_volume' - "$DATA"
  assert grep -q 'small.*using the data directory instead' errors
  assert grep -q 'set TMPDIR to a directory with more space' errors
  for backup in small_tmpdir full_volume; do
    run -0 recover "$backup.data" "$backup"
    assert_output --partial "up to entry $(last_entry "$DATA" '["index"]')"
  done
}
