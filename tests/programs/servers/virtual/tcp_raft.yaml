# Python over TCP. Set BUG to blocks.
run: /usr/bin/python3 -S tcp_raft.py {host}:{port} {peers} {port2}
put: {tcp: '{port2}', send: "put {key} {value}\n", ok: ^done, refused: ^follower}
get: {tcp: '{port2}', send: "get {key}\n", value: '^value (\S+)\n', missing: ^missing,
  refused: ^follower}
cas: {tcp: '{port2}', send: "cas {key} {old} {value}\n", ok: ^done, missing: ^missing,
  differs: ^differs, refused: ^follower}
reads: linearizable
