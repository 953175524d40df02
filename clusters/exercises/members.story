nodes 4 voters=3 prevote=off checkquorum=off
state n1 term=1 vote=n1 role=leader
state n2,n3 term=1 vote=n1
start n1,n2,n3
run for 5ms
put x 1
run until n1,n2,n3 applied=1
# > An operator adds a fourth node. It first gets the log as a learner, which has no vote. Each change of members is itself an entry in the log.
member add n4
run until n4 last=2
# > n4 is joining: entry 2 has made it a learner, and it has caught up. A majority is still two of the three voters. Entry 3 will make n4 a voter.
run until all voters=n1,n2,n3,n4 learners=none commit=3
# > Four nodes vote, so a majority is three. Any two of the three old voters and any three of the four share a node. Next, the operator removes the leader.
member remove n1
run until n1 follower within=1s
# > Entry 4 removes n1. A majority of the remaining voters has stored it, so it is committed. Only then does n1 step down, and ask n2 to take over.
run until n2 leader within=1s
run until n2,n3,n4 commit=5
# > n2, n3 and n4 are the cluster. Each change added or removed one voter, so the old and the new majority always shared a node, and could never elect two leaders in one term.
