#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# Debian's etcd with `wire: etcd`: breakpoints, steps and the rules.
# bats file_tags=programs,needs:etcd

load ../cli.bash

setup() { cluster_home; }
teardown() {
  raftctl kill all &> /dev/null || true # A leader that is stopped alone waits 7 s for a successor.
  cluster_down
}

# Starts a cluster of $1 nodes. Once the file "log" exists, etcd prints it and exits with code $2.
up_with_failing_etcd() {
  cd "$BATS_TEST_TMPDIR" || return
  mkdir bin
  printf '#!/bin/sh\n[ -e %s ] && cat %s >&2 && exit %s\nexec %s "$@"\n' "$PWD/log" "$PWD/log" "$2" "$(command -v etcd)" > bin/etcd
  chmod +x bin/etcd
  PATH=$PWD/bin:$PATH cluster_up "$1" --like etcd
}

@test "etcd: a breakpoint holds a vote, and steps elect a leader" {
  require_pidfd_getfd
  cluster_up 3 --like etcd
  must_put colour blue
  raftctl break add before-process --type vote --once
  raftctl kill "$(leader)"
  wait_for break
  raftctl held | grep -E 'Vote from n[123]: for term [0-9]+; log ends at entry [0-9]+ of term [0-9]+'
  run -0 raftctl step --until leader --count 5000
  [[ $output == *"Vote reply from"*granted* ]]
  [[ ! $output =~ "clock for "[0-9.]+" ms"$'\n'[^\ ] ]] # A timer step is shown only with its effect.
  raftctl continue
  [ "$(raftctl get colour)" = blue ]
  raftctl check | grep -E '^one_vote +ok'
}

@test "etcd: a removed member is no failure, and does not count for the quorum" {
  cluster_up 3 --like etcd
  must_put colour blue
  "$RAFTCTL_BIN" chaos --faults none --for 10m > "$BATS_TEST_TMPDIR/chaos" 2>&1 3>&- &
  chaos=$!
  until grep -q seed "$BATS_TEST_TMPDIR/chaos"; do poll_pause; done
  node=$(raftctl status followers -o id | head -n 1)
  other=$(raftctl port "n$((${node#n} % 3 + 1))")
  IFS=', ' read -r id _ < <(etcdctl --endpoints "$other" member list | grep " $node,")
  # A request without an answer may have worked.
  until [[ $(etcdctl --endpoints "$other" member remove "$id" 2>&1) =~ removed\ from|member\ not\ found ]]; do poll_pause; done
  until [[ $(raftctl status --json) == *'"voters":2,'* ]]; do poll_pause; done
  must_put colour green
  run -0 raftctl status --json
  refute_output --regexp '"voters":\[[^]]*"'"$node"
  raftctl wait event "$node has left" --after 0
  raftctl events | grep -E "$node +process +exit 0"
  until grep -q "$node was removed from the cluster" "$BATS_TEST_TMPDIR/chaos"; do poll_pause; done
  kill -TERM "$chaos"
  wait "$chaos"
}

@test "etcd: a panic is a failure, unless it follows from the removal of the member" {
  up_with_failing_etcd 3 2
  # n1 must show its members, and etcd serves no client until a majority has stored its name.
  until etcdctl --endpoints "$(raftctl port n1)" member list; do poll_pause; done
  raftctl kill n2 n3
  echo 'panic: failed to find local ID 26 in cluster ed' > log
  run raftctl start n2
  raftctl wait event "exit code 2: panic: failed to find" --after 0
  sed -i '1i etcdserver/membership: removed member 26 from cluster ed' log
  run raftctl start n3
  raftctl wait event "n3 has left" --after 0
  run -0 raftctl events
  refute_output --partial "n2 has left"
  refute_output --partial "bad configuration"
}

@test "etcd: the last node stays in the cluster file when it is removed" {
  up_with_failing_etcd 1 0
  raftctl kill n1
  echo 'the member has been permanently removed' > log
  run raftctl start n1
  raftctl wait event "n1 process exit 0: .*it has ended because" --after 0
  run raftctl status
  assert_line --index 0 --partial '0/1 up'
  run -0 raftctl port
}

@test "etcd: with a voter that raftctl does not run, the quorum is unknown" {
  cluster_up 3 --like etcd
  must_put colour blue
  # etcd refuses for the first 5 s.
  until [[ $(etcdctl --endpoints "$(raftctl port)" member add x4 --peer-urls http://127.0.0.1:0 2>&1) =~ added\ to|already\ exists ]]; do poll_pause; done
  until [[ $(raftctl status 2>&1) == *'n1, n2, n3: it lists a voter that raftctl does not run'* ]]; do poll_pause; done
  raftctl kill all
  raftctl start n1 n2 # They are no quorum, so they do not list their members.
  run -11 raftctl assert quorum
  assert_equal "$({ raftctl status --json || true; } | json '["quorum"]')" None
  raftctl kill n2
  run -11 raftctl assert quorum
  run -11 raftctl assert no-leader
  run raftctl status
  assert_line --index 0 --partial 'default: unknown'
  refute_output --partial 'stale leader'
}

@test "etcd: a new member with the URL of a removed node is not that node" {
  cluster_up 3 --like etcd
  must_put colour blue
  node=$(raftctl status followers -o id | head -n 1)
  raftctl restart "$node"
  other=$(raftctl port "n$((${node#n} % 3 + 1))")
  IFS=', ' read -r id _ _ url _ < <(etcdctl --endpoints "$other" member list | grep " $node,")
  until [[ $(etcdctl --endpoints "$other" member remove "$id" 2>&1) =~ removed\ from|member\ not\ found ]]; do poll_pause; done
  until [[ $(etcdctl --endpoints "$other" member add x4 --peer-urls "$url" 2>&1) =~ added\ to|already\ exists ]]; do poll_pause; done
  raftctl wait event 'its voters: some that raftctl does not run' --after 0 -t 60
  run -11 raftctl assert quorum
  raftctl wait event "$node has left" --after 0 -t 60
  raftctl kill all
  raftctl report "$BATS_TEST_TMPDIR/run.html"
  run -1 grep -Eo "$node has lost entr(y|ies) [0-9]|No voter is running" "$BATS_TEST_TMPDIR/run.html"
}

@test "etcd: a change of members ends the rules until the cluster is deleted" {
  require_pidfd_getfd
  cluster_up 3 --like etcd
  must_put colour blue
  IFS=', ' read -r id _ _ url _ < <(etcdctl --endpoints "$(raftctl port)" member list | grep ' n1,')
  etcdctl --endpoints "$(raftctl port)" member update "$id" --peer-urls "$url"
  [ "$(raftctl events | grep -c 'not checked.*: a change of its members was proposed')" = 1 ]
  must_put colour green
  # A check that has seen votes before a restart needs this reason.
  raftctl check | grep -E "^one_vote +not checked .* etcd's messages"
  raftctl check | grep -E '^monotone +not checked'
  raftctl kill all
  raftctl start all # The promises in earlier messages are not compared with the probes.
  raftctl kill all
  raftctl down --wipe --yes
  [ ! -e "$RAFTCTL_HOME/data/default" ]
}

@test "etcd: a report tells from which step on probes replace messages" {
  require_pidfd_getfd
  cluster_up 3 --like etcd
  cd "$BATS_TEST_TMPDIR"
  must_put colour blue
  IFS=', ' read -r id _ _ url _ < <(etcdctl --endpoints "$(raftctl port)" member list | grep ' n1,')
  etcdctl --endpoints "$(raftctl port)" member update "$id" --peer-urls "$url"
  for node in n1 n2 n3; do
    raftctl wait event "$node cluster its state is read by probes" --after 0 -t 60
  done
  raftctl wait leader -t 60
  seq=$(raftctl -q kill leader)
  raftctl wait event 'role .*leader' --after "$seq" -t 60
  raftctl report run.html
  grep -Eo '"say","[^"]*' run.html > steps
  sed '/From here on, only probes/,$d' steps > before
  sed -n '/From here on, only probes/,$p' steps > after
  grep -q 'According to the messages' before
  run -1 grep 'According to the probes' before
  grep -Eq 'n. is a leader' after
}

@test "etcd: a lone node is a candidate in each term, also in steps" {
  require_pidfd_getfd
  cd "$BATS_TEST_TMPDIR"
  ETCD_PRE_VOTE=false cluster_up 3 --like etcd
  raftctl kill n2 n3
  term=$({ raftctl status --json || true; } | json '["term"]')
  raftctl wait "term>=$((term + 3))" -t 60
  raftctl freeze
  raftctl report run.html
  run -0 grep -Eo '"node",1,"[a-z]+",[0-9]+' run.html
  assert_line "\"node\",1,\"candidate\",$((term + 2))"
  refute_line "\"node\",1,\"follower\",$((term + 2))"
  term=$(raftctl status n1 -o term || true)
  run -0 raftctl step --until "term>$term"
  assert_line "  term $term -> $((term + 1))"
  refute_output --partial '-> none'
}

@test "etcd: a node that asks for pre-votes is a candidate without a leader" {
  require_pidfd_getfd
  ETCD_PRE_VOTE=true cluster_up 3 --like etcd
  must_put colour blue
  node=$(raftctl status followers -o id | head -n 1)
  raftctl partition "$node"
  raftctl wait "state $node=candidate" -t 60
  until [[ $(raftctl status "$node" -o substate) == pre_vote ]]; do poll_pause; done
  run -1 raftctl assert converged
  raftctl heal
  raftctl wait converged -t 60
  raftctl check
}

@test "etcd: the log of a leader stays known between slow heartbeats, although a connection has ended" {
  require_pidfd_getfd
  raftctl up 3 -d --like etcd --timing 10s/2s --timeout 120
  must_put colour blue
  wait_for converged
  raftctl kill follower

  # The fault only lets the time of a heartbeat pass.
  seq=$(seq_of link all delay=1ms --for 2s)
  raftctl wait 'event fault .*ended by itself' --after "$seq"
  wait_for converged
}

@test "etcd: the log of a leader without connections is unknown" {
  require_pidfd_getfd
  cluster_up 3 --like etcd
  must_put colour blue
  while true; do
    raftctl wait converged
    raftctl freeze # The leader stays.
    old=$(leader)
    term=$(raftctl status "$old" -o term)
    raftctl kill "!$old"
    raftctl thaw
    until [[ $(raftctl status "$old" -o log) == - || $(raftctl status "$old" -o term) != @(-|"$term") ]]; do poll_pause; done
    [[ $(raftctl status "$old" -o log) != - ]] || break
    raftctl start all # On a busy machine it may step down before its silence is noticed.
  done
  run -11 raftctl assert "last $old>=1000"
  raftctl start all
  until [[ $(raftctl status "$old" -o log) == *[0-9] ]]; do raftctl put colour green -t 1 || true; done
}

@test "etcd: a follower is synced only after its snapshot, whose transfer has events" {
  require_pidfd_getfd
  cluster_up 3 --like etcd -- --snapshot-count 5
  raftctl kill n3
  for i in {1..15}; do must_put "key$i" value; done
  for node in n1 n2; do raftctl restart $node; done # Otherwise etcd keeps 5,000 entries.
  must_put colour blue

  seq=$(seq_of start n3)
  wait_for 'event n3 cluster has received a snapshot from n[12]: [0-9]+ bytes' --after "$seq"
  wait_for 'event n3 substate installing_snapshot' --after "$seq"
  must_put colour green
  wait_for 'substate n3=synced'
}

@test "etcd: inspect shows no timers, snapshot or sessions, which raftctl does not see" {
  require_pidfd_getfd
  cluster_up 3 --like etcd
  run -0 raftctl inspect n1
  for field in timers.heartbeat_interval_ms timers.election_timeout_ms snapshot.bytes snapshot.taking clients reads.lease; do
    assert_line --regexp "^self.$field +-$"
  done
  run raftctl status --json
  assert_output --partial '"config":{"index":null,"committed":null,'
  raftctl down
  run -0 raftctl member ls
  assert_line --regexp '^n3 +voter +down'
}

@test "etcd: assert converged holds under load, but not with a follower that is cut off" {
  cluster_up 3 --like etcd
  "$RAFTCTL_BIN" load &> /dev/null 3>&- &
  wait_for commit+50
  for _ in {1..10}; do raftctl assert converged; done
  raftctl partition isolate follower --wait
  wait_for commit+50
  run ! raftctl assert converged
  slay $!
}

@test "etcd: under load, a breakpoint stops the next append, and the rules have seen all earlier ones" {
  require_pidfd_getfd
  cluster_up 3 --like etcd
  "$RAFTCTL_BIN" load &> /dev/null 3>&- &
  wait_for commit+200
  raftctl break add before-process --type append --once
  wait_for break
  raftctl held | grep -E 'AppendEntries from n[123]'
  raftctl continue
  wait_for commit+50
  slay $!

  wait_for converged
  raftctl check | grep -E '^log_matching +ok'
}
