#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# Which commands record a warning for the author of a test. helpers_strict.bats tests how the libraries report it.
# bats file_tags=cmd
load ../cli.bash
load ../calm.bash

# In a frozen cluster, a leader without a majority does not step down.
setup() {
  cluster_up 3
  keep_leader
  freeze_converged
  old=$(leader)
}
teardown() { cluster_down; }

# assert_recorded TEXT COMMAND..: the command succeeds silently, and records a warning with this text.
assert_recorded() {
  run -0 raftctl "${@:2}"
  assert_output ''
  run -0 cat "$RAFTCTL_TEST_WARNINGS"
  assert_output --partial "$1"
  rm "$RAFTCTL_TEST_WARNINGS"
}

@test "a condition that depends on an isolated leader records a warning, and prints it only on a terminal" {
  raftctl partition isolate "$old"
  raftctl assert quorum 'leader | quorum' "state $old=leader"
  assert_equal "$(leader)" "$old"
  assert [ ! -e "$RAFTCTL_TEST_WARNINGS" ]

  assert_recorded "$old is cut off from the majority; use \"new-leader\"" wait leader
  assert_recorded 'raftctl: assert: warning: "leader" is still true' -q assert "leader=$old"
  assert_recorded '"converged" is still true' assert converged
  run -0 script -qec "'$RAFTCTL_BIN' wait leader" /dev/null < /dev/null
  assert_output --partial 'warning: "leader" is still true'
}

@test "leader, quorum and converged record a warning if no node reaches a running majority" {
  mapfile -t others < <(followers)
  raftctl partition n1 n2 n3
  assert_recorded 'the condition is true, but no node can reach a running majority; use "healthy"' wait quorum

  raftctl heal
  raftctl kill "${others[0]}"
  raftctl wait leader quorum
  raftctl kill "${others[1]}"
  raftctl wait not quorum
  assert [ ! -e "$RAFTCTL_TEST_WARNINGS" ]
  assert_recorded 'the condition is true, but no node can reach a running majority' wait leader
  assert_recorded 'no node can reach a running majority' wait converged
}

@test "a limit on failovers does not hold while a failover is under way" {
  raftctl assert 'failovers<100'
  count=$(raftctl timeline --json | json '["failover_summary"]["count"]')
  raftctl kill "$old"
  raftctl assert 'failovers<100' "failovers=$count | down $old"
  assert [ ! -e "$RAFTCTL_TEST_WARNINGS" ]
  run -11 raftctl assert "failovers=$count"
  assert_output --partial 'a failover is under way'
  run -124 raftctl wait "failovers=$count" -t 0.1
}

@test "healthy records a warning in a frozen cluster, unless the condition expects the freeze" {
  raftctl step --until 'healthy & converged'
  raftctl assert healthy frozen
  assert [ ! -e "$RAFTCTL_TEST_WARNINGS" ]
  assert_recorded '"healthy" is true, but the cluster is frozen' wait healthy converged
}

@test "a second wait for the same new leader records a warning if a fault lies between them" {
  raftctl thaw
  raftctl rate 1
  raftctl kill "$(leader)"
  raftctl wait new-leader
  keep_leader
  raftctl freeze
  export RAFTCTL_TEST_WARNINGS=$RAFTCTL_HOME/since-the-freeze
  raftctl wait new-leader
  raftctl assert new-leader
  raftctl wait new-leader quorum
  assert [ ! -e "$RAFTCTL_TEST_WARNINGS" ]
  raftctl link n1-n2 delay=1ms
  assert_recorded 'this test has already waited for the election of' wait new-leader
}

@test "steps that have probably tested nothing are noted, and fail no test" {
  raftctl assert 'commit>=0'
  raftctl break add term=1000 --then mark
  raftctl continue -t 5
  raftctl rate 0.001
  raftctl partition isolate "$old"
  raftctl heal
  run -0 raftctl review end
  for text in 'always true' 'never triggered' 'timeout has no effect' 'shorter than a heartbeat'; do
    assert_output --partial "$text"
  done
}

@test "a history without a read is noted" {
  raftctl thaw
  export RAFTCTL_HISTORY=$RAFTCTL_HOME/history
  raftctl put colour blue
  raftctl check --history "$RAFTCTL_HISTORY"
  grep '^note .*no completed read' "$RAFTCTL_TEST_WARNINGS.ledger"

  rm "$RAFTCTL_TEST_WARNINGS.ledger"
  raftctl get colour
  raftctl check --history "$RAFTCTL_HISTORY"
  run -1 grep '^note ' "$RAFTCTL_TEST_WARNINGS.ledger"
}
