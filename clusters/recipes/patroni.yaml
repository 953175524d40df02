# Patroni 3.0 with PostgreSQL 15, on an etcd of its own: raftctl up 2 --like patroni [-- --synchronous]
# Patroni replicates asynchronously unless you pass --synchronous, so a failover may lose commits.
needs: {etcd: {like: etcd, nodes: 3}}
run: sh {folder}/start.sh
package: apt-get install patroni python3-etcd postgresql
refuses_root: true
owner_only: true
ignore_env: PATRONI_ PG
step_env: ''
tuning: 'the recipe shortens ttl (30 s to 18 s), loop_wait (10 s to 2 s) and retry_timeout (10 s to 4 s)'
notice: 'connect to the primary with: psql "postgresql://postgres@$(raftctl port)/postgres?target_session_attrs=primary"'
client: '{host}:{port}'
election_timeout_ms: 18000
# Patroni does not answer while it hangs, so PostgreSQL is asked. A server that accepts no connections yet is a candidate.
# With --synchronous, so is a standby that is not synchronous yet, because it could not take over safely.
probe: {session: '/usr/bin/python3 {folder}/client.py {host} {port}', send: '[]', role: .role}
roles: {primary: leader, standby: follower, closed: candidate, asynchronous: candidate}
put: {session: '/usr/bin/python3 {folder}/client.py {host} {port}', send: '["{key}", "{value}"]', ok: .stored, refused: .refused}
get: {session: '/usr/bin/python3 {folder}/client.py {host} {port}', send: '["{key}"]', value: .value, missing: .missing, refused: .refused}
reads: linearizable
files:
  start.sh: |
    fail() { echo "$1" >&2; exit 1; }
    for bin in $(ls -dv /usr/lib/postgresql/*/bin 2>/dev/null); do PATH=$bin:$PATH; done
    command -v patroni >/dev/null && command -v initdb >/dev/null ||
      fail 'Patroni or PostgreSQL is missing; install them: apt-get install patroni python3-etcd postgresql'

    case $* in
    '') mode=false ;;
    --synchronous) mode=true ;;
    *) fail "unknown flags \"$*\": expected --synchronous or none" ;;
    esac

    # Patroni reads this setting only when it creates the database.
    [ -e synchronous ] || echo $mode >synchronous
    [ "$(cat synchronous)" = $mode ] || fail 'only a new cluster can change --synchronous; add --fresh to up'
    sed "s/SYNCHRONOUS/$mode/" patroni.yml >effective.yml
    exec patroni effective.yml
  patroni.yml: |
    scope: raftctl
    name: n{id}
    watchdog: {mode: 'off'}
    etcd3: {hosts: '{etcd.hosts}'}
    restapi: {listen: '{host}:{port2}', connect_address: '{host}:{port2}'}
    bootstrap:
      # A primary that is cut off may need two rounds of retries, about 16 s in all, to step down.
      dcs: {ttl: 18, loop_wait: 2, retry_timeout: 4, postgresql: {use_pg_rewind: true},
            synchronous_mode: SYNCHRONOUS, synchronous_node_count: {count}}
      initdb: [no-sync, {auth: trust}, {locale: C}, {encoding: UTF8}]
      post_bootstrap: psql -X -c 'create table raftctl (key text primary key, value text)'
    postgresql:
      listen: '{host}:{port}'
      connect_address: '{host}:{port}'
      data_dir: '{folder}/data'
      pgpass: '{folder}/pgpass'
      parameters: {unix_socket_directories: '', shared_buffers: 16MB, dynamic_shared_memory_type: mmap}
      basebackup: [no-sync, {checkpoint: fast}]
      remove_data_directory_on_rewind_failure: true
      authentication: {superuser: {username: postgres}, replication: {username: postgres}}
  client.py: |
    """Answers each line of JSON: [] with the role, [KEY] with its value, [KEY, VALUE] by storing it."""
    import contextlib, http.client, json, pathlib, select, sys
    import psycopg2

    CLOSED = ("Connection refused", "the database system is")
    REFUSED = ("25006", "42P01")  # The server is a standby, or has no table yet.

    def name_standby():
        if pathlib.Path(__file__).with_name("synchronous").read_text() != "true\n":
            return "standby"
        with contextlib.suppress(OSError, http.client.HTTPException):
            with contextlib.closing(http.client.HTTPConnection(sys.argv[1], {port2}, timeout=1)) as patroni:
                patroni.request("GET", "/sync")
                response = patroni.getresponse()
                response.read()
                if response.status == 200:
                    return "standby"
        return "asynchronous"

    def serve(cursor, request):
        if len(request) == 2:
            cursor.execute("insert into raftctl values (%s, %s) on conflict (key) do update set value = excluded.value", request)
            return {"stored": True}
        cursor.execute("select pg_is_in_recovery()")
        is_standby = cursor.fetchone()[0]
        if not request:
            return {"role": name_standby() if is_standby else "primary"}
        if is_standby:
            return {"refused": "it is a standby"}
        cursor.execute("select value from raftctl where key = %s", request)
        row = cursor.fetchone()
        return {"value": row[0]} if row else {"missing": True}

    def answer(request):
        global database
        # An idle connection is readable only if the server has ended it.
        if database is None or database.closed or select.select([database], [], [], 0)[0]:
            try:
                database = psycopg2.connect(host=sys.argv[1], port=sys.argv[2], user="postgres", sslmode="disable", gssencmode="disable")
                database.autocommit = True
            except psycopg2.Error as error:
                database = None
                is_closed = any(text in str(error) for text in CLOSED)
                return {"role": "closed", "refused": str(error)} if is_closed else {"refused": str(error)}
        try:
            return serve(database.cursor(), request)
        except psycopg2.Error as error:
            return {"refused" if error.pgcode in REFUSED else "unknown": str(error)}

    database = None
    for line in sys.stdin:
        print(json.dumps(answer(json.loads(line))), flush=True)
