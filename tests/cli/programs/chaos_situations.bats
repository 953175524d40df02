#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# The planned situations of chaos accuse no correct Raft, and find planted mistakes.
# test_chaos_situations.c has those that are about time.
# bats file_tags=programs
load ../cli.bash
load ../probes.bash

setup() { cluster_home && cd "$BATS_TEST_TMPDIR" || return; }
teardown() { cluster_down; }

# up_variant VARIANT: see servers/variants.py.
up_variant() {
  raftctl up 3 -d -- python3 -S "$CHECKOUT/tests/programs/servers/variants.py" "$1" '{host}:{port}' '{peers}'
  require_pidfd_getfd
}

# play_until_failed OPTION..: on a busy machine a situation may be "not tried", or miss its mistake.
play_until_failed() {
  run raftctl chaos --situations "$@"
  while ((status == 0 || status == 11)); do run raftctl chaos --situations "$@"; done
}

# up_family VARIANT [SED_SCRIPT]: a correct Raft of servers/family. The script plants a mistake.
up_family() {
  cp "$CHECKOUT"/tests/programs/servers/family/{figure2,links,node}.py .
  sed -i "${2-}" figure2.py
  python3 node.py recipe "$1" > recipe.yaml
  cluster_up 3 -f recipe.yaml
  require_pidfd_getfd
}

# On a busy machine a row may be "not tried" or inconclusive.
refute_accusation() {
  run raftctl chaos --situations "$@"
  refute_output --regexp 'FAILED|UNSAFE'
  assert_regex "$status" '^(0|11)$'
}

@test "situations: chaos does not judge three nodes of a server that lists five" {
  cat > "$BATS_TEST_TMPDIR/five.py" << END
import sys
sys.dont_write_bytecode = True
sys.path.insert(0, "$CHECKOUT/clusters/own")
import socket_raft
host, first = sys.argv[1], int(sys.argv[2])
names = [f"{host}:{port}" for port in range(first, first + 5)]
sys.argv[1:] = [names.pop(int(sys.argv[3])), *names]
socket_raft.main()
END
  local host=127.$((1 + RANDOM % 250)).$((RANDOM % 250)).1 first=$((10000 + RANDOM % 5000))
  raftctl up 3 -d -c default --each '{port}' -- python3 -S "$BATS_TEST_TMPDIR/five.py" "$host" "$first" '{index}'
  require_pidfd_getfd
  wait_for healthy
  run -11 raftctl chaos --situations
  assert_output --partial "port $((first + 3))"
}

@test "situations: a Raft as in figure 2 has lost nothing in a crash of all nodes" {
  up_family stale-reads
  refute_accusation --faults crash
}

@test "situations: a correct Raft with snapshots and pre-votes is not accused" {
  up_family 150ms+snapshots+pre-vote+leader-reads
  refute_accusation --faults all
}

@test "situations: a winner that forgets its vote" {
  up_family stale-reads 's/^ *self.become("leader")/&; self.vote = None/'
  play_until_failed --faults pause,reorder
  assert_equal "$status" 10
  assert_output --regexp 'UNSAFE.* vote'
}

@test "situations: a vote that is not restored after a restart" {
  up_family stale-reads 's/self.term, self.vote = record\["term"\], record\["vote"\]/self.term = record["term"]/'
  play_until_failed --faults crash,pause
  assert_equal "$status" 10
  assert_output --regexp 'UNSAFE.* (voted twice in|both lead) term'
}

@test "situations: our own nodes are not accused, and the report has the rows" {
  cluster_up 3 --timing fast
  run raftctl chaos --situations --json
  assert [ "$status" = 0 ]
  assert_output --regexp '"name":"late_read","title":"[^"]*","result":"(ok|not_tried)"'
  refute_output --partial '"result":"failed"'
  wait_for healthy
  raftctl report page.html
  grep -q '"name":"crash_of_all"' page.html
}

@test "situations: none is played beside a fault of the user, and it stays" {
  cluster_up 3
  raftctl link n1 delay=1ms
  run -11 raftctl chaos --situations
  assert_line --regexp '^not tried +the planned situations +the link n.>n. has delay=1ms, which this run did not cause'
  assert_line 'INCONCLUSIVE: no situation was tried'
  run -0 raftctl faults
  assert_output --partial delay
}

@test "situations: a follower that elects itself" {
  up_variant alone
  play_until_failed --faults partition
  assert_equal "$status" 10
  assert_output --regexp 'UNSAFE.* (leads term [0-9]+ with 1 vote|became leader while it was cut off)'
}

@test "situations: a term that is forgotten" {
  up_variant forgets-term
  play_until_failed --faults crash
  assert_equal "$status" 10
  assert_line --regexp '^FAILED +(a killed leader|term and writes)'
  assert_line --regexp '^  raftctl kill (all|\$old)$'
}

@test "situations: a write that is acknowledged too early" {
  write_recipe "$STATUS" early-ack
  cluster_up 3 -f recipe.yaml
  require_pidfd_getfd
  play_until_failed --faults partition
  assert_equal "$status" 10
  assert_line --regexp '^FAILED +writes survive a leader that is cut off +[0-9] of [0-9] acknowledged writes (is|are) lost'
}

@test "situations: a vote for a candidate that lacks entries" {
  write_recipe "$STATUS" any-log
  cluster_up 3 -f recipe.yaml
  require_pidfd_getfd
  play_until_failed --faults partition
  assert_equal "$status" 10
  assert_line --regexp '^FAILED +writes survive'
}

@test "situations: a vote for a longer log of an older term" {
  write_recipe "$STATUS" long-log
  cluster_up 3 -f recipe.yaml
  require_pidfd_getfd
  play_until_failed --faults partition
  assert_equal "$status" 10
  assert_line --regexp '^FAILED +writes survive'
}

@test "situations: a deposed leader that reads from its own store" {
  write_recipe "$STATUS" leader-read
  cluster_up 3 -f recipe.yaml
  require_pidfd_getfd
  play_until_failed --faults pause,partition
  assert_equal "$status" 10
  assert_line --regexp '^FAILED +a deposed leader gives no old value +n. returned a stale value'
}

@test "situations: a put without get makes writes" {
  write_recipe "$STATUS"
  sed -i '/^reads/d; /^cas/d; /^get/d' recipe.yaml
  cluster_up 3 -f recipe.yaml
  "$RAFTCTL_BIN" chaos --faults none --for 1h > out 2>&1 3>&- &
  wait_for 'commit>=10'
  kill -TERM $!
  wait $!
  grep -E 'the recipe has no get; [0-9]+ writes were acknowledged' out
}
