# A paused leader is not stable, and the time starts again when it goes on.
nodes 1
start all
[    0.000] n1 starts
[    0.000] n1 follower -> candidate (term 0)
[    0.000] n1 election started for term 1
run until stable
[    1.000] n1 election won with 1 of 1 votes
[    1.000] n1 candidate -> leader (term 1)
[    1.000] n1 appends 1 of term 1 (noop)
[    2.000] n1 commit index moved to 1
[    2.000] n1 commit 0 -> 1, applied 1
pause n1
[  201.000] n1 is paused
expect not stable
run for 5ms
expect not stable
resume n1
[  206.000] n1 goes on
run for 199ms
expect not stable
run until stable within=1ms
pause n1
[  406.000] n1 is paused
run for 5ms
resume n1
[  411.000] n1 goes on
expect not stable
