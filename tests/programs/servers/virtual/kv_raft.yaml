# Node.js over HTTP. Set BUG to stale, short or nosync.
run: node kv_raft.js {host}:{port} {peers}
put: {http: 'PUT {port}/kv/{key}', body: '{value}', ok: '200', refused: '421'}
get: {http: 'GET {port}/kv/{key}', value: '(?s)(.*)', missing: '404', refused: '421'}
reads: linearizable
