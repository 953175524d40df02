#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# raftnode on networks with faults that the loopback does not have. Each host is a network namespace; host 0 has the bridge.
# bats file_tags=library,needs:ip
load ../cli.bash

on() { nsenter -t "${NET[$1]}" -n -m -w "${@:2}" 3>&-; }

# add_host NUMBER: no name server is asked, and only names in the file hosts have an address.
add_host() {
  exec 8< <(exec unshare -n -m sh -c 'mount --bind nsswitch /etc/nsswitch.conf && mount --bind hosts /etc/hosts &&
    echo $$ && exec sleep 600' 3>&-)
  read -r "NET[$1]" <&8
  exec 8<&-
  on "$1" ip link set lo up
  if [[ $1 -eq 0 ]]; then
    on 0 ip link add br0 type bridge
  else
    on 0 ip link add "v$1" type veth peer name br0 netns "${NET[$1]}"
    on 0 ip link set "v$1" master br0 up
  fi
  on "$1" ip addr add "10.9.0.$(($1 == 0 ? 100 : $1))/24" dev br0
  on "$1" ip link set br0 up
}

setup() {
  unshare -n -m true 2> /dev/null || skip "this user may not make network namespaces"
  RAFTNODE=$(dirname "$(realpath "$RAFTCTL_BIN")")/raftnode
  export RAFTCTL_HOME=$BATS_TEST_TMPDIR/home
  cd "$BATS_TEST_TMPDIR" || return
  echo 'hosts: files' > nsswitch
  touch hosts
  NET=() PIDS=()
  add_host 0
  add_host 1
}

teardown() {
  [[ -n ${RAFTNODE-} ]] || return 0
  [[ -n ${BATS_TEST_COMPLETED-} ]] || tail -n 20 ./*.log >&2 || true
  "$RAFTCTL_BIN" down --all > /dev/null
  end_started "${PIDS[@]}" "${NET[@]}"
}

# describe NODE..: the files of a cluster with these nodes.
describe() {
  printf 'name: shop\nhttp_token: SECRET\nsnapshot_every: 16\nnodes:\n' > shop.yaml
  printf '  - {port: 9100, %s}\n' "$@" >> shop.yaml
  "$RAFTCTL_BIN" export systemd -f shop.yaml -o shop -q
}

# start NODE [HOST]
start() {
  nsenter -t "${NET[${2-$1}]}" -n -m -w "$RAFTNODE" --spec shop/cluster.json --id "$1" --data "$PWD/n$1" --key shop/key >> "n$1.log" 2>&1 3>&- &
  PIDS+=($!)
}

# ask HOST PATH [OPTION..]: a request on the host itself, so that no narrow path is in its way.
ask() { on "$1" curl -s -m 2 --noproxy '*' -H "Authorization: Bearer SECRET" "http://10.9.0.$1:9100$2" "${@:3}"; }

field() { ask "$1" /status | grep -oP "\"$2\": ?\"?\K\w+"; }

# change HOST MEMBER: the time limit of the test ends it.
change() {
  until [[ $(ask "$1" /members -X PUT -d "{\"members\": [$2]}" -w '%{http_code}') == *200 ]]; do poll_pause; done
}

# put KEY BYTES: the time limit of the test ends it.
put() {
  head -c "$2" /dev/urandom > value
  until [[ $(ask "$LEADER" "/kv/$1" -X PUT --data-binary @value -w '%{http_code}') == 204 ]]; do LEADER=$((LEADER % 2 + 1)); done
}

@test "network: entries and a snapshot pass a path that silently drops packets above 1280 bytes" {
  add_host 2
  add_host 3
  for host in 1 2 3; do on 0 ip link set "v$host" mtu 1280; done
  describe "host: 10.9.0.1" "host: 10.9.0.2" "host: 10.9.0.3"
  sed -i '/"founding"/s/all/majority/' shop/cluster.json # n3 starts late, and so needs a snapshot.
  LEADER=1
  start 1
  start 2
  for bytes in 1000 1150 1250 2000 70000 1000000; do put "$bytes" "$bytes"; done
  until (($(field "$LEADER" first) > 1)); do put more 2000; done
  start 3
  goal=$(field "$LEADER" commit)
  until [[ $(field 3 applied) -ge $goal ]]; do poll_pause; done
  assert [ "$(field 3 first)" -gt 1 ]
  dropped=0
  for host in 1 2; do dropped=$((dropped + $(on 0 ip -j -s link show "v$host" | json '[0]["stats64"]["rx"]["dropped"]'))); done
  assert [ "$dropped" -gt 0 ]
}

@test "network: with fast_failover a killed leader causes an early election, and a cut-off one a timeout" {
  add_host 2
  add_host 3
  printf '%s\n' 'name: shop' 'http_token: SECRET' 'fast_failover: true' 'election_timeout_ms: 2000' 'nodes:' > shop.yaml
  printf '  - {port: 9100, host: 10.9.0.%s}\n' 1 2 3 >> shop.yaml
  "$RAFTCTL_BIN" export systemd -f shop.yaml -o shop -q
  for host in 1 2 3; do start "$host"; done
  await_healthy() { for host; do until [[ $(health "$host") == *200 ]]; do poll_pause; done; done; }
  find_leader() { for host in 1 2 3; do [[ $(field "$host" role) != Leader ]] || echo "$host"; done; }
  await_healthy 1 2 3
  old=$(find_leader)
  on 0 ip link set "v$old" nomaster
  await_healthy $((old % 3 + 1))
  run -1 grep 'early election' n1.log n2.log n3.log
  on 0 ip link set "v$old" master br0
  await_healthy 1 2 3
  old=$(find_leader)
  on "$old" sh -c 'cd /proc/sys/net/ipv4 && echo 1000000 > icmp_ratelimit' # It sends next to no ICMP errors.
  for host in 1 2 3; do
    ((host != old)) || continue
    on "$host" bash -c "for _ in {1..20}; do echo > /dev/udp/10.9.0.$old/9; done"
    until on "$host" ss -Htn state established dst "10.9.0.$old:9100" | grep -q .; do poll_pause; done
  done
  kill -9 "${PIDS[old - 1]}"
  await_exit "${PIDS[old - 1]}"
  await_healthy $((old % 3 + 1))
  grep "early election: the port of leader n$old is closed" n1.log n2.log n3.log
}

health() { ask "$1" /health -w '%{http_code}' | tr -d '\n'; }

@test "network: /health is 503 on a follower that is behind, or that nobody hears" {
  add_host 2
  add_host 3
  describe "host: 10.9.0.1" "host: 10.9.0.2" "host: 10.9.0.3"
  LEADER=1
  start 1
  start 2
  start 3
  until [[ $(health 3) == *200 ]]; do poll_pause; done
  kill -9 "${PIDS[2]}"
  await_exit "${PIDS[2]}"
  for key in 1 2 3 4 5 6 7 8; do put "$key" 1000000; done
  goal=$(field "$LEADER" commit)
  start 3
  until [[ $(health 3) == *200 ]]; do poll_pause; done
  assert [ "$(field 3 applied)" -ge "$goal" ]
  # What n3 sends goes to a hardware address that nobody has, so it sees no error.
  for host in 1 2; do on 3 ip neigh replace "10.9.0.$host" lladdr 02:00:00:00:00:99 dev br0; done
  until answer=$(health 3) && [[ $answer == *"has answered this node in time"*503 ]]; do
    refute_regex "$answer" '200$'
  done
  for host in 1 2; do on 3 ip neigh del "10.9.0.$host" dev br0; done
  until [[ $(health 3) == *200 ]]; do poll_pause; done
}

@test "network: over TCP a node that has moved finds members that only its file names" {
  add_host 2
  add_host 3
  printf 'name: shop\nhttp_token: SECRET\ntransport: tcp\nnodes:\n  - {id: 1, host: 10.9.0.1, port: 9200, http: 9100}\n' > shop.yaml
  "$RAFTCTL_BIN" export systemd -f shop.yaml -o shop -q
  start 1
  until [[ $(field 1 role) == Leader ]]; do poll_pause; done
  for id in 2 3; do echo "  - {id: $id, host: 10.9.0.$id, port: 9200, http: 9100}"; done >> shop.yaml
  "$RAFTCTL_BIN" export systemd -f shop.yaml -o shop -q --update
  start 2
  change 1 '{"id": 2, "as": "learner", "endpoint": "10.9.0.2:9200"}'
  until [[ $(ask 2 /members) == *'"committed":true'*'"n2"'* ]]; do poll_pause; done
  kill -9 "${PIDS[1]}"
  await_exit "${PIDS[1]}"
  start 3
  change 1 '{"id": 3, "as": "joining", "endpoint": "10.9.0.3:9200"}'
  until [[ $(ask 3 /members) == *'"committed":true'*'"n3","as":"voter"'* ]]; do poll_pause; done
  change 1 '{"id": 1, "as": "none"}'
  until [[ $(field 3 role) == Leader ]]; do poll_pause; done
  end_started "${PIDS[0]}"
  on 2 ip addr flush dev br0
  on 2 ip addr add 10.9.0.22/24 dev br0
  sed -i 's/10.9.0.2,/10.9.0.22,/' shop.yaml
  "$RAFTCTL_BIN" export systemd -f shop.yaml -o shop -q --update
  start 2
  NET[22]=${NET[2]}
  until [[ $(field 22 leader) == n3 ]]; do poll_pause; done
  # An added node that is replaced at another address has no log that names the others.
  kill -9 "${PIDS[3]}"
  await_exit "${PIDS[3]}"
  rm -r n2
  start 2
  until [[ $(field 22 leader) == n3 ]]; do poll_pause; done
}

@test "network: connect follows a name to another address, also if a node answers at the former one" {
  add_host 2
  printf '10.9.0.1 db1.test\n10.9.0.2 db2.test\n' > hosts
  describe "host: db1.test" "host: db2.test"
  start 1
  start 2
  on 0 "$RAFTCTL_BIN" connect shop/cluster.json
  on 0 "$RAFTCTL_BIN" wait leader --timeout 60s
  for first in 2 1; do
    end_started "${PIDS[@]}"
    PIDS=()
    printf '10.9.0.%s db1.test\n10.9.0.%s db2.test\n' "$first" $((3 - first)) > hosts
    start 1 "$first"
    start 2 $((3 - first))
    end=$((SECONDS + 45)) # By default, libcurl keeps an address for 60 s.
    until [[ $(health 1) == *200 ]]; do poll_pause; done
    for node in n1 n2; do
      until [[ $(on 0 "$RAFTCTL_BIN" status "$node" -o term) == "$(field 1 term)" ]]; do
        ((SECONDS < end))
        poll_pause
      done
    done
    on 0 "$RAFTCTL_BIN" put key "$first" --timeout 60s
  done
}

@test "network: a node without a leader names the host name that has no address" {
  describe "host: db1.test" "host: db2.test"
  start 1
  until [[ $(ask 1 /health) == *"the name of n"* ]]; do poll_pause; done
  run -0 ask 1 /status
  assert_output --regexp '"cause": ?"the name of n2 has no address: db2.test"'
}

@test "network: a node whose address is not there yet ends so that its unit starts it again" {
  for node in 'host: 10.8.0.1' 'host: 10.9.0.1, http: "10.8.0.1:8100"'; do
    rm -rf shop n1
    describe "$node"
    run -74 on 1 "$RAFTNODE" --spec shop/cluster.json --id 1 --data "$PWD/n1" --key shop/key
    assert_output --regexp "10.8.0.1 port .100: Cannot assign requested address"
    run -1 grep -E '^RestartPreventExitStatus=.*74' shop/shop-n1.service
  done
}
