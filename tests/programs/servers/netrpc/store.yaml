# Copy this file beside the program: go build store.go
run: ./store {host}:{port} {host}:{port2}
probe: {file: log, role: 'became (leader)', term: 'in term (\d+)'}
put: {netrpc: '{port}/Store.Put', ok: .Index, refused: .Leader,
  body: '{"Key": "{key}", "Value": {"base64": "{value64}"}, "Client": {"uint": {request_number}}}'}
get: {netrpc: '{port2}/_goRPC_/Store.Get', body: '"{key}"', value: .result, base64: true, missing: '^no such key$'}
reads: linearizable
