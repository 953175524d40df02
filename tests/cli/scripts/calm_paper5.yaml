# As calm5.yaml, without pre-vote and check-quorum.
app: queue
election_timeout_ms: 120000
heartbeat_ms: 250
pre_vote: false
check_quorum: false
nodes:
  - start: {role: leader, term: 1}
  - {}
  - {}
  - {}
  - {}
