#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# bats file_tags=library
load ../cli.bash
load ../calm.bash

setup() { cluster_home; }
teardown() { cluster_down; }

log_of() { raftctl status --json | json "[\"nodes\"][int(\"${1#n}\") - 1]$2"; }

@test "snapshot replaces the oldest entries" {
  calm_up 3
  for i in 1 2 3 4; do must_put "k$i" "v$i"; done
  wait_for converged
  node=$(leader)
  run -0 raftctl snapshot "$node" --keep 2
  assert_output --regexp "^$node has a snapshot of entry [0-9]+  seq [0-9]+$"
  index=$(log_of "$node" '["snapshot"]["index"]')
  assert_equal "$(log_of "$node" '["log"]["first"]')" $((index - 1))
  assert_equal "$(log_of "$node" '["log"]["last"]')" "$index"
  run -0 raftctl snapshot "$node"
  assert_output --partial "has a snapshot of entry $index already"
  run -0 raftctl log "$node" 1..3 --json
  assert_output ""
  raftctl transfer n1
  run -0 raftctl restart "$node"
  wait_for converged
  raftctl transfer "$node"
  assert_equal "$(raftctl get k1)" v1
}

@test "snapshot says at once that a node with a full disk has dropped it" {
  cluster_up 1 --timing fast
  must_put k v
  pid=$(node_pid n1)
  prlimit --pid "$pid" --fsize=1:
  run raftctl snapshot n1
  prlimit --pid "$pid" --fsize=unlimited:
  assert_failure 1
  assert_output --regexp 'n1 could not store.*disk is full'
  run -0 raftctl snapshot n1
  refute_output --partial already
}

# The way of a node that was away for long: what it needs is gone from the leader's log.
@test "snapshot brings a node back that was away for long" {
  cluster_up 3
  wait_for converged
  away=$(raftctl status followers -o id | head -n 1)
  raftctl kill "$away"
  for i in 1 2 3 4 5; do must_put "k$i" "v$i"; done
  taken=() # The follower may not have applied k5 yet, and either node may lead later.
  for node in n1 n2 n3; do
    [[ $node != "$away" ]] || continue
    raftctl snapshot "$node" --keep 0 > /dev/null
    taken+=("$(log_of "$node" '["snapshot"]["index"]')")
  done
  must_put k6 v6
  seq=$(seq_of start "$away")
  wait_for converged
  run -0 raftctl wait "event $away .*snapshot installed" --after "$seq"
  assert_regex "$(log_of "$away" '["snapshot"]["index"]')" "^(${taken[0]}|${taken[1]})$"
  run -0 raftctl report -
  assert_output --partial "$away gets a snapshot of everything up to entry"
  # It can go on from there, also after another end.
  raftctl kill "$away"
  must_put k7 v7
  raftctl start "$away"
  wait_for converged
  seq=$(seq_of transfer "$away")
  wait_for "leader=$away" --after "$seq"
  for i in 1 6 7; do assert_equal "$(raftctl get "k$i")" "v$i"; done
}

@test "snapshot of a large state goes in many pieces, past lost ones" {
  cluster_up 3
  wait_for converged
  away=$(raftctl status followers -o id | head -n 1)
  raftctl kill "$away"
  head -c 30000 /dev/zero | tr '\0' x > "$BATS_TEST_TMPDIR/value"
  for i in $(seq 40); do raftctl put "large$i" - < "$BATS_TEST_TMPDIR/value" > /dev/null; done
  for node in n1 n2 n3; do
    [[ $node = "$away" ]] || raftctl snapshot "$node" --keep 0 > /dev/null
  done
  raftctl partition isolate "$away"
  seq=$(seq_of start "$away")
  raftctl heal > /dev/null
  wait_for converged
  run -0 raftctl wait "event $away .*snapshot installed" --after "$seq"
  run -0 raftctl inspect "$away" --json
  assert [ "$(json '["self"]["snapshot"]["bytes"]' <<< "$output")" -gt 1000000 ]
}

# write APP N: a large value, so that the state needs several pieces.
write() {
  case $1 in
    kv) raftctl -c kv put "large$2" - ;;
    bank) raftctl -c bank bank credit "$2" ;;
    queue) raftctl -c queue queue put jobs - ;;
  esac < "$BATS_TEST_TMPDIR/value" > /dev/null
}

# read_state APP: prints a digest of all that was written.
read_state() {
  case $1 in
    kv) for i in {1..23}; do raftctl -c kv get "large$i"; done ;;
    bank) raftctl -c bank bank query ;;
    queue) raftctl -c queue queue view ;;
  esac | sha256sum
}

@test "snapshot: the cluster of each app goes on after many, and after kill -9" {
  head -c 30000 /dev/zero | tr '\0' x > "$BATS_TEST_TMPDIR/value"
  for app in kv bank queue; do
    raftctl -c "$app" up 3 --app "$app" --snapshot-every 5 -d
    [[ $app != queue ]] || raftctl -c queue queue create jobs
    for i in {1..23}; do write "$app" "$i"; done
    # The newest snapshot is of one of the last five entries. A node that was behind gets it from the leader.
    for node in n1 n2 n3; do
      run -0 raftctl -c "$app" wait "event $node .*snapshot .*entry [23][0-9]" --after 0
    done
    state=$(read_state "$app")
    run -0 --separate-stderr raftctl -c "$app" status -o process
    assert_output $'up\nup\nup'
    raftctl -c "$app" kill all
    raftctl -c "$app" start all
    raftctl -c "$app" wait converged
    assert_equal "$(read_state "$app")" "$state"
    run -0 raftctl -c "$app" check
    raftctl -c "$app" down
  done
}

@test "snapshot of a node that is paused, down, or not there" {
  calm_up 3
  raftctl pause n1
  run -1 raftctl snapshot n1
  assert_output --partial "is paused"
  raftctl kill n2
  run -1 raftctl snapshot n2
  run -4 raftctl snapshot n9
  run -2 raftctl snapshot
  run -2 raftctl snapshot n3 --keep many
}
