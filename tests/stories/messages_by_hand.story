# Single messages are delivered out of order, lost, repeated and delayed by hand. Only run runs events, so
# they can be counted.
stepwise
nodes 3 prevote=off
start all
[    0.000] n1 starts
[    0.000] n2 starts
[    0.000] n3 starts
# n1 asks n2 and n3 for their votes: messages 1 and 2. The one to n2 is lost, the one to n3 overtakes it.
run for 2 events
[  100.000] n1 election timeout: no leader was heard
[  100.000] n1 follower -> candidate (term 0)
[  100.000] n1 election started for term 1
deliver m2
[  101.000] n3 higher term seen from n1 -> term 1
[  101.000] n3 vote granted to n1 in term 1
expect n3 vote=n1 term=1
expect n2 term=0
lose m1
[  101.000] n1 lost: vote to n2: term 1, log ends with 0^0
run until n1 leader
[  103.000] n1 vote received from n3 -> 2 so far
[  103.000] n1 election won with 2 of 3 votes
[  103.000] n1 candidate -> leader (term 1)
[  103.000] n1 appends 1 of term 1 (noop)
expect n2 term=0
# Messages 4 and 5 are its first appends. A copy of the one to n2 arrives before it, and the one to n3 is late.
copy m4
[  103.000] n2 higher term seen from n1 -> term 1
[  103.000] n2 appends 1 of term 1 (noop)
[  103.000] n2 follows n1 (term 1)
delay m5 20ms
run for 6 events
[  105.000] n1 peer is replicated to: n2 has up to entry 1
[  105.000] n1 commit index moved to 1
[  105.000] n1 commit 0 -> 1, applied 1
[  106.000] n2 commit index moved to 1
[  106.000] n2 commit 0 -> 1, applied 1
expect n2 log=1
expect n3 last=0
run to 150ms
[  114.000] n3 commit index moved to 1
[  114.000] n3 appends 1 of term 1 (noop)
[  114.000] n3 commit 0 -> 1, applied 1
[  114.000] n3 follows n1 (term 1)
[  116.000] n1 peer is replicated to: n3 has up to entry 1
expect converged
