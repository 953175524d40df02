# The disk of n2 has lost entries that n2 had acknowledged. Perhaps it has lost a vote too, and n2
# could vote again in the same term. So n2 never comes back: n4 takes its place. n4 gets the log as a
# learner, and votes once it has all that n2 had acknowledged.
nodes 4 voters=3
start n1,n2,n3
[    0.000] n1 starts
[    0.000] n2 starts
[    0.000] n3 starts
campaign n1
[    0.000] n1 election timeout: no leader was heard
[    0.000] n1 follower -> candidate (term 0)
[    0.000] n1 pre-vote started for term 1
run until n1,n2,n3 commit=1
[    1.000] n2 pre-vote granted to n1 for term 1
[    1.000] n3 pre-vote granted to n1 for term 1
[    2.000] n1 pre-vote received from n2 -> 2 so far
[    2.000] n1 election started for term 1
[    2.000] n1 stale message dropped: vote_reply of term 1 from n3
[    4.000] n2 higher term seen from n1 -> term 1
[    4.000] n2 vote granted to n1 in term 1
[    4.000] n3 higher term seen from n1 -> term 1
[    4.000] n3 vote granted to n1 in term 1
[    6.000] n1 vote received from n2 -> 2 so far
[    6.000] n1 election won with 2 of 3 votes
[    6.000] n1 candidate -> leader (term 1)
[    6.000] n1 appends 1 of term 1 (noop)
[    6.000] n1 stale message dropped: vote_reply of term 1 from n3
[    7.000] n2 appends 1 of term 1 (noop)
[    7.000] n2 follows n1 (term 1)
[    7.000] n3 appends 1 of term 1 (noop)
[    7.000] n3 follows n1 (term 1)
[    9.000] n1 peer is replicated to: n2 has up to entry 1
[    9.000] n1 commit index moved to 1
[    9.000] n1 commit 0 -> 1, applied 1
[    9.000] n1 peer is replicated to: n3 has up to entry 1
[   10.000] n2 commit index moved to 1
[   10.000] n2 commit 0 -> 1, applied 1
[   10.000] n3 commit index moved to 1
[   10.000] n3 commit 0 -> 1, applied 1
# Only n1 and n2 have this entry.
isolate n3
propose n1 green
[   10.000] n1 appends 2 of term 1 (command)
run until n1 commit=2
[   11.000] n2 appends 2 of term 1 (command)
[   13.000] n1 commit index moved to 2
[   13.000] n1 answers: ok, entry 2
[   13.000] n1 commit 1 -> 2, applied 2
kill n2
[   13.000] n2 crashes
heal
start n4
[   13.000] n4 starts
change n1 voters=n1,n2,n3 learners=n4
[   13.000] n1 members changed: entry 3 -> 3 voters
[   13.000] n1 appends 3 of term 1 (config)
run until n3,n4 commit=3
[   14.000] n3 append refused: no entry matches entry 2 of n1; the logs may agree at entry 1
[   14.000] n4 higher term seen from n1 -> term 1
[   14.000] n4 append refused: no entry matches entry 3 of n1; the logs may agree at entry 0
[   14.000] n4 follows n1 (term 1)
[   15.000] n1 AppendEntries was refused by n3 at entry 2; the logs may agree at entry 1
[   15.000] n1 peer is probed: n3 from entry 2
[   16.000] n3 members changed: entry 3 -> 3 voters
[   16.000] n3 commit index moved to 2
[   16.000] n3 appends 2 of term 1 (command)
[   16.000] n3 appends 3 of term 1 (config)
[   16.000] n3 commit 1 -> 2, applied 2
[   16.000] n1 AppendEntries was refused by n4 at entry 3; the logs may agree at entry 0
[   17.000] n4 members changed: entry 3 -> 3 voters
[   17.000] n4 commit index moved to 2
[   17.000] n4 appends 1 of term 1 (noop)
[   17.000] n4 appends 2 of term 1 (command)
[   17.000] n4 appends 3 of term 1 (config)
[   17.000] n4 commit 0 -> 2, applied 2
[   18.000] n1 peer is replicated to: n3 has up to entry 3
[   18.000] n1 commit index moved to 3
[   18.000] n1 change of members committed: entry 3
[   18.000] n1 commit 2 -> 3, applied 3
[   19.000] n3 commit index moved to 3
[   19.000] n3 change of members committed: entry 3
[   19.000] n3 commit 2 -> 3, applied 3
[   19.000] n1 peer is replicated to: n4 has up to entry 3
[   20.000] n4 commit index moved to 3
[   20.000] n4 change of members committed: entry 3
[   20.000] n4 commit 2 -> 3, applied 3
change n1 voters=n1,n3,n4
[   20.000] n1 members changed: entry 4 -> 4 voters
[   20.000] n1 appends 4 of term 1 (config)
run until n3,n4 commit=5
[   21.000] n3 members changed: entry 4 -> 4 voters
[   21.000] n3 appends 4 of term 1 (config)
[   21.000] n4 members changed: entry 4 -> 4 voters
[   21.000] n4 appends 4 of term 1 (config)
[   23.000] n1 commit index moved to 4
[   23.000] n1 change of members committed: entry 4
[   23.000] n1 commit 3 -> 4, applied 4
[   23.000] n1 members changed: entry 5 -> 3 voters
[   23.000] n1 appends 5 of term 1 (config)
[   24.000] n3 commit index moved to 4
[   24.000] n3 change of members committed: entry 4
[   24.000] n3 commit 3 -> 4, applied 4
[   24.000] n3 members changed: entry 5 -> 3 voters
[   24.000] n3 appends 5 of term 1 (config)
[   24.000] n4 members changed: entry 5 -> 3 voters
[   24.000] n4 commit index moved to 4
[   24.000] n4 appends 5 of term 1 (config)
[   24.000] n4 change of members committed: entry 4
[   24.000] n4 commit 3 -> 4, applied 4
[   26.000] n1 commit index moved to 5
[   26.000] n1 change of members committed: entry 5
[   26.000] n1 commit 4 -> 5, applied 5
[   27.000] n3 commit index moved to 5
[   27.000] n3 change of members committed: entry 5
[   27.000] n3 commit 4 -> 5, applied 5
[   27.000] n4 commit index moved to 5
[   27.000] n4 change of members committed: entry 5
[   27.000] n4 commit 4 -> 5, applied 5
expect n4 voters=n1,n3,n4
# n4 votes. The entry outlives n1 too.
kill n1
[   27.000] n1 crashes
run until n3,n4 commit=6
[  177.000] n3 election timeout: no leader heard for 150 ms
[  177.000] n3 follower -> candidate (term 1)
[  177.000] n3 pre-vote started for term 2
[  178.000] n4 pre-vote granted to n3 for term 2
[  179.000] n3 pre-vote received from n4 -> 2 so far
[  179.000] n3 election started for term 2
[  181.000] n4 higher term seen from n3 -> term 2
[  181.000] n4 vote granted to n3 in term 2
[  183.000] n3 vote received from n4 -> 2 so far
[  183.000] n3 election won with 2 of 3 votes
[  183.000] n3 candidate -> leader (term 2)
[  183.000] n3 appends 6 of term 2 (noop)
[  184.000] n4 appends 6 of term 2 (noop)
[  184.000] n4 follows n3 (term 2)
[  186.000] n3 peer is replicated to: n4 has up to entry 6
[  186.000] n3 commit index moved to 6
[  186.000] n3 commit 5 -> 6, applied 6
[  187.000] n4 commit index moved to 6
[  187.000] n4 commit 5 -> 6, applied 6
expect n3,n4 log=1,1,1,1,1,2
