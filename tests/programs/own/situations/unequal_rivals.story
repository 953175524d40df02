# Two candidates of one term have unequal logs.
nodes 3 T=500ms beat=100ms tries=20
start all
verify all
elect n3 voters=!leader?
heal
run for 210ms
partition isolate n3
ask n3 write key=new count=1
run for 5ms
partition one-way !n2:all
clock n2 +1500ms
until campaign within=210ms
run for 5ms
heal
hold *>n3,n1
clock n1 +1500ms
until campaign within=210ms
run for 5ms
clock n3 +1500ms
until campaign within=210ms
run for 5ms
release n3-n1
release *>*
run for 110ms
verify all
