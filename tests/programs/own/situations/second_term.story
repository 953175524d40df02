# A node leads again after its entries were replaced.
nodes 5 T=500ms beat=100ms tries=20
start all
verify all
elect n4 voters=!leader?
heal
run for 210ms
partition n4,n2
ask n4 write key=new count=6
run for 110ms
elect n3 voters=n5,n1
partition isolate n2
ask n3 write key=new count=1
run for 310ms
elect n4 voters=!n3
partition n4,n3
ask n4 write key=new count=1
run for 210ms
verify all
