# n3 is down and is to be replaced, but the request names the healthy n2. The voters n1 and n3 could
# neither commit that change nor undo it, so the leader refuses it. It accepts the right request.
nodes 4 voters=3
trace off +answers
start all
run until n1,n2,n3 commit=1
kill n3
run for 2s
change n1 voters=n1,n3 joining=n4 checked=1
[ 2110.000] n1 change refused: the leader does not hear a majority of the voters that would be left
member remove n2 checked=1
[ 2110.000] n1 change refused: the leader does not hear a majority of the voters that would be left
change n1 voters=n1,n2 joining=n4 checked=1
run until n1,n2,n4 voters=n1,n2,n4 commit=3
