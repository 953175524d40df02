# n2 has lost two entries that it had acknowledged, and does not know it. With n3 down the leader
# needs n2: it finds out by the next rejection, and sends the entries again.
nodes 3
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
propose n1 a b c
[  110.000] n1 appends 2 of term 1 (command)
[  110.000] n1 appends 3 of term 1 (command)
[  110.000] n1 appends 4 of term 1 (command)
run until converged
[  111.000] n2 appends 2 of term 1 (command)
[  111.000] n3 appends 2 of term 1 (command)
[  111.000] n2 appends 3 of term 1 (command)
[  111.000] n3 appends 3 of term 1 (command)
[  111.000] n2 appends 4 of term 1 (command)
[  111.000] n3 appends 4 of term 1 (command)
[  113.000] n1 commit index moved to 2
[  113.000] n1 answers: ok, entry 2
[  113.000] n1 commit 1 -> 2, applied 2
[  114.000] n1 commit index moved to 3
[  114.000] n1 answers: ok, entry 3
[  114.000] n1 commit 2 -> 3, applied 3
[  114.000] n2 commit index moved to 2
[  114.000] n2 commit 1 -> 2, applied 2
[  114.000] n3 commit index moved to 2
[  114.000] n3 commit 1 -> 2, applied 2
[  115.000] n1 commit index moved to 4
[  115.000] n1 answers: ok, entry 4
[  115.000] n1 commit 3 -> 4, applied 4
[  115.000] n2 commit index moved to 3
[  115.000] n2 commit 2 -> 3, applied 3
[  115.000] n3 commit index moved to 3
[  115.000] n3 commit 2 -> 3, applied 3
[  116.000] n2 commit index moved to 4
[  116.000] n2 commit 3 -> 4, applied 4
[  116.000] n3 commit index moved to 4
[  116.000] n3 commit 3 -> 4, applied 4
propose n1 d e
[  116.000] n1 appends 5 of term 1 (command)
[  116.000] n1 appends 6 of term 1 (command)
run for 3ms
[  117.000] n2 appends 5 of term 1 (command)
[  117.000] n3 appends 5 of term 1 (command)
[  117.000] n2 appends 6 of term 1 (command)
[  117.000] n3 appends 6 of term 1 (command)
[  119.000] n1 commit index moved to 5
[  119.000] n1 answers: ok, entry 5
[  119.000] n1 commit 4 -> 5, applied 5
expect n2 durable=6
freeze
[  119.000] time stops
poke n2 log=5:
[  119.000] n2 log truncated: entries 5..6 removed
[  119.000] n2 edited by hand -> term 1, last entry 4
[  119.000] n2 removes 5..6
thaw
[  119.000] time goes on
kill n3
[  119.000] n3 crashes
propose n1 f
[  119.000] n1 appends 7 of term 1 (command)
run until n1,n2 applied=7
[  120.000] n1 commit index moved to 6
[  120.000] n1 answers: ok, entry 6
[  120.000] n1 commit 5 -> 6, applied 6
[  120.000] n2 append refused: no entry matches entry 5 of n1; the logs may agree at entry 4
[  120.000] n2 append refused: no entry matches entry 6 of n1; the logs may agree at entry 4
[  121.000] n2 append refused: no entry matches entry 6 of n1; the logs may agree at entry 4
[  122.000] n1 peer has lost entries: n2 had up to entry 6 -> 4
[  122.000] n1 peer is probed: n2 from entry 5
[  123.000] n2 commit index moved to 6
[  123.000] n2 appends 5 of term 1 (command)
[  123.000] n2 appends 6 of term 1 (command)
[  123.000] n2 appends 7 of term 1 (command)
[  123.000] n2 commit 4 -> 6, applied 6
[  125.000] n1 peer is replicated to: n2 has up to entry 7
[  125.000] n1 commit index moved to 7
[  125.000] n1 answers: ok, entry 7
[  125.000] n1 commit 6 -> 7, applied 7
[  126.000] n2 commit index moved to 7
[  126.000] n2 commit 6 -> 7, applied 7
