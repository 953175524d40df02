#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# An application on a cluster that it needs: clusters/testing/lease.py on etcd.
# bats file_tags=programs,needs:etcd,needs:jq,needs:tls
load ../cli.bash
load ../helpers.bash

up_lease() {
  require_pidfd_getfd
  cluster_up 2 -f "$testing/lease.yaml"
  wait_for healthy
}

until_true() { until "$@"; do poll_pause; done; }

# Kills the process of etcd/n2 behind raftctl's back.
crash_etcd() {
  local keeper
  for keeper in $(pgrep -P "$("$RAFTCTL_BIN" status etcd/n2 -o pid)"); do
    pgrep -P "$keeper" -x etcd | xargs -r kill -9
  done
  "$RAFTCTL_BIN" -c "${RAFTCTL_CLUSTER:-default}.etcd" wait 'down n2'
}

# example WORD [NAME=VALUE]: runs the one test of lease.bats whose title has this word.
example() {
  require_pidfd_getfd
  run as_user RAFTCTL_TEST_TIMEOUT=60 "${@:2}" "$BATS_ROOT/bin/bats" --tap --filter "$1" "$testing/lease.bats"
  assert_line 1..1
}

@test "the example passes when etcd loses its leader" {
  example outlives
  assert_success
}

@test "the example passes when etcd loses its majority" {
  example majority
  assert_success
}

@test "the example passes when the active instance is cut off" {
  example standby
  assert_success
}

@test "a lease that is trusted for too long is an overlap, but no violation" {
  TRUST=60 up_lease
  raftctl partition isolate leader
  wait_for 'overlap>1s'
  run -0 raftctl timeline --json
  assert_equal "$(jq -c '[.overlaps[0].proved, (.needs.etcd.nodes | length)]' <<< "$output")" '[true,3]'
  run -1 raftctl assert overlap=0
  raftctl allow warning
}

@test "a driver may look up its route with a UDP socket, as gRPC does" {
  cat > "$BATS_TEST_TMPDIR/sitecustomize.py" << 'END'
import socket
connect = socket.socket.connect
def look_up_and_connect(self, address):
    with socket.socket(type=socket.SOCK_DGRAM) as probe:
        connect(probe, address)
    connect(self, address)
socket.socket.connect = look_up_and_connect
END
  PYTHONPATH=$BATS_TEST_TMPDIR PYTHONDONTWRITEBYTECODE=1 up_lease
  raftctl partition isolate leader
  wait_for new-leader
  run -0 raftctl events
  refute_output --partial 'not TCP'
}

@test "a site is one fault in both clusters, and the cause of a failover" {
  up_lease
  site=$(leader)
  raftctl partition "$site,etcd/$site"
  wait_for new-leader
  raftctl -c default.etcd wait "leader & leader!=$site"
  run -0 raftctl timeline
  assert_line --regexp "^etcd/n3 "
  assert_line --partial "$site was cut off from etcd"
  raftctl heal
  wait_for healthy
  raftctl -c default.etcd assert healed
}

@test "down stops the needed cluster, up starts it again, and --wipe deletes it" {
  up_lease
  raftctl put colour blue
  raftctl down
  run -3 raftctl -c default.etcd status
  raftctl up -d
  wait_for healthy
  assert_equal "$(raftctl get colour)" blue
  raftctl down --wipe --yes
  run raftctl ls
  refute_output --partial etcd
}

@test "an application finds the certificates of etcd-tls, even if its directory is a symbolic link" {
  require_pidfd_getfd
  cluster_up 2 -f "$testing/lease-tls.yaml"
  wait_for healthy
  must_put colour blue
  raftctl down

  mv data/default "$BATS_TEST_TMPDIR/moved"
  ln -s "$BATS_TEST_TMPDIR/moved" data/default
  raftctl up -d
  wait_for healthy
  assert_equal "$(raftctl get colour)" blue
}

@test "the shared folder of a cluster that is not needed is an unknown placeholder" {
  sed 's/{etcd.shared_folder}/{ectd.shared_folder}/' "$testing/lease-tls.yaml" > "$BATS_TEST_TMPDIR/typo.yaml"
  run -2 raftctl config "$BATS_TEST_TMPDIR/typo.yaml"
  assert_output --partial "unknown placeholder {ectd.shared_folder}"
}

@test "an existing cluster is neither adopted nor wiped" {
  cluster_up 1 -c default.etcd
  run -2 raftctl up 2 -d -f "$testing/lease.yaml"
  assert_output --partial "was not created for this application"
  run raftctl down --wipe --yes
  raftctl -c default.etcd assert healthy
  raftctl allow warning
}

@test "data without a cluster.json is neither adopted nor wiped" {
  mkdir -p data/default.etcd/n1
  run -2 raftctl up 2 -d -f "$testing/lease.yaml"
  run raftctl down --wipe --yes
  [ -d data/default.etcd/n1 ]
  raftctl allow warning
}

@test "down --wipe removes what a killed up or down has left of either cluster" {
  up_lease
  raftctl down
  rm data/default.etcd/cluster.json
  mkdir -p run/default run/default.etcd
  raftctl down --wipe --yes
  assert_equal "$(find . -name 'default*')" ""

  mkdir -p data/default
  touch data/default/key
  raftctl down --wipe --yes
  [ ! -e data/default ]

  mkdir -p data/default
  raftctl down --wipe --yes
  [ ! -e data/default ]
}

@test "what cannot work with needs is refused with its reason" {
  up_lease
  for line in 'member add' freeze 'chaos --situations' "sim -f $testing/lease.yaml" 'sim --from default' \
    '-c default.etcd down'; do
    # shellcheck disable=SC2086
    run -5 raftctl $line
  done
  run -2 raftctl backup saved
  assert_output --partial "cannot restore"
  run -2 raftctl wait quorum
  assert_output --partial "do not vote"
  raftctl allow warning
}

@test "commit+N counts the writes that an application acknowledges" {
  up_lease
  run -124 raftctl wait commit+1 -t 0.1
  "$RAFTCTL_BIN" load --rate 50 &> /dev/null 3>&- &
  wait_for commit+5
  kill $!
  wait $! || true
}

@test "a fault on a link that the application does not use gets a note, and chaos does not count it" {
  require_pidfd_getfd
  cp "$testing"/lease.{py,yaml} .
  sed -i 's/^hosts: list.*/hosts = options.hosts.split(",")[:1]/' lease.py
  cluster_up 2 -f lease.yaml
  wait_for healthy

  "$RAFTCTL_BIN" chaos --faults none --for 10m &> chaos.txt 3>&- &
  wait_for commit+60 # A verdict needs 30 answers, and the steps below take no time.

  for link in leader-etcd/n3 n1-n2; do
    raftctl partition cut $link
    run -0 raftctl heal
    assert_output --partial 'had no effect'
  done

  raftctl link leader-etcd/n1 delay=1ms
  run -0 raftctl heal
  refute_output --partial 'had no effect'

  kill $!
  wait $!
  assert grep -q 'faults tried: .* 0 partition, 1 link' chaos.txt
}

@test "a fault applies to a client's connections to a needed cluster, or warns that it has missed them" {
  up_lease
  version=(raftctl exec app -- curl -fsS --noproxy '*' "$(raftctl -c default.etcd port n1)/version")
  "${version[@]}"
  raftctl partition cut app-etcd/n1
  run -28 "${version[@]}" -m 0.5
  run -0 raftctl heal
  refute_output --partial 'no effect'

  raftctl partition cut app-etcd/n2
  run -0 raftctl heal
  assert_output --partial 'which used etcd/n1 but not etcd/n2'
  raftctl allow warning
}

@test "a test fails if it breaks a cluster that the application has never reached" {
  require_pidfd_getfd
  printf '%s\n' 'needs: {etcd: {like: etcd, nodes: 1}}' 'run: python3 -m http.server -b 127.0.0.1 {port}' \
    "probe: {http: 'GET {port}/', role: '(DOCTYPE)'}" 'roles: {DOCTYPE: leader}' > idle.yaml
  run -11 as_user "$RAFTCTL_BIN" test 1 -f idle.yaml -- "$RAFTCTL_BIN" kill etcd/n1
  assert_output --partial 'has ever tried to connect to etcd'
}

@test "chaos breaks both clusters, and reads the writes back" {
  up_lease
  run -0 raftctl chaos --seed 3 --for 8s --faults crash
  assert_line --regexp ' kill .*etcd/n'
  assert_line --regexp ' [1-9][0-9]* kept, 0 lost'
  wait_for healthy
}

@test "chaos cuts off a site" {
  # This is the third fault, and the time between faults is measured in election timeouts.
  cp "$testing/lease.py" .
  sed 's/^election_timeout_ms: .*/election_timeout_ms: 1000/' "$testing/lease.yaml" > lease.yaml
  testing=$PWD up_lease
  "$RAFTCTL_BIN" chaos --seed 1 --for 10m --faults partition > chaos.txt 3>&- &
  chaos=$!
  until_true grep -qE ' partition .* n(.),etcd/n\1$' chaos.txt
  kill -TERM "$chaos"
  wait "$chaos"
}

@test "a crash of etcd fails chaos" {
  up_lease
  "$RAFTCTL_BIN" chaos --faults none --for 10m > chaos.txt 2>&1 3>&- &
  chaos=$!
  until_true grep -q '^seed' chaos.txt
  crash_etcd
  wait "$chaos" || code=$?
  assert_equal "$code" 20
  grep 'n2 of cluster default.etcd crashed' chaos.txt
  grep '^longest overlap' chaos.txt
  run raftctl check
  assert_line --partial 'n2 of cluster default.etcd crashed'
  raftctl allow crash
}

@test "a crash of etcd fails a test, which saves the logs of both clusters" {
  require_pidfd_getfd
  cp "$testing"/lease.{py,yaml} .
  { declare -f crash_etcd && echo crash_etcd; } > drill
  run -20 as_user RAFTCTL_TEST_ARTIFACTS="$PWD/saved" "$RAFTCTL_BIN" test -f lease.yaml -- bash drill
  assert_output --regexp 'n2 of cluster .*etcd crashed'
  assert_equal "$(find saved -name n1.log | wc -l)" 2
}

# Prints the number of keys in a node's directory that chaos writes only once. They lie far above its other keys.
count_new_keys() {
  find "$RAFTCTL_HOME/data/default/$1" -name 'key[0-9]*' -printf '%f\n' | cut -c4- | sort -n |
    awk 'NR > 1 && $1 - last > 10000 { is_new = 1 } { last = $1; count += is_new } END { print count + 0 }'
}

has_state() { [[ $(raftctl status "$1" -o state) == "$2" ]]; }
has_new_keys() { (($(count_new_keys "$1") >= $2)); }

# The nodes keep their writes in files, and never share them. The test sets their roles.
up_apart() {
  require_pidfd_getfd
  cat > apart.yaml <<'END'
needs: {etcd: {like: etcd, nodes: 1}}
run: sleep infinity
election_timeout_ms: 200
probe: {command: 'cat {folder}/role', role: '(\w+)'}
roles: {like1: leader, like2: follower}
put: {command: 'sh {folder}/put {key} {value}', ok: stored, refused: closed}
get: {command: 'sh {folder}/get {key}', value: '=(\d+)', missing: missing, refused: closed}
reads: linearizable
files:
  role: like{id}
  put: 'cd {folder}; grep -qx like1 role && [ ! -e full ] && echo =$2 >new$$ && mv new$$ key$1 && echo stored || echo closed'
  get: 'cd {folder}; grep -qx like1 role && { cat key$1 2>/dev/null || echo missing; } || echo closed'
END
  cluster_up 2 -f apart.yaml
}

@test "a failed probe does not make a former leader the newest one" {
  up_apart
  sed -i s/2/1/ data/default/n2/role
  wait_for leader=n2
  mv data/default/n1/role .
  until_true has_state n1 -
  mv role data/default/n1
  until_true has_state n1 leader
  raftctl assert leader=n2
}

@test "chaos goes on after a wrong answer, and counts the writes that the newest leader lacks" {
  up_apart
  "$RAFTCTL_BIN" chaos --faults none --for 10m > chaos.txt 2>&1 3>&- &
  chaos=$!
  until_true has_new_keys n1 3
  sed -i s/2/1/ "$RAFTCTL_HOME/data/default/n2/role"
  until_true grep -q 'continues' chaos.txt
  touch "$RAFTCTL_HOME/data/default/n1/full"
  until_true has_new_keys n2 $(($(count_new_keys n2) + 10))

  kill -TERM "$chaos"
  wait "$chaos" || code=$?
  run cat chaos.txt
  assert_equal "$code" 10
  assert_output --partial " kept, $(count_new_keys n1) lost, 0 unread"

  # The test keeps a copy of the evidence.
  run -0 jq '[.lost_writes.writes[] | select(.node == "n1" and .key > 0 and .at > "2")] | length' \
    "$RAFTCTL_TEST_WARNINGS".evidence.chaos-*.json
  assert_output "$(count_new_keys n1)"
  raftctl allow violation
}

@test "a fault of etcd is the cause of an outage, and a report shows both clusters" {
  up_lease
  raftctl kill etcd/n1,etcd/n2
  wait_for no-leader
  raftctl start etcd/down
  wait_for healthy
  raftctl report page.html
  sed -n 's/.*id="data">\(.*\)<.script>.*/\1/p' page.html > data.json
  run -0 jq -c '[.incidents.rows[].cause], (.needs[] | [.name, .nodes[].id], ([.failures[][1]] | sort))' data.json
  assert_line --index 0 --partial "etcd had no majority"
  assert_line --index 1 '["etcd","n1","n2","n3"]'
  assert_line --index 2 '["n1","n2"]'
}

@test "down --wipe waits for the start of a needed cluster, and leaves nothing" {
  require_pidfd_getfd
  cluster_home
  needed=$RAFTCTL_HOME/data/default.etcd
  mkdir -p "$needed" && chmod 700 "$RAFTCTL_HOME/data" "$needed"
  mkfifo "$needed/supervisor.log" # That cluster's up stands still when it starts its supervisor.
  "$RAFTCTL_BIN" up 1 -d -f "$testing/lease.yaml" 3>&- &
  up=$!
  until_true test -e "$needed/cluster.json"

  "$RAFTCTL_BIN" down --wipe --yes 2> "$BATS_TEST_TMPDIR/said" 3>&- &
  down=$!
  until_true grep -qs 'waiting for' "$BATS_TEST_TMPDIR/said"
  cat "$needed/supervisor.log" > /dev/null
  wait "$down"
  wait "$up" || true
  assert_equal "$(cluster_processes)$(ls "$RAFTCTL_HOME/data")" ""
}

@test "an up that down has overtaken does not start the application after all" {
  require_pidfd_getfd
  cluster_home
  needed=$RAFTCTL_HOME/data/default.etcd
  mkdir -p "$needed" && chmod 700 "$RAFTCTL_HOME/data" "$needed"
  mkfifo "$needed/supervisor.log" # That cluster's up stands still, while the application's has no lock.
  "$RAFTCTL_BIN" up 1 -d -f "$testing/lease.yaml" --timeout 120 2> "$BATS_TEST_TMPDIR/said" 3>&- &
  up=$!
  until_true test -e "$needed/cluster.json"
  kill -STOP "$up"
  cat "$needed/supervisor.log" > /dev/null 3>&- &
  until_true pgrep -r Z -P "$up"

  raftctl down
  kill -CONT "$up"
  wait "$up" || code=$?
  assert_equal "${code-0}:$(cluster_processes)" 3:
  grep 'stopped meanwhile' "$BATS_TEST_TMPDIR/said"
}
