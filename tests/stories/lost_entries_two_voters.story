# The disk of n2 has lost an acknowledged entry, and the other voter restarts. n1 has the entry, so
# n2 votes for it and then gets the entry again.
nodes 2
start all
[    0.000] n1 starts
[    0.000] n2 starts
run until leader=n1 converged
[  100.000] n1 election timeout: no leader was heard
[  100.000] n1 follower -> candidate (term 0)
[  100.000] n1 pre-vote started for term 1
[  101.000] n2 pre-vote granted to n1 for term 1
[  102.000] n1 pre-vote received from n2 -> 2 so far
[  102.000] n1 election started for term 1
[  104.000] n2 higher term seen from n1 -> term 1
[  104.000] n2 vote granted to n1 in term 1
[  106.000] n1 vote received from n2 -> 2 so far
[  106.000] n1 election won with 2 of 2 votes
[  106.000] n1 candidate -> leader (term 1)
[  106.000] n1 appends 1 of term 1 (noop)
[  107.000] n2 appends 1 of term 1 (noop)
[  107.000] n2 follows n1 (term 1)
[  109.000] n1 peer is replicated to: n2 has up to entry 1
[  109.000] n1 commit index moved to 1
[  109.000] n1 commit 0 -> 1, applied 1
[  110.000] n2 commit index moved to 1
[  110.000] n2 commit 0 -> 1, applied 1
propose n1 a b c
[  110.000] n1 appends 2 of term 1 (command)
[  110.000] n1 appends 3 of term 1 (command)
[  110.000] n1 appends 4 of term 1 (command)
run until converged
[  111.000] n2 appends 2 of term 1 (command)
[  111.000] n2 appends 3 of term 1 (command)
[  111.000] n2 appends 4 of term 1 (command)
[  113.000] n1 commit index moved to 2
[  113.000] n1 answers: ok, entry 2
[  113.000] n1 commit 1 -> 2, applied 2
[  114.000] n1 commit index moved to 3
[  114.000] n1 answers: ok, entry 3
[  114.000] n1 commit 2 -> 3, applied 3
[  114.000] n2 commit index moved to 2
[  114.000] n2 commit 1 -> 2, applied 2
[  115.000] n1 commit index moved to 4
[  115.000] n1 answers: ok, entry 4
[  115.000] n1 commit 3 -> 4, applied 4
[  115.000] n2 commit index moved to 3
[  115.000] n2 commit 2 -> 3, applied 3
[  116.000] n2 commit index moved to 4
[  116.000] n2 commit 3 -> 4, applied 4
kill n2
[  116.000] n2 crashes
decay n2 4
[  116.000] n2 has a disk that loses the entries from 4 on
kill n1
[  116.000] n1 crashes
start all
[  116.000] n1 restarts
[  116.000] n1 commit index moved to 1
[  116.000] n1 commit 0 -> 1, applied 0
[  116.000] n2 restarts
[  116.000] n2 commit index moved to 1
[  116.000] n2 commit 0 -> 1, applied 0
[  116.000] n2 entries are lost: the log ends at 3, not 4 -> the leader must send them
run until converged
[  116.000] n1 stale message dropped: append_reply of term 1 from n2
[  117.000] n1 stale message dropped: append_reply of term 1 from n2
[  216.000] n1 election timeout: no leader was heard
[  216.000] n1 follower -> candidate (term 1)
[  216.000] n1 pre-vote started for term 2
[  217.000] n2 pre-vote granted to n1 for term 2
[  218.000] n1 pre-vote received from n2 -> 2 so far
[  218.000] n1 election started for term 2
[  220.000] n2 higher term seen from n1 -> term 2
[  220.000] n2 vote granted to n1 in term 2
[  222.000] n1 vote received from n2 -> 2 so far
[  222.000] n1 election won with 2 of 2 votes
[  222.000] n1 candidate -> leader (term 2)
[  222.000] n1 appends 5 of term 2 (noop)
[  223.000] n2 append refused: no entry matches entry 4 of n1; the logs may agree at entry 3
[  223.000] n2 follows n1 (term 2)
[  224.000] n1 AppendEntries was refused by n2 at entry 4; the logs may agree at entry 3
[  226.000] n2 appends 4 of term 1 (command)
[  226.000] n2 appends 5 of term 2 (noop)
[  226.000] n2 lost entries received: up to 5 -> the node may campaign again
[  228.000] n1 peer is replicated to: n2 has up to entry 5
[  228.000] n1 commit index moved to 5
[  228.000] n1 commit 1 -> 5, applied 1
[  229.000] n2 commit index moved to 5
[  229.000] n2 commit 1 -> 5, applied 1
expect all last=5
