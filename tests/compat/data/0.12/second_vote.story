# n1 voted twice in term 1: for n4 (its answer to message 2) and for n3 (its answer to message 2)
# raftctl sim --story mistake.story -- python3 mistake.py second_vote
nodes 4 T=536ms beat=100ms seed=1002900568 snapshot=5 flood=3000 tries=200
start all
until campaign
clock n3 +1608ms
run for 5ms
