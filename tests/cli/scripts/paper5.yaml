# Five nodes without pre-vote and check-quorum, as in Figure 2 of the Raft paper.
timing: lan
pre_vote: false
check_quorum: false
nodes: 5
