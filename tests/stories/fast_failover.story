# With fast_failover the followers find the port of a crashed leader closed. They campaign in the
# order of their ids, long before the timeout.
nodes 5 T=1s beat=100ms fastfailover=on
trace off
start all
run until converged
run for 20ms
trace off +roles
kill n1
run until n2 leader term=2 within=140ms
[ 1139.000] n2 follower -> candidate (term 1)
[ 1145.000] n2 candidate -> leader (term 2)
trace off
restart n1
run until converged
run for 20ms

# A client that turns to a follower makes it probe at once. Its pre-vote makes the others probe.
kill n2
propose n4 a
run until leader within=50ms
expect n1,n3,n4,n5 term=3
restart n2
run until converged

# A paused leader and a crashed one behind a cut give no hint.
pause leader
run for 850ms
expect all term=3
resume all
run for 200ms
isolate leader
kill leader
run for 850ms
expect no-leader
run until leader
