#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# An upper bound on `outage` does not hold while it may still be exceeded, but does in a correct test.
# bats file_tags=cmd
load ../cli.bash

setup() { cluster_home; }
teardown() { cluster_down; }

# assert_warning TEXT COND..: the condition is true, and records a warning with this text.
assert_warning() {
  raftctl assert "${@:2}"
  run -0 cat "$RAFTCTL_TEST_WARNINGS"
  assert_output --partial "$1"
  rm "$RAFTCTL_TEST_WARNINGS"
}

# assert_open TEXT COND..: the condition is unknown, for a reason with this text.
assert_open() {
  RAFTCTL_TEST_WARNINGS='' run -11 raftctl assert "${@:2}"
  assert_output --partial "$1"
}

refute_warning() {
  raftctl assert "$@"
  [[ ! -e $RAFTCTL_TEST_WARNINGS ]] || fail "$(< "$RAFTCTL_TEST_WARNINGS")"
}

@test "outage: a bound is unknown on a dead cluster, but holds after a finished failover" {
  cluster_up 3 --timing wan
  raftctl put a 1
  raftctl kill leader --wait
  refute_warning 'outage < 1h'

  raftctl put a 2
  raftctl wait converged
  seq=$(seq_of kill followers)
  assert_open 'still open' 'outage<1h'
  assert_open 'still open' 'not outage>1h'
  assert_open 'a failover is under way' failovers=0 --after "$seq"
  assert_open 'excludes the whole run' 'failovers<100' --after 1000000
  refute_warning 'outage>1ms' 'failovers<100' 'outage<1h | not quorum'

  raftctl wait no-leader
  refute_warning 'outage<1h' no-leader
  raftctl wait 'outage<1h' no-leader

  run -124 raftctl wait 'outage<1h' -t 0.2
  assert_output --partial 'still open'
  run -124 raftctl wait not quorum --or-fail 'outage>1h' -t 0.2
  raftctl wait 'outage<1h' -t 5m 3>&- &
  raftctl start all
  wait $!
}

# No link is cut, so only time shows that the nodes have lost contact.
@test "outage: a bound is unknown right after a delay that stops the cluster, but holds after a harmless one" {
  cluster_up 3
  raftctl link all delay=1ms
  raftctl put a 1
  refute_warning 'outage<1h'

  raftctl link all delay=50s
  assert_open 'still open' 'outage<1h'
}

@test "outage: a bound warns if nothing wrote during a disk fault" {
  cluster_up 1 --disk-faults
  raftctl disk n1 delay=1ms
  raftctl put a 1
  refute_warning 'outage<1h'
  raftctl heal
  refute_warning 'outage<1h'

  raftctl disk n1 hold
  assert_warning 'during the disk fault f2' 'outage<1h'
  seq=$(seq_of heal)
  raftctl put a 2
  assert_warning 'during the disk fault f2' 'outage<1h'
  refute_warning 'outage<1h' --after "$seq"
}

@test "outage: a bound is unknown while a write waits for a disk" {
  cluster_up 1 --disk-faults
  raftctl put a 1
  raftctl disk n1 hold
  until raftctl assert 'last n1>=3' 2> /dev/null; do run ! raftctl put a 2 -t 0.1; done
  assert_open 'still open' 'outage<1h'
  raftctl heal
  refute_warning 'outage<1h'
}
