#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# Steps for servers that do not speak HTTP: binary requests, sessions, and rules with placeholders.
# bats file_tags=tester
load ../cli.bash

setup() { cluster_home && cd "$BATS_TEST_TMPDIR" || return; }
teardown() { cluster_down; }

@test "a probe sends and matches any byte, also from the stored recipe" {
  cat > server.py << 'END'
import socket, sys
door = socket.create_server(("127.0.0.1", int(sys.argv[1])))
while True:
    client = door.accept()[0]
    if client.recv(99) == b"\x08\0\0\xff\x80who?":
        client.sendall(b"\0\xferole\0leader\0\x02\x01\xff\0")
END
  cat > recipe.yaml << 'END'
run: python3 -S server.py {port}
probe: {tcp: '{port}', send: "\x08\0\0{hex:ff80}who?", until: '\xff\x00', numbers: little-endian,
  role: '\xferole\x00(\w+)', term: '(?s)leader\x00(..)'}
END
  cluster_up 1 -f recipe.yaml
  raftctl down
  raftctl up -d
  wait_for leader term=258
}
