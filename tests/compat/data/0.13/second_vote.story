# n2 voted twice in term 1: for n3 (its answer to message 3) and for itself (its first append as leader, message 5)
# raftctl sim --story mistake.story -- python3 mistake.py second_vote
nodes 3 T=536ms beat=100ms seed=349732387 flood=2000 tries=200
start all
run for 5ms
clock n3 +1608ms
clock n2 +1608ms
run for 5ms
