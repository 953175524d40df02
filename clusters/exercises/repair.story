nodes 3 prevote=off checkquorum=off batch=1
state n1 term=1 vote=n1 role=leader
state n2,n3 term=1 vote=n1
start all
put x 1
run until converged
hold n1>* append
put y 2 at=n1
put x 3 at=n1
run until n1 durable=3
lose n1>* all
hold n3>* append
campaign n3
run until n3 leader durable=2
put x 9 at=n3
run until n3 durable=3
lose n3>* all
campaign n1
run until n1 leader durable=4
expect n1 log=1,1,1,3
expect n2 log=1
expect n3 log=1,2,2
# > n3 led term 2, and its two entries reached no other node. n1 leads term 3 and has other entries at these indexes. n2 only lacks entries.
release n1>*
expect n3 log=1,2,2
# > n1 sends entry 4, and names the entry before it: index 3, term 1. n2 and n3 answer no, because they do not have that entry. n1 will go back until the logs agree.
run until n3 log=1,1
# > n3 agrees with n1 up to index 1. It has deleted its entries of term 2, so x=9, which was never committed, is gone. It begins to store the entries of n1.
run until converged
expect all log=1,1,1,3
# > All logs equal that of the leader. A leader never changes its own entries. Followers delete what conflicts with them.
