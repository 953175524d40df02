#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
#
# Thin links. Load makes everything slower, so a stopwatch checks only lower limits in real time. `bin/bench bandwidth`
# measures the accuracy.
# bats file_tags=programs
load ../cli.bash

setup() {
  cluster_home
  cd "$RAFTCTL_HOME" || return
  witness=(/usr/bin/python3 "$CHECKOUT/tests/programs/servers/thin_link.py" '{id}' '{host}:{port}' '{peers}')
}
teardown() { cluster_down; }

now_ms() { echo $((${EPOCHREALTIME/[.,]/} / 1000)); }
counter() { raftctl inspect "$1" | awk -v name="$2" '$1 == name { print $2 }'; }

# takes MILLISECONDS COMMAND..: the command succeeds, and takes at least so long.
takes() {
  local began
  began=$(now_ms)
  "${@:2}"
  assert [ $(($(now_ms) - began)) -ge "$1" ]
}

put_bytes() { head -c "$1" /dev/zero | tr '\0' x | raftctl put key - --at leader --timeout 100; }

@test "a large write of built-in nodes waits for the bandwidth" {
  for transport in udp tcp; do
    raftctl up 2 -d --fresh --force --yes --timing 10s/50ms --timeout 120 --transport "$transport"
    raftctl link all bandwidth=4mbit
    takes 600 put_bytes 300000
  done
}

@test "the fragments of a large write and their acknowledgements take the delay" {
  raftctl up 2 -d --timing 10s/50ms --timeout 120
  raftctl link all delay=50ms
  takes 600 put_bytes 1000000
}

@test "heal lets the bytes go that wait for a thin link" {
  for transport in udp tcp; do
    raftctl up 2 -d --fresh --force --yes --timing 60s/50ms --timeout 120 --transport "$transport"
    raftctl link all bandwidth=1kbit --for 500ms
    put_bytes 1000000
  done
}

@test "a named client waits for the bandwidth" {
  cluster_up 1
  raftctl exec app -- true
  raftctl link app bandwidth=2mbit
  head -c 100000 /dev/zero > value
  takes 390 raftctl exec app -- curl -sf --noproxy '*' -X PUT --data-binary @value "http://$(raftctl port)/kv/a"
}

get_in_two_processes() {
  local get=(raftctl exec app -- curl -sf --noproxy '*' -o /dev/null "http://$(raftctl port)/kv/key")
  "${get[@]}" &
  "${get[@]}"
  wait $!
}

@test "the processes of a named client share its bandwidth" {
  cluster_up 1
  put_bytes 100000
  raftctl exec app -- true
  raftctl link app bandwidth=1mbit
  takes 1400 get_in_two_processes
}

@test "a server's stream and datagrams wait for the bandwidth, and dropped datagrams are counted" {
  require_pidfd_getfd
  echo '{nodes: 2, network: [{link: all, bandwidth: 1mbit}]}' > thin.yaml
  for protocol in tcp udp; do
    raftctl up -d --fresh --force --yes -f thin.yaml -- "${witness[@]}" "$protocol" 500000 0.25
    until line=$(raftctl logs n2 | grep -m 1 'witness: took'); do poll_pause; done
    assert_regex "$line" 'in order'
    assert awk "{ exit \$2 < 0.99 }" <<< "${line#*witness:}"
  done
  until [[ $(counter n2 dropped.held) -gt 0 ]]; do poll_pause; done
}

# play PROTOCOL NETWORK [BYTES_PER_SECOND]
play() {
  require_virtual_time
  printf '%s\n' 'nodes 2' "network all $2" 'start all' 'run for 5s' > thin.story
  run raftctl sim --story thin.story -- "${witness[@]}" "$1" "${3:-125000}" 1
}

@test "in virtual time, a stream and datagrams take the time of their bytes" {
  for protocol in tcp udp; do
    play "$protocol" bandwidth=1mbit
    assert_output --regexp 'took (0\.99|1\.0[01]) s, .*in order'
  done
}

@test "in virtual time, the buffers of a stream do not limit a fast link" {
  play tcp bandwidth=40mbit 5000000
  assert_output --regexp 'took 1\.0[0-2] s'
}

@test "in virtual time, the request arrives when accept returns" {
  play tcp delay=100ms
  assert_output --partial 'waited 0.00 s'
}

@test "member replace gives the new node the links of the old one" {
  echo '{nodes: 3, network: [{link: "n1,n2-n3", delay: 1ms}]}' > far.yaml
  raftctl up -d -f far.yaml
  raftctl member replace n3
  raftctl down
  raftctl up -d -f far.yaml
  run -0 raftctl faults
  assert_line --regexp '^n1,n2-n4 +delay=1ms'
}
