# The disk of the leader hangs for good. The followers commit without it, but only until the leader
# has too many open writes. So it hands over, as it does when its disk is full. If the new leader
# does not come in time, it steps down.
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
disk n1 hold
propose n1 a
[  110.000] n1 appends 2 of term 1 (command)
run until n2 leader within=600ms
[  111.000] n2 appends 2 of term 1 (command)
[  111.000] n3 appends 2 of term 1 (command)
[  113.000] n1 commit index moved to 2
[  113.000] n1 answers: ok, entry 2
[  113.000] n1 commit 1 -> 2, applied 2
[  114.000] n2 commit index moved to 2
[  114.000] n2 commit 1 -> 2, applied 2
[  114.000] n3 commit index moved to 2
[  114.000] n3 commit 1 -> 2, applied 2
[  516.000] n1 the disk does not answer: no write finished for 406 ms -> another node should lead
[  516.000] n1 leadership transfer started to n2
[  517.000] n2 asked to take over by n1
[  517.000] n2 follower -> candidate (term 1)
[  517.000] n2 election started for term 2
[  517.000] n2 stale message dropped: timeout_now of term 1 from n1
[  519.000] n1 higher term seen from n2 -> term 2
[  519.000] n1 stepped down: higher term
[  519.000] n1 leader -> follower (term 2)
[  519.000] n1 vote granted to n2 in term 2
[  519.000] n3 higher term seen from n2 -> term 2
[  519.000] n3 vote granted to n2 in term 2
[  521.000] n2 vote received from n3 -> 2 so far
[  521.000] n2 election won with 2 of 3 votes
[  521.000] n2 candidate -> leader (term 2)
[  521.000] n2 appends 3 of term 2 (noop)
propose n2 b
[  521.000] n2 appends 4 of term 2 (command)
run until n2,n3 applied=4
[  522.000] n1 appends 3 of term 2 (noop)
[  522.000] n1 follows n2 (term 2)
[  522.000] n3 appends 3 of term 2 (noop)
[  522.000] n3 follows n2 (term 2)
[  524.000] n2 peer is replicated to: n3 has up to entry 3
[  524.000] n2 commit index moved to 3
[  524.000] n2 commit 2 -> 3, applied 3
[  525.000] n3 commit index moved to 3
[  525.000] n3 appends 4 of term 2 (command)
[  525.000] n3 commit 2 -> 3, applied 3
[  527.000] n2 commit index moved to 4
[  527.000] n2 answers: ok, entry 4
[  527.000] n2 commit 3 -> 4, applied 4
[  528.000] n3 commit index moved to 4
[  528.000] n3 commit 3 -> 4, applied 4
expect n1 follower durable=1
disk n1 release
run until converged
[  529.000] n2 stale message dropped: vote_reply of term 2 from n1
[  529.000] n2 peer is replicated to: n1 has up to entry 3
[  530.000] n1 commit index moved to 4
[  530.000] n1 appends 4 of term 2 (command)
[  530.000] n1 commit 2 -> 4, applied 4
disk n2 hold
drop n2>* timeout_now 99
propose n2 c
[  530.000] n2 appends 5 of term 2 (command)
run until n2 follower within=600ms
[  531.000] n1 appends 5 of term 2 (command)
[  531.000] n3 appends 5 of term 2 (command)
[  533.000] n2 commit index moved to 5
[  533.000] n2 answers: ok, entry 5
[  533.000] n2 commit 4 -> 5, applied 5
[  534.000] n1 commit index moved to 5
[  534.000] n1 commit 4 -> 5, applied 5
[  534.000] n3 commit index moved to 5
[  534.000] n3 commit 4 -> 5, applied 5
[  931.000] n2 the disk does not answer: no write finished for 401 ms -> another node should lead
[  931.000] n2 leadership transfer started to n1
[ 1031.000] n2 leadership transfer aborted to n1
[ 1031.000] n2 stepped down: the disk does not answer
[ 1031.000] n2 leader -> follower (term 2)
run until leader
[ 1122.000] n1 election timeout: no leader heard for 100 ms
[ 1122.000] n1 follower -> candidate (term 2)
[ 1122.000] n1 pre-vote started for term 3
[ 1123.000] n2 pre-vote granted to n1 for term 3
[ 1123.000] n3 pre-vote granted to n1 for term 3
[ 1124.000] n1 pre-vote received from n2 -> 2 so far
[ 1124.000] n1 election started for term 3
[ 1124.000] n1 stale message dropped: vote_reply of term 3 from n3
[ 1126.000] n2 higher term seen from n1 -> term 3
[ 1126.000] n2 vote granted to n1 in term 3
[ 1126.000] n3 higher term seen from n1 -> term 3
[ 1126.000] n3 vote granted to n1 in term 3
[ 1128.000] n1 vote received from n3 -> 2 so far
[ 1128.000] n1 election won with 2 of 3 votes
[ 1128.000] n1 candidate -> leader (term 3)
[ 1128.000] n1 appends 6 of term 3 (noop)
expect n2 follower
disk n2 release
run until converged
[ 1129.000] n2 appends 6 of term 3 (noop)
[ 1129.000] n2 follows n1 (term 3)
[ 1129.000] n3 appends 6 of term 3 (noop)
[ 1129.000] n3 follows n1 (term 3)
[ 1129.000] n1 stale message dropped: vote_reply of term 3 from n2
[ 1131.000] n1 peer is replicated to: n2 has up to entry 6
[ 1131.000] n1 commit index moved to 6
[ 1131.000] n1 commit 5 -> 6, applied 6
[ 1131.000] n1 peer is replicated to: n3 has up to entry 6
[ 1132.000] n2 commit index moved to 6
[ 1132.000] n2 commit 5 -> 6, applied 6
[ 1132.000] n3 commit index moved to 6
[ 1132.000] n3 commit 5 -> 6, applied 6
