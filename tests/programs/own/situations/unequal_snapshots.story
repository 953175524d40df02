# A follower has a newer snapshot than its leader.
nodes 3 T=500ms beat=100ms snapshot=20 stagger=19 tries=20
start all
verify all
elect n3 voters=!leader?
heal
run for 210ms
cut n1>*
ask n3 write key=3 count=20
run for 310ms
kill n2
verify all
start all
verify all
