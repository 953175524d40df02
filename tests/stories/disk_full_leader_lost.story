# A follower with a full disk cannot campaign. It still stops naming a leader that is silent, and
# campaigns when it has space again.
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
disk n3 full
propose n1 a
[  110.000] n1 appends 2 of term 1 (command)
run until n3 substate=disk_full
[  111.000] n2 appends 2 of term 1 (command)
[  111.000] n3 appends 2 of term 1 (command)
[  112.000] n3 no space left
run for 500ms
[  113.000] n1 commit index moved to 2
[  113.000] n1 answers: ok, entry 2
[  113.000] n1 commit 1 -> 2, applied 2
[  114.000] n2 commit index moved to 2
[  114.000] n2 commit 1 -> 2, applied 2
[  117.000] n3 commit index moved to 2
[  117.000] n3 commit 1 -> 2, applied 2
[  227.000] n1 snapshot taken up to entry 2; the log begins at entry 1
[  236.000] n1 appends 3 of term 1 (noop)
[  237.000] n2 appends 3 of term 1 (noop)
[  239.000] n1 commit index moved to 3
[  239.000] n1 commit 2 -> 3, applied 3
[  240.000] n2 commit index moved to 3
[  240.000] n2 commit 2 -> 3, applied 3
[  437.000] n1 snapshot taken up to entry 3; the log begins at entry 1
[  438.000] n1 sends n3 a snapshot, because it no longer has entry 3
expect n3 follower leader=n1
crash n1,n2
[  612.000] n1 crashes
[  612.000] n2 crashes
run for 500ms
expect n3 follower leader=none
disk n3 space
run until n3 candidate
[ 1113.000] n3 space is back
[ 1273.664] n3 election timeout: no leader heard for 666 ms
[ 1273.664] n3 follower -> candidate (term 1)
[ 1273.664] n3 pre-vote started for term 2
