# Lines of the guide and of raftctl-time(7) work in a story.
nodes 4 voters=3
trace off +roles +answers
start n1-n3
freeze
step --until leader
[  100.000] n1 follower -> candidate (term 0)
[  106.000] n1 candidate -> leader (term 1)
step --all
[  107.000] n2 follows n1 (term 1)
[  108.000] n3 follows n1 (term 1)
expect n1-n3 last=1
thaw
# A stale read needs no leader, and can be old.
put a 1
run for 50ms
[  115.000] n1 answers: ok, entry 2
isolate n3
put a 2
run for 50ms
[  165.000] n1 answers: ok, entry 3
get a --stale --at n3
[  212.000] n3 answers: the value is 1
heal
run for 50ms
# A cas expects the newest confirmed value, so the second of two fails.
ask n1 write
run for 50ms
[  265.000] n1 answers the write of 1 to key 1: ok
ask n1 cas count=2
run for 50ms
[  315.000] n1 answers the cas of key 1 from 1 to 2: ok
[  316.000] n1 answers the cas of key 1 from 1 to 3: another value
# Each kind of fault has a new leader, also after its repair.
kill leader
run until new-leader
[  488.000] n2 follower -> candidate (term 1)
[  494.000] n2 candidate -> leader (term 2)
start n1
run for 50ms
[  495.000] n1 follows n2 (term 2)
[  495.000] n3 follows n2 (term 2)
isolate leader
run for 1s
[  635.000] n1 follower -> candidate (term 2)
[  641.000] n1 candidate -> leader (term 3)
[  642.000] n3 follows n1 (term 3)
[  644.000] n2 leader -> follower (term 2)
[  769.000] n2 follower -> candidate (term 2)
heal
expect new-leader
pause leader
expect not new-leader
run until new-leader
[ 1551.000] n2 candidate -> follower (term 3)
[ 1644.000] n2 follower -> candidate (term 3)
[ 1692.000] n3 follower -> candidate (term 3)
[ 1696.000] n2 candidate -> follower (term 4)
[ 1698.000] n3 candidate -> leader (term 4)
resume all
run for 50ms
[ 1698.000] n1 leader -> follower (term 4)
[ 1699.000] n1 follows n3 (term 4)
[ 1699.000] n2 follows n3 (term 4)
member replace n3
run until n4 voters=n1,n2,n4
[ 1749.000] n4 follows n3 (term 4)
