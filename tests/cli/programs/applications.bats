#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# An application on a cluster that it needs: clusters/testing/lease.py on etcd.
# bats file_tags=programs,needs:etcd
load ../cli.bash
load ../helpers.bash

up_lease() {
  require_pidfd_getfd
  cluster_up 2 -f "$testing/lease.yaml"
  wait_for healthy
}

# example WORD [NAME=VALUE]: runs the one test of lease.bats whose title has this word.
example() {
  require_pidfd_getfd
  run as_user RAFTCTL_TEST_TIMEOUT=60 "${@:2}" "$BATS_ROOT/bin/bats" --tap --filter "$1" "$testing/lease.bats"
  assert_line 1..1
}

@test "the example passes when etcd loses its leader" {
  example outlives
  assert_success
}

@test "the example passes when etcd loses its majority" {
  example majority
  assert_success
}

@test "the example passes when the active instance is cut off" {
  example standby
  assert_success
}

@test "a lease that is trusted for too long is an overlap, but no violation" {
  TRUST=60 up_lease
  raftctl partition isolate leader
  wait_for 'overlap>1s'
  run -0 raftctl timeline --json
  assert_equal "$(jq -c '[.overlaps[0].proved, (.needs.etcd.nodes | length)]' <<< "$output")" '[true,3]'
  run -1 raftctl assert overlap=0
  raftctl allow warning
}

@test "a site is one fault in both clusters, and the cause of a failover" {
  up_lease
  site=$(leader)
  raftctl partition "$site,etcd/$site"
  wait_for new-leader
  raftctl -c default.etcd wait "leader & leader!=$site"
  run -0 raftctl timeline
  assert_line --regexp "^etcd/n3 "
  assert_line --partial "$site was cut off from etcd"
  raftctl heal
  wait_for healthy
  raftctl -c default.etcd assert healed
}

@test "down stops the needed cluster, up starts it again, and --wipe deletes it" {
  up_lease
  raftctl put colour blue
  raftctl down
  run -3 raftctl -c default.etcd status
  raftctl up -d
  wait_for healthy
  assert_equal "$(raftctl get colour)" blue
  raftctl down --wipe --yes
  run raftctl ls
  refute_output --partial etcd
}

@test "an existing cluster is neither adopted nor wiped" {
  cluster_up 1 -c default.etcd
  run -2 raftctl up 2 -d -f "$testing/lease.yaml"
  assert_output --partial "was not created for this application"
  run raftctl down --wipe --yes
  raftctl -c default.etcd assert healthy
  raftctl allow warning
}

@test "what cannot work with needs is refused with its reason" {
  up_lease
  for line in 'member add' freeze 'chaos --situations' "sim -f $testing/lease.yaml" '-c default.etcd down'; do
    # shellcheck disable=SC2086
    run -5 raftctl $line
  done
  run -2 raftctl wait quorum
  assert_output --partial "do not vote"
  raftctl allow warning
}

@test "chaos breaks both clusters, and reads the writes back" {
  up_lease
  run -0 raftctl chaos --seed 3 --for 8s --faults crash
  assert_line --regexp ' kill .*etcd/n'
  assert_line --regexp ' [1-9][0-9]* kept, 0 lost'
  wait_for healthy
}
