# n2 has lost an acknowledged entry when the leader dies for good. n3 has the entry and gets the vote
# of n2: these two are a majority.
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
kill n2
[  116.000] n2 crashes
decay n2 4
[  116.000] n2 has a disk that loses the entries from 4 on
kill n1
[  116.000] n1 crashes
start n2
[  116.000] n2 restarts
[  116.000] n2 commit index moved to 1
[  116.000] n2 commit 0 -> 1, applied 0
[  116.000] n2 entries are lost: the log ends at 3, not 4 -> the leader must send them
run until n2,n3 applied=5
[  282.666] n3 election timeout: no leader heard for 166 ms
[  282.666] n3 follower -> candidate (term 1)
[  282.666] n3 pre-vote started for term 2
[  283.666] n2 pre-vote granted to n3 for term 2
[  284.666] n3 pre-vote received from n2 -> 2 so far
[  284.666] n3 election started for term 2
[  286.666] n2 higher term seen from n3 -> term 2
[  286.666] n2 vote granted to n3 in term 2
[  288.666] n3 vote received from n2 -> 2 so far
[  288.666] n3 election won with 2 of 3 votes
[  288.666] n3 candidate -> leader (term 2)
[  288.666] n3 appends 5 of term 2 (noop)
[  289.666] n2 append refused: no entry matches entry 4 of n3; the logs may agree at entry 3
[  289.666] n2 follows n3 (term 2)
[  290.666] n3 AppendEntries was refused by n2 at entry 4; the logs may agree at entry 3
[  291.666] n2 commit index moved to 4
[  291.666] n2 appends 4 of term 1 (command)
[  291.666] n2 appends 5 of term 2 (noop)
[  291.666] n2 commit 1 -> 4, applied 1
[  291.666] n2 lost entries received: up to 5 -> the node may campaign again
[  293.666] n3 peer is replicated to: n2 has up to entry 5
[  293.666] n3 commit index moved to 5
[  293.666] n3 commit 4 -> 5, applied 5
[  294.666] n2 commit index moved to 5
[  294.666] n2 commit 4 -> 5, applied 5
expect n3 leader
