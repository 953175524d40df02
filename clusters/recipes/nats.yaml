# NATS 2.9 with JetStream: raftctl up 3 --like nats
# The roles are those of the Raft group that manages the streams. The stream kv, which has the data, is another group.
# voters finds the word "unknown" for a voter whose name NATS does not know yet.
# Each request has its own reply subject: NATS sends an answer to all clients that subscribe to it.
# get has its key also as a queue name, where raftctl refuses the wildcards * and >.
run: nats-server -js -sd data -n n{id} -a {host} -p {port2} -m {port3} --cluster_name raftctl --cluster nats://{host}:{port} --routes {all}
package: apt-get install nats-server
each: nats://{host}:{port}
client: nats://{host}:{port2}
election_timeout_ms: 4000
probe: [{http: 'GET {port3}/varz', self: .server_name}, {http: 'GET {port3}/jsz', leader: .meta_cluster.leader, voters: '"leader": "([^"]+)"(?=[^]]*"replicas")|"name": "(?:Server name )?([^" ]+)[^"]*",\s*"current"'}]
put: {tcp: '{port2}', send: "CONNECT {}\r\nSUB r.{random} 1\r\nPUB kv.{key} r.{random} {bytes}\r\n{body}\r\n", until: '^MSG r\..*\n.*\n',
  body: '{value}', ok: '"seq": ?[1-9]'}
get: {tcp: '{port2}', send: "CONNECT {}\r\nSUB r.{random} {key} 1\r\nPUB $JS.API.STREAM.MSG.GET.kv r.{random} {bytes}\r\n{body}\r\n", until: '^MSG r\..*\n.*\n',
  body: '{"last_by_subj":"kv.{key}"}', value: '"seq":\d+,(?:"hdrs":"[^"]*",)?(?:"data":")?([\w+/=]*)', base64: true, missing: '"err_code":10037'}
reads: stale
setup:
  tcp: '{port2}'
  send: "CONNECT {}\r\nSUB r.{random} 1\r\nPUB $JS.API.STREAM.CREATE.kv r.{random} {bytes}\r\n{body}\r\n"
  body: '{"name": "kv", "subjects": ["kv.>"], "num_replicas": {count}}'
  until: '^MSG r\..*\n.*\n'
  ok: '"created"'
