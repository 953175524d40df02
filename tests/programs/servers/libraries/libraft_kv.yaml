# Copy this file beside the program: cc -o libraft_kv libraft_kv.c -lraft -luv
run: ./libraft_kv {id} {port2} {all}
join: ' '
election_timeout_ms: 1000
probe: {tcp: '{port2}', send: "status\n", until: '\n', role: .role, term: .term, applied: .applied, digest: .digest}
put: {tcp: '{port2}', send: "put {key} {value}\n", until: '\n', ok: '^value', refused: '^refused'}
get: {tcp: '{port2}', send: "get {key}\n", until: '\n', value: '^value (.*)', missing: '^missing', refused: '^refused'}
transfer: {tcp: '{port2}', send: "transfer {to.id}\n", until: '\n', ok: '^ok'}
reads: linearizable
