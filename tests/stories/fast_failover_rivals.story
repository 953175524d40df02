# On a slow network all followers campaign before they hear of each other. They yield to the lowest
# id, so the vote does not split.
nodes 5 T=1s beat=100ms net=35ms fastfailover=on
trace off
start all
run until converged
kill n1
run until n2 leader term=2 within=400ms
restart n1
run until converged

# The first in the order lacks an entry, and yields to a node that has it.
cut n2>n1
propose n2 a
run for 40ms
kill n2
heal
run until n3 leader term=3 within=500ms
