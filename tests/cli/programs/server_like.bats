#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# `--like etcd` as the subject of experiments: its timing, its leader, and a cluster file beside it.
# bats file_tags=programs,needs:etcd

load ../cli.bash

setup() {
  cluster_home
  cd "$BATS_TEST_TMPDIR" || return
}
teardown() {
  raftctl kill all &> /dev/null || true # A leader that is stopped alone waits 7 s for a successor.
  cluster_down
}

# Prints the heartbeat and the election timeout that etcd itself has logged at its last start.
logged_timing() {
  raftctl logs n1 | grep -oE '(heartbeat = |election = |"heartbeat-interval":"|"election-timeout":")[0-9]+' | tail -n 2 |
    grep -oE '[0-9]+$' | paste -sd ' '
}

@test "etcd gets a typed timing, and keeps its data when that changes" {
  run -0 raftctl up 1 -d --like etcd --timing 700
  assert_line 'timing: election timeout 700 ms, heartbeat 70 ms'
  assert_equal "$(logged_timing)" '70 700'
  must_put colour blue
  raftctl down
  raftctl up -d --like etcd --timing 900/50
  assert_equal "$(logged_timing)" '50 900'
  assert_equal "$(raftctl get colour)" blue
}

@test "raftctl shows the election timeout that etcd uses, which is whole heartbeats" {
  run -0 raftctl up 1 -d --like etcd --timing 590/100
  assert_line --partial 'election timeout 500 ms'
  assert_equal "$(raftctl logs n1 -n 500 | grep -m 1 -oP 'election.ticks"?[ :]\K\d+')" 5
  assert_equal "$(raftctl status --json | json '["election_timeout_ms"]')" 500
}

@test "no figure keeps the cluster's election timeout if the user gives etcd another" {
  raftctl up 1 -d --like etcd -- --election-timeout 850
  assert_equal "$(raftctl status --json | json '["election_timeout_ms"]')" 800
  run -0 raftctl report -
  refute_output --partial 'election timeout 1000 ms'
  raftctl down --wipe --yes

  # Later commands do not have the environment of up.
  ETCD_ELECTION_TIMEOUT=750 ETCD_HEARTBEAT_INTERVAL=60 raftctl up 1 -d --like etcd
  assert_equal "$(raftctl status --json | json '["election_timeout_ms"]')" 720
  run -0 raftctl report -
  assert_output --partial 'election timeout 720 ms'
  raftctl down
  run -0 raftctl report --previous -
  assert_output --partial 'election timeout 720 ms'
}

@test "config and bench failover store the election timeout of a variable" {
  ETCD_ELECTION_TIMEOUT=600 run -0 raftctl config --like etcd --json
  assert_equal "$(json '["election_timeout_ms"]' <<< "$output")" 600

  ETCD_ELECTION_TIMEOUT=600 raftctl up 3 -d --like etcd
  assert_equal "$(logged_timing)" '100 600'
  raftctl bench failover --times 1 --json --report page.html > result
  grep -q '<h1>Failover times of etcd</h1>' page.html
  assert_equal "$(json '["settings"]["election_timeout_ms"]' < result)" '600 (assumed)'
}

@test "sim plans with the election timeout of etcd's flag, and its page claims none" {
  run raftctl sim --like etcd --nodes 3 --seed 1 --faults none --trace -- --election-timeout 2000
  assert_line --partial 'election = 2000ms'
  assert_line --regexp '^nodes 3 T=2000ms '

  printf '%s\n' 'nodes 1' 'start all' 'run for 1s' > short.story
  raftctl sim --like etcd --story short.story --report page.html
  grep -q '"election_timeout_ms":null' page.html
}

@test "etcd ignores RAFTCTL_TIMING, and prefers the user's flags and variables" {
  RAFTCTL_TIMING=700 raftctl up 1 -d --like etcd
  assert_equal "$(logged_timing)" '100 1000'
  raftctl down --wipe --yes

  run -0 raftctl up 1 -d --like etcd --timing 9s -- --election-timeout=800
  assert_output --partial 'overrides the timing'
  assert_equal "$(logged_timing)" '100 800'
  raftctl down --wipe --yes

  ETCD_HEARTBEAT_INTERVAL=60 raftctl up 1 -d --like etcd --timing 900
  assert_equal "$(logged_timing)" '60 900'
  ETCD_ELECTION_TIMEOUT=800 run -2 raftctl bench failover --like etcd --vary timing=1s,2s
}

@test "a timing that etcd cannot take is refused, and one that only describes a server is called so" {
  for timing in 51s 400/100 500-600; do
    run -2 raftctl up 1 -d --like etcd --timing $timing
    assert_output --partial etcd
  done

  run -0 raftctl up 1 -d --timing 2s -f - <<< 'run: tail -f /dev/null'
  assert_output --partial 'only describes'
}

@test "--like completes a cluster file that has no program" {
  printf '%s\n' 'nodes: 1' 'timing: 700' > one.yaml
  raftctl up -d --like etcd -f one.yaml
  assert_equal "$(logged_timing)" '70 700'
  raftctl up -d --like etcd -f one.yaml
  run -2 raftctl up -d --like etcd -f - <<< 'nodes: 3'
  run -2 raftctl config --like etcd -f - <<< 'program: cat'
  assert_output --partial 'omit --like'
}

@test "the project's file may be valid only with --like, and status shows none of raftctl's own ports" {
  printf '%s\n' 'name: shop' "nodes: [{host: 127.$((RANDOM % 200 + 20)).$((RANDOM % 250)).1, port: 12380, port2: 12379}]" > raftctl.yaml
  raftctl up -d --like etcd -f raftctl.yaml
  must_put colour blue
  assert_equal "$(raftctl status -o udp,http)" $'-\t-'
  raftctl down --wipe --yes

  echo 'nmae: typo' >> raftctl.yaml
  run -2 raftctl status
  rm raftctl.yaml
}

@test "status shows an alarm of etcd until it is disarmed" {
  cluster_up 1 --like etcd -- --quota-backend-bytes 100000
  until ! raftctl put large "$(printf '%050000d' 0)" -t 5; do :; done
  wait_for 'event n1 cluster .*unhealthy: alarm:NOSPACE' --after 0
  run raftctl status
  assert_output --regexp 'degraded.*unhealthy: alarm:NOSPACE'

  etcdctl --endpoints "$(raftctl port)" alarm disarm
  wait_for healthy
  run -2 raftctl config - <<< "{run: 'true {port}', probe: {file: log, unhealthy: full}}"
}

@test "--like starts a cluster whose recipe had another command, but no other server" {
  sed 's/^run: etcd/& --snapshot-count 500/' "$CHECKOUT/clusters/recipes/etcd.yaml" > old.yaml
  cluster_up 1 -f old.yaml
  must_put colour blue
  raftctl down
  run -0 raftctl up -d --like etcd
  assert_output --partial 'keeps the recipe'
  assert_equal "$(raftctl get colour)" blue
  raftctl down --wipe --yes

  raftctl up 1 -d -f - <<< 'run: tail -f /dev/null'
  run -2 raftctl up -d --like etcd
}

@test "etcd transfers its leadership, which is no failover, and bench follows the leader" {
  require_pidfd_getfd
  cluster_up 3 --like etcd --timing 5s
  must_put colour blue
  for node in n1 n3; do
    raftctl wait converged
    raftctl transfer $node
    assert_equal "$(etcdctl --endpoints "$(raftctl port $node)" endpoint status | cut -d , -f 5)" ' true'
  done
  raftctl assert failovers=0

  # n1 cannot forward a write now.
  raftctl partition isolate n1
  raftctl bench --clients 1 --for 200ms --timeout 20s
}
