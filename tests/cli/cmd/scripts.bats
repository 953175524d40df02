#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# bats file_tags=cmd
load ../cli.bash

# Plays each script of tests/cli/scripts. By hand: raftctl -c try run tests/cli/scripts/one_leader.raft

# The scripts use paths from the top of the tree.
setup() {
  cluster_home
  mkdir -p "$RAFTCTL_HOME/tree/clusters/course"
  cd "$RAFTCTL_HOME/tree" || return
  ln -s "$CHECKOUT/tests" tests
  ln -s "$CHECKOUT"/clusters/figure*.yaml clusters/
}
teardown() { cluster_down; }

# These cluster files have fixed ports.
copy_with_free_ports() {
  python3 - tests/../clusters/course/*.json << 'EOF'
import json, os, socket, sys
held = []
def take(kind):
    held.append(socket.socket(socket.AF_INET, kind))
    held[-1].bind(("127.0.0.1", 0))
    return held[-1].getsockname()[1]
for path in sys.argv[1:]:
    with open(path) as file:
        config = json.load(file)
    for address in config["addresses"]:
        address["port"] = take(socket.SOCK_STREAM)
        address["internal_port"] = take(socket.SOCK_DGRAM)
    with open("clusters/course/" + os.path.basename(path), "w") as file:
        json.dump(config, file)
EOF
}

play() {
  if grep -q clusters/course "tests/cli/scripts/$1.raft"; then copy_with_free_ports; fi
  raftctl run --timeout 60 "tests/cli/scripts/$1.raft"
}

@test "five nodes never have two leaders" { play one_leader; }

@test "three of five nodes elect a leader, two do not" { play leader_crash; }

@test "nodes that restart cause no election" { play crash_and_recover; }

@test "status shows leader, follower and candidate" { play states_shown; }

@test "a lone node starts elections and wins none" { play lone_node; }

@test "two candidates get two votes each" { play split_vote; }

@test "with pre-vote a lone node keeps its term" { play lone_node_with_pre_vote; }

@test "a candidate follows the leader of a higher term" { play candidate_steps_down; }

@test "nothing is committed without a majority" { play no_commit_without_majority; }

@test "five nodes have the same log" { play logs_replicated; }

@test "no write is lost when two of five nodes crash" { play five_to_three; }

@test "a follower gets the entries that it lacks" { play follower_missing_entries; }

@test "extra entries of a follower are removed by the first entry of the new term" { play follower_extra_entries; }

@test "wrong entries of a follower are replaced" { play missing_and_extra_entries; }

@test "a node joins, and the leader removes itself" { play member_change; }

@test "entries that are sent twice change nothing" { play append_entries_idempotent; }

@test "a candidate with an old log is not elected" { play stale_candidate_gets_no_vote; }

@test "three nodes keep a bank account while their leader crashes" { play run_three; }

@test "time stops at the first election" { play pause_first_election; }

@test "time stops at the second election" { play pause_second_election; }

@test "time stops at a message" { play pause_by_message; }

@test "time stops, and a log is changed by hand" { play pause_all; }

@test "time stops when heartbeats are sent and not processed" { play pause_at_heartbeat; }

@test "the first election, message by message" { play debug_first_election; }

@test "three processes talk over UDP on a bad network" { play demo_three; }

@test "a client of the bank" { play client; }

@test "figure 7, step by step" { play figure7_steps; }

@test "figure 8, case (d): an entry on a majority is overwritten" {
  play figure8_a_to_c
  play figure8_d
}

@test "figure 8, case (e): an entry of the leader's own term commits those before it" {
  play figure8_a_to_c
  play figure8_e
}

@test "each script has a test" {
  for script in tests/cli/scripts/*.raft; do
    run -0 grep -E "(^  |\{ )play $(basename "$script" .raft)(; \})?$" tests/cli/cmd/scripts.bats
  done
}
