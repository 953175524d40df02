# A leader without power refuses nothing, so its followers wait for the timeout. After a crash they do not.
nodes 3 T=1s beat=100ms fastfailover=on
trace off
start all
run until converged
kill --power leader
run for 850ms
expect no-leader
run until leader
start all
run until converged
run for 20ms
kill leader
run until leader within=200ms
