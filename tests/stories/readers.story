# A write to the disk is an event, and readers send a read to each node that has just written.
nodes 3
trace off
start all
elect n1
verify
trace +answers
ask n1 write key=2
until write
expect sender leader
until write node=n3
expect n3 durable=2
run for 20ms
[   12.000] n1 answers the write of 2 to key 2: ok
# The readers spare n2. Each of the others stores the entry once.
readers !n2 key=2
ask n1 write key=2
run for 20ms
[   32.000] n1 has written a file, and gets a read of key 2
[   33.000] n3 has written a file, and gets a read of key 2
[   34.000] n1 answers the read of key 2: 2
[   34.000] n1 answers the write of 3 to key 2: ok
[   37.000] n3 answers the read of key 2: 3
# A node gets at most six reads in one step, but again in the next one.
trace off
readers n3 key=2
link n1>n3 delay=50ms
for $i in 1..9
ask n1 write key=2
run for 2ms
end
trace +answers
run for 100ms
[   70.000] n1 answers the write of 14 to key 2: ok
[  103.000] n3 has written a file, and gets a read of key 2
[  105.000] n3 has written a file, and gets a read of key 2
[  107.000] n3 has written a file, and gets a read of key 2
[  109.000] n3 has written a file, and gets a read of key 2
[  111.000] n3 has written a file, and gets a read of key 2
[  113.000] n3 has written a file, and gets a read of key 2
[  157.000] n3 answers the read of key 2: 14
heal
ask n1 write key=2
run for 20ms
[  171.000] n3 has written a file, and gets a read of key 2
[  172.000] n1 answers the write of 21 to key 2: ok
# verify ends the readers.
verify
[  191.000] n1 answers the read of key 1: no such key
[  193.000] n1 answers the read of key 2: 21
ask n1 write key=2
run for 20ms
[  196.000] n1 answers the write of 25 to key 2: ok
[  211.000] n3 answers the read of key 2: 25
[  211.000] n3 answers the read of key 2: 25
[  211.000] n3 answers the read of key 2: 25
[  211.000] n3 answers the read of key 2: 25
[  211.000] n3 answers the read of key 2: 25
