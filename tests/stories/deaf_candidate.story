# A candidate can send but receives nothing, so it repeats its vote request with each heartbeat. Only
# the first grant resets a voter's timer, and the others elect a leader one timeout after it.
nodes 3
start all
[    0.000] n1 starts
[    0.000] n2 starts
[    0.000] n3 starts
run until n1 term=1
[  100.000] n1 election timeout: no leader was heard
[  100.000] n1 follower -> candidate (term 0)
[  100.000] n1 pre-vote started for term 1
[  101.000] n2 pre-vote granted to n1 for term 1
[  101.000] n3 pre-vote granted to n1 for term 1
[  102.000] n1 pre-vote received from n2 -> 2 so far
[  102.000] n1 election started for term 1
cut n2,n3>n1
run until n2 leader within=200ms
[  104.000] n2 higher term seen from n1 -> term 1
[  104.000] n2 vote granted to n1 in term 1
[  104.000] n3 higher term seen from n1 -> term 1
[  104.000] n3 vote granted to n1 in term 1
[  113.000] n2 vote granted to n1 in term 1
[  113.000] n3 vote granted to n1 in term 1
[  123.000] n2 vote granted to n1 in term 1
[  123.000] n3 vote granted to n1 in term 1
[  133.000] n2 vote granted to n1 in term 1
[  133.000] n3 vote granted to n1 in term 1
[  143.000] n2 vote granted to n1 in term 1
[  143.000] n3 vote granted to n1 in term 1
[  153.000] n2 vote granted to n1 in term 1
[  153.000] n3 vote granted to n1 in term 1
[  163.000] n2 vote granted to n1 in term 1
[  163.000] n3 vote granted to n1 in term 1
[  173.000] n2 vote granted to n1 in term 1
[  173.000] n3 vote granted to n1 in term 1
[  183.000] n2 vote granted to n1 in term 1
[  183.000] n3 vote granted to n1 in term 1
[  193.000] n2 vote granted to n1 in term 1
[  193.000] n3 vote granted to n1 in term 1
[  202.000] n1 election timeout: no leader was heard
[  202.000] n1 pre-vote started for term 2
[  203.000] n2 pre-vote granted to n1 for term 2
[  203.000] n3 pre-vote granted to n1 for term 2
[  213.000] n2 pre-vote granted to n1 for term 2
[  213.000] n3 pre-vote granted to n1 for term 2
[  223.000] n2 pre-vote granted to n1 for term 2
[  223.000] n3 pre-vote granted to n1 for term 2
[  233.000] n2 pre-vote granted to n1 for term 2
[  233.000] n3 pre-vote granted to n1 for term 2
[  237.333] n2 election timeout: no leader was heard
[  237.333] n2 follower -> candidate (term 1)
[  237.333] n2 pre-vote started for term 2
[  238.333] n3 pre-vote granted to n2 for term 2
[  239.333] n2 pre-vote received from n3 -> 2 so far
[  239.333] n2 election started for term 2
[  241.333] n3 higher term seen from n2 -> term 2
[  241.333] n3 vote granted to n2 in term 2
[  243.000] n2 pre-vote refused to n1: voted for another
[  243.000] n3 pre-vote refused to n1: voted for another
[  243.333] n2 vote received from n3 -> 2 so far
[  243.333] n2 election won with 2 of 3 votes
[  243.333] n2 candidate -> leader (term 2)
[  243.333] n2 appends 1 of term 2 (noop)
heal
run until converged
[  244.333] n3 appends 1 of term 2 (noop)
[  244.333] n3 follows n2 (term 2)
[  246.333] n2 peer is replicated to: n3 has up to entry 1
[  246.333] n2 commit index moved to 1
[  246.333] n2 commit 0 -> 1, applied 1
[  247.333] n3 commit index moved to 1
[  247.333] n3 commit 0 -> 1, applied 1
[  253.000] n2 pre-vote refused to n1: voted for another
[  253.000] n3 pre-vote refused to n1: voted for another
[  254.000] n1 higher term seen from n2 -> term 2
[  254.000] n1 stepped down: higher term
[  254.000] n1 candidate -> follower (term 2)
[  254.000] n1 stale message dropped: vote_reply of term 2 from n2
[  254.000] n1 stale message dropped: vote_reply of term 2 from n3
[  254.333] n1 commit index moved to 1
[  254.333] n1 appends 1 of term 2 (noop)
[  254.333] n1 commit 0 -> 1, applied 1
[  254.333] n1 follows n2 (term 2)
expect all leader=n2
