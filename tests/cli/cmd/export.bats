#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# raftctl export: files for nodes that run without raftctl. hosts.bats and engines.bats start such nodes, and bin/soak engines
# lets the tools of the engines read the files.
# bats file_tags=cmd,needs:exports
load ../cli.bash

setup() {
  cluster_home
  cd "$RAFTCTL_HOME" || return
  printf '%s\n' 'name: shop' 'http_token: secret' 'nodes:' '  - {host: 10.9.0.1, port: 9100}' \
    '  - {host: 10.9.0.2, port: 9100}' > shop.yaml
}
teardown() { cluster_down; }

@test "export: a cluster file becomes a description, a key and units that systemd accepts" {
  run -0 raftctl export systemd -f shop.yaml -o units
  assert_output --partial "units: cluster.json, key, and a unit for each node of cluster shop"
  assert_equal "$(stat -c '%a %n' units units/*)" \
    $'700 units\n600 units/cluster.json\n600 units/key\n600 units/shop-n1.service\n600 units/shop-n2.service'
  assert_equal "$(json '["nodes"][1]["host"], value["founders"], value["next_id"]' < units/cluster.json)" \
    "('10.9.0.2', [1, 2], 3)"
  grep -qx "RestartPreventExitStatus=64 65 69 70" units/shop-n2.service
  grep -q '^ExecStart="raftnode" --spec ' units/shop-n2.service # no path of this machine
  grep -q '^ExecReload=/bin/sh ' units/shop-n2.service
  program="$PWD/100%n \$HOME; größe/raftnode"
  install -D /bin/true "$program"
  raftctl export systemd -f shop.yaml -o other --raftnode "$program"
  grep -qF "ExecStart=\"$PWD/100%%n \$HOME; größe/raftnode\" --spec " other/shop-n2.service
  [[ -n $(command -v systemd-analyze) ]] || skip "systemd-analyze is not installed: the units were not checked"
  [[ -d /run/systemd || -w /run ]] || skip "systemd-analyze cannot create /run/systemd: the units were not checked"
  run -0 systemd-analyze verify --man=no other/shop-n1.service other/shop-n2.service # It looks for the program.
  assert_output ""
}

@test "export: a path that systemd cannot start is refused" {
  for path in "" bin/raftnode /opt/ "/it's/raftnode" '/"a"/raftnode' '/a\b/raftnode' $'/a\nUser=root' $'/gr\xf6sse/raftnode'; do
    run -2 raftctl export systemd -f shop.yaml -o units --raftnode "$path"
    assert_output --partial --raftnode
  done
  assert [ ! -e units ]
}

# refuses TEXT: export and config say the same about shop.yaml.
refuses() {
  run -2 raftctl export systemd -f shop.yaml -o units
  assert_output --partial "shop.yaml: $1"
  run -2 raftctl config shop.yaml
  assert_output --partial "shop.yaml: $1"
  assert [ ! -e units ]
}

accepts() {
  raftctl config shop.yaml
  raftctl export systemd -f shop.yaml -o units
  rm -r units
}

# describe TOKEN NODE..: writes shop.yaml; each node has a port.
describe() { { printf 'name: shop\nhttp_token: %s\nnodes:\n' "$1" && printf '  - {port: 9100, %s}\n' "${@:2}"; } > shop.yaml; }

@test "export: nodes that cannot reach each other are refused, also by config" {
  describe secret 'host: 10.9.0.1' ''
  refuses "n2 is not reachable from n1 (10.9.0.1), because its host is 127.0.0.1"
  describe secret 'host: localhost' 'host: db2.example.org'
  refuses "n1 is not reachable from n2 (db2.example.org)"
  describe secret 'host: 0.0.0.0' 'host: 10.9.0.2'
  refuses "n1 is not reachable from n2 (10.9.0.2), because its host is 0.0.0.0"
  describe secret 'host: 10.9.0.1' 'host: db2.example.org' 'host: "fd00::3"'
  refuses "n3 has an IPv6 address (fd00::3) and n1 an IPv4 address (10.9.0.1)"
  raftctl export compose -f shop.yaml -o c # There the hosts do not count.
  describe secret 'host: db1.example.org' 'host: "fd00::2"' 'host: "fd00::3"'
  accepts
  cp shop.yaml raftctl.yaml # Each command reads the cluster's name from this file.
  accepts
  describe secret '' 'host: 127.0.0.2'
  accepts
}

@test "export: a placeholder is not taken for the token" {
  for token in '${TOKEN}' '"$TOKEN"' '"a-${TOKEN:-b}"' '$(cat token)' '"{{ token }}"'; do
    describe "$token" 'host: 10.9.0.1'
    refuses "http_token looks like a variable"
    run -2 raftctl export kubernetes -f shop.yaml -o units
  done
  describe '"secret "' 'host: 10.9.0.1'
  refuses "http_token ends with a space"
  for token in '$ecret' 'pa$$WORD' 'a${b'; do
    describe "$token" 'host: 10.9.0.1'
    accepts
  done
}

@test "export: a file with a byte-order mark and CR LF gives the same nodes, also from a pipe" {
  raftctl export systemd -f shop.yaml -o plain
  { printf '\xef\xbb\xbf' && sed 's/$/\r/' shop.yaml; } | raftctl export systemd -f - -o saved
  diff <(json '["http_token"], value["nodes"]' < plain/cluster.json) <(json '["http_token"], value["nodes"]' < saved/cluster.json)
  cmp plain/shop-n2.service saved/shop-n2.service
}

# read_yaml FILE: Python on stdin gets its documents as the list d. bin/setup installs the package of the system's Python.
read_yaml() {
  /usr/bin/python3 -c 'import sys, yaml; d = list(yaml.safe_load_all(open(sys.argv[1]))); exec(sys.stdin.read())' "$1"
}

# The hosts in the cluster file do not count in containers, and the token stands in cluster.json only.
@test "export compose: a service and a volume for each node, and a name stays a text" {
  sed -i 's/name: shop/name: "yes"/; s/secret/"$HIDDEN: #x"/' shop.yaml
  run -0 raftctl export compose -f shop.yaml -o c --image example.org:5000/raftctl:1e3
  assert_output --partial "c: cluster.json, key, compose.yaml and the script update of cluster yes"
  assert_equal "$(stat -c '%a %n' c c/*)" $'700 c\n600 c/cluster.json\n600 c/compose.yaml\n600 c/key\n700 c/update'
  assert_equal "$(json '["http_token"], [(n["host"], n["http_host"]) for n in value["nodes"]]' < c/cluster.json)" \
    "('\$HIDDEN: #x', [('n1', 'n1'), ('n2', 'n2')])"
  refute grep HIDDEN c/compose.yaml c/update
  shellcheck -S warning c/update
  read_yaml c/compose.yaml << 'PYTHON'
assert d[0]["name"] == "yes"
assert "scratch" in d[0]["volumes"]
assert list(d[0]["services"]) == list(d[0]["volumes"])[:-1] == ["n1", "n2"]
for name, node in d[0]["services"].items():
    assert node["image"] == "example.org:5000/raftctl:1e3"
    assert node["volumes"] == [".:/etc/raftctl:ro,z", name + ":/var/lib/raftctl", "scratch:" + node["environment"]["TMPDIR"]]
    assert f"--id {name[1]} " in node["command"] and f"--id {name[1]} " in node["healthcheck"]["test"]
PYTHON
}

@test "export kubernetes: services, a set and a secret that belong together, and a name stays a text" {
  sed -i 's/name: shop/name: "yes"/; s/secret/"$HIDDEN: #x"/' shop.yaml
  run -0 raftctl export kubernetes -f shop.yaml -o k
  assert_equal "$(stat -c '%a %n' k/*)" \
    $'600 k/cluster.json\n600 k/key\n600 k/kustomization.yaml\n600 k/nodes.yaml\n700 k/update'
  assert_equal "$(json '["nodes"][1]["host"]' < k/cluster.json)" yes-2.yes.default.svc.cluster.local.
  refute grep HIDDEN k/kustomization.yaml k/nodes.yaml k/update
  shellcheck -S warning k/update
  read_yaml k/kustomization.yaml << 'PYTHON'
assert d[0]["resources"] == ["nodes.yaml"]
assert d[0]["secretGenerator"] == [{"name": "yes", "files": ["cluster.json", "key"]}]
PYTHON
  read_yaml k/nodes.yaml << 'PYTHON'
names, clients, budget, nodes = d
spec, pod, label = nodes["spec"], nodes["spec"]["template"], {"raft-cluster": "yes"}
assert [x["kind"] for x in d] == ["Service", "Service", "PodDisruptionBudget", "StatefulSet"]
assert [x["metadata"]["name"] for x in d] == ["yes", "yes-http", "yes", "yes"]
assert names["spec"]["selector"] == clients["spec"]["selector"] == pod["metadata"]["labels"] == label
assert budget["spec"]["selector"] == spec["selector"] == {"matchLabels": label}
assert (spec["serviceName"], spec["replicas"], spec["ordinals"]) == ("yes", 2, {"start": 1})
assert pod["spec"]["volumes"][0]["secret"]["secretName"] == "yes"
mounts = [mount["name"] for mount in pod["spec"]["containers"][0]["volumeMounts"]]
assert mounts == ["config", spec["volumeClaimTemplates"][0]["metadata"]["name"], "scratch"]
assert pod["spec"]["volumes"][1] == {"name": "scratch", "emptyDir": {}}
container = pod["spec"]["containers"][0]
assert {"name": "TMPDIR", "value": container["volumeMounts"][2]["mountPath"]} in container["env"]
PYTHON
}

# A resolver tries a name without the last dot in other domains too. Redirects use http_host.
@test "export kubernetes: all names of pods are absolute, in the namespace of the files" {
  for domain in k8s.example k8s.example.; do
    raftctl export kubernetes -f shop.yaml -o "$domain" --namespace no --domain "$domain"
    assert_equal "$(grep -ohE 'shop-(\$\w+|[0-9])\.[a-z0-9.]*' "$domain"/{cluster.json,update} <(grep -v '#' "$domain/nodes.yaml") |
      cut -d . -f 2- | uniq -c | xargs)" "8 shop.no.svc.k8s.example."
  done
  read_yaml "$domain/kustomization.yaml" <<< 'assert d[0]["namespace"] == "no"'
  assert_equal "$(grep -o 'kubectl .....' "$domain/update" | sort -u)" "kubectl -n no"
  run -2 raftctl export kubernetes -f shop.yaml -o k --namespace 'a;b'
  assert_output --partial '--namespace: Kubernetes does not accept "a;b"'
  run -2 raftctl export kubernetes -f shop.yaml -o k --domain .local
  assert_output --partial '--domain: invalid DNS domain ".local"'
  run -2 raftctl export compose -f shop.yaml -o k --namespace no
  assert_output --partial "--namespace applies only to kubernetes, not to compose"
  run -2 raftctl export kubernetes -f shop.yaml -o k --namespace "$(printf 'x%.0s' {1..33})"
  assert_output --partial "is longer than 63 bytes"
  raftctl export kubernetes -f shop.yaml -o k --namespace "$(printf 'x%.0s' {1..32})"
}

@test "export kubernetes: a long name is shortened in the names of the pods only" {
  local sets=()
  for name in abcdefghijklmno{p,pq,pqrstuvwxyz-abcd1,pqrstuvwxyz-abcd2}; do
    printf '%s\n' "name: $name" 'http_token: secret' 'nodes: 10' > shop.yaml
    raftctl export kubernetes -f shop.yaml -o "$name"
    host=$(json '["nodes"][9]["host"]' < "$name/cluster.json")
    sets+=("${host%%-10.*}")
    assert_equal "$host" "${sets[-1]}-10.${sets[-1]}.default.svc.cluster.local."
    assert_equal "$(grep -oP '(pod|exec) "\K[^$]*' "$name/update" | sort -u)" "${sets[-1]}-"
    read_yaml "$name/nodes.yaml" << PYTHON
assert [x["metadata"]["name"] for x in d] == ["${sets[-1]}", "$name-http", "$name", "${sets[-1]}"]
assert d[3]["spec"]["serviceName"] == "${sets[-1]}"
PYTHON
  done
  assert_regex "${sets[*]}" '^abcdefghijklmnop( abcdefghijk-[0-9a-f]{4}){3}$'
  assert [ "${sets[2]}" != "${sets[3]}" ]
}

@test "export: files name the nodes by their ids, and have the transport" {
  printf '%s\n' 'name: shop' 'http_token: secret' 'transport: tcp' 'nodes:' > shop.yaml
  for id in 9 10 11 12; do echo "  - {id: n$id, host: 10.9.0.$id, port: 9100, http: 8100}"; done >> shop.yaml
  for format in systemd compose kubernetes; do raftctl export "$format" -f shop.yaml -o "$format"; done
  for id in 9 10 11 12; do
    grep -q -- "--id $id --data /var/lib/raftctl/shop/n$id --key /etc/raftctl/shop/key" "systemd/shop-n$id.service"
  done
  assert_equal "$(json '["founders"], value["next_id"], [n["host"] for n in value["nodes"]]' < compose/cluster.json)" \
    "([9, 10, 11, 12], 13, ['n9', 'n10', 'n11', 'n12'])"
  read_yaml compose/compose.yaml << 'PYTHON'
assert list(d[0]["services"]) == list(d[0]["volumes"])[:-1] == ["n9", "n10", "n11", "n12"]
for name, node in d[0]["services"].items():
    assert f"--id {name[1:]} --endpoint {name}:9100 " in node["command"] and node["command"].endswith("/" + name)
PYTHON
  read_yaml kubernetes/nodes.yaml << 'PYTHON'
import json
nodes = json.load(open("kubernetes/cluster.json"))["nodes"]
ports = [(nodes[0]["port"], "TCP"), (nodes[0]["http_port"], None)]
spec = d[3]["spec"]
assert (spec["replicas"], spec["ordinals"]) == (4, {"start": 9}) and nodes[0]["host"].startswith("shop-9.")
assert [(x["port"], x.get("protocol")) for x in d[0]["spec"]["ports"]] == ports
assert [(x["containerPort"], x.get("protocol")) for x in spec["template"]["spec"]["containers"][0]["ports"]] == ports
assert d[1]["spec"]["ports"][0]["port"] == ports[1][0] and d[2]["spec"]["maxUnavailable"] == 1
assert d[0]["spec"]["publishNotReadyAddresses"] and spec["podManagementPolicy"] == "Parallel"
assert spec["updateStrategy"] == {"type": "OnDelete"}
PYTHON
}

@test "export: a member that was removed gets no files" {
  printf '%s\n' 'http_token: secret' 'nodes: 3' > three.yaml
  raftctl up -f three.yaml -d
  raftctl member remove n1
  raftctl down
  for format in systemd compose kubernetes; do raftctl export "$format" -o "$format"; done
  assert_equal "$(echo systemd/*.service)" "systemd/default-n2.service systemd/default-n3.service"
  read_yaml compose/compose.yaml <<< 'assert list(d[0]["services"]) == list(d[0]["volumes"])[:-1] == ["n2", "n3"]'
  read_yaml kubernetes/nodes.yaml <<< 'assert (d[3]["spec"]["replicas"], d[3]["spec"]["ordinals"]) == (2, {"start": 2})'
}

founding() { json '.get("founding", "majority")' < "$1/cluster.json"; }

@test "export: each format founds a cluster with all founders, unless the file says otherwise" {
  for format in systemd compose kubernetes; do raftctl export "$format" -f shop.yaml -o "$format"; done
  assert_equal "$(founding systemd) $(founding compose) $(founding kubernetes)" "all all all"
  echo 'founding: majority' >> shop.yaml
  raftctl export compose -f shop.yaml -o other
  assert_equal "$(founding other)" majority
  raftctl export compose -f shop.yaml -o other --update --image raftctl
  assert_equal "$(founding other)" majority
  raftctl export compose -f <(sed /founding/d shop.yaml) -o other --update --image raftctl
  assert_equal "$(founding other)" all
}

@test "export --update: the cluster keeps its identity, founders and key, and gets the nodes of the file" {
  raftctl export systemd -f shop.yaml -o units
  cp -r units first
  echo '# mine' >> units/shop-n1.service
  printf '%s\n' '  - {host: 10.9.0.3, port: 9100}' 'founding: never' >> shop.yaml
  raftctl export systemd -f shop.yaml -o units --update
  grep -qx '# mine' units/former/shop-n1.service
  grep -q -- '--id 3 ' units/shop-n3.service
  sed -i '/10.9.0.3/d; s/10.9.0.2/10.9.0.22/' shop.yaml
  run -0 raftctl export systemd -f shop.yaml -o units --update
  assert_output --partial "warning: n3 is not in shop.yaml, but units/shop-n3.service still exists"
  refute_output --partial shop-n2.service
  assert_equal "$(json '["next_id"], value["founding"], [n["host"] for n in value["nodes"]]' < units/cluster.json)" \
    "(4, 'never', ['10.9.0.1', '10.9.0.22'])"
  kept='["cluster"], value["seed"], value["founders"]'
  diff <(json "$kept" < first/cluster.json) <(json "$kept" < units/cluster.json)
  cmp first/key units/key
  raftctl export systemd -f shop.yaml -o units --update
  grep -qx '# mine' units/former/shop-n1.service.1
}

@test "export --update: a file of the user is not moved out of the way" {
  raftctl export systemd -f shop.yaml -o units
  echo '  - {host: 10.9.0.3, port: 9100}' >> shop.yaml

  for name in shop-n3.service token; do
    echo mine > units/$name
    run -5 raftctl export systemd -f shop.yaml -o units --update
    assert_output --partial "units/$name exists"
    assert_equal "$(< units/$name)" mine
    rm units/$name
  done
  assert [ ! -e units/former ]
}

@test "export --update: in a cluster that has grown, emptied founders wait for all nodes" {
  raftctl export systemd -f shop.yaml -o units
  echo '  - {host: 10.9.0.3, port: 9100}' >> shop.yaml
  raftctl export systemd -f shop.yaml -o units --update
  assert_equal "$(json '["founding"]' < units/cluster.json)" all
  sed -i /10.9.0.3/d shop.yaml
  raftctl export systemd -f shop.yaml -o units --update
  assert_equal "$(json '["founding"]' < units/cluster.json)" all
  echo 'founding: majority' >> shop.yaml
  run -0 raftctl export systemd -f shop.yaml -o units --update
  assert_output --partial "the cluster has grown, so founding is set to \"all\""
  assert_equal "$(json '["founding"]' < units/cluster.json)" all
}

@test "export --update: a single founder that has grown is restored with --recover" {
  raftctl export systemd -f <(sed /10.9.0.2/d shop.yaml) -o units
  echo 'founding: majority' >> shop.yaml
  run -0 raftctl export systemd -f shop.yaml -o units --update
  assert_output --partial "With \"founding: all\", restoring a backup requires raftnode --recover"
}

@test "export --update: the same cluster file changes no field of the description" {
  raftctl export systemd -f shop.yaml -o units
  sed -Ei 's/("(stores|founded)":\s*"0+)00"/\1aa"/' units/cluster.json
  before=$(python3 -m json.tool --sort-keys units/cluster.json)
  assert_regex "$before" '"stores": "0+aa"'
  raftctl export systemd -f shop.yaml -o units --update
  assert_equal "$(python3 -m json.tool --sort-keys units/cluster.json)" "$before"
}

@test "export --update: what the nodes could not follow is refused, and nothing is written" {
  run -4 raftctl export systemd -f shop.yaml -o units --update
  assert_output --partial "--update requires a previously exported directory"
  raftctl export systemd -f shop.yaml -o units
  raftctl export kubernetes -f shop.yaml -o pods --namespace mine
  before=$(cksum units/* pods/*)
  run -2 raftctl export systemd -o units --update
  assert_output --partial "--update needs -f"
  run -2 raftctl export kubernetes -f shop.yaml -o pods --update
  assert_output --partial "--update needs --image"
  run -5 raftctl export kubernetes -f shop.yaml -o pods --update --image raftctl
  assert_output --partial "n1 has the address shop-1.shop.mine.svc.cluster.local. in pods, which would change to shop-1.shop.default."
  run -5 raftctl export compose -f shop.yaml -o units --update --image raftctl
  run -5 raftctl export systemd -f shop.yaml -o pods --update
  assert_output --partial "pods contains cluster shop (app kv, transport udp, format kubernetes)"
  for edit in 's/shop/other/' '1a app: bank' '1a transport: tcp'; do
    run -5 raftctl export systemd -f <(sed -e "$edit" -e 's/9100/&, http: 8100/' shop.yaml) -o units --update
    assert_output --partial "update cannot change any of these"
  done
  run -5 raftctl export systemd -f <(sed /10.9.0.1/d shop.yaml) -o units --update
  assert_output --partial "the node at 10.9.0.2:9100 is n2, and would become n1"
  assert_output --partial "first export a file in which no node has this address"
  assert_equal "$(cksum units/* pods/*)" "$before"
}

# The engine is a script here. A node has missed entries when it starts, and gets them during a sleep. n3 was removed from
# the members, so it gets none.
@test "export: an update begins with a node that is down, and ends with the leader" {
  raftctl export compose -f shop.yaml -o c
  mkdir mocks status
  cat > mocks/docker << 'SH'
#!/bin/sh
case $* in
*--services) printf 'n%s\n' 1 2 3 4 && echo web ;;
*--status) cat "$STATUS/$4" ;;
*--force-recreate*)
  echo "$6" >> "$STATUS/order"
  ! grep -qs Leader "$STATUS/$6" || echo '{"role":"Leader","commit":7,"applied":7,"members":["n1","n2","n4"]}' > "$STATUS/n1"
  echo '{"role":"Follower","commit":3,"applied":3}' > "$STATUS/$6"
  ;;
esac
SH
  cat > mocks/sleep << 'SH'
#!/bin/sh
echo sleep >> "$STATUS/order"
sed -i 's/"applied":3/"applied":7/' "$STATUS"/n*
SH
  chmod +x mocks/*
  export STATUS=$PWD/status
  echo '{"role":"Follower","commit":7,"applied":7}' | tee status/n1 > status/n3
  echo '{"role":"Leader","commit":7,"applied":7,"members":["n1","n2","n4"]}' > status/n2
  PATH=$PWD/mocks:$PATH run -0 c/update
  assert_output $'n4: restart\nn1: restart\nn3: restart\nn2: restart'
  assert_equal "$(xargs < status/order)" "n4 sleep n1 sleep n3 n2 sleep"
  rm status/n*
  PATH=$PWD/mocks:$PATH run -1 c/update
  assert_output "update: no node answers, so there is no order to keep: restart them all"
}

@test "export: the manual's backup of a container keeps the last one if it fails, and both if the node is unhealthy" {
  for block in 2 4; do
    rm -f shop.backup*
    line=$(read_program raftctl-hosts.7 "IN CONTAINERS" "$block" | sed -E 's/(docker|kubectl) /engine /')
    bash -ec "engine() { echo $block; }; $line"
    run -64 bash -ec "engine() { return 64; }; $line"
    assert_equal "$(cat shop.backup) $(stat -c %a shop.backup)" "$block 600"
    for late in one two; do run -11 bash -ec "engine() { echo $late; return 11; }; $line"; done
    assert_equal "$(cat shop.backup shop.backup.~1~ | xargs)" "two $block"
  done
}

@test "export: the manual's restore of containers ends a script if the backup is damaged" {
  echo damaged > shop.backup
  for block in 3 5; do
    line=$(read_program raftctl-hosts.7 "IN CONTAINERS" "$block" | sed -E 's/(docker|kubectl) /false /')
    PATH=${RAFTCTL_BIN%/*}:$PATH run -65 bash -ec "$line; echo the script goes on"
  done
}

@test "export: what an engine cannot run is refused, with the reason" {
  run -2 raftctl export compose -f shop.yaml -o c --image '$HOME'
  assert_output --partial '--image: invalid image "$HOME"'
  run -2 raftctl export systemd -f shop.yaml -o c --image raftctl
  assert_output --partial "--image applies only to containers, not to systemd"
  sed -i 's/name: shop/name: a.b/' shop.yaml
  run -2 raftctl export compose -f shop.yaml -o c
  assert_output --partial "shop.yaml: compose does not accept the name a.b: use a-z, 0-9, _ and -"
  sed -i 's/name: a.b/name: 1e3/' shop.yaml
  run -2 raftctl export kubernetes -f shop.yaml -o c
  assert_output --partial "shop.yaml: Kubernetes does not accept the name 1e3: use a-z, 0-9 and -, and begin with a letter"
  printf '%s\n' 'name: shop' 'http_token: secret' 'nodes: [{id: n1}, {id: n3}]' > shop.yaml
  run -2 raftctl export kubernetes -f shop.yaml -o c
  assert_output --partial "shop.yaml: the node ids have a gap"
  printf '%s\n' 'name: shop' 'http_token: secret' 'nodes: [{http: none}]' > shop.yaml
  run -2 raftctl export compose -f shop.yaml -o c
  assert_output --partial "shop.yaml: n1 has no HTTP port, which container health checks require"
  assert [ ! -e c ]
}

@test "export: the manual's cluster gets a secret token of its own, which an update keeps" {
  read_program raftctl-hosts.7 "Start a cluster" > shop.yaml
  raftctl config shop.yaml
  for format in systemd compose; do
    run -0 raftctl export $format -f shop.yaml -o $format
    assert_output --partial "$format/token"
    assert_regex "$(stat -c %a $format/token) $(< $format/token)" '^600 [0-9a-f]{32}$'
    assert_equal "$(json '["http_token"]' < $format/cluster.json)" "$(< $format/token)"
  done
  run -1 cmp -s {systemd,compose}/token

  token=$(< systemd/token)
  raftctl export systemd -f shop.yaml -o systemd --update
  assert_equal "$(json '["http_token"]' < systemd/cluster.json) $(< systemd/token)" "$token $token"

  echo 'http_token: SECRET' >> shop.yaml
  run -0 raftctl export systemd -f shop.yaml -o systemd --update
  assert_output --partial "http_token is short"
  assert_equal "$(< systemd/token)" SECRET
}

@test "export: what cannot be exported is refused, with the reason" {
  run -2 raftctl export swarm -o units
  assert_output --partial 'unknown format "swarm": expected systemd, compose or kubernetes'
  run -2 raftctl export systemd -f shop.yaml
  assert_output --partial "-o is missing"
  raftctl export systemd -f shop.yaml -o units
  cp units/key key
  run -5 raftctl export systemd -f shop.yaml -o units
  assert_output --partial "units/cluster.json exists"
  rm units/cluster.json
  run -5 raftctl export systemd -f shop.yaml -o units
  assert_output --partial "units/key exists"
  cmp units/key key
  sed -i 's/, port: 9100//' shop.yaml
  run -2 raftctl export systemd -f shop.yaml -o other
  assert_output --partial "shop.yaml: n1 has no port"
  echo 'nodes: 3' > shop.yaml
  run -2 raftctl export systemd -f shop.yaml -o other
  assert_output --partial "the cluster has no name"
  run -4 raftctl export systemd -o other
  assert [ ! -e other ]
}

@test "export: the nodes of a cluster go on with their data" {
  raftctl up 1 -d
  must_put key value
  raftctl down
  run -0 --separate-stderr raftctl export systemd -o units --json
  assert_equal "$(json '["cluster"]' <<< "$output")" default
  cmp units/key data/default/key
  grep -qF "ExecStart=\"$(dirname "$(realpath "$RAFTCTL_BIN")")/raftnode\" " units/default-n1.service
  run -0 "$(dirname "$(realpath "$RAFTCTL_BIN")")/raftnode" --spec units/cluster.json --id 1 --data data/default/n1 --check
  assert_output ok
  diff <(json '["cluster"], value["nodes"]' < units/cluster.json) <(json '["cluster"], value["nodes"]' < data/default/cluster.json)
}

@test "export: a directory that has one of the files is refused before anything is written" {
  mkdir units
  echo mine > units/shop-n2.service
  run -5 raftctl export systemd -f shop.yaml -o units
  assert_output --partial "units/shop-n2.service exists"
  assert_equal "$(ls -A units)" shop-n2.service
  assert_equal "$(< units/shop-n2.service)" mine
}
