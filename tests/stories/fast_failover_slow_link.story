# The news of a closed port takes as long as the leader's last heartbeats, so these do not refute it.
nodes 3 T=4s beat=100ms fastfailover=on
trace off
network all delay=400ms
start all
run until converged within=20s
heal
run for 2s
kill n1
run for 390ms
expect n2 follower leader=n1
expect n3 follower leader=n1

# One delay for the news, and two round trips for the election.
run until leader within=2100ms
