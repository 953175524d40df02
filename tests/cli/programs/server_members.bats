#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# `member` on socket servers, and nodes that belong to another cluster. etcdctl is the witness.
# bats file_tags=programs,needs:etcd

load ../cli.bash

setup() {
  cluster_home
  cd "$BATS_TEST_TMPDIR" || return
  export ETCDCTL_API=3
}
teardown() {
  raftctl kill up &> /dev/null || true # A leader that is stopped alone waits 7 s for a successor.
  cluster_down
}

# Prints "NAME=IS_LEARNER" for each member that etcd lists. A new member publishes its name after it has joined.
etcd_members() {
  local members
  while members=$(etcdctl --endpoints "$(raftctl port leader)" member list) && [[ $members == *unstarted* ]]; do poll_pause; done
  awk -F ', ' '{ print $3 "=" $6 }' <<< "$members" | sort | xargs
}
own_members() { raftctl member ls | awk 'NR > 2 { print $1 "=" $2 }' | tr -d , | xargs; }

@test "etcd: a learner joins the proxy and the faults, is promoted, and a leader is removed" {
  require_pidfd_getfd
  cluster_up 2 --like etcd
  must_put colour blue
  "$RAFTCTL_BIN" proxy app > addresses 3>&- &
  proxy=$!
  until [[ -s addresses ]]; do poll_pause; done

  raftctl member add --learner
  assert_equal "$(etcd_members)" 'n1=false n2=false n3=true'
  assert_equal "$(own_members)" 'n1=voter n2=voter n3=learner'
  run -1 raftctl member add
  assert_output --partial 'too many learner'
  assert_equal "$(own_members)" 'n1=voter n2=voter n3=learner'

  raftctl member promote n3
  raftctl wait healthy converged
  assert_equal "$(etcdctl --endpoints "$(tail -n 1 addresses | cut -d , -f 3)" get colour --print-value-only)" blue
  raftctl partition n3
  run ! etcdctl --endpoints "$(raftctl port n3)" --command-timeout 500ms get colour
  raftctl heal

  old=$(leader)
  raftctl member remove "$old"
  run -0 etcd_members
  assert_output --regexp '^n.=false n.=false$'
  refute_output --partial "$old"
  raftctl check | grep -E '^election_safety +ok'
  slay "$proxy"
}

@test "etcd: the exit of a removed member is no crash, even if its log is in a file" {
  cluster_up 2 --like etcd -- --logger zap --log-outputs etcd.log
  node=$(raftctl status follower -o id)
  raftctl member remove "$node" --yes
  raftctl wait event "$node has left" --after 0
  run -0 raftctl events
  refute_output --partial '(unexpected)'
}

@test "etcd: a replacement of a lost disk continues after kill -9 of the command and down" {
  cluster_up 3 --like etcd
  must_put colour blue
  raftctl kill n3
  rm -r "$(raftctl port n3 --format '{folder}')/n3.etcd"
  run -5 raftctl member remove n2
  assert_output --partial 'quorum'

  "$RAFTCTL_BIN" member replace n3 --wipe --yes 3>&- &
  command=$!
  raftctl wait event 'n3 has left' --after 0 -t 60
  slay "$command"
  raftctl kill up
  raftctl down
  raftctl up -d

  run -0 raftctl member replace n3 --wipe --yes
  assert_output --partial 'n4 replaces n3'
  assert_equal "$(etcd_members)" 'n1=false n2=false n4=false'
  raftctl wait healthy converged
  assert_equal "$(etcdctl --endpoints "$(raftctl port n4)" get colour --print-value-only)" blue
}

@test "etcd: an addition continues after kill -9 of the supervisor" {
  cluster_up 2 --like etcd
  raftctl pause n2 # The change cannot be committed.
  "$RAFTCTL_BIN" member add -t 100 3>&- &
  command=$!
  until [[ $(own_members) == *n3=* ]]; do poll_pause; done
  slay "$(supervisor_pid)" "$command"

  raftctl resume n2
  run -0 raftctl member add
  assert_output --partial 'n3 added as a voter'
  assert_equal "$(etcd_members)" 'n1=false n2=false n3=false'
}

# await_change ARG..: waits until `etcdctl get ARG..` prints something new.
await_change() {
  local get=(etcdctl --endpoints "$(raftctl port leader)" get "$@") before
  before=$("${get[@]}")
  while [[ $("${get[@]}") == "$before" ]]; do poll_pause; done
}

@test "etcd: a running load and chaos go on with a node that replaces the only one" {
  cluster_up 1 --like etcd
  "$RAFTCTL_BIN" load --rate 20 3>&- &
  load=$!
  "$RAFTCTL_BIN" chaos --faults none --for 10m 2> said 3>&- &
  chaos=$!
  await_change load
  await_change --keys-only 0 : # The keys of chaos are numbers.

  raftctl member replace n1
  raftctl assert leader=n2
  await_change load
  await_change --keys-only 0 :
  until grep 'n1 was removed' said; do poll_pause; done
  grep 'n2 was added' said
  slay "$load" "$chaos"
}

@test "etcd: a leader that is removed hands over to a node whose name is read late" {
  cat > name << END
[ "\$1" = 1 ] || [ -e $PWD/named ] || exit
ETCDCTL_API=3 etcdctl --endpoints "\$2" endpoint status -w json
END
  sed "s/ self: .header.member_id,//; s|^probe: \[|&{command: 'sh $PWD/name {id} {host}:{port2}', self: '\"member_id\":(\\\\d+)'}, |" \
    "$CHECKOUT/clusters/recipes/etcd.yaml" > late.yaml
  cluster_up 1 -f late.yaml
  raftctl member add

  touch named
  raftctl member remove n1 --yes
  raftctl logs n2 | grep MsgTimeoutNow
}

@test "etcd: a node that is restored alone is split off, and evicts nobody" {
  cluster_up 3 --like etcd
  must_put colour blue
  etcdctl --endpoints "$(raftctl port leader)" snapshot save backup.db
  must_put colour red
  folder=$(raftctl port n3 --format '{folder}') url=$(raftctl port n3 --format 'http://{host}:{port}')
  raftctl kill n3
  rm -r "$folder/n3.etcd"
  etcdctl snapshot restore backup.db --name n3 --data-dir "$folder/n3.etcd" --initial-cluster "n3=$url" \
    --initial-advertise-peer-urls "$url"
  seq=$(seq_of start n3)

  until [[ $(raftctl status 2>&1) == *split*'n3: it belongs to a different cluster'* ]]; do poll_pause; done
  run -1 raftctl assert healthy
  run -1 raftctl assert converged
  assert_equal "$(raftctl get colour)" red
  run -1 raftctl assert event 'n3 .*-> leader' --after "$seq" # It would count as a failover.

  # Without the others, it still does not pass for the cluster.
  raftctl kill n1 n2
  run -1 raftctl assert leader
  run -6 raftctl get colour -t 1
  assert_equal "$(own_members)" 'n1=voter n2=voter n3=voter'
}

@test "etcd: raftctl follows the survivor of --force-new-cluster, once no other voter runs" {
  cluster_up 3 --like etcd
  must_put colour blue
  raftctl wait converged
  raftctl stop n1 # After a kill, etcd may discard an entry that it has applied, and n4 would then lack it.
  raftctl kill n3
  raftctl pause n2
  raftctl start n1 -- --force-new-cluster
  until [[ $(raftctl status 2>&1) == *split*'n1: it leads a cluster of its own'* ]]; do poll_pause; done
  assert_equal "$(own_members)" 'n1=voter n2=voter n3=voter'

  raftctl kill n2
  raftctl wait leader=n1
  assert_equal "$(raftctl get colour)" blue
  raftctl member add
  raftctl kill n1
  raftctl start n1 # With the flag, it would drop n4.
  raftctl wait healthy converged
  assert_equal "$(etcd_members)" 'n1=false n4=false'
  assert_equal "$(own_members)" 'n1=voter n4=voter'
  run raftctl check
  refute_output --partial UNSAFE
}

@test "etcd: a node that is not among its founders counts for no majority" {
  real=$(type -P etcd)
  cat > etcd << END
#!/bin/bash
# Removes n3 and n4 from the founders, and keeps these two idle.
[[ \$2 == n[34] ]] && exec sleep 600
exec $real "\${@:1:3}" "\$(tr , '\n' <<< "\$4" | grep '^n[12]=' | paste -sd,)" "\${@:5}"
END
  chmod +x etcd
  PATH=$PWD:$PATH raftctl up 4 -d --like etcd
  raftctl wait event 'its voters differ from the nodes' --after 0
  run raftctl check
  refute_output --partial UNSAFE
}

# Starts three servers whose probe reads the file that has their name.
up_with_files() {
  cat > recipe.yaml << END
run: python3 -S -m http.server -b 127.0.0.1 {port}
probe: {command: 'cat $PWD/n{id}', role: .role, voters: .voters}
removed: I was removed
$1
END
  show n1 leader 1,2,3
  show n2 follower 1,2,3
  show n3 follower 1,2,3
  cluster_up 3 -f recipe.yaml
}
show() { echo "{\"role\": \"$2\", \"voters\": [$3]}" > next && mv next "$1"; }

@test "a node leaves only when a majority with the leader omits it" {
  up_with_files
  raftctl kill n3
  show n3 leader 3
  raftctl start n3
  until [[ $(raftctl status 2>&1) == *split*'n3: it leads a cluster of its own'* ]]; do poll_pause; done

  show n1 leader 1,2
  until [[ $(raftctl status --json) == *'"voters":2,'* ]]; do poll_pause; done
  run -124 raftctl wait event 'has left' --after 0 -t 1.5

  show n2 follower 1,2
  raftctl wait event 'n3 has left' --after 0
  assert_equal "$(own_members)" 'n1=voter n2=voter'
}

@test "a missing step is named, and a refused change is undone" {
  up_with_files "add: {command: 'cat $PWD/response', ok: yes, refused: later}"
  for change in 'remove:remove n1' 'remove:replace n1' 'promote:promote n1' 'promote:add --learner'; do
    # shellcheck disable=SC2086 # words
    run -2 raftctl member ${change#*:}
    assert_output --partial "no ${change%:*} step"
  done

  echo later > response
  run -124 raftctl member add -t 1.5
  assert_output --partial later
  assert_equal "$(own_members)" 'n1=voter n2=voter n3=voter'

  echo perhaps > response
  run -7 raftctl member add -t 1.5
  assert_equal "$(own_members)" 'n1=voter n2=voter n3=voter n5=new'
}

@test "an error of lookup ends a removal" {
  up_with_files "remove: {command: 'touch $PWD/asked', ok: '^'}
lookup: {command: echo stop it first, value: ^stopped, error: '^stop it.*'}"
  run -1 raftctl member remove n3
  assert_output --partial 'stop it first'
  assert [ ! -e asked ]
}

@test "stop_before_remove stops a node before the step, unless the others need it for their quorum" {
  up_with_files "stop_before_remove: true
remove: {command: 'bash -c \"(: < /dev/tcp/{member.host}/{member.port}) || cp $PWD/shrunk $PWD/n1\"', ok: '^'}"
  show shrunk leader 1,2
  raftctl member remove n3 -t 100
  assert_equal "$(own_members)" 'n1=voter n2=voter'

  run -5 raftctl member remove n2
  assert_output --partial 'no quorum'
  raftctl assert up n2
}

@test "a removal counts paused and cut-off voters as missing, and asks only the leader" {
  up_with_files "remove: {command: 'sh -c \"echo n{id} >> $PWD/asked; echo later\"', ok: yes, refused: later}"
  raftctl pause n2
  run -5 raftctl member remove n3
  raftctl resume n2
  raftctl partition n2
  run -5 raftctl member remove n3
  assert [ ! -e asked ]

  raftctl heal
  "$RAFTCTL_BIN" member remove n3 -t 100 3>&- &
  command=$!
  until [[ -e asked && $(wc -l < asked) -ge 8 ]]; do poll_pause; done
  slay "$command"
  assert_equal "$(sort -u asked)" n1
}

@test "an addition lasts until the new server answers its probes" {
  cat > recipe.yaml << END
run: sh -c '[ {id} != 4 ] || cat $PWD/ready; exec python3 -S -m http.server -b 127.0.0.1 {port}'
probe: [{command: 'sh -c "[ {id} = 1 ] && echo leader || echo follower; ls $PWD/voters"', role: '\A\w+', voters: '(?m)^n\d+$'},
  {http: 'GET {port}/', version: '(Directory) listing'}]
add: {command: 'touch $PWD/voters/n{member.id}', ok: '^'}
END
  mkdir voters && touch voters/n{1,2,3} && mkfifo ready
  cluster_up 3 -f recipe.yaml

  "$RAFTCTL_BIN" member add -t 100 3>&- &
  command=$!
  until [[ $(raftctl status n4 -o state 2> /dev/null) == follower ]]; do poll_pause; done
  run -124 raftctl wait event 'never printed' -t 1
  kill -0 "$command"

  echo > ready
  wait "$command"
}

@test "versions are shown, and a new node runs the program of its predecessor or of the leader" {
  for version in 1.0 2.0 3.0; do
    printf '#!/bin/sh\necho "version %s $2"\nexec python3 -S -m http.server -b 127.0.0.1 "$1"\n' $version > "v$version"
    chmod +x "v$version"
  done
  cat > recipe.yaml << END
run: ./v1.0 {port}
probe: [{command: 'sh -c "grep -qx n{id} $PWD/leader && echo leader || echo follower; ls $PWD/voters"', role: '\A\w+', voters: '(?m)^n\d+$'},
  {file: log, version: '^version (\S+)'}]
add: {command: 'touch $PWD/voters/n{member.id}', ok: '^'}
remove: {command: 'rm -f $PWD/voters/n{member.id}', ok: '^'}
END
  mkdir voters && touch voters/n{1,2,3} && echo n1 > leader
  cluster_up 3 -f recipe.yaml
  raftctl wait version=1.0
  run -0 raftctl status
  refute_output --partial VERSION

  raftctl restart n1 --program ./v2.0 -- --of-leader
  raftctl restart n2 --program ./v3.0 -- --lasting
  raftctl wait not version=1.0 leader=n1
  raftctl kill n2
  raftctl member replace n2
  raftctl member add
  raftctl member add --program ./v3.0
  raftctl logs n4 | grep 'version 3.0 --lasting'
  raftctl logs n5 | grep 'version 2.0 *$'
  until [[ $(raftctl status -o version | xargs) == '2.0 1.0 3.0 2.0 3.0' ]]; do poll_pause; done
  raftctl status | grep VERSION
  run -1 raftctl assert version=2.0
  assert_output --partial 'n3 1.0'

  # The version shows later than the role.
  exec {gate}> gate
  flock "$gate"
  sed -i "2s|.*|flock -s $PWD/gate & \&|" v3.0
  raftctl restart all --program ./v3.0
  run -124 timeout 1 "$RAFTCTL_BIN" assert version=3.0
  flock -u "$gate"
  raftctl assert version=3.0
  raftctl kill n3 # Nothing shows what it would run.
  run -11 raftctl assert version=3.0
}
