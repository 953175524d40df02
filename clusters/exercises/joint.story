nodes 5 voters=3 prevote=off checkquorum=off T=1s
state n1 term=1 vote=n1 role=leader
state n2,n3 term=1 vote=n1
start all
run for 5ms
put x 1
run until n1,n2,n3 commit=1
# > n1, n2 and n3 vote, and n4 and n5 are to replace n2 and n3. The nodes cannot all switch at once: n2 and n3 could elect a leader by the old list while n4 and n5 elect another by the new one.
partition n1,n2,n3 n4,n5
change n1 voters=n1,n4,n5
run for 20ms
expect n1,n2,n3 last=2 commit=1
# > So n1 first appends a joint configuration. Elections and commits now need two of the old voters and also two of the new ones. All old voters have entry 2, but n4 and n5 are cut off, so it is not committed.
heal
run until n1 commit=2
# > A majority of the old voters and of the new ones has the joint entry, so it is committed. Every later leader will have it, so the old voters can no longer decide alone. Only now does n1 append the new list by itself.
run until n1,n4,n5 commit=3
kill n2,n3
put x 2
run until n1,n4,n5 commit=4
expect n1,n4,n5 voters=n1,n4,n5 old=none
# > The operator stops n2 and n3, and the others commit x=2. This is joint consensus: at no time could the old and the new voters each decide alone.
