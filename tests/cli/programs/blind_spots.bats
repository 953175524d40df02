#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# On a terminal, status and check omit the columns and rows that a cluster can never fill.
# bats file_tags=programs
load ../cli.bash
load ../helpers.bash
load ../probes.bash

CHECKS="election_safety one_vote leader_append_only log_matching leader_completeness state_machine_safety monotone promises self_checks"
COLUMNS_OF_PIPE="ID PROCESS STATE SUBSTATE TERM VOTE COMMIT LAG LOG HEARTBEAT PID FAULTS"

# in_terminal ARGUMENT..: runs raftctl on a wide terminal, and returns its exit code.
in_terminal() (
  set -o pipefail
  script -qec "stty cols 250; $(printf '%q ' "$RAFTCTL_BIN" --color never "$@")" /dev/null < /dev/null 3>&- | tr -d '\r'
)

assert_columns() { assert_equal "$(grep '^ID ' <<< "$output" | xargs)" "$1"; }
assert_rows() { assert_equal "$(awk '/^[a-z_]+  +(ok|not checked|unknown|FAILED) / { print $1 }' <<< "$output" | xargs)" "$1"; }

# assert_complete COMMAND..: status and check omit nothing when this command runs them.
assert_complete() {
  run -0 "$@" status
  assert_columns "$COLUMNS_OF_PIPE"
  refute_output --partial "not available"
  run -0 "$@" check
  assert_rows "$CHECKS"
  refute_output --partial "invariants cannot"
}

@test "built-in nodes fill everything, and a node that is down takes no column away" {
  cluster_up 3
  raftctl kill follower
  assert_complete in_terminal
}

@test "a stdio node lacks only the self-checks and its applied state" {
  cluster_up 3 -- python3 "$CHECKOUT/clusters/own/raft.py"
  run -0 in_terminal check
  assert_rows "${CHECKS% self_checks}"
  assert_line --regexp '^promises +not checked ' # No node has restarted yet.
  assert_line "1 of 9 invariants cannot be checked on these nodes; check -v lists it."

  run -0 in_terminal status
  assert_columns "$COLUMNS_OF_PIPE"
  refute_output --partial "not available"
  run -0 in_terminal status -o wide
  assert_line "not available for these nodes: APPLIED, DIGEST"

  assert_complete in_terminal -v
  assert_complete raftctl
}

# bats test_tags=needs:etcd
@test "etcd keeps the columns and rows of its messages, also after their checks were suspended" {
  require_pidfd_getfd
  cluster_up 3 --like etcd
  raftctl wait healthy
  run -0 in_terminal check
  assert_rows "${CHECKS% self_checks}"

  raftctl member add --learner
  until [[ $(raftctl status -o log | sort -u) == - ]]; do poll_pause; done
  run -0 in_terminal check
  assert_rows "${CHECKS% self_checks}"
  assert_line --regexp '^log_matching +not checked .* not checked any more'
  run -0 in_terminal status
  assert_columns "$COLUMNS_OF_PIPE"
}

# bats test_tags=needs:etcd,needs:tls
@test "etcd with TLS shows what its probes read, and -v, a pipe and JSON show the rest" {
  cluster_up 3 --like etcd-tls
  raftctl wait healthy converged
  run -0 in_terminal status
  assert_columns "ID PROCESS STATE TERM COMMIT LAG PID FAULTS"
  assert_line "not available for these nodes: SUBSTATE, VOTE, LOG, HEARTBEAT"
  run -0 in_terminal status n1 -o id,vote
  assert_output $'n1\t-'

  run -0 in_terminal check
  assert_rows "election_safety state_machine_safety"
  assert_line "7 of 9 invariants cannot be checked on these nodes; check -v lists them."

  assert_complete in_terminal -v
  assert_complete raftctl
  run -0 in_terminal check --json
  assert_equal "$(json '["checks"].__len__()' <<< "$output")" 9

  # With one node left, the hashes cannot be compared for now.
  raftctl kill n2,n3
  run in_terminal check
  assert_line --regexp '^state_machine_safety +not checked '
}

@test "the rules of a recipe decide what is omitted, and a check of nothing still exits with 11" {
  # shellcheck disable=SC2153 # probes.bash sets it.
  write_recipe "$STATUS"
  cluster_up 3 -f recipe.yaml
  run -0 in_terminal check
  assert_rows "election_safety monotone"
  raftctl down --wipe --yes

  write_recipe "{http: 'GET {port}/status', role: .role}"
  cluster_up 3 -f recipe.yaml
  run -0 in_terminal status
  assert_columns "ID PROCESS STATE PID FAULTS"
  run -11 raftctl check
  run -11 in_terminal check
  assert_output "9 of 9 invariants cannot be checked on these nodes; check -v lists them."
}

@test "a server whose traffic is read keeps what its elections show" {
  require_pidfd_getfd
  cluster_up 3 -- python3 "$CHECKOUT/clusters/own/socket_raft.py" '{host}:{port}' '{peers}'
  raftctl wait leader
  run -0 in_terminal status
  assert_line "not available for these nodes: LOG"
  run -0 in_terminal check
  assert_rows "election_safety one_vote"
}

@test "a check that can never pass gets its row when it fails" {
  write_status() { echo "{\"role\": \"leader\", \"term\": $1}" > new && mv new status; }
  write_status 5
  printf '%s\n' "run: python3 -m http.server -b 127.0.0.1 -d $PWD {port}" 'program_real_time: true' \
    "probe: {http: 'GET {port}/status', role: .role, term: .term}" > recipe.yaml
  cluster_up 1 -f recipe.yaml
  run -0 in_terminal check
  assert_rows election_safety

  # The term goes back again and again, until the check has seen it and ends.
  "$RAFTCTL_BIN" check --follow > /dev/null 3>&- &
  while kill -0 $! 2> /dev/null; do
    for term in 4 5; do
      write_status $term
      until [[ $(raftctl status -o term) == "$term" ]]; do poll_pause; done
    done
  done
  run -10 in_terminal check
  assert_rows "election_safety monotone"
  assert_line --regexp '^monotone +FAILED '
  assert_line --partial "7 of 9 invariants"
}

@test "a connected cluster has no processes, no faults and no history of its terms" {
  write_recipe "${STATUS/role:/cluster: \'^\', role:}"
  cluster_up 3 -f recipe.yaml
  { sed '/^run\|^program/d' recipe.yaml; echo "nodes: [$(raftctl port --format '{host: {host}, port: {port}}')]"; } > far.yaml
  raftctl -c far connect far.yaml -t 60
  raftctl -c far wait leader

  run -0 in_terminal -c far status
  assert_columns "ID PROCESS STATE TERM COMMIT LAG"
  run -0 in_terminal -c far check
  assert_rows election_safety
}
