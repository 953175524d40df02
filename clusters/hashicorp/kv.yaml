# The recipe of kv.go, whose first lines explain how to build it. Search for bugs with: raftctl sim -f kv.yaml
run: ./kv -id n{id} -members {all} -http {host}:{port2}
each: n{id}={host}:{port}
election_timeout_ms: 1000
put: {http: 'PUT {port2}/kv/{key}', body: '{value}', ok: '200', refused: '421'}
get: {http: 'GET {port2}/kv/{key}', value: '(?s)(.*)', missing: '404', refused: '421'}
reads: linearizable
fixed: -id -http

# Roles and terms come from the traffic. The state machine reads these two values under one lock,
# and stores the index in its snapshot. Raft.AppliedIndex would run ahead of the state.
probe:
  - {http: 'GET {port2}/status', applied: .applied, digest: .digest}
  - {http: 'GET {port2}/members', voters: '(\w+) Voter', learners: '(\w+) Nonvoter'}

snapshot: {http: 'POST {port2}/snapshot', ok: '200'}
transfer: {http: 'POST {port2}/transfer?to=n{to.id}', ok: '200'}

add_args: -join
add: {http: 'POST {port2}/members/add?id=n{member.id}&address={member.host}:{member.port}', ok: '200', refused: '421'}
promote: {http: 'POST {port2}/members/promote?id=n{member.id}&address={member.host}:{member.port}', ok: '200', refused: '421'}
remove: {http: 'POST {port2}/members/remove?id=n{member.id}', ok: '200', refused: '421'}
