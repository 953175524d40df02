#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# Steps for servers that do not speak HTTP: binary requests, sessions, and rules with placeholders.
# bats file_tags=programs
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
  until raftctl config -v | grep -F 'in: \x00\xferole\x00leader'; do poll_pause; done
}

# The client stores each key as a file, and lists its process ids in the file clients. It opens its stdin by name.
write_session_recipe() {
  cat > client.sh << END
cd '$PWD' && echo \$\$ >> clients
driver=\$(ls driver 2> /dev/null)
while read -r verb key value; do
  case \$verb.\$key in
  state.) echo leader ;;
  put.crash) echo 'out of luck' >&2 && exit 1 ;;
  *.driven) [ "\$driver" ] && echo "stored \$key" || echo '{"error": "install the driver"}' ;;
  put.*) echo "\$value" > "\$key" && echo "stored \$key" ;;
  get.*) echo "value \$(cat "\$key")" ;;
  esac
done < /dev/stdin
exec sleep 600
END
  cat > steps.yaml << END
probe: {session: sh $PWD/client.sh probe, send: state, role: '^\w+', cluster: '^'}
put: {session: sh $PWD/client.sh, send: 'put {key} {value}', ok: '^stored', error: .error}
get: {session: sh $PWD/client.sh, send: 'get {key}', value: '^value (.*)', error: .error}
END
  { echo "run: sh -c 'exec sleep 600' {port}" && cat steps.yaml; } > recipe.yaml
}

@test "a session's client is restarted after a crash, and ends with its node" {
  write_session_recipe
  cluster_up 1 -f recipe.yaml
  run -7 raftctl put crash 1
  assert_output --partial 'out of luck'
  raftctl put a 1
  assert_equal "$(raftctl get a)" 1
  raftctl kill n1
  while read -r pid; do await_exit "$pid"; done < clients
}

@test "a refusal is quoted with its rule" {
  write_session_recipe
  sed -i "/^put:/s/}\$/, refused: stored}/" recipe.yaml
  cluster_up 1 -f recipe.yaml
  run ! raftctl put a 1 --timeout 2
  assert_output --regexp "'stored a'.*refused rule"
}

@test "the rule error ends a request with its message, and the next request gets a new client" {
  write_session_recipe
  cluster_up 1 -f recipe.yaml
  run -1 raftctl put driven 1
  assert_output --regexp 'error rule.*: install the driver$'
  run -5 raftctl get driven
  assert_output --regexp ': install the driver$'
  touch driver
  raftctl put driven 1
}

@test "a session serves a connected cluster" {
  write_session_recipe
  echo 'nodes: [{host: 127.0.0.1, port: 9}]' >> steps.yaml
  raftctl connect steps.yaml -t 60
  raftctl put a 1
  assert_equal "$(raftctl get a)" 1
  raftctl down
}

@test "a key and a value match literally in a regular expression and in a path" {
  cat > recipe.yaml << 'END'
run: sh -c 'exec sleep 600' {port}
probe: {command: echo leader, role: '\w{6}'}
put: {command: "sh -c 'echo a.b=1+1' {key} {value}", ok: '^{key}={value}$', missing: '^(?!{key}=)'}
get: {command: "sh -c 'cat {folder}/data' {key}", value: '.data.{key}'}
files: {data: '{"data": {"a": {"b": "nested"}, "a.b": "flat"}}'}
END
  cluster_up 1 -f recipe.yaml
  raftctl put a.b 1+1
  run -7 raftctl put a.b 1.1
  run -1 raftctl put a+b 1+1
  run ! raftctl put a.b "$(printf %060000d 0)"
  assert_output --partial 'too long for a rule'
  assert_equal "$(raftctl get a.b)" flat
}

@test "with step_env, commands, sessions and backups get no other variable of the shell" {
  cat > show << 'END'
#!/bin/sh
say() { echo "${KV_TOKEN-none} ${KV_ADDR-none} ${KV_USER_NAME-none}"; }
case $1 in
session) while read -r _; do say; done ;;
command) echo "leader $(say)" ;;
*) say > "$1" ;;
esac
END
  chmod +x show
  cat > recipe.yaml << END
run: sh -c 'exec sleep 600' {port}
step_env: KV_TOKEN KV_USER*
probe: {command: $PWD/show command, role: '^(leader) secret none me'}
get: {session: $PWD/show session, send: '{key}', value: '^(.+)'}
backup: {command: '$PWD/show {file}'}
END
  export KV_TOKEN=secret KV_ADDR=elsewhere KV_USER_NAME=me
  cluster_up 1 -f recipe.yaml
  assert_equal "$(raftctl get a)" 'secret none me'
  raftctl backup saved
  assert_equal "$(< saved)" 'secret none me'
}
