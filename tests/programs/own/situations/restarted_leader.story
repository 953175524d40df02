# Of the running nodes, only a restarted leader has a committed entry.
nodes 3 T=500ms beat=100ms tries=20
start all
verify all
elect n1 voters=!leader?
heal
run for 210ms
partition n1,n2
ask n1 write key=new count=1
run for 110ms
restart n1
kill n2
verify all
start all
verify all
