# A bare majority must make progress, although its logs differ.
nodes 3 T=500ms beat=100ms tries=20
start all
verify all
elect n1 voters=!leader?
heal
run for 210ms
partition isolate n1
ask n1 write key=new count=2
run for 5ms
elect n2 voters=!n1
ask n2 write key=new count=1
run for 210ms
kill n2
verify all
start all
verify all
