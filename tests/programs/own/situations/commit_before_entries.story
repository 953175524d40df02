# A follower with a stale tail learns the commit index before the entries.
nodes 3 T=500ms beat=100ms tries=20
start all
verify all
elect n3 voters=!leader?
heal
run for 210ms
partition isolate n3
ask n3 write key=new count=8
run for 5ms
elect n1 voters=!n3
ask n1 write key=new count=1
run for 210ms
break add before-process type=append node=n3 then=drop
heal
run for 410ms
verify all
elect n3 voters=!leader?
verify all
