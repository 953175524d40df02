# Figure 8 of the Raft paper, from case (a) on: n1 leads term 2, and its entry has reached only n2.
#   raftctl up -f clusters/figure8.yaml --frozen -d
#   raftctl help raftctl-time                 # has all steps to (d) and (e)
# As in the paper, there is no pre-vote, and each message carries one entry.
name: figure8
pre_vote: false
check_quorum: false
entries_per_append: 1
nodes:
  - start: {role: leader, term: 2, log: [1, 2]}
  - start: {term: 2, log: [1, 2]}
  - start: {term: 2, log: [1]}
  - start: {term: 2, log: [1]}
  - start: {term: 2, log: [1]}
