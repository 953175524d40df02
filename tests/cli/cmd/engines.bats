#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# The containers of `raftctl export compose` and `kubernetes`, as an engine runs them (see the script engine).
# bats file_tags=cmd,needs:ip
load ../cli.bash

export TOKEN="a secret"
PODS=shop.default.svc.cluster.local.

engine() { "$CHECKOUT/tests/programs/hosts/engine" "$@"; }
writes() { "$CHECKOUT/tests/programs/hosts/writes" "$1" "$ENGINE" "${@:2}"; }

setup() {
  unshare -n true 2> /dev/null || skip "this user may not make network namespaces"
  export ENGINE=$BATS_TEST_TMPDIR/engine
  mkdir -p "$ENGINE"/{bin,mocks}
  cp "$(dirname "$(realpath "$RAFTCTL_BIN")")/raftnode" "$ENGINE/bin"
  for program in docker kubectl sleep; do ln -s "$CHECKOUT/tests/programs/hosts/engine" "$ENGINE/mocks/$program"; done
}

teardown() {
  [[ -d ${ENGINE-} ]] || return 0
  touch "$ENGINE/stop"
  [[ -z ${WRITER-} ]] || wait "$WRITER" || true
  [[ -n ${BATS_TEST_COMPLETED-} ]] || tail -n 20 "$ENGINE"/*.log >&2 || true
  engine close
}

# begin FORMAT HOST..: starts the cluster, and a client that writes.
begin() {
  printf '%s\n' 'name: shop' 'timing: fast' 'http_token: a secret' 'nodes: 3' > "$ENGINE/shop.yaml"
  raftctl export "$1" -f "$ENGINE/shop.yaml" -o "$ENGINE/files"
  chown -R 12345 "$ENGINE/files"
  engine open
  engine start 1
  until engine check 1; do engine running 1; poll_pause; done # It is ready without a majority.
  engine start 2
  engine start 3
  engine client "$CHECKOUT/tests/programs/hosts/writes" make "$ENGINE" "${@:2}" 3>&- &
  WRITER=$!
  writes await "$WRITER"
}

# update HOST ID..: restarts these nodes while the client writes. HOST has all acknowledged writes afterwards.
update() {
  PATH=$ENGINE/mocks:$PATH run -0 "$ENGINE/files/update"
  writes await "$WRITER"
  touch "$ENGINE/stop"
  wait "$WRITER"
  assert_equal "$(sort "$ENGINE/stopped" | xargs)" "${*:2}"
  engine client "$CHECKOUT/tests/programs/hosts/writes" check "$ENGINE" "$1"
}

members() { engine client curl -s -f -m 2 -L --location-trusted -H "Authorization: Bearer $TOKEN" "$@" "http://shop-1.$PODS:8100/members"; }

@test "engines: the containers of a compose file, updated one by one, lose no acknowledged write" {
  begin compose n1 n2 n3
  update n2 1 2 3
}

@test "engines: the pods of a StatefulSet, one replaced and all updated one by one, lose no acknowledged write" {
  begin kubernetes shop-{1,2,3}."$PODS"
  sed -i 's/nodes: 3/nodes: 4/' "$ENGINE/shop.yaml"
  raftctl export kubernetes -f "$ENGINE/shop.yaml" -o "$ENGINE/files" --update --image raftctl
  engine start 4
  until members -X PUT -d '{"members": [{"id": 3, "as": "none"}, {"id": 4, "as": "joining", "endpoint": "shop-4.'"$PODS"':9100"}]}'; do
    engine running 4
  done
  until members | grep -E '"n4", ?"as": ?"voter"'; do engine running 4; poll_pause; done
  update "shop-4.$PODS" 1 2 3 4
}

# has_stored ID: a node can apply an entry before its own disk has it, and a backup reads the disk.
has_stored() { [[ $(engine check "$1" | json '["durable"] >= value["applied"]') == True ]]; }

# type_block NUMBER: runs commands for Kubernetes from the manual.
type_block() {
  read_program raftctl-hosts.7 "IN CONTAINERS" "$1" | sed 's/kubectl/& -n default/; s/ -i / /' > "$ENGINE/line"
  (cd "$ENGINE" && PATH=$ENGINE/mocks:$ENGINE/bin:$PATH bash -e line)
}

@test "engines: pods that have lost all volumes come back from a backup" {
  begin kubernetes shop-{1,2,3}."$PODS"
  touch "$ENGINE/stop"
  wait "$WRITER"
  engine client "$CHECKOUT/tests/programs/hosts/writes" check "$ENGINE" "shop-2.$PODS"
  until has_stored 2; do engine running 2; poll_pause; done
  type_block 4
  type_block 5
  type_block 6 || [[ $? == 137 ]]
  type_block 7
  until members | grep -E '"n3", ?"as": ?"voter"'; do engine running 3; poll_pause; done
  engine client "$CHECKOUT/tests/programs/hosts/writes" check "$ENGINE" "shop-3.$PODS"
}
