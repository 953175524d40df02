nodes 3 prevote=off checkquorum=off batch=1
state n1 log=1,1,3,3 term=3 vote=n1 role=leader
state n2 log=1,1,3 term=3 vote=n1
state n3 log=1,1,2,2 term=3
start all
# > n3 led term 2, and its two entries reached no other node. n1 leads term 3 and has other entries at these indexes. n2 only lacks one.
run for 1ms
# > The heartbeat of n1 names its last entry: index 4, term 3. n2 and n3 answer no, because they do not have that entry. n1 will go back until the logs agree.
run until n3 log=1,1,3
# > n3 agrees with n1 up to index 2. It has deleted its entries of term 2, which were never committed, and begins to store those of n1.
run until converged
expect all log=1,1,3,3
# > All logs equal that of the leader. A leader never changes its own entries. Followers delete what conflicts with them.
