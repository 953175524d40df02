# A node leads again after its entries were replaced.
nodes 5 T=500ms beat=100ms tries=20
start all
verify all
elect n1 voters=!leader?
heal
run for 210ms
partition n1,n3
ask n1 write key=new count=6
run for 110ms
elect n4 voters=n2,n5
partition isolate n3
ask n4 write key=new count=1
run for 310ms
elect n1 voters=!n4
partition n1,n4
ask n1 write key=new count=1
run for 210ms
verify all
