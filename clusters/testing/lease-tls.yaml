# lease.yaml on etcd with TLS: raftctl up 2 -f lease-tls.yaml
needs: {etcd: {like: etcd-tls, nodes: 3}}
before_start: sh -c 'cp "$(dirname "$0").etcd"/nodes-shared/*.pem "$0"' {shared_folder}
run: python3 lease.py n{id} {port} {etcd.hosts} --certificates {shared_folder}
election_timeout_ms: 4000
probe: {http: 'GET {port}/', role: .role}
roles: {active: leader, standby: follower}
put: {http: 'PUT {port}/{key}', body: '{value}', ok: .stored, refused: .refused}
get: {http: 'GET {port}/{key}', value: .value, missing: .missing, refused: .refused}
reads: linearizable
