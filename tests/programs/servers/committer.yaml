# committer.py describes its arguments.
run: /usr/bin/python3 -B committer.py {port} append
nodes: 1
probe: {tcp: '{port}', send: "status\n", until: '\n', role: '(leader)'}
put: {tcp: '{port}', send: "put {key} {value}\n", until: '\n', ok: '^ok'}
get: {tcp: '{port}', send: "get {key}\n", until: '\n', value: '^value (.*)', missing: '^missing'}
reads: linearizable
