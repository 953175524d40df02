# Python over HTTP, with a thread for each connection.
run: /usr/bin/python3 -S ../http_raft.py {id} {all}
each: '{port}'
probe: {file: log, role: 'became (\w+)', term: 'in term (\d+)'}
put: {http: 'PUT {port}/kv/{key}', body: '{value}', ok: '200', refused: '421'}
get: {http: 'GET {port}/kv/{key}', value: '(?s)(.*)', missing: '404', refused: '421'}
cas: {http: 'PUT {port}/kv/{key}?old={old}', body: '{value}', ok: '200', missing: '404',
  differs: '409', refused: '421'}
reads: linearizable
