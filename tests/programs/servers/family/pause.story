# A deposed leader is sent a snapshot while it is paused. It sends its own entries once more before it
# reads that snapshot, and then accepts the entries that follow it.
nodes 3 T=500ms beat=125ms tries=1
start all
elect n1
run for 300ms
isolate n1
ask n1 write count=25
elect n2 voters=n3
ask n2 write count=20
run for 1s
pause n1
heal
run for 200ms
resume n1
run for 500ms
ask n2 write
verify all
