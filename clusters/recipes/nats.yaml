# NATS 2.9 or later with JetStream: raftctl up 3 --like nats
# The roles and voters are those of the stream kv, which holds the data. The metadata has its own Raft group and leader.
# The last match counts, so leader is empty on a node without a replica of kv.
# voters matches only the leader's response, in which the replicas exclude the leader.
# It finds the word "unknown" for a voter whose name NATS does not know yet.
# GOMAXPROCS avoids a race at the start of NATS 2.10, after which a node sends no Raft messages.
# Without --no_advertise, clients learn the servers' own addresses and reconnect past raftctl proxy.
# Each request has its own reply subject: NATS sends a reply to all clients that subscribe to it.
# get also uses its key as a queue name, so that raftctl rejects the wildcards * and >.
# With no_responders, a put is rejected immediately while the stream has no leader.
run: nats-server -c system.conf -js -sd data -n n{id} -a {host} -p {port2} -m {port3} --cluster_name raftctl --cluster nats://{host}:{port} --no_advertise --routes {all}
package: apt-get install nats-server
# Current versions remove a server only for the system account. Clients without a user still get the global account.
files: {system.conf: 'accounts: {"$SYS": {users: [{user: system, password: "{gossip_key}"}]}}'}
env: {GOMAXPROCS: '1'}
notice: 'the roles shown are those of the stream kv, which holds the data on at most five nodes'
each: nats://{host}:{port}
client: nats://{host}:{port2}
election_timeout_ms: 4000
probe: [{http: 'GET {port3}/varz', self: .server_name, version: .version}, {http: 'GET {port3}/jsz?streams=1', leader: '(?|"meta_cluster"()|"name": "kv",[^{}]*"cluster": \{[^][{}]*?"leader": "([^"]+)")', voters: '"name": "kv",[^{}]*"cluster": \{[^][{}]*?"leader": "([^"]+)"(?=[^]}]*"replicas")(?![^]]*"name": "\1",\s*"current")|\G(?!\A)[^]]*?"name": "(?:Server name )?([^" ]+)[^"]*",\s*"current"'}]
put: {tcp: '{port2}', send: "CONNECT {\"headers\":true,\"no_responders\":true}\r\nSUB r.{random} 1\r\nPUB kv.{key} r.{random} {bytes}\r\n{body}\r\n", until: '^H?MSG r\..*\n.*\n',
  body: '{value}', ok: '"seq": ?[1-9]', refused: '^NATS/1.0 503'}
get: {tcp: '{port2}', send: "CONNECT {}\r\nSUB r.{random} {key} 1\r\nPUB $JS.API.STREAM.MSG.GET.kv r.{random} {bytes}\r\n{body}\r\n", until: '^MSG r\..*\n.*\n',
  body: '{"last_by_subj":"kv.{key}"}', value: '"seq":\d+,(?:"hdrs":"[^"]*",)?(?:"data":")?([\w+/=]*)', base64: true, missing: '"err_code":10037'}
reads: stale
fixed: -sd --store_dir -n --name --server_name --cluster_name --cluster -a --addr --net -p --port -m --http_port
# A new server joins the metadata's group by itself, but gets a replica of kv only if the stream grows or lacks one.
auto_join: true
step_env: ''
add: {tcp: '{port2}', send: "CONNECT {}\r\nSUB r.{random} 1\r\nPUB $JS.API.STREAM.UPDATE.kv r.{random} {bytes}\r\n{body}\r\n", until: '^MSG r\..*\n.*\n',
  body: '{"name": "kv", "subjects": ["kv.>"], "num_replicas": {count}}', ok: '"created"', refused: '"code":503|no suitable peers|insufficient resources', error: '"description":"(maximum replicas[^"]*)'}
# NATS 2.9 gives a removed server its replica again if that server still runs.
stop_before_remove: true
remove: {tcp: '{port2}', send: "CONNECT {\"user\":\"system\",\"pass\":\"{gossip_key}\"}\r\nSUB r.{random} 1\r\nPUB $JS.API.SERVER.REMOVE r.{random} {bytes}\r\n{body}\r\n",
  until: '^(?:MSG r\..*\n|-ERR).*\n', body: '{"peer": "n{member.id}"}', ok: '"success":true|"err_code":10044', refused: '"code":503', error: "^-ERR '([^']*)"}
after_start:
  # Only the leader of the metadata answers this request. Without it, no client can create a stream.
  - {tcp: '{port2}', send: "CONNECT {}\r\nSUB r.{random} 1\r\nPUB $JS.API.STREAM.NAMES r.{random} 0\r\n\r\n", until: '^MSG r\..*\n.*\n', ok: '"total":[1-9]'}
  # The node has caught up with the metadata and with its streams.
  - {http: 'GET {port3}/healthz', ok: '200'}
setup:
  # NATS ignores requests until the metadata has a leader.
  - {http: 'GET {port3}/jsz', ok: .meta_cluster.leader}
  # A stream has at most 5 replicas. In a larger cluster the second request creates it.
  - tcp: '{port2}'
    send: "CONNECT {}\r\nSUB r.{random} 1\r\nPUB $JS.API.STREAM.CREATE.kv r.{random} {bytes}\r\n{body}\r\n\
      PUB $JS.API.STREAM.CREATE.kv r.{random} 50\r\n{\"name\":\"kv\",\"subjects\":[\"kv.>\"],\"num_replicas\":5}\r\n"
    body: '{"name": "kv", "subjects": ["kv.>"], "num_replicas": {count}}'
    until: '"created"|"error"[\s\S]*"error".*\n'
    ok: '"created"'
owner_only: true
