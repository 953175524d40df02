nodes 5 prevote=off checkquorum=off
state n1 term=1 vote=n1 role=leader
state n2,n3,n4,n5 term=1 vote=n1
start all
run for 5ms
put x 1
run until converged
partition n1,n2 n3,n4,n5
# > A client sends x=2 to n1. n1 and n2 are cut off from the others, but n1 does not know that it has lost the majority. [to n1: x=2]
put x 2 at=n1
run until n3 leader within=1s
run until n3,n4,n5 applied=2
expect n1 leader term=1 commit=1
# > Two nodes lead: n1 in term 1, n3 in term 2. n1 cannot commit x=2, its entry 2, so its client still waits. Another client sends x=3 to n3. [waits for n1: x=2] [to n3: x=3]
put x 3 at=n3
run until n3 applied=3
# > n3 answers its client: ok. n1 still has x=1. If it answered a read now, the client would get an old value. [waits for n1: x=2] [from n3: ok]
run until n4,n5 applied=3
heal
run until converged
expect all leader=n3 log=1,2,2
# > All nodes have x=3. When the links were healed, n1 saw the higher term and stepped down. The write x=2 is gone, and its client never got an ok.
