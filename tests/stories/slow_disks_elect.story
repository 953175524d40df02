# Each write takes longer than an election timeout, and an election needs two, one after the other: the
# candidate stores its vote, then the others store theirs. So the candidate waits longer for them.
# The new leader hears the others while they write its first entry.
nodes 3 beat=50ms
start all
[    0.000] n1 starts
[    0.000] n2 starts
[    0.000] n3 starts
run until leader=n1 converged
[  100.000] n1 election timeout: no leader was heard
[  100.000] n1 follower -> candidate (term 0)
[  100.000] n1 pre-vote started for term 1
[  101.000] n2 pre-vote granted to n1 for term 1
[  101.000] n3 pre-vote granted to n1 for term 1
[  102.000] n1 pre-vote received from n2 -> 2 so far
[  102.000] n1 election started for term 1
[  102.000] n1 stale message dropped: vote_reply of term 1 from n3
[  104.000] n2 higher term seen from n1 -> term 1
[  104.000] n2 vote granted to n1 in term 1
[  104.000] n3 higher term seen from n1 -> term 1
[  104.000] n3 vote granted to n1 in term 1
[  106.000] n1 vote received from n2 -> 2 so far
[  106.000] n1 election won with 2 of 3 votes
[  106.000] n1 candidate -> leader (term 1)
[  106.000] n1 appends 1 of term 1 (noop)
[  106.000] n1 stale message dropped: vote_reply of term 1 from n3
[  107.000] n2 appends 1 of term 1 (noop)
[  107.000] n2 follows n1 (term 1)
[  107.000] n3 appends 1 of term 1 (noop)
[  107.000] n3 follows n1 (term 1)
[  109.000] n1 peer is replicated to: n2 has up to entry 1
[  109.000] n1 commit index moved to 1
[  109.000] n1 commit 0 -> 1, applied 1
[  109.000] n1 peer is replicated to: n3 has up to entry 1
[  110.000] n2 commit index moved to 1
[  110.000] n2 commit 0 -> 1, applied 1
[  110.000] n3 commit index moved to 1
[  110.000] n3 commit 0 -> 1, applied 1
disk n2 150ms
disk n3 150ms
kill n1
[  110.000] n1 crashes
run until leader
[  243.333] n2 election timeout: no leader heard for 133 ms
[  243.333] n2 follower -> candidate (term 1)
[  243.333] n2 pre-vote started for term 2
[  244.333] n3 pre-vote granted to n2 for term 2
[  245.333] n2 pre-vote received from n3 -> 2 so far
[  245.333] n2 election started for term 2
[  276.666] n3 election timeout: no leader heard for 166 ms
[  276.666] n3 follower -> candidate (term 1)
[  276.666] n3 pre-vote started for term 2
[  277.666] n2 pre-vote refused to n3: voted for another
[  327.666] n2 pre-vote refused to n3: voted for another
[  377.666] n2 pre-vote refused to n3: voted for another
[  396.333] n3 higher term seen from n2 -> term 2
[  396.333] n3 stepped down: higher term
[  396.333] n3 candidate -> follower (term 2)
[  396.333] n3 vote granted to n2 in term 2
[  396.333] n3 stale message dropped: vote_reply of term 2 from n2
[  396.333] n3 stale message dropped: vote_reply of term 2 from n2
[  396.333] n3 stale message dropped: vote_reply of term 2 from n2
[  396.333] n3 vote granted to n2 in term 2
[  446.333] n3 vote granted to n2 in term 2
[  496.333] n3 vote granted to n2 in term 2
[  546.333] n3 vote granted to n2 in term 2
[  547.333] n2 vote received from n3 -> 2 so far
[  547.333] n2 election won with 2 of 3 votes
[  547.333] n2 candidate -> leader (term 2)
[  547.333] n2 appends 2 of term 2 (noop)
run for 1s
[  547.333] n2 stale message dropped: vote_reply of term 2 from n3
[  547.333] n2 stale message dropped: vote_reply of term 2 from n3
[  547.333] n2 stale message dropped: vote_reply of term 2 from n3
[  547.333] n2 stale message dropped: vote_reply of term 2 from n3
[  548.333] n3 appends 2 of term 2 (noop)
[  548.333] n3 follows n2 (term 2)
[  699.333] n2 peer is replicated to: n3 has up to entry 2
[  699.333] n2 commit index moved to 2
[  699.333] n2 commit 1 -> 2, applied 2
[  700.333] n3 commit index moved to 2
[  700.333] n3 commit 1 -> 2, applied 2
expect leader=n2
