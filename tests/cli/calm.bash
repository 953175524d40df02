# SPDX-License-Identifier: MIT
# Clusters for tests that are not about elections. Load it after cli.bash.

# calm_file [N]: prints a cluster file of N nodes (3). n1 leads term 1 from the start, and the election timeout is so
# long that no stall of a process causes an election.
calm_file() {
  local id
  printf '%s\n' 'election_timeout_ms: 120000' 'heartbeat_ms: 50' 'nodes:' '  - start: {role: leader, term: 1}'
  for ((id = 2; id <= ${1:-3}; id++)); do echo '  - {}'; done
}

# calm_up N [APP]: starts such a cluster of two or more nodes. Then n2 leads term 2, and all nodes know it.
# Unlike n1, n2 is elected and commits an entry, as leaders usually do.
calm_up() {
  [[ -n ${CLUSTER_HOME:-} ]] || cluster_home || return
  { calm_file "$1" && echo "app: ${2:-kv}"; } > "$RAFTCTL_HOME/calm.yaml"
  cluster_up -f "$RAFTCTL_HOME/calm.yaml" && raftctl transfer n2 > /dev/null && wait_for leader=n2 converged
}

# Freezes the cluster at a moment at which all nodes follow one leader.
freeze_converged() {
  while true; do
    wait_for converged
    raftctl freeze
    raftctl assert converged && return
    raftctl thaw
  done
}
