# Nodes start one after another, and the leader is elected while two of five voters have never run.
# Then single links fail. The recording counts all five voters, and tells each fault and its end.
nodes 5
trace off
link n4-n5 loss=100%
start n1,n2
run for 50ms
start n3
run until leader
run for 50ms
heal
start n4
run for 5ms
isolate n4
run for 5ms
partition one-way n2:n3
run for 5ms
heal
run for 5ms
cut n1-n2
# The fault of the former cluster is not a part of the next one.
nodes 3
trace off
start all
run for 5ms
