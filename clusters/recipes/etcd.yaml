# etcd 3.4 or later: raftctl up 3 --like etcd; etcdctl --endpoints "$(raftctl port)" endpoint status
run: etcd --name n{id} --initial-cluster {all} --initial-advertise-peer-urls http://{host}:{port} --listen-peer-urls http://{host}:{port} --advertise-client-urls http://{host}:{port2} --listen-client-urls http://{host}:{port2}
package: apt-get install etcd-server etcd-client
each: n{id}=http://{host}:{port}
client: http://{host}:{port2}
election_timeout_ms: 1000
env: {ETCD_ELECTION_TIMEOUT: '{election_timeout_ms}', ETCD_HEARTBEAT_INTERVAL: '{heartbeat_ms}'}
wire: etcd
probe: [{file: log, role: '(?:INFO: |"msg":")\w+ became (?:pre-)?(\w+) at', term: '(?:INFO: |"msg":")\w+ became \S+ at term (\d+)'},
  {http: 'POST {port2}/v3/maintenance/status', body: '{}', cluster: .header.cluster_id, self: .header.member_id, leader: .leader, term: .raftTerm, commit: .raftIndex, version: .version, unhealthy: 'alarm:\w+'},
  {http: 'POST {port2}/v3/cluster/member/list', body: '{}', voters: '"peerURLs":\["([^"]+)(?![^}]*"isLearner": ?true)', learners: '"peerURLs":\["([^"]+)(?=[^}]*"isLearner": ?true)'}]
put: {http: 'POST {port2}/v3/kv/put', body: '{"key":"{key64}","value":"{value64}"}', ok: .header.revision, refused: not supported for learner}
get: {http: 'POST {port2}/v3/kv/range', body: '{"key":"{key64}"}', value: '"version":"\d+"(?:, ?"value":"([^"]*)|()(?:\}|, ?"lease"))', base64: true, missing: '^\{"header":\{[^}]*\}\}$'}
reads: linearizable
fixed: --name --data-dir --wal-dir --config-file --initial-cluster --initial-cluster-token --initial-advertise-peer-urls
  --listen-peer-urls --advertise-client-urls --listen-client-urls
confine:
  paths: --name --data-dir --wal-dir --log-outputs --log-output
  addresses: --listen-peer-urls --listen-client-urls --listen-client-http-urls --initial-advertise-peer-urls
    --advertise-client-urls --initial-cluster --discovery --discovery-srv --discovery-endpoints --*distributed-tracing-address
  unchecked: --config-file # With a file, etcd ignores all flags.
once: --force-new-cluster
step_env: ETCDCTL_USER ETCDCTL_PASSWORD ETCD_DATA_DIR ETCD_WAL_DIR
refuse:
  names: --cert-file --key-file --trusted-ca-file --client-cert-auth --auto-tls --client-cert-file --client-key-file
    --client-crl-file --peer-cert-file --peer-key-file --peer-trusted-ca-file --peer-client-cert-auth --peer-auto-tls
    --peer-client-cert-file --peer-client-key-file --peer-crl-file --peer-cert-allowed-cn --peer-cert-allowed-hostname
    --client-cert-allowed-hostname --cipher-suites --tls-min-version --tls-max-version
    ETCD_*CERT_FILE ETCD_*KEY_FILE ETCD_*TRUSTED_CA_FILE ETCD_*CRL_FILE ETCD_*CLIENT_CERT_AUTH ETCD_*AUTO_TLS
    ETCD_*CERT_ALLOWED_* ETCD_CIPHER_SUITES ETCD_TLS_M??_VERSION
  reason: its addresses are plain HTTP, so etcd would run without TLS; use --like etcd-tls, which creates its own certificates
backup: {command: 'env ETCDCTL_API=3 ETCDCTL_ENDPOINTS=http://{host}:{port2} etcdctl snapshot save {file}'}
# etcdutl exists since 3.5, and etcdctl has lost its restore in 3.6.
restore:
  offline: true
  command: >-
    sh -c 'export ETCDCTL_API=3; tool=etcdctl;
    etcdctl version | grep -q "version: 3\.4\." || ! command -v etcdutl > /dev/null || tool=etcdutl;
    $tool snapshot restore "$@" ${ETCD_DATA_DIR:+--data-dir "$ETCD_DATA_DIR"} ${ETCD_WAL_DIR:+--wal-dir "$ETCD_WAL_DIR"}'
    sh {file} --name n{id} --data-dir n{id}.etcd --wal-dir= --initial-cluster {all}
    --initial-advertise-peer-urls http://{host}:{port}
cas:
  http: POST {port2}/v3/kv/txn
  body: '{"compare": [{"key": "{key64}", "target": "VALUE", "value": "{old64}"}],
    "success": [{"request_put": {"key": "{key64}", "value": "{value64}"}}],
    "failure": [{"request_range": {"key": "{key64}"}}]}'
  ok: .succeeded
  refused: not supported for learner
  differs: .responses.0.response_range.count
  missing: '"response_range":\{"header":\{[^}]*\}\}'
transfer: {http: 'POST {port2}/v3/maintenance/transfer-leadership', body: '{"targetID":"{to.self}"}', ok: '^\{(?:\}|"header")'}
# If no key is left, etcd also hashes what a compaction has not deleted yet, or has kept in another version.
hash:
  command: >-
    sh -c 'export ETCDCTL_API=3 ETCDCTL_ENDPOINTS=http://{host}:{port2};
    hash=$(etcdctl endpoint hashkv --rev {revision} --command-timeout 25s -w json) || exit;
    case $hash in *\"compact_revision\":[1-9]*)
    etcdctl get "" --prefix --keys-only --limit 1 --consistency s --rev {revision} | grep -qa . ||
    { printf "a compacted store without keys has no hash that all versions agree on"; exit 1; };; esac; echo "$hash"'
  value: '"hash":(\d+)'
  revision: '"revision":(\d+)'
  basis: '"hash":\d+(?:,"compact_revision":([1-9]\d*)|())' # Without a compaction, the field is -1 or absent.
position: {http: 'POST {port2}/v3/maintenance/status', body: '{}', revision: .header.revision,
  value: '"raftIndex": ?"(\d+)".*"raftAppliedIndex": ?"\1"'}
add_args: --initial-cluster-state existing
# A leader may still consider a member unreachable while its followers know better.
forwards_changes: true
# etcd refuses most changes until its members have been connected for 5 s.
add: {http: 'POST {port2}/v3/cluster/member/add', body: '{"peerURLs":["http://{member.host}:{member.port}"],"isLearner":true}',
  ok: .member.ID, refused: 'unhealthy cluster|not enough started|no leader|URLs already exists', error: 'too many learner[^"]*'}
lookup: {http: 'POST {port2}/v3/cluster/member/list', body: '{}', value: '"ID":"(\d+)"[^}]*//{member.host}:{member.port}"'}
promote: {http: 'POST {port2}/v3/cluster/member/promote', body: '{"ID":"{member.self}"}', ok: .header,
  refused: 'can only promote|not enough started|no leader|not leader'}
remove: {http: 'POST {port2}/v3/cluster/member/remove', body: '{"ID":"{member.self}"}', ok: .header,
  refused: 'unhealthy cluster|not enough started|no leader|member not found'}
# A removed etcd runs for up to a second, and panics if its status is requested then.
removed: '(?s)the member has been permanently removed|removed member.*panic: failed to find local ID'
owner_only: true
# These fields take effect only if you enable authentication.
login: {command: 'bash {folder}/login.sh {host} {port2}', value: '"token": ?"([^"]+)"',
  when: 'user name is empty|invalid auth token|revision of auth store is old|revision in header is old',
  refused: not supported for learner}
headers: {Authorization: '{login}'}
files:
  login.sh: |
    # login.sh HOST PORT: prints etcd's response to the credentials that etcdctl would use.
    export LC_ALL=C
    fail() { echo "$1" && exit 1; }
    quote() { printf '"%s"' "$(printf %s "$1" | sed 's/["\]/\\&/g')"; }

    name=${ETCDCTL_USER-} password=${ETCDCTL_PASSWORD-}
    [[ -n $name ]] || fail 'run down, and then up with ETCDCTL_USER and ETCDCTL_PASSWORD'
    [[ -n $password ]] || { password=${name#*:} && name=${name%%:*}; }

    body="{\"name\": $(quote "$name"), \"password\": $(quote "$password")}"
    exec 3<> "/dev/tcp/$1/$2" || exit
    printf 'POST /v3/auth/authenticate HTTP/1.0\r\nContent-Length: %d\r\n\r\n%s' "${#body}" "$body" >&3
    response=$(sed '1,/^\r$/d' <&3)
    [[ $response == *'"token"'* ]] || fail "$response"
    echo "$response"
