#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
#
# The field `network` of a cluster file: links that are slow without being faults.
# bats file_tags=launcher
load ../cli.bash

setup() {
  cluster_home
  file=$RAFTCTL_HOME/sites.yaml
}
teardown() { cluster_down; }

# describe LINE...: writes a cluster file with three nodes.
describe() { printf '%s\n' 'nodes: 3' 'timing: wan' "$@" > "$file"; }

# write_takes MS: a write takes at least this long. Load can only make it slower.
write_takes() {
  local began=${EPOCHREALTIME/[.,]/}
  must_put key value
  assert [ $((${EPOCHREALTIME/[.,]/} - began)) -ge $(($1 * 1000)) ]
}

@test "network: the cluster is healthy, faults add to it, and heal leaves it" {
  describe 'network: [{link: all, delay: 100ms}]'
  raftctl up -d -f "$file"
  raftctl wait healthy
  write_takes 200

  raftctl link all delay=100ms
  write_takes 400
  run -0 raftctl faults
  assert_line --regexp '^f1 +link '
  assert_line --regexp '^all +delay=100ms$'

  raftctl heal
  raftctl wait healthy
  write_takes 200
  assert_equal "$(raftctl faults --json | json '["network"]')" "[{'target': 'all', 'link': {'delay_ms': 100.0}}]"
}

@test "network: heal shortens the delay of messages that are under way" {
  describe 'network: [{link: all, delay: 20ms}]'
  raftctl up -d -f "$file"
  raftctl link all delay=60s
  run raftctl put key value --timeout 0.2
  raftctl heal
  must_put key other
  wait_for converged
}

@test "network: it covers new members, and outlasts the supervisor" {
  describe 'network: [{link: n1, delay: 5ms}, {link: n2>n3, loss: 1%}]'
  raftctl up -d -f "$file"
  raftctl member add
  slay "$(supervisor_pid)"
  raftctl restart n2
  run -0 raftctl faults
  assert_line --regexp '^n1-n2,n3,n4 +delay=5ms$'
  assert_line --regexp '^n2:n3 +loss=1%$'
}

@test "network: an edited file keeps the data, also if it replaces faults" {
  describe 'faults: [{link: all, delay: 1ms}]'
  raftctl up -d -f "$file"
  must_put kept yes

  describe 'network: [{link: all, delay: 50ms}]'
  run -2 raftctl up -d -f "$file"
  assert_output --partial "down, which keeps the data"
  raftctl down
  raftctl up -d -f "$file"
  raftctl assert healed
  write_takes 100

  raftctl down
  raftctl up -d
  write_takes 100

  describe
  raftctl down
  raftctl up -d -f "$file"
  assert_equal "$(raftctl faults --json | json '["network"]')" "[]"
  assert_equal "$(raftctl get kept)" yes
}

@test "network: it holds a delay for each direction among nine nodes" {
  printf '%s\n' 'nodes: 9' 'timing: wan' 'network:' > "$file"
  for from in {1..9}; do
    for to in {1..9}; do
      ((from == to)) || echo "  - {link: n$from>n$to, delay: $from$to}" >> "$file"
    done
  done
  raftctl up -d -f "$file"
  run -0 --separate-stderr raftctl faults
  assert_equal "${#lines[@]}" 73
  assert_line --regexp '^n9:n8 +delay=98ms$'
}

@test "network: a wrong link is refused, and so is an export" {
  describe 'network: [{link: n1-n4, delay: 1ms}]'
  run -2 raftctl config "$file"
  assert_output --partial "network[0].link: there is no node n4"

  describe 'name: shop' 'network: [{link: all, delay: 1ms}]'
  run -2 raftctl export compose -f "$file" -o "$RAFTCTL_HOME/out"
  assert_output --partial "network cannot be exported"
}

@test "network: sim continues a frozen cluster on it" {
  describe 'network: [{link: all, delay: 10ms}]'
  raftctl up -d -f "$file"
  raftctl freeze
  run -0 raftctl sim --from default --time 1s
  assert_line 'network all delay=10ms'
}

@test "network: sim runs a program on it" {
  printf '%s\n' 'nodes 3 T=1s beat=250ms' 'start all' 'heal' 'run until leader within=20s' > "$RAFTCTL_HOME/elect.story"
  describe 'network: [{link: all, delay: 10ms}]'
  raftctl sim -f "$file" --story "$RAFTCTL_HOME/elect.story" -- python3 "$CHECKOUT/clusters/own/raft.py"

  describe 'network: [{link: all, delay: 30s}]'
  run -1 raftctl sim -f "$file" --story "$RAFTCTL_HOME/elect.story" -- python3 "$CHECKOUT/clusters/own/raft.py"
  assert_output --partial "not true: leader"
}

@test "network: sim runs the built-in Raft on it" {
  printf '%s\n' 'nodes 3 T=1s beat=250ms' 'start all' 'run until leader within=20s' > "$RAFTCTL_HOME/elect.story"
  describe 'network: [{link: all, delay: 40ms}]'
  raftctl sim -f "$file" --seeds 1..3
  raftctl sim -f "$file" --story "$RAFTCTL_HOME/elect.story"

  describe 'network: [{link: all, delay: 30s}]'
  run -1 raftctl sim -f "$file" --story "$RAFTCTL_HOME/elect.story"
  assert_output --partial "not true: leader"
}
