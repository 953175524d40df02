# MIT lab 2C, UnreliableAgree and Figure8Unreliable: a network that, for each seed, loses a tenth of
# all packets, duplicates a tenth, and reorders a third. The nodes agree on the commands
# of three clients, first without crashes, then in other clusters while the leader crashes about
# every 200 ms.
for $seed in 1..4
nodes 5 seed=$seed loss=100 twice=100 late=300
trace off
start all
trouble clients=3
run for 3s
calm
run until converged
expect all commit=50+
end
for $seed in 1..4
nodes 5 seed=$seed loss=100 twice=100 late=300
trace off
start all
trouble clients=3 leaders=200ms
run for 3s
calm
run until converged
expect all commit=20+
expect all term=4+
end
