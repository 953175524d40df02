# Go over net/rpc. Copy this file beside the program: go build rpc_raft.go
run: ./rpc_raft config.json
each: '"{host}:{port}"'
files: {config.json: '{"Index": {index}, "Client": "{host}:{port2}", "Nodes": [{all}]}'}
put: {http: 'PUT {port2}/kv/{key}', body: '{value}', ok: '200', refused: '421'}
get: {http: 'GET {port2}/kv/{key}', value: '(?s)(.*)', missing: '404', refused: '421'}
reads: linearizable
