# A server is replaced twice: once with its disk, once with an empty one. Both times it gets what it
# lacks from the same leader.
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
kill n3
[  110.000] n3 crashes
propose n1 green
[  110.000] n1 appends 2 of term 1 (command)
run for 20ms
[  111.000] n2 appends 2 of term 1 (command)
[  113.000] n1 commit index moved to 2
[  113.000] n1 answers: ok, entry 2
[  113.000] n1 commit 1 -> 2, applied 2
[  114.000] n2 commit index moved to 2
[  114.000] n2 commit 1 -> 2, applied 2
start n3
[  130.000] n3 restarts
expect n3 log=1
run until converged
[  136.000] n1 peer is probed: n3 from entry 2
[  137.000] n3 commit index moved to 2
[  137.000] n3 appends 2 of term 1 (command)
[  137.000] n3 commit 0 -> 2, applied 0
[  137.000] n3 follows n1 (term 1)
wipe n3
[  139.000] n3 crashes
[  139.000] n3 loses its store
start n3
[  139.000] n3 restarts
expect n3 term=0 log=
run until converged
[  139.000] n1 peer is replicated to: n3 has up to entry 2
[  140.000] n3 higher term seen from n1 -> term 1
[  140.000] n3 append refused: no entry matches entry 2 of n1; the logs may agree at entry 0
[  140.000] n3 follows n1 (term 1)
[  142.000] n1 peer has lost entries: n3 had up to entry 2 -> 0
[  142.000] n1 peer is probed: n3 from entry 1
[  143.000] n3 commit index moved to 2
[  143.000] n3 appends 1 of term 1 (noop)
[  143.000] n3 appends 2 of term 1 (command)
[  143.000] n3 commit 0 -> 2, applied 2
expect all term=1 leader=n1 log=1,1
