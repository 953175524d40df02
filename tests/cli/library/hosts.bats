#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# Plays the commands of raftctl-hosts(7), as they are written there. Each host is a network namespace on a bridge, with its own
# /etc and /var/lib. Host 0 has the bridge, the writing client, and whoever types the commands that are for no particular host.
#   RAFTCTL_FORMER=DIR   the first three hosts begin with the programs of another version
# bats file_tags=library,needs:ip,slow
load ../cli.bash

PAGE=raftctl-hosts.7

# on HOST COMMAND..: runs a command on a host, in the folder of its administrator.
on() {
  nsenter -t "${NET[$1]}" -n -m env -C "$DIR/$1/home" PATH="$DIR/bin:/opt:$PATH" "${@:2}" 3>&-
}

# type_on HOST SECTION NUMBER [EDIT]: runs commands of the page; EDIT is for sed, to have them for another host.
type_on() {
  read_program "$PAGE" "$2" "$3" | sed "${4-}" > "$DIR/$1/home/commands"
  [[ -s $DIR/$1/home/commands ]]
  on "$1" bash -eu commands
}

# Each host sees the same names, and so no name server is asked.
name_hosts() {
  local host
  echo 127.0.0.1 localhost > "$DIR/names"
  for host in "${!ADDRESS[@]}"; do echo "${ADDRESS[host]} db$host.example.org" >> "$DIR/names"; done
}

# install_programs HOST DIR: as a new package would.
install_programs() { on "$1" mount --bind "$2" /opt; }

add_host() {
  local own=$DIR/$1
  mkdir -p "$own/home" "$own/etc/systemd/system" "$own/lib"
  cp -a /etc/{passwd,group,shadow,gshadow,login.defs,nsswitch.conf,ld.so.cache,pam.d,security} "$own/etc"
  touch "$own/etc/hosts"
  exec 8< <(exec unshare -n -m sh -c 'mount --bind "$0/etc" /etc && mount --bind "$1" /etc/hosts &&
    mount --bind "$0/lib" /var/lib && echo $$ && exec sleep 600' "$own" "$DIR/names" 3>&-)
  read -r "NET[$1]" <&8
  exec 8<&-
  install_programs "$1" "$PROGRAMS"
  on "$1" ip link set lo up
  [[ $1 -ne 0 ]] || on 0 ip link add br0 type bridge
  if [[ $1 -ne 0 ]]; then
    on 0 ip link add "v$1" type veth peer name br0 netns "${NET[$1]}"
    on 0 ip link set "v$1" master br0 up
  fi
  on "$1" ip addr add "${ADDRESS[$1]}/24" dev br0
  on "$1" ip link set br0 up
}

setup() {
  unshare -n true 2> /dev/null || skip "this user may not make network namespaces"
  DIR=$(mktemp -d "$BATS_TEST_TMPDIR/hosts.XXXXXX")
  PROGRAMS=$(dirname "$(realpath "$RAFTCTL_BIN")")
  export RAFTCTL_HOME=$DIR/raftctl
  NET=() ADDRESS=(10.9.0.100 10.9.0.1 10.9.0.2 10.9.0.3 10.9.0.4 10.9.0.5)
  mkdir "$DIR/bin"
  cp "$CHECKOUT/tests/programs/hosts/systemctl" "$DIR/bin"
  name_hosts
  for host in 0 1 2 3 4; do add_host "$host"; done
}

teardown() {
  [[ -n ${DIR-} ]] || return 0
  touch "$DIR/stop"
  [[ -z ${WRITER-} ]] || wait "$WRITER" || true
  [[ -n ${BATS_TEST_COMPLETED-} ]] || tail -n 20 "$DIR"/*/lib/*.log >&2 || true
  on 0 raftctl down --all > /dev/null
  local pids=("${NET[@]}")
  for file in "$DIR"/*/lib/*.pid; do [[ ! -e $file ]] || pids+=("$(< "$file")"); done
  end_started "${pids[@]}"
}

# until_true COMMAND..: the time limit of the test ends it.
until_true() { until "$@" > /dev/null 2>&1; do kill -0 "${NET[0]}"; poll_pause; done; }

# ask HOST PATH [OPTION..]: a request to the node of a host.
ask() { on 0 curl -s -f -m 2 -H "$TOKEN" "http://${ADDRESS[$1]}:9100$2" "${@:3}"; }

# field HOST NAME: a number or a word of the node's status.
field() { ask "$1" /status | grep -oP "\"$2\": ?\"?\K\w+"; }

# find_leader HOST..: sets LEADER to the one of these hosts whose node leads.
find_leader() {
  local host
  LEADER=
  until [[ -n $LEADER ]]; do
    for host in "$@"; do [[ $(field "$host" role) != Leader ]] || LEADER=$host; done
    [[ -n $LEADER ]] || poll_pause
  done
}

has_stored() { [[ $(field "$1" applied) -ge $2 && $(field "$1" durable) -ge $2 ]]; }

# await_copy HOST: it has applied and stored what the leader has committed by now.
await_copy() {
  local goal
  goal=$(field "$LEADER" commit)
  until_true has_stored "$1" "$goal"
}

# write_on: writes new keys until the file stop exists, and notes the acknowledged ones.
write_on() {
  local number=0 host=1
  while [[ ! -e $DIR/stop ]]; do
    if on 0 curl -s -f --connect-timeout 0.5 -m 2 -L --location-trusted -H "$TOKEN" -X PUT -d "$number" \
      "http://db$host.example.org:9100/kv/$number"; then
      echo "$number" >> "$DIR/acknowledged"
      number=$((number + 1))
    else
      host=$((host % 3 + 1))
    fi
    poll_pause
  done
}

await_writes() {
  local keys goal
  mapfile keys < "$DIR/acknowledged"
  goal=$((${#keys[@]} + 5))
  until mapfile keys < "$DIR/acknowledged" && ((${#keys[@]} >= goal)); do kill -0 "$WRITER"; poll_pause; done
}

# check_writes HOST..: each of these nodes has all acknowledged writes.
check_writes() {
  touch "$DIR/stop"
  wait "$WRITER"
  local host
  for host in "$@"; do
    while read -r number; do echo "url = \"http://${ADDRESS[host]}:9100/kv/$number\""; done < "$DIR/acknowledged" > "$DIR/urls"
    run -0 on 0 curl -s -f -m 5 --retry 9 -H "$TOKEN" -w '\n' -K "$DIR/urls"
    assert_output "$(cat "$DIR/acknowledged")"
  done
}

# step SECTION NUMBER HOST..: runs a block of the page on each of these hosts, for its node.
step() {
  local host
  for host in "${@:3}"; do type_on "$host" "$1" "$2" "s/n1/n$host/g"; done
}

# install_files HOST..: copies the files of the cluster to the hosts, and installs them there.
install_files() {
  local host
  for host; do cp -r "$DIR/0/home/shop" "$DIR/$host/home"; done
  step "START A CLUSTER" 3 "$@"
}

install_node() {
  install_files "$1"
  step "START A CLUSTER" 4 "$1"
}

# says HOST TEXT: the /health of its node has this text.
says() { type_on 0 "START A CLUSTER" 6 "s/10.9.0.1/${ADDRESS[$1]}/" | grep -F -- "$2"; }

status_says() { on 0 raftctl status 2>&1 | grep -F -- "$1"; }

# await_advice HOST TEXT: the node's /health, its log and raftctl status have this text.
await_advice() {
  until_true says "$@"
  until_true grep -F -- "$2" "$DIR/$1/lib/shop-n$1.log"
  until_true status_says "$2"
}

# start_cluster [EDIT]: EDIT changes the description of the page.
start_cluster() {
  FORM=${1-}
  read_program "$PAGE" "START A CLUSTER" 1 | sed "$FORM" > "$DIR/0/home/shop.yaml"
  type_on 0 "START A CLUSTER" 2
  TOKEN="Authorization: Bearer $(< "$DIR/0/home/shop/token")"
  for host in 1 2 3; do
    [[ -z ${RAFTCTL_FORMER-} ]] || install_programs "$host" "$RAFTCTL_FORMER"
    install_node "$host"
  done
  until_true type_on 0 "START A CLUSTER" 5
  : > "$DIR/acknowledged"
  write_on 3>&- &
  WRITER=$!
  await_writes
}

# cut_leader: its host is cut off for a while.
cut_leader() {
  find_leader 1 2 3
  local cut=$LEADER
  on 0 ip link set "v$cut" down
  await_writes
  on 0 ip link set "v$cut" up
  find_leader 1 2 3
  await_copy "$cut"
}

upgrade() {
  local host order=()
  find_leader 1 2 3
  for host in 1 2 3; do [[ $host -eq $LEADER ]] || order+=("$host"); done
  order+=("$LEADER")
  for host in "${order[@]}"; do
    install_programs "$host" "$PROGRAMS"
    type_on "$host" UPGRADE 1 "s/n1/n$host/"
    until_true ask "$host" /status
    find_leader 1 2 3
    await_copy "$host"
  done
}

exchange_key() {
  type_on 0 "THE KEY" 1
  for file in both new; do
    for host in 1 2 3; do
      cp "$DIR/0/home/$file" "$DIR/$host/home"
      type_on "$host" "THE KEY" 2 "s/both/$file/; s/n1/n$host/"
    done
    await_writes
  done
  type_on 0 "THE KEY" 3
}

is_voter() { ask "$1" /health && ask "$1" /members | grep -qE "\"committed\": ?true, ?\"joint\": ?false.*\"n$1\", ?\"as\": ?\"voter\""; }

# knows_removal HOST: its node, which was away, says that it was removed.
knows_removal() {
  on 0 curl -s -m 2 -H "$TOKEN" "http://${ADDRESS[$1]}:9100/health" | grep -F "this node was removed from the cluster"
}

# export_again EDIT: changes shop.yaml as a person would in an editor.
export_again() {
  sed -i "$1" "$DIR/0/home/shop.yaml"
  type_on 0 "ADD OR REMOVE A HOST" 1
}

# add_node HOST [EDIT]: EDIT changes the request of the page.
add_node() {
  export_again "\$a\\$(sed "$FORM" <<< "  - {id: $1, host: 10.9.0.$1, port: 9100}")"
  install_node "$1"
  until_true says "$1" "raftctl member add n$1 "
  type_on 0 "ADD OR REMOVE A HOST" 2 "s/n4/n$1/; s/0\.4:/0.$1:/; ${2-}"
  until_true is_voter "$1"
}

# remove_node HOST: it is away meanwhile.
remove_node() {
  on 0 ip link set "v$1" down
  on 0 raftctl member remove "n$1"
  export_again "/id: $1,/d"
  await_writes
  on 0 ip link set "v$1" up
  until_true knows_removal "$1"
  on "$1" systemctl restart "shop-n$1"
  until_true knows_removal "$1"
  on "$1" systemctl stop "shop-n$1"
}

# lose_host HOST: a new host has its address.
lose_host() {
  on "$1" systemctl stop "shop-n$1"
  on "$1" rm -r /var/lib/raftctl /etc/raftctl
}

# replace_host HOST
replace_host() {
  step "REPLACE A DISK OR HOST" 1 "$1"
  lose_host "$1"
  install_files "$1"
  step "REPLACE A DISK OR HOST" 2 "$1"
  until_true is_voter "$1"
}

# move HOST ADDRESS
move() {
  on "$1" ip addr del "${ADDRESS[$1]}/24" dev br0
  on "$1" ip addr add "$2/24" dev br0
  ADDRESS[$1]=$2
  name_hosts
}

# move_host HOST ADDRESS
move_host() {
  export_again "s/${ADDRESS[$1]},/$2,/"
  move "$@"
  install_node "$1"
  until_true type_on 0 "MOVE A HOST" 1 "s/n2/n$1/; s/10.9.0.22/$2/g"
  until_true is_voter "$1"
}

has_moved_http() {
  on 0 curl -s -m 2 -L --location-trusted -H "$TOKEN" "http://${ADDRESS[1]}:9100/members" | grep -E '"http": ?"10.9.0.22:9100"'
}

# back_up HOST: afterwards no client writes, and host 0 has the file.
back_up() {
  touch "$DIR/stop"
  wait "$WRITER"
  find_leader 1 2 3 4
  await_copy "$1"
  step "BACK UP" 1 "$1"
  mv "$DIR/$1/home/shop.backup" "$DIR/0/home"
}

# prepare_restore HOST..: the first three steps. No node would start at a reboot.
prepare_restore() {
  local host
  step "RESTORE THE CLUSTER" 1 "$@"
  step "RESTORE THE CLUSTER" 2 "$@"
  install_files "$@"
  for host; do run -1 on "$host" systemctl is-enabled "shop-n$host"; done
}

# restore SOURCE HOST OTHER..: the first host recovers from SOURCE.
restore() {
  local source=$1 host
  shift
  prepare_restore "$@"
  type_on "$1" "RESTORE THE CLUSTER" 3 "s|shop.backup|$source|"
  type_on "$1" "RESTORE THE CLUSTER" 4 "s/n1/n$1/; s/id 1/id $1/; s|shop.backup|$source|" > "$DIR/recovered"
  for host; do
    grep -q "^n$host is expected at .*:9100" "$DIR/recovered"
    step "RESTORE THE CLUSTER" 5 "$host"
    until_true says "$host" '{"healthy":true}'
  done
  for host; do until_true is_voter "$host"; done
  check_writes "$@"
}

# copy_folders HOST..: stops their nodes, and copies each folder to copy/ on its host.
copy_folders() {
  local host
  for host; do on "$host" systemctl stop "shop-n$host"; done
  for host; do on "$host" sh -c 'rm -rf copy && cp -a /var/lib/raftctl/shop copy'; done
}

put_copies_back() {
  prepare_restore "$@"
  step "PUT FILE COPIES BACK" 1 "$@"
  step "PUT FILE COPIES BACK" 2 "$@"
}

lists_voters() { [[ $(on 0 raftctl member ls | awk '/^n.* voter(, leader)? / { print $1 }' | xargs) == "$*" ]]; }

@test "hosts: a cluster outlives a cut host, an upgrade, a new key, and hosts that are replaced, added, removed and moved" {
  add_host 5
  start_cluster
  cut_leader
  upgrade
  exchange_key
  add_node 4
  remove_node 3
  add_node 5
  move_host 4 10.9.0.44
  move_host 4 10.9.0.45
  replace_host 4
  replace_host 4
  await_writes
  check_writes 1 2 4 5
}

@test "hosts: the same with host names and over tcp" {
  start_cluster 's/10.9.0.\([1-4]\), port: 9100/db\1.example.org, port: 9101, http: 9100/; s/^app/transport: tcp\n&/'
  cut_leader
  upgrade
  exchange_key
  add_node 4 's/10.9.0.4:9100/db4.example.org:9101/'
  remove_node 3
  replace_host 2
  move 2 10.9.0.22
  await_writes
  check_writes 1 2 4
}

@test "hosts: a cluster comes back from the backup of an added node, and again on hosts with other addresses" {
  start_cluster 's/^app/snapshot_every: 8\n&/'
  [[ -z ${RAFTCTL_FORMER-} ]] || upgrade
  add_node 4
  back_up 4
  restore "$DIR/0/home/shop.backup" 4 1 2 3
  back_up 2
  export_again 's/10.9.0.\(.\),/10.9.0.1\1,/'
  for host in 1 2 3 4; do
    lose_host "$host"
    move "$host" "10.9.0.1$host"
  done
  restore "$DIR/0/home/shop.backup" 1 2 3 4
  move_host 2 10.9.0.22
  until_true has_moved_http
}

@test "hosts: nodes name the way out after two lost disks, moved folders, and copies from before a host was replaced" {
  local recover="raftnode --spec /etc/raftctl/shop/cluster.json --id 2 --data /var/lib/raftctl/shop/n2 --recover"
  start_cluster 's/^app/timing: fast\n&/'
  [[ -z ${RAFTCTL_FORMER-} ]] || upgrade
  check_writes 1
  find_leader 1 2 3
  await_copy 1
  step "REPLACE A DISK OR HOST" 1 2 3
  step "REPLACE A DISK OR HOST" 2 2 3
  await_advice 2 "$recover"
  restore "/var/lib/raftctl/former.*/n1" 1 2 3
  until_true lists_voters n1 n2 n3

  copy_folders 1 2 3
  put_copies_back 1 2 3
  for host in 1 2 3; do until_true is_voter "$host"; done

  copy_folders 1 2 3 # These two are as good as moved.
  put_copies_back 1 2
  await_advice 2 "touch /var/lib/raftctl/shop/n2/trust_once"
  step "MOVE A DATA DIRECTORY" 1 1 2
  until_true is_voter 2

  until_true lists_voters n1 n2 n3
  add_node 4
  on 0 raftctl member remove n3
  export_again "/id: 3,/d"
  step "REPLACE A DISK OR HOST" 1 4
  put_copies_back 1 2
  step "REPLACE A DISK OR HOST" 2 4
  await_advice 2 "if n3 is gone for good, restore the cluster"
  restore copy/n2 2 1 4
  until_true lists_voters n1 n2 n4
  assert_equal "$(on 0 raftctl get 0)" 0
}

@test "hosts: raftctl alone watches three hosts, and replaces one that is lost" {
  start_cluster
  on 0 raftctl put colour blue
  [[ -n ${RAFTCTL_FORMER-} ]] || until_true on 0 sh -c 'raftctl assert leader=n3 || raftctl transfer n3'
  on 0 ip link set v3 down
  on 0 raftctl wait not up n3 leader!=n3
  run -0 on 0 raftctl status
  assert_line --regexp '^n3 +silent +- '
  is_explained() { on 0 raftctl status 2>&1 | grep '^n3: its last probe failed.* its values are stale$'; }
  until_true is_explained
  run -1 on 0 raftctl transfer n3
  run -5 on 0 raftctl kill n1
  assert_output --partial "is remote, so raftctl can only watch it"
  export_again '$a\  - {id: 4, host: 10.9.0.4, port: 9104}'
  install_node 4
  on 0 raftctl member remove n3
  # A mistyped address gives no vote. The short limit may also end the command before that.
  is_learner() { on 0 raftctl member ls | grep -E '^n4 +learner'; }
  add_mistyped() { ! on 0 raftctl member add n4 10.9.0.77:9104 -t 2 && is_learner; }
  until_true add_mistyped
  run -5 on 0 raftctl member promote n4 -t 1
  assert_output --partial "n4 does not respond to HTTP at"
  on 0 raftctl member move n4 10.9.0.4:9104
  on 0 raftctl member promote n4
  on 0 raftctl wait up n4
  has_own_port() { ask 1 /members | grep -E '"http": ?"10.9.0.4:9104"'; }
  until_true has_own_port
  run -0 on 0 raftctl status -o id
  assert_output $'n1\nn2\nn4'
  run -0 on 0 raftctl get colour
  assert_output blue
  run -0 on 0 raftctl down
  assert_output --partial "shop is not watched any more"
  await_writes
  check_writes 1 2
}

# Scripts may have the commands that the page had before it had --update and --recover.
@test "hosts: edits of the exported files restore a cluster, and replace and move a host" {
  local spec=/etc/raftctl/shop/cluster.json
  start_cluster 's/^app/founding: majority\n&/'
  touch "$DIR/stop"
  wait "$WRITER"
  find_leader 1 2 3
  await_copy 2
  for host in 2 1 3; do on "$host" systemctl stop "shop-n$host"; done
  on 2 tar -C /var/lib/raftctl/shop -czf n2.tgz n2
  for host in 1 2 3; do on "$host" rm -rf "/var/lib/raftctl/shop/n$host"; done
  for host in 1 3; do
    on "$host" sed -i.whole '/"founders"/,/]/c "founders": [2],' "$spec"
    on "$host" systemctl start "shop-n$host"
  done
  on 2 tar -C /var/lib/raftctl/shop -xzf n2.tgz
  on 2 systemctl start shop-n2
  find_leader 2
  for host in 1 3; do
    await_copy "$host"
    on "$host" mv "$spec.whole" "$spec"
    on "$host" systemctl restart "shop-n$host"
    find_leader 1 2 3
  done
  for host in 1 2 3; do until_true ask "$host" /health; done
  [[ -z ${RAFTCTL_FORMER-} ]] || upgrade
  on 3 systemctl stop shop-n3
  sed -e 's/n3/n4/g' -e 's/--id 3/--id 4 --endpoint 10.9.0.4:9100/' "$DIR/0/home/shop/shop-n3.service" > "$DIR/0/home/shop/shop-n4.service"
  install_node 4
  until_true ask 1 /members -L --location-trusted -X PUT \
    -d '{"members": [{"id": 3, "as": "none"}, {"id": 4, "as": "joining", "endpoint": "10.9.0.4:9100"}]}'
  until_true is_voter 4
  move 2 10.9.0.22
  on 2 sed -i 's/"10\.9\.0\.2"/"10.9.0.22"/' "$spec"
  on 2 systemctl restart shop-n2
  until_true ask 1 /members -L --location-trusted -X PUT -d '{"members": [{"id": 2, "endpoint": "10.9.0.22:9100"}]}'
  until_true is_voter 2
  check_writes 1 2 4
}

# deploy_count HOST: installs the program of raftctl-embed(7) and its library, and starts its service.
deploy_count() {
  local page=raftctl-embed.7 own=$DIR/$1
  mkdir "$own/programs"
  cp "$PROGRAMS"/../libraftctl-node.so.* "$own/programs"
  cp "$DIR"/0/home/{count,key} "$own/home"
  read_program $page "Deploy three nodes" 2 | sed "s/HTTP=10.9.0.1/HTTP=10.9.0.$1/; s/count 1 /count $1 /" > "$own/home/count.service"
  read_program $page "Deploy three nodes" 3 > "$own/home/commands"

  on "$1" mount --bind "$own/programs" /usr/local/bin
  on "$1" env HTTP_TOKEN=secret bash -eu commands
}

count_is_healthy() { on 0 curl -s -f -m 2 -H "Authorization: Bearer secret" "${ADDRESS[$1]}:8100/health"; }

@test "hosts: the service of raftctl-embed(7) starts, gets over a lost disk, and is restored from its backup" {
  local host
  [[ -r $PROGRAMS/../libraftctl-node.so ]] || skip "no build folder around $RAFTCTL_BIN"
  # shellcheck disable=SC2016,SC2046 # The loader expands $ORIGIN, and the sanitizers' options are words.
  cc "$CHECKOUT/clusters/embed/count.c" -o "$DIR/0/home/count" "-I$CHECKOUT/lib/library/embed" "-L$PROGRAMS/.." \
    -lraftctl-node '-Wl,-rpath,$ORIGIN' $(sed -n 's/^Libs:.*-lraftctl-node//p' "$PROGRAMS/../raftctl-node.pc")
  on 0 bash -ec "$(read_program raftctl-embed.7 "Deploy three nodes" | grep 'urandom > key')"
  for host in 1 2 3; do deploy_count "$host"; done
  for host in 1 2 3; do until_true count_is_healthy "$host"; done
  run -22 on 0 curl -s -f 10.9.0.1:8100/health

  on 3 systemctl stop count
  on 3 rm -r /var/lib/count
  on 3 systemctl start count
  until_true count_is_healthy 3
  until_true on 3 raftnode --data /var/lib/count --backup /var/lib/count.backup

  for host in 1 2 3; do on "$host" sh -c 'systemctl stop count && mv /var/lib/count /var/lib/former'; done
  on 3 raftnode --id 3 --data /var/lib/count/log --recover /var/lib/count.backup
  on 3 chown -R count: /var/lib/count
  for host in 3 1 2; do
    on "$host" systemctl start count
    until_true count_is_healthy "$host"
  done
}
