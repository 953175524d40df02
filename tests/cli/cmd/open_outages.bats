#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# An upper bound on `outage` records a warning while it may still be exceeded, and not in a correct test.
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

refute_warning() {
  raftctl assert "$@"
  [[ ! -e $RAFTCTL_TEST_WARNINGS ]] || fail "$(< "$RAFTCTL_TEST_WARNINGS")"
}

@test "outage: a bound warns on a dead cluster, but not after a finished failover" {
  cluster_up 3 --timing wan
  raftctl put a 1
  raftctl kill leader --wait
  refute_warning 'outage < 1h'

  raftctl put a 2
  raftctl wait converged
  seq=$(seq_of kill followers)
  assert_warning 'still open' 'outage<1h'
  assert_warning 'still open' 'not outage>1h'
  assert_warning 'the failover that is under way' failovers=0 --after "$seq"
  assert_warning 'excludes the whole run' 'failovers<100' --after 1000000
  refute_warning 'outage>1ms' 'failovers<100' 'outage<1h | not quorum'

  raftctl wait no-leader
  refute_warning 'outage<1h' no-leader
}

# No link is cut, so only time shows that the nodes have lost contact.
@test "outage: a bound warns right after a delay that stops the cluster, but not after a harmless one" {
  cluster_up 3
  raftctl link all delay=1ms
  raftctl put a 1
  refute_warning 'outage<1h'

  raftctl link all delay=50s
  assert_warning 'still open' 'outage<1h'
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

@test "outage: a bound warns while a write waits for a disk" {
  cluster_up 1 --disk-faults
  raftctl put a 1
  raftctl disk n1 hold
  until raftctl assert 'last n1>=3' 2> /dev/null; do run ! raftctl put a 2 -t 0.1; done
  assert_warning 'still open' 'outage<1h'
  raftctl heal
  refute_warning 'outage<1h'
}
