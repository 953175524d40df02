#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# Debian's etcd with `wire: etcd`: breakpoints, steps and the rules.

bats_require_minimum_version 1.5.0
load raftctl.bash

setup() { cluster_up 3 --like etcd; }
teardown() {
  raftctl kill all &> /dev/null || true # A leader that is stopped alone waits 7 s for a successor.
  cluster_down
}

@test "etcd: a breakpoint holds a vote, and steps elect a leader" {
  must_put colour blue
  raftctl break add before-process --type vote --once
  raftctl kill "$(leader)"
  wait_for break
  raftctl held | grep -E 'vote from n[123]: term [0-9]+( pre)?, log ends with [0-9]+\^[0-9]+'
  run -0 raftctl step --until leader --count 5000
  [[ $output == *"processed vote_reply from"*granted* ]]
  [[ ! $output =~ "clock for "[0-9.]+" ms"$'\n'[^\ ] ]] # A timer step is shown only with its effect.
  raftctl continue
  [ "$(raftctl get colour)" = blue ]
  raftctl check | grep -E '^one_vote +ok'
}

@test "etcd: a change of members ends the rules until the cluster is deleted" {
  must_put colour blue
  IFS=', ' read -r id _ _ url _ < <(etcdctl --endpoints "$(raftctl port)" member list | grep ' n1,')
  etcdctl --endpoints "$(raftctl port)" member update "$id" --peer-urls "$url"
  [ "$(raftctl events | grep -c 'not checked until down --wipe: its members have changed')" = 1 ]
  must_put colour green
  raftctl check | grep -E '^one_vote +not checked'
  raftctl kill all
  raftctl start all # The promises in earlier messages are not compared with the probes.
  raftctl kill all
  raftctl down --wipe --yes
  [ ! -e "$RAFTCTL_HOME/data/default" ]
}
