#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# A recipe's steps hash and position, on etcd and on a stand-in whose responses are files.
# bats file_tags=programs,needs:etcd
load ../cli.bash
load ../helpers.bash

damage() { "$CHECKOUT/tests/programs/servers/etcd_damage.py" "$(raftctl port "$1" --format '{folder}')/$1.etcd/member/snap/db" "${@:2}"; }

# write_stand_in [FIELD]: each node prints its file hash.ID. A request for an earlier revision reads hash.ID.REVISION.
# While hash.ID.mute exists, there is no response. The file hash.ID.late suppresses one response.
write_stand_in() {
  cat > reply << 'END'
#!/bin/sh
file=$(dirname "$0")/hash.$1
[ ! -e "$file.mute" ] || kill -KILL $$
! rm "$file.late" 2> /dev/null || kill -KILL $$
[ "$2" = 0 ] || [ ! -e "$file.$2" ] || file=$file.$2
sed "s/FLEETING/$$/" "$file"
END
  chmod +x reply
  cat > recipe.yaml << END
run: sh -c 'case \$0 in 1) echo is leader;; *) echo is follower;; esac; exec sleep 600' {id} {port}
probe: {file: log, role: 'is (\w+)'}
hash: {command: '$PWD/reply {id} {revision}', revision: '^(\d+)', basis: 'on (\w+)', value: 'is (\w+)'}
${1-}
END
  echo '7 on 1 is a' | tee hash.1 hash.2 > hash.3
}

up_stand_in() {
  write_stand_in "$@"
  cluster_up 3 -f recipe.yaml
}

@test "hashes count only at one revision and on one basis, and if a second reading repeats them" {
  up_stand_in
  echo '9 on 1 is b' > hash.2
  echo '7 on 1 is a' > hash.2.7
  run -0 raftctl check
  assert_line --regexp '^state_machine_safety +ok .*n1, n2 and n3 have the same hash$'
  raftctl report page.html
  assert grep -q 'n1, n2 and n3 have the same hash' page.html

  for response in '7 on 2 is c' '7 on 1 is FLEETING' 'no hash'; do
    echo "$response" > hash.3
    run -0 raftctl check
    assert_line --regexp '^state_machine_safety +ok .*n1 and n2 have the same hash; the data of n3 was not compared'
  done

  echo '7 on 1 is c' > hash.3
  raftctl pause n3
  run -0 raftctl check
  raftctl resume n3

  raftctl allow violation
  raftctl report page.html
  assert grep -q 'the data of n3 differs' page.html
  run -10 raftctl check
  assert_output --partial 'the data of n3 differs from that of n1 and n2'
}

@test "a node is compared while many requests of clients are pending" {
  mkfifo never
  up_stand_in "put: {command: 'sh -c \"echo >> $PWD/pending; cat $PWD/never\" {key} {value}', ok: OK}"
  for key in {1..8}; do
    "$RAFTCTL_BIN" put "$key" 1 --at n1 -t 60 &> /dev/null 3>&- &
    clients+=($!)
  done
  until [[ -e pending && $(wc -l < pending) == 8 ]]; do poll_pause; done

  run -0 raftctl check
  kill "${clients[@]}" || true
  wait "${clients[@]}" || true
  assert_output --partial 'n1, n2 and n3 have the same hash'
}

@test "wait converged goes on until each node has responded, but not if its response is of no use" {
  up_stand_in
  echo 'no hash' > hash.3
  raftctl wait converged

  touch hash.3.mute
  run -124 raftctl wait converged -t 2
  assert_output --partial 'n3 was not compared'
  rm hash.3.mute
  echo '7 on 1 is a' > hash.3
  raftctl wait converged
}

@test "a test compares the replicas before a command destroys them, and again after a restore" {
  write_stand_in "backup: {command: 'cp $PWD/reply {file}'}
restore: {command: 'sh -c \"cp $PWD/hash.1 $PWD/hash.3\" {file}'}"
  write_tests my.bats << 'END'
setup_file() { cluster_up 3 -f recipe.yaml; raftctl backup saved; }
teardown_file() { cluster_down; }
rot() { echo "7 on 1 is $1" > hash.3; }
ATtest "allowed" { raftctl allow violation; rot first; raftctl check || true; raftctl restore saved --yes; }
ATtest "sound" { raftctl restart n3; }
ATtest "restore" { rot second; raftctl restore saved --yes; }
ATtest "down" { rot third; raftctl down; rot a; raftctl up -d; }
ATtest "fresh" { rot fourth; raftctl up 3 -d -f recipe.yaml --fresh --force --yes; rot a; }
END
  run -1 as_user "$BATS_ROOT/bin/bats" --tap my.bats
  assert_equal "$(grep -oP '^# cluster default is UNSAFE.*n3 has the hash \K\w+(?=.*during)' <<< "$output" | paste -sd' ')" 'second third fourth'
}

@test "the end of a test waits for the hash of a node that has just started" {
  write_stand_in
  write_tests my.bats << 'END'
teardown() { cluster_down; }
ATtest "rots" { cluster_up 3 -f recipe.yaml; echo '7 on 1 is b' > hash.3; touch hash.3.late; raftctl restart n3; }
END
  run -1 as_user "$BATS_ROOT/bin/bats" --tap my.bats
  assert_output --partial 'the data of n3 differs'
}

@test "a hash step needs its revision" {
  printf '%s\n' "run: sleep {port}" "hash: {http: 'GET {port}/hash', value: .hash, revision: .revision}" > recipe.yaml
  run -2 raftctl config recipe.yaml
  assert_output --partial '{revision}'
}

@test "etcd: a member with another value is not converged, and fails check and chaos" {
  cluster_up 3 --like etcd
  must_put balance AAAAAAAA1000
  raftctl wait healthy converged
  raftctl stop n3
  damage n3 value AAAAAAAA1000 AAAAAAAA9000
  raftctl start n3
  raftctl wait healthy
  assert_equal "$(etcdctl --endpoints "$(raftctl port n3)" get balance --print-value-only)" AAAAAAAA9000

  raftctl allow --always violation
  run -10 raftctl chaos --faults none --for 1s
  assert_output --partial 'the data of n3 differs from that of n1 and n2'
  run -10 raftctl check
  run -1 raftctl assert converged
  run -124 raftctl wait converged -t 2
  raftctl assert 'not converged'

  raftctl kill n3
  raftctl wait converged
}

@test "etcd: a member that has skipped a write fails the test at its end" {
  write_tests skipped.bats << 'END'
teardown() { cluster_down; }
ATtest "skips a write" {
  cluster_up 3 --like etcd
  raftctl put a 1
  wait_for healthy converged
  raftctl stop n3
  raftctl put b 2
  commit=$(etcdctl --endpoints "$(raftctl port leader)" endpoint status | cut -d , -f 8)
  "$DAMAGE" "$(raftctl port n3 --format '{folder}')/n3.etcd/member/snap/db" skip $commit
  raftctl start n3
  etcdctl --endpoints "$(raftctl port n3)" --command-timeout 60s --dial-timeout 60s get b > "$FOUND"
  until [[ $(etcdctl --endpoints "$(raftctl port)" endpoint status | cut -d , -f 8,9 | sort -u | wc -l) == 1 ]]; do :; done
  wait_for healthy
}
END
  run -1 as_user DAMAGE="$CHECKOUT/tests/programs/servers/etcd_damage.py" FOUND="$PWD/found" RAFTCTL_TEST_TIMEOUT=60 \
    "$BATS_ROOT/bin/bats" --tap skipped.bats
  assert_equal "$(< found)" ''
  assert_output --regexp 'UNSAFE: state_machine_safety: the data of n3 differs.*n3 has revision 2'
}
