#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# Clusters whose nodes and commands use TCP instead of UDP.
# bats file_tags=library,needs:ip
load ../cli.bash

setup() { cluster_home; }
teardown() { cluster_down; }

@test "tcp: a cluster elects, writes, and says which transport it uses" {
  cluster_up 3 --transport tcp
  must_put key value
  assert_equal "$(raftctl get key)" value
  run -0 --separate-stderr raftctl status --json
  assert_equal "$(json '["transport"], value["nodes"][0]["udp"]' <<< "$output")" "('tcp', None)"
  run -0 --separate-stderr raftctl inspect n1 --json
  assert_equal "$(json '["transport"]' <<< "$output")" tcp
  run -0 raftctl status -o wide
  assert_line --regexp '^ID .* TCP +HTTP '
  refute_output --partial UDP
  run -0 --separate-stderr raftctl member ls --json
  assert_equal "$(json '["members"][2]["tcp"] is None, value["members"][2]["udp"]' <<< "$output")" "(False, None)"
  run -2 raftctl up -d --transport udp
  assert_output --partial "transport tcp, not udp"
  run -0 raftctl up -d --transport tcp
}

@test "tcp: nodes and the supervisor come back at their ports after kill -9" {
  cluster_up 3 --transport tcp
  must_put key 1
  tcp=$(raftctl status -o tcp)
  for round in 1 2 3; do
    raftctl kill leader
    run -0 raftctl start down
    run -0 raftctl wait converged
    must_put key "$round"
  done
  pids=$(cluster_processes)
  # shellcheck disable=SC2086
  slay $pids
  run -0 raftctl up -d
  run -0 raftctl assert up all
  assert_equal "$(raftctl get key)" 3
  assert_equal "$(raftctl status -o tcp)" "$tcp"
  raftctl down
  run -0 raftctl up -d --fresh --yes --transport tcp
  run -1 raftctl get key
}

@test "tcp: partitions, bad links and breakpoints work, and messages are counted" {
  cluster_up 3 --transport tcp
  leader=$(leader)
  run -0 raftctl partition "$leader"
  run -0 raftctl wait "leader!=$leader"
  run -0 raftctl heal
  run -0 raftctl wait converged
  run -0 raftctl link all loss=10% corrupt=10% delay=1ms
  for i in 1 2 3 4 5; do must_put "key$i" "$i"; done
  while [ "$(raftctl inspect n1 --json | json '["shaped"]["corrupted"]')" = 0 ]; do must_put key0 0; done
  run -0 raftctl heal
  run -0 raftctl wait converged
  run -0 --separate-stderr raftctl inspect n1 --json
  assert_equal "$(json '["sent"] > 0 < value["received"], value["shaped"]["corrupted"] > 0' <<< "$output")" "(True, True)"
  raftctl break add before-process --type append --if 'commit>=1' --once
  raftctl put key 6 3>&- &
  run -0 raftctl wait "frozen all"
  raftctl thaw
  wait $!
  assert_equal "$(raftctl get key)" 6
}

@test "tcp: members can be added and removed" {
  cluster_up 3 --transport tcp --timing wan
  must_put key 1
  run -0 raftctl member add
  run -0 raftctl wait converged
  assert_equal "$(raftctl get key --at n4 --stale)" 1
  run -0 raftctl member remove leader
  must_put key 2
  assert_equal "$(raftctl get key)" 2
}

# Switches the loopback interface of a network namespace on (1) or off (0).
switch_loopback() {
  python3 -c '
import fcntl, socket, struct, sys
SIOCSIFFLAGS, IFF_UP = 0x8914, 1
request = struct.pack("16sH22x", b"lo", IFF_UP * int(sys.argv[1]))
fcntl.ioctl(socket.socket(), SIOCSIFFLAGS, request)' "$1"
}
export -f switch_loopback

@test "udp and tcp: a network that goes down and up again stops the cluster only meanwhile" {
  unshare -rn true || skip "no rights to make a network namespace"
  for transport in udp tcp; do
    run -0 unshare -rn bash -euc '
      switch_loopback 1
      "$0" -c "$1" up 3 -d --timing fast --transport "$1"
      "$0" -c "$1" put key 1
      switch_loopback 0
      "$0" -c "$1" wait no-leader
      switch_loopback 1
      "$0" -c "$1" put key 2
      "$0" -c "$1" wait converged
      "$0" -c "$1" get key' "$RAFTCTL_BIN" "$transport"
    assert_line 2
  done
}
