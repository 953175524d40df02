# Five nodes with n1 as the leader. The election timeout is longer than any script, so only `campaign` starts
# an election.
election_timeout_ms: 120000
heartbeat_ms: 250
nodes:
  - start: {role: leader, term: 1}
  - {}
  - {}
  - {}
  - {}
