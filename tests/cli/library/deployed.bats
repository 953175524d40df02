#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# The defaults of exported nodes: their key, their founding, their backups and their log.
# bats file_tags=library
load ../cli.bash

# Each test has loopback addresses of its own, so the port is free.
setup() {
  cluster_home
  cd "$RAFTCTL_HOME" || return
  PATH=$(dirname "$(realpath "$RAFTCTL_BIN")"):$PATH
  NET=127.$((RANDOM % 200 + 20)).$((RANDOM % 250))
  PIDS=()
}

teardown() {
  end_started "${PIDS[@]}"
  cluster_down
}

# export_nodes 'ID...' [OPTION...]
export_nodes() {
  local id
  printf '%s\n' 'name: shop' 'timing: fast' 'nodes:' > shop.yaml
  for id in $1; do echo "  - {id: $id, host: $NET.$id, port: 9100}" >> shop.yaml; done
  raftctl -q export systemd -f shop.yaml -o shop "${@:2}"
}

start() {
  local id
  for id; do
    raftnode --spec shop/cluster.json --id "$id" --data "n$id" --key shop/key 2>> "n$id.log" 3>&- &
    PIDS[id]=$!
  done
}

stop() {
  local id
  for id; do
    kill -9 "${PIDS[id]}"
    wait "${PIDS[id]}" || true
    unset 'PIDS[id]'
  done
}

# ask ID PATH [OPTION...]
ask() { curl -sfL -m 5 --noproxy '*' "http://$NET.$1:9100/$2" "${@:3}"; }

await() { until "$@" > /dev/null; do kill -0 "${PIDS[@]}"; poll_pause; done; }

is_waiting_for() { [[ $(ask "$1" status) == *"Start $2\""* ]]; }

back_up() { raftnode --spec shop/cluster.json --data n1 --backup "$@"; }

@test "deployed: a node without --key says how to make one, and creates nothing" {
  export_nodes 1
  run -64 raftnode --spec shop/cluster.json --id 1 --data n1
  assert_output --regexp '/dev/urandom.*--key none'
  assert [ ! -e n1 ]
}

@test "deployed: nodes that have lost their volumes name all members that they wait for" {
  export_nodes '1 2 3'
  start 1 2 3
  await ask 1 kv/colour -X PUT -d green
  stop 1 2 3
  rm -r n1 n2

  start 1
  await is_waiting_for 1 'n2 and n3'
  start 2
  await is_waiting_for 1 n3
  await is_waiting_for 2 n3
  run ! ask 1 kv/colour -X PUT -d red
}

@test "deployed: a founding waits for a node that was added, but not for a founder that was removed" {
  export_nodes '1 2 3'
  export_nodes '1 2 4' --update
  start 1 2
  await is_waiting_for 1 n4
  start 4
  await ask 1 kv/colour -X PUT -d green
}

@test "deployed: the backup of an unhealthy node exits with 11, and the last healthy one stays" {
  export_nodes '1 2'
  start 1
  local round
  for round in 1 2; do
    start 2
    await ask 1 "kv/$round" -X PUT -d 1
    back_up shop.backup
    cp shop.backup good
    stop 2

    # Each backup waits for an election that does not come, so they wait together.
    back_up - > streamed 2> errors 3>&- &
    local streams=$!
    raftnode --data n1 --backup shop.backup 2> without_spec 3>&- &
    run -11 back_up shop.backup
    assert_output --partial 'n1 is unhealthy: it knows no leader'
    for pid in $streams $!; do
      code=0
      wait "$pid" || code=$?
      assert_equal "$code" 11
    done
    grep 'n1 is unhealthy' errors
    grep 'n1 is unhealthy' without_spec

    cmp good shop.backup.healthy
    run -0 raftnode --dump shop.backup
    assert_output --partial 'was unhealthy'
  done

  raftnode --dump streamed
  run -0 back_up other --offline
  stop 1
  run -11 back_up other
  assert [ ! -e other.healthy ] # Nobody has seen that the node was current.
  run -0 back_up other --offline
}

@test "deployed: a backup waits out an election, and has the last acknowledged write" {
  export_nodes '1 2 3'
  start 1 2 3
  await ask 1 kv/colour -X PUT -d green
  await ask 3 health
  stop 2 3
  back_up shop.backup 3>&- &
  local backup=$!
  start 2
  wait "$backup"

  await ask 2 kv/shape -X PUT -d round
  back_up shop.backup
  raftnode --dump shop.backup | grep 'put shape round'
}

# n1 shows its answer to a backup as locks of an open file description.
is_answering() { grep "OFDLCK.*WRITE.*:$(stat -c %i n1/owner.lock) " /proc/locks; }

@test "deployed: the backup of a node that hangs exits with 11, and does not repeat the node's last answer" {
  export_nodes '1 2'
  start 1 2
  await ask 1 kv/colour -X PUT -d green
  stop 2

  back_up first.backup 2> interrupted 3>&- &
  local first=$! code=0
  await is_answering
  kill -STOP "${PIDS[1]}"
  run back_up shop.backup
  wait "$first" || code=$?
  kill -CONT "${PIDS[1]}"

  assert_failure 11
  assert_output --partial 'paused or frozen'
  assert_equal "$code" 11
  grep 'paused or frozen' interrupted
}

@test "deployed: the manual's nightly backup prunes old files, and its drill leaves production alone" {
  export_nodes 1
  start 1
  await ask 1 kv/colour -X PUT -d green
  mkdir nightly
  touch -d '40 days ago' nightly/shop-old.backup
  touch -d '20 days ago' nightly/shop-recent.backup
  local nightly
  nightly=$(read_program raftctl-hosts.7 'BACK UP' 2 | sed 's,/etc/raftctl/,,; s,/var/lib/raftctl/shop/,,')
  stop 1
  run -11 bash -ec "$nightly; echo the script goes on"
  assert [ -e nightly/shop-old.backup ]
  rm nightly/shop-2*.backup

  start 1
  await ask 1 kv/colour
  bash -ec "$nightly"
  mv nightly/shop-2*.backup shop.backup
  assert_equal "$(ls nightly)" shop-recent.backup

  run -0 bash -ec "$(read_program raftctl-hosts.7 'TEST A BACKUP')" 3>&-
  assert_line colour
  assert_equal "$(ask 1 kv/colour)" green
}

@test "deployed: a node serves and stops while nobody reads its log" {
  export_nodes 1
  mkfifo n1.log
  exec 8<> n1.log
  dd if=/dev/zero of=n1.log bs=4096 oflag=nonblock 2> /dev/null || true
  start 1 8>&-
  await ask 1 kv/colour -X PUT -d green
  kill "${PIDS[1]}"
  wait "${PIDS[1]}"

  # The lines that have waited arrive once the reader continues.
  start 1 8>&-
  await ask 1 kv/colour
  grep -aq 'leads term' <&8
}

@test "deployed: the nodes of a course's file share a key that only their user has" {
  printf '{"addresses": [{"ip": "%s", "port": 9100}, {"ip": "%s", "port": 9100}, {"ip": "%s", "port": 9100}]}' \
    "$NET".{1,2,3} > config.json
  local id
  for id in 1 2; do
    env -i "$(type -P raftnode)" config.json $((id - 1)) 2> /dev/null 3>&- &
    PIDS[id]=$!
  done
  create() { ask 1 topic -X PUT -d '{"topic": "t"}' || ask 2 topic -X PUT -d '{"topic": "t"}' || ask 1 topic || ask 2 topic; }
  await create

  # Like the node of another user, this one cannot read that key.
  raftnode config.json 2 --key none 2> /dev/null 3>&- &
  PIDS[3]=$!
  has_dropped() { ask 3 metrics | grep -E '^raft_messages_dropped_total.* [1-9]'; }
  await has_dropped
  assert_equal "$(ask 3 status | json '["last"]')" 0
}
