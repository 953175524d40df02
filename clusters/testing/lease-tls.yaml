# lease.yaml on etcd with TLS: raftctl up 2 -f lease-tls.yaml
needs: {etcd: {like: etcd-tls, nodes: 3}}
run: python3 lease.py n{id} {port} {etcd.hosts} --certificates {etcd.shared_folder}
election_timeout_ms: 4000
probe: {http: 'GET {port}/', role: .role}
roles: {active: leader, standby: follower}
put: {http: 'PUT {port}/{key}', body: '{value}', ok: .stored, refused: .refused}
get: {http: 'GET {port}/{key}', value: .value, missing: .missing, refused: .refused}
reads: linearizable
