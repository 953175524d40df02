nodes 5 prevote=off checkquorum=off
state n1 log=1 term=1 vote=n1 role=leader
state n2,n3,n4,n5 log=1 term=1 vote=n1
start all
run until converged
# n5 is cut off while n1 commits entry 2 on the other nodes.
isolate n5
put x 1
run until n1,n2,n3,n4 commit=2
expect n5 log=1
# n1 crashes, and n5 is connected again. n5 is the first to start an election, and asks for votes in term 2.
kill n1
heal
campaign n5
run for 1ms
expect n5 candidate term=2
# All refuse, because their logs are more up to date than that of n5. If n5 could win, it would delete the committed entry 2.
run for 10ms
expect n2,n3,n4 term=2 vote=none
# n2 times out and wins term 3, because no log is more up to date than its own. It sends n5 the missing entry.
run until n2 leader
run until n2,n3,n4,n5 commit=3
expect n2,n3,n4,n5 log=1,1,3 term=3
# > A committed entry is on a majority, and a leader needs the votes of a majority. At least one node is in both, and it refuses a candidate that lacks the entry.
