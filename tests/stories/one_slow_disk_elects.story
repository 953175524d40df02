# The candidate's disk is fast, but the only other voter needs longer than an election lasts to store
# its vote. After three votes that come too late, the candidate waits longer.
nodes 3 beat=50ms
trace off
start all
run until leader=n1 converged
disk n3 250ms
kill n1
run for 5s
expect leader=n2
# The same with a write that takes six election timeouts.
start n1
run until converged
disk n3 600ms
run for 1s
kill n2
run for 30s
expect leader=n1
