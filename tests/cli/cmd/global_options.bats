#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# Every global option on every command: it takes effect, or raftctl says that it does not.
# bats file_tags=cmd
load ../cli.bash
load ../embedded.bash

# What -c does, what --json does, the cluster, and the command. The commands succeed in this order.
TABLE='selects prints  kv    up 2 -d --timing wan --disk-faults
selects prints  bank  up 1 -d --app bank
selects prints  queue up 1 -d --app queue
selects prints  own   up 1 -d --embedded -- ./counterd {id} {folder} {port} unused
selects prints  far   connect far.yaml
marks   prints  kv    ls
noted   prints  kv    use bank
selects refused kv    path
selects refused kv    port
noted   prints  kv    config hosts.yaml
selects prints  kv    export systemd -o from-cluster
noted   prints  kv    export systemd -o from-file -f hosts.yaml
selects prints  kv    put a 1
selects prints  kv    get a
selects prints  kv    cas a 1 2
selects prints  kv    del a
selects prints  bank  bank query
selects prints  queue queue topics
selects prints  own   call inc
selects prints  own   ask get
selects prints  bank  load --for 0.1
selects prints  bank  bench --for 0.1
selects prints  bank  snapshot n1
selects prints  bank  backup bank.backup
selects prints  bank  restore bank.backup --yes
selects prints  bank  member ls
selects prints  bank  status
selects refused kv    top
selects prints  kv    events
selects prints  kv    timeline
selects refused kv    report run.html
selects prints  kv    trace -a -n 1
selects prints  kv    logs
selects refused kv    web
selects prints  kv    log n1
selects prints  kv    inspect n1
selects prints  kv    wait leader
selects prints  kv    assert up n1
selects prints  kv    check
selects prints  kv    run script.raft
selects prints  bank  chaos --faults none --for 0.1
selects prints  kv    sim --seed 1 --time 10s
noted   prints  kv    sim --replay one.choices
selects prints  bank  transfer n1
selects prints  kv    campaign follower
noted   refused kv    test 1 -- raftctl allow unused
noted   refused kv    allow crash
selects refused kv    exec app -- true
selects refused kv    proxy app
selects prints  kv    partition n1
selects prints  kv    link all delay=1ms
selects prints  kv    disk n1 delay=1ms
selects prints  kv    clock n1 rate=2
selects prints  kv    faults
selects prints  kv    heal
selects prints  kv    rate 1
selects prints  kv    break ls
selects prints  kv    freeze
selects prints  kv    step
selects prints  kv    held
selects prints  kv    poke n1 term=99
selects prints  kv    thaw
selects prints  kv    continue
selects prints  bank  pause n1
selects prints  bank  resume n1
selects prints  bank  kill n1
selects prints  bank  start n1
selects prints  bank  restart n1
selects prints  bank  stop n1
noted   refused kv    lab
noted   refused kv    completion bash
noted   prints  kv    version
noted   refused kv    help
selects prints  kv    down'

# for_each_row CHECK: calls it with the words of each command, and with its cells in variables.
for_each_row() {
  local with_cluster with_json cluster command words
  while read -r -u 4 with_cluster with_json cluster command; do
    read -r -a words <<< "$command"
    echo "$1: $command"
    "$1" "${words[@]}" 4<&-
  done 4<<< "$TABLE"
}

check_help_and_version() {
  [[ $(raftctl "$1" --help) == "usage: raftctl "*"$1"* ]]
  [[ $(raftctl "$1" --version) == "$version" ]]
}

# The cluster "absent" does not exist, so a command that selects it must say so. `up` and `connect` would create it;
# the later rows show that they have used their names.
check_cluster() {
  [[ $1 != up && $1 != connect ]] || return 0
  case $with_cluster in
  selects) run raftctl -c absent "$@" && assert_output --partial 'absent' && refute_output --partial 'has no effect' ;;
  marks) [[ $(raftctl -c kv --json "$@") != "$(raftctl -c bank --json "$@")" ]] ;;
  noted) run -0 raftctl -c absent "$@" && assert_output --partial -- '--cluster has no effect' && rm -rf from-file ;;
  *) false ;;
  esac
}

# The environment, -q, -v and --color never get a note. The ledger receives one even with -q.
check_the_rest() {
  : > "$RAFTCTL_TEST_WARNINGS.ledger"
  if [[ $with_json == refused ]]; then
    run -2 raftctl --json "$@"
    assert_output --partial 'no JSON output'
    RAFTCTL_CLUSTER=absent run raftctl -q -v --color never "$@"
  else
    # On a busy machine, a short run may get no answer. Its result is JSON all the same.
    RAFTCTL_CLUSTER=$cluster raftctl -q -v --color always --json "$@" > result || [[ $* == *'--for 0.1'* ]]
    [[ -s result ]] || fail "no output"
    cat result >> results
  fi
  [[ $(< "$RAFTCTL_TEST_WARNINGS.ledger") != *'has no effect'* ]]
}

check_row() {
  if [[ $1 == connect ]]; then
    printf '%s\n' "nodes: [$(raftctl -c queue port --format '{host: {host}, port: {port}}')]" \
      "probe: {http: 'GET {port}/status', cluster: '^', role: .role}" > far.yaml
  fi
  check_cluster "$@"
  check_the_rest "$@"
}

@test "global options: the table has every command and every global option" {
  assert_equal "$(awk '{ print $4 }' <<< "$TABLE" | sort -u)" \
    "$(raftctl names commands | grep -vxE 'exit-codes|options|targets|time' | sort)"
  assert_equal "$(raftctl help options | sed -nE 's/^  (-., | {4})--([a-z-]+).*/\2/p' | xargs)" \
    'cluster json quiet verbose color help version'
}

@test "global options: --help and --version replace every command" {
  version=$(raftctl version)
  for_each_row check_help_and_version
}

@test "global options: the others take effect on every command, or are refused or noted" {
  export RAFTCTL_TIMEOUT=60
  printf '%s\n' 'name: hosts' 'nodes: [{host: 127.0.0.1, port: 9100}]' > hosts.yaml
  echo 'assert up n1' > script.raft
  raftctl sim --seed 1 --time 10s --choices one.choices
  for_each_row check_row
  is_json_lines < results
}

@test "options that only built-in nodes use are noted for stdio nodes" {
  run -0 raftctl up 1 -d --paper -- python3 "$CHECKOUT/clusters/own/raft.py"
  assert_output --partial -- '--paper has no effect'
  run -1 raftctl get a --stale
  assert_output --partial -- '--stale has no effect'
}
