# etcd 3.4 or later, with TLS and authentication: raftctl up 3 --like etcd-tls; eval "$(raftctl port --env)"; etcdctl endpoint status
# Its steps are those of etcd.yaml, over HTTPS.
run: etcd --name n{id} --initial-cluster {all} --initial-advertise-peer-urls https://{host}:{port} --listen-peer-urls https://{host}:{port} --advertise-client-urls https://{host}:{port2} --listen-client-urls https://{host}:{port2} --client-cert-auth --trusted-ca-file {shared_folder}/ca.pem --cert-file {shared_folder}/n{id}.pem --key-file {shared_folder}/n{id}-key.pem --peer-client-cert-auth --peer-trusted-ca-file {shared_folder}/ca.pem --peer-cert-file {shared_folder}/n{id}.pem --peer-key-file {shared_folder}/n{id}-key.pem
package: apt-get install etcd-server etcd-client openssl
each: n{id}=https://{host}:{port}
client: https://{host}:{port2}
election_timeout_ms: 1000
env: {ETCD_ELECTION_TIMEOUT: '{election_timeout_ms}', ETCD_HEARTBEAT_INTERVAL: '{heartbeat_ms}'}
wire: etcd
probe: [{file: log, role: '(?:INFO: |"msg":")\w+ became (?:pre-)?(\w+) at', term: '(?:INFO: |"msg":")\w+ became \S+ at term (\d+)'},
  {http: 'POST https://{host}:{port2}/v3/maintenance/status', body: '{}', cluster: .header.cluster_id, self: .header.member_id, leader: .leader, term: .raftTerm, commit: .raftIndex, version: .version, unhealthy: 'alarm:\w+'},
  {http: 'POST https://{host}:{port2}/v3/cluster/member/list', body: '{}', voters: '"peerURLs":\["([^"]+)(?![^}]*"isLearner": ?true)', learners: '"peerURLs":\["([^"]+)(?=[^}]*"isLearner": ?true)'}]
put: {http: 'POST https://{host}:{port2}/v3/kv/put', body: '{"key":"{key64}","value":"{value64}"}', ok: .header.revision, refused: not supported for learner}
get: {http: 'POST https://{host}:{port2}/v3/kv/range', body: '{"key":"{key64}"}', value: '"version":"\d+"(?:, ?"value":"([^"]*)|()(?:\}|, ?"lease"))', base64: true, missing: '^\{"header":\{[^}]*\}\}$'}
reads: linearizable
fixed: --name --data-dir --wal-dir --config-file --initial-cluster --initial-cluster-token --initial-advertise-peer-urls
  --listen-peer-urls --advertise-client-urls --listen-client-urls
confine:
  paths: --name --data-dir --wal-dir --log-outputs --log-output
  addresses: --listen-peer-urls --listen-client-urls --listen-client-http-urls --initial-advertise-peer-urls
    --advertise-client-urls --initial-cluster --discovery --discovery-srv --discovery-endpoints --*distributed-tracing-address
  unchecked: --config-file # With a file, etcd ignores all flags.
once: --force-new-cluster
step_env: ETCD_DATA_DIR ETCD_WAL_DIR
backup: {command: 'env ETCDCTL_API=3 ETCDCTL_ENDPOINTS=https://{host}:{port2} etcdctl snapshot save {file}'}
# etcdutl exists since 3.5, and etcdctl has lost its restore in 3.6.
restore:
  offline: true
  command: >-
    sh -c 'export ETCDCTL_API=3; tool=etcdctl;
    etcdctl version | grep -q "version: 3\.4\." || ! command -v etcdutl > /dev/null || tool=etcdutl;
    $tool snapshot restore "$@" ${ETCD_DATA_DIR:+--data-dir "$ETCD_DATA_DIR"} ${ETCD_WAL_DIR:+--wal-dir "$ETCD_WAL_DIR"}'
    sh {file} --name n{id} --data-dir n{id}.etcd --wal-dir= --initial-cluster {all}
    --initial-advertise-peer-urls https://{host}:{port}
cas:
  http: POST https://{host}:{port2}/v3/kv/txn
  body: '{"compare": [{"key": "{key64}", "target": "VALUE", "value": "{old64}"}],
    "success": [{"request_put": {"key": "{key64}", "value": "{value64}"}}],
    "failure": [{"request_range": {"key": "{key64}"}}]}'
  ok: .succeeded
  refused: not supported for learner
  differs: .responses.0.response_range.count
  missing: '"response_range":\{"header":\{[^}]*\}\}'
transfer: {http: 'POST https://{host}:{port2}/v3/maintenance/transfer-leadership', body: '{"targetID":"{to.self}"}', ok: '^\{(?:\}|"header")'}
# If no key is left, etcd also hashes what a compaction has not deleted yet, or has kept in another version.
hash:
  command: >-
    sh -c 'export ETCDCTL_API=3 ETCDCTL_ENDPOINTS=https://{host}:{port2};
    hash=$(etcdctl endpoint hashkv --rev {revision} --command-timeout 25s -w json) || exit;
    case $hash in *\"compact_revision\":[1-9]*)
    etcdctl get "" --prefix --keys-only --limit 1 --consistency s --rev {revision} | grep -qa . ||
    { printf "a compacted store without keys has no hash that all versions agree on"; exit 1; };; esac; echo "$hash"'
  value: '"hash":(\d+)'
  revision: '"revision":(\d+)'
  basis: '"hash":\d+(?:,"compact_revision":([1-9]\d*)|())' # Without a compaction, the field is -1 or absent.
position: {http: 'POST https://{host}:{port2}/v3/maintenance/status', body: '{}', revision: .header.revision,
  value: '"raftIndex": ?"(\d+)".*"raftAppliedIndex": ?"\1"'}
add_args: --initial-cluster-state existing
# A leader may still consider a member unreachable while its followers know better.
forwards_changes: true
# etcd refuses most changes until its members have been connected for 5 s.
add: {http: 'POST https://{host}:{port2}/v3/cluster/member/add', body: '{"peerURLs":["https://{member.host}:{member.port}"],"isLearner":true}',
  ok: .member.ID, refused: 'unhealthy cluster|not enough started|no leader|URLs already exists', error: 'too many learner[^"]*'}
lookup: {http: 'POST https://{host}:{port2}/v3/cluster/member/list', body: '{}', value: '"ID":"(\d+)"[^}]*//{member.host}:{member.port}"'}
promote: {http: 'POST https://{host}:{port2}/v3/cluster/member/promote', body: '{"ID":"{member.self}"}', ok: .header,
  refused: 'can only promote|not enough started|no leader|not leader'}
remove: {http: 'POST https://{host}:{port2}/v3/cluster/member/remove', body: '{"ID":"{member.self}"}', ok: .header,
  refused: 'unhealthy cluster|not enough started|no leader|member not found'}
# A removed etcd runs for up to a second, and panics if its status is requested then.
removed: '(?s)the member has been permanently removed|removed member.*panic: failed to find local ID'
owner_only: true
before_start: sh {folder}/certificates.sh {shared_folder} n{id} {host}
files:
  certificates.sh: |
    set -eu
    cd "$1"

    # issue NAME SUBJECT EXTENSIONS SIGNER...: creates NAME.pem and NAME-key.pem, unless they exist.
    # Certificates are backdated, because the clock of a cluster falls behind while it is frozen.
    issue() {
      name=$1 subject=$2 extensions=$3
      shift 3
      [ ! -e "$name.pem" ] || return 0

      : > ca.index
      printf '%s\n' '[ca]' default_ca=own '[own]' database=ca.index new_certs_dir=issued rand_serial=yes default_md=sha256 \
        policy=names x509_extensions=extensions '[names]' organizationName=supplied commonName=optional \
        '[req]' distinguished_name=names '[extensions]' subjectKeyIdentifier=hash authorityKeyIdentifier=keyid $extensions > ca.cnf
      mkdir -p issued
      openssl genpkey -algorithm ec -pkeyopt ec_paramgen_curve:P-256 -out "$name-key.pem"
      openssl req -new -config ca.cnf -key "$name-key.pem" -subj "/O=raftctl$subject" -out request.pem
      said=$(openssl ca -batch -notext -config ca.cnf -keyfile ca-key.pem "$@" -in request.pem -out new.pem \
        -startdate 20000101000000Z -enddate 20991231000000Z 2>&1) || { echo "$said"; exit 1; }
      sync "$name-key.pem" new.pem
      mv new.pem "$name.pem"
      sync .
    }

    umask 077
    client='keyUsage=digitalSignature extendedKeyUsage=clientAuth'
    issue ca /CN=authority 'basicConstraints=critical,CA:true keyUsage=critical,keyCertSign,cRLSign' -selfsign
    issue root /CN=root "$client" -cert ca.pem
    issue client '' "$client" -cert ca.pem
    issue "$2" "/CN=$2" "$client,serverAuth subjectAltName=IP:$3,IP:127.0.0.1,DNS:localhost" -cert ca.pem
# etcdctl is the user root through the name in its certificate.
client_env: {ETCDCTL_API: '3', ETCDCTL_ENDPOINTS: 'https://{host}:{port2}', ETCDCTL_CACERT: '{shared_folder}/ca.pem',
  ETCDCTL_CERT: '{shared_folder}/root.pem', ETCDCTL_KEY: '{shared_folder}/root-key.pem'}
setup: {command: 'sh -c "etcdctl user get root || etcdctl user add root:raftctl; etcdctl auth enable"', ok: Authentication Enabled}
# etcd's HTTP gateway refuses a certificate with a name, and requires a token instead.
tls: {ca: '{shared_folder}/ca.pem', cert: '{shared_folder}/client.pem', key: '{shared_folder}/client-key.pem'}
login: {http: 'POST https://{host}:{port2}/v3/auth/authenticate', body: '{"name":"root","password":"raftctl"}', value: .token,
  when: 'user name is empty|invalid auth token|revision of auth store is old|revision in header is old',
  refused: not supported for learner}
headers: {Authorization: '{login}'}
