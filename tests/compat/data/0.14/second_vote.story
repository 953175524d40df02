# n2 voted twice in term 1: for n1 and for n3 (raftctl made up both requests)
# raftctl sim --story mistake.story -- python3 mistake.py second_vote
nodes 3 T=536ms beat=100ms seed=2871429573 snapshot=20 flood=2000 tries=200
start all
elect n2
kill leader?
start all
ask all write
