# The next leader is asked for the newest key at once.
nodes 3 T=500ms beat=100ms tries=20
start all
verify all
elect n1 voters=!leader?
heal
run for 210ms
ask n1 write key=4
until confirm within=210ms
run for 1ms
cut n1>*
run for 110ms
elect n2 voters=!n1
ask all read key=4
run for 110ms
ask n2 write key=4
until commit within=210ms
ask all read key=4
run for 10ms
until answer
ask n1 read key=4
run for 10ms
verify all
