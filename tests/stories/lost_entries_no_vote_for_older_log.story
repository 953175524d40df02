# Entry 3 is committed with the acknowledgement of n2, whose disk then loses it. n3 never had it: n2
# must not vote for n3, although both logs are equal. With n1 there is a leader again.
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
propose n1 a
[  110.000] n1 appends 2 of term 1 (command)
run until converged
[  111.000] n2 appends 2 of term 1 (command)
[  111.000] n3 appends 2 of term 1 (command)
[  113.000] n1 commit index moved to 2
[  113.000] n1 answers: ok, entry 2
[  113.000] n1 commit 1 -> 2, applied 2
[  114.000] n2 commit index moved to 2
[  114.000] n2 commit 1 -> 2, applied 2
[  114.000] n3 commit index moved to 2
[  114.000] n3 commit 1 -> 2, applied 2
isolate n3
propose n1 b
[  114.000] n1 appends 3 of term 1 (command)
run until n1,n2 applied=3
[  115.000] n2 appends 3 of term 1 (command)
[  117.000] n1 commit index moved to 3
[  117.000] n1 answers: ok, entry 3
[  117.000] n1 commit 2 -> 3, applied 3
[  118.000] n2 commit index moved to 3
[  118.000] n2 commit 2 -> 3, applied 3
kill n1 n2
[  118.000] n1 crashes
[  118.000] n2 crashes
decay n2 3
[  118.000] n2 has a disk that loses the entries from 3 on
heal
start n2
[  118.000] n2 restarts
[  118.000] n2 commit index moved to 2
[  118.000] n2 commit 0 -> 2, applied 0
[  118.000] n2 entries are lost: the log ends at 2, not 3 -> the leader must send them
run for 300ms
[  280.666] n3 election timeout: no leader heard for 166 ms
[  280.666] n3 follower -> candidate (term 1)
[  280.666] n3 pre-vote started for term 2
[  281.666] n2 pre-vote refused to n3: this node has lost newer entries
[  282.666] n3 pre-vote was refused by n2, which is in term 1
expect n2,n3 log=1,1
expect no-leader
start n1
[  418.000] n1 restarts
[  418.000] n1 commit index moved to 2
[  418.000] n1 commit 0 -> 2, applied 0
run until converged
[  421.666] n1 pre-vote refused to n3: its log is behind
[  422.666] n3 pre-vote was refused by n1, which is in term 1
[  447.332] n3 election timeout: no leader heard for 333 ms
[  447.332] n3 pre-vote started for term 2
[  448.332] n1 pre-vote refused to n3: its log is behind
[  448.332] n2 pre-vote refused to n3: this node has lost newer entries
[  449.332] n3 pre-vote was refused by n1, which is in term 1
[  449.332] n3 pre-vote was refused by n2, which is in term 1
[  518.000] n1 election timeout: no leader was heard
[  518.000] n1 follower -> candidate (term 1)
[  518.000] n1 pre-vote started for term 2
[  519.000] n2 pre-vote granted to n1 for term 2
[  519.000] n3 pre-vote granted to n1 for term 2
[  520.000] n1 pre-vote received from n2 -> 2 so far
[  520.000] n1 election started for term 2
[  520.000] n1 stale message dropped: vote_reply of term 2 from n3
[  522.000] n2 higher term seen from n1 -> term 2
[  522.000] n2 vote granted to n1 in term 2
[  522.000] n3 higher term seen from n1 -> term 2
[  522.000] n3 stepped down: higher term
[  522.000] n3 candidate -> follower (term 2)
[  522.000] n3 vote granted to n1 in term 2
[  524.000] n1 vote received from n2 -> 2 so far
[  524.000] n1 election won with 2 of 3 votes
[  524.000] n1 candidate -> leader (term 2)
[  524.000] n1 appends 4 of term 2 (noop)
[  524.000] n1 stale message dropped: vote_reply of term 2 from n3
[  525.000] n2 append refused: no entry matches entry 3 of n1; the logs may agree at entry 2
[  525.000] n2 follows n1 (term 2)
[  525.000] n3 append refused: no entry matches entry 3 of n1; the logs may agree at entry 2
[  525.000] n3 follows n1 (term 2)
[  526.000] n1 AppendEntries was refused by n2 at entry 3; the logs may agree at entry 2
[  526.000] n1 AppendEntries was refused by n3 at entry 3; the logs may agree at entry 2
[  528.000] n2 appends 3 of term 1 (command)
[  528.000] n2 appends 4 of term 2 (noop)
[  528.000] n2 lost entries received: up to 4 -> the node may campaign again
[  529.000] n3 appends 3 of term 1 (command)
[  529.000] n3 appends 4 of term 2 (noop)
[  530.000] n1 peer is replicated to: n2 has up to entry 4
[  530.000] n1 commit index moved to 4
[  530.000] n1 commit 2 -> 4, applied 2
[  531.000] n1 peer is replicated to: n3 has up to entry 4
[  531.000] n2 commit index moved to 4
[  531.000] n2 commit 2 -> 4, applied 4
[  532.000] n3 commit index moved to 4
[  532.000] n3 commit 2 -> 4, applied 4
expect n1 leader
expect all log=1,1,1,2
