# The first leader crashes, and the cluster stops at the election of the second one. While time
# stands still, the first one restarts. It follows the new leader.
nodes 3
start all
[    0.000] n1 starts
[    0.000] n2 starts
[    0.000] n3 starts
run until converged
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
kill n1
[  110.000] n1 crashes
break add role=leader
run until frozen
[  243.333] n2 election timeout: no leader heard for 133 ms
[  243.333] n2 follower -> candidate (term 1)
[  243.333] n2 pre-vote started for term 2
[  244.333] n3 pre-vote granted to n2 for term 2
[  245.333] n2 pre-vote received from n3 -> 2 so far
[  245.333] n2 election started for term 2
[  247.333] n3 higher term seen from n2 -> term 2
[  247.333] n3 vote granted to n2 in term 2
[  249.333] n2 vote received from n3 -> 2 so far
[  249.333] n2 election won with 2 of 3 votes
[  249.333] n2 candidate -> leader (term 2)
[  249.333] b1 freeze: n2 becomes leader in term 2
[  249.333] n2 appends 2 of term 2 (noop)
[  249.333] time stops
expect n2 leader term=2
expect n3 leader=none
start n1
[  249.333] n1 restarts
run for 10s
expect n1 follower term=1 leader=none
break rm all
thaw
[10249.333] time goes on
run until converged
[10250.333] n1 higher term seen from n2 -> term 2
[10250.333] n1 commit index moved to 1
[10250.333] n1 appends 2 of term 2 (noop)
[10250.333] n1 commit 0 -> 1, applied 0
[10250.333] n1 follows n2 (term 2)
[10250.333] n3 appends 2 of term 2 (noop)
[10250.333] n3 follows n2 (term 2)
[10252.333] n2 peer is replicated to: n1 has up to entry 2
[10252.333] n2 commit index moved to 2
[10252.333] n2 commit 1 -> 2, applied 2
[10252.333] n2 peer is replicated to: n3 has up to entry 2
[10253.333] n1 commit index moved to 2
[10253.333] n1 commit 1 -> 2, applied 2
[10253.333] n3 commit index moved to 2
[10253.333] n3 commit 1 -> 2, applied 2
expect all term=2 leader=n2
