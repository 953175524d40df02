# A false hint changes no term: the others still hear the leader, and refuse the pre-vote.
nodes 3 T=1s beat=100ms fastfailover=on
trace off
start all
run until converged
trace off +why
hint n2 n1
[ 1010.000] n2 leader seems down: the port of n1 is closed
run for 5ms
[ 1012.000] n2 early election: the port of leader n1 is closed
[ 1012.000] n2 pre-vote started for term 2
[ 1013.000] n1 pre-vote refused to n2: a leader is alive
[ 1013.000] n3 pre-vote refused to n2: a leader is alive
[ 1014.000] n2 pre-vote was refused by n1, which is in term 1
[ 1014.000] n2 pre-vote was refused by n3, which is in term 1
trace off
expect n2 candidate
run for 300ms
expect all term=1 leader=n1

# The leader was heard since, so more such hints are ignored. So is one about another node.
hint n2 n1
hint n3 n2
expect all leader=n1

# After an election timeout without hints, they count again.
run for 1s
kill n1
run until n2 leader term=2 within=140ms
