# The recipe of kv.go, whose first lines explain how to build it. Search for bugs with: raftctl sim -f kv.yaml
run: ./kv -id n{id} -members {all} -http {host}:{port2}
each: n{id}={host}:{port}
election_timeout_ms: 1000
put: {http: 'PUT {port2}/kv/{key}', body: '{value}', ok: '200', refused: '421'}
get: {http: 'GET {port2}/kv/{key}', value: '(?s)(.*)', missing: '404', refused: '421'}
reads: linearizable
