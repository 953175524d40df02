# A longer append overtakes a shorter one.
nodes 3 T=500ms beat=100ms tries=20
start all
verify all
elect n3 voters=!leader?
heal
run for 210ms
hold *>n3
link n3>n1 delay=320ms
ask n3 write key=new count=1
until confirm within=210ms
heal
ask n3 write key=new count=3
run for 310ms
hold n3>*
run for 20ms
elect n1 voters=!n3
verify all
