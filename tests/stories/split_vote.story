# A split vote: two nodes time out at the same moment, and each votes for itself, so neither wins.
# Then their random timeouts differ, and the one whose timer ends first wins the next term.
nodes 4 prevote=off
timeout n1=110ms n2=110ms n3=190ms n4=190ms
hold n1>n4 vote
hold n2>n3 vote
start all
[    0.000] n1 starts
[    0.000] n2 starts
[    0.000] n3 starts
[    0.000] n4 starts
timeout n1=100ms n2=160ms
run until n1 candidate
[  110.000] n1 election timeout: no leader was heard
[  110.000] n1 follower -> candidate (term 0)
[  110.000] n1 election started for term 1
run for 50ms
[  110.000] n2 election timeout: no leader was heard
[  110.000] n2 follower -> candidate (term 0)
[  110.000] n2 election started for term 1
[  112.000] n2 vote refused to n1: voted for another
[  112.000] n3 higher term seen from n1 -> term 1
[  112.000] n3 vote granted to n1 in term 1
[  112.000] n1 vote refused to n2: voted for another
[  112.000] n4 higher term seen from n2 -> term 1
[  112.000] n4 vote granted to n2 in term 1
[  113.000] n1 vote was refused by n2, which is in term 1
[  113.000] n2 vote was refused by n1, which is in term 1
[  114.000] n1 vote received from n3 -> 2 so far
[  114.000] n2 vote received from n4 -> 2 so far
expect n1 candidate term=1 vote=n1
expect n2 candidate term=1 vote=n2
expect n3 term=1 vote=n1
expect n4 term=1 vote=n2
lose n1>n4 all
lose n2>n3 all
release n1>n4
release n2>n3
run until leader=n1 within=1s
[  171.000] n4 vote refused to n1: voted for another
[  171.000] n3 vote refused to n2: voted for another
[  172.000] n1 vote was refused by n4, which is in term 1
[  172.000] n2 vote was refused by n3, which is in term 1
[  210.000] n1 election timeout: no leader was heard
[  210.000] n1 election started for term 2
[  212.000] n2 higher term seen from n1 -> term 2
[  212.000] n2 stepped down: higher term
[  212.000] n2 candidate -> follower (term 2)
[  212.000] n2 vote granted to n1 in term 2
[  212.000] n3 higher term seen from n1 -> term 2
[  212.000] n3 vote granted to n1 in term 2
[  212.000] n4 higher term seen from n1 -> term 2
[  212.000] n4 vote granted to n1 in term 2
[  214.000] n1 vote received from n2 -> 2 so far
[  214.000] n1 vote received from n3 -> 3 so far
[  214.000] n1 election won with 3 of 4 votes
[  214.000] n1 candidate -> leader (term 2)
[  214.000] n1 appends 1 of term 2 (noop)
run until converged
[  214.000] n1 stale message dropped: vote_reply of term 2 from n4
[  215.000] n2 appends 1 of term 2 (noop)
[  215.000] n2 follows n1 (term 2)
[  215.000] n3 appends 1 of term 2 (noop)
[  215.000] n3 follows n1 (term 2)
[  215.000] n4 appends 1 of term 2 (noop)
[  215.000] n4 follows n1 (term 2)
[  217.000] n1 peer is replicated to: n2 has up to entry 1
[  217.000] n1 peer is replicated to: n3 has up to entry 1
[  217.000] n1 commit index moved to 1
[  217.000] n1 commit 0 -> 1, applied 1
[  217.000] n1 peer is replicated to: n4 has up to entry 1
[  218.000] n2 commit index moved to 1
[  218.000] n2 commit 0 -> 1, applied 1
[  218.000] n3 commit index moved to 1
[  218.000] n3 commit 0 -> 1, applied 1
[  218.000] n4 commit index moved to 1
[  218.000] n4 commit 0 -> 1, applied 1
expect all term=2 leader=n1 log=2
