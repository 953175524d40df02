# Python over gRPC. Set BUG to minority or nosync.
run: /usr/bin/python3 grpc_raft.py {host}:{port} {peers}
proto: raft.proto
put: {grpc: '{port}/kv.Store/Put', body: '{"key": "{key}", "value": "{value}"}', ok: .success,
  refused: FAILED_PRECONDITION}
get: {grpc: '{port}/kv.Store/Get', body: '{"key": "{key}"}', value: .value, missing: NOT_FOUND,
  refused: FAILED_PRECONDITION}
reads: linearizable
