nodes 4 prevote=off checkquorum=off
timeout n1=110ms n2=110ms n3=190ms n4=190ms
hold n1>n4 vote
hold n2>n3 vote
start all
timeout n1=100ms n2=160ms
run until n1,n2 candidate
run for 1ms
# > n1 and n2 time out at the same moment. Each votes for itself in term 1, and asks the others for their votes.
run for 49ms
expect n1,n2 candidate term=1
lose n1>n4 all
lose n2>n3 all
release n1>n4
release n2>n3
run for 20ms
# > n3 has voted for n1, and n4 for n2. A node votes only once in a term, so neither candidate can get the three votes that it needs.
run until converged
expect all term=2 leader=n1
# > Term 1 had no leader, and that did no harm. In term 2 the timeouts differed, and n1 won before n2 began.
