# A leader that leaves voluntarily first commits and answers the commands that it has accepted.
# The target n2 has the entry long before the leader hears from a majority.
nodes 5
trace off +answers
start all
run until converged
delay n3,n4,n5>n1 20ms
propose n1 accepted
transfer n1 n2
propose n1 refused
[  110.000] n1 answers: transferring
run for 15ms
expect n1 leader commit=1
run until n2 leader within=20ms
[  132.000] n1 answers: ok, entry 2

# The leader waits for disks that are slower than its election timeout. It then gives the target
# time to store its vote, and accepts no command meanwhile.
nodes 3 T=1000ms beat=100ms
trace off +answers
start all
run until converged
disk n2,n3 1500ms
propose n1 slow
transfer n1 n2
run for 2800ms
[ 2512.000] n1 answers: ok, entry 2
propose n1 refused
[ 3810.000] n1 answers: transferring
run until n1 follower within=300ms

# If the leader loses its majority, it still asks the target to take over when it steps down.
nodes 5
trace off +answers
start all
run until converged
cut n3,n4,n5>n1
propose n1 stuck
transfer n1 n2
run for 80ms
expect n1 leader commit=1
run until n2 leader within=40ms
[  216.000] n1 answers: unknown

# If the entry is never committed, the transfer proceeds after 4 s.
nodes 5 checkquorum=off
trace off +answers
start all
run until converged
cut n3,n4,n5>n1
propose n1 stuck
transfer n1 n2
run for 3999ms
expect n1 leader commit=1
run until n2 leader within=10ms
[ 4113.000] n1 answers: unknown

# A leader that removes itself accepts no command that would follow its removal in the log.
# The option drain= has no effect.
nodes 3 drain=off
trace off +answers
start all
run until converged
propose n1 accepted
change n1 voters=n2,n3
run for 1ms
propose n1 refused
[  111.000] n1 answers: transferring
run until n2 leader within=20ms
[  113.000] n1 answers: ok, entry 2
run until n2,n3 commit=4
expect n2,n3 log=1,1,1,2
