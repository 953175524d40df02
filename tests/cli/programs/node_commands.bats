#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# The programs and arguments of single nodes, and new arguments for a stopped cluster.
# bats file_tags=programs
load ../cli.bash

# Each program appends its name and arguments to the file ran, and then opens its port.
setup() {
  cluster_home && cd "$BATS_TEST_TMPDIR" || return
  cat > old << END
#!/bin/sh
echo "\${0##*/} \$*" | sed 's/ --port [0-9]*//' >> "$PWD/ran"
exec python3 -c 'import socket, sys, time; s = socket.create_server(("127.0.0.1", int(sys.argv[1]))); time.sleep(600)' "\$4"
END
  chmod +x old && cp old new
  printf '%s\n' 'run: ./old --name n{id} --port {port}' 'wire: bytes' 'fixed: --name --data-dir' > server.yaml
}
teardown() { cluster_down; }

# take_starts: prints the starts since the last call.
take_starts() { sort ran | paste -sd, && rm ran; }

@test "a node keeps its program and arguments until they are given again" {
  raftctl up 2 -d -f server.yaml
  rm ran
  raftctl restart n2 --program new -- --cache 'a b' --log 'n{id}'
  raftctl kill n2
  raftctl start n2
  raftctl down
  (cd / && raftctl up -d)
  own='new --name n2 --cache a b --log n2'
  assert_equal "$(take_starts)" "$own,$own,$own,old --name n1"

  raftctl restart n2 --program ./old
  assert_equal "$(take_starts)" 'old --name n2 --cache a b --log n2'
  raftctl stop n2
  raftctl start n2 --
  assert_equal "$(take_starts)" 'old --name n2'
}

@test "a missing program, a fixed flag and a running node are refused before anything changes" {
  raftctl up 2 -d -f server.yaml
  raftctl restart n2 --program ./new
  rm ran new
  run -2 raftctl restart n1 --program ./missing
  run -1 raftctl restart all
  assert_output --partial /new
  run -2 raftctl restart n1 -- -name=other
  assert_output --partial --name
  run -2 raftctl restart n1 -- --data-dir elsewhere
  run -2 raftctl restart n1 -- --admin '{port2}'
  run -5 raftctl start n1 -- --cache 1
  raftctl assert 'up all'

  raftctl restart n1
  assert_equal "$(take_starts)" 'old --name n1'
}

@test "an argument for one start is never kept, and a discarded file is gone at each start" {
  printf '%s\n' 'once: --anew --from' 'discard: last-seen' >> server.yaml
  raftctl up 1 -d -f server.yaml
  rm ran
  raftctl restart n1 -- --from 7 --cache 1
  assert_equal "$(take_starts)" 'old --name n1 --cache 1 --from 7'
  run -5 raftctl start n1 -- --anew
  raftctl restart n1 -- -anew=true
  assert_equal "$(take_starts)" 'old --name n1 --cache 1 -anew=true'

  folder=$(raftctl port n1 --format '{folder}')
  raftctl down
  touch "$folder/last-seen"
  raftctl up -d
  assert_equal "$(take_starts)" 'old --name n1 --cache 1'
  assert [ ! -e "$folder/last-seen" ]

  run -2 raftctl -c other up 1 -d -f - < <(sed '/^run/s/$/ --anew/' server.yaml)
  assert_output --partial 'one start'
}

@test "up drops a stored argument that is for one start, and stores no recipe that it cannot read" {
  raftctl up 2 -d -f server.yaml
  raftctl restart n1 -- --anew --cache 1
  raftctl down
  rm ran
  run -2 raftctl up -d -f - < <(cat server.yaml && echo 'max_nodes: 1')

  echo 'once: --anew' >> server.yaml
  run -0 raftctl up -d -f server.yaml
  assert_output --regexp 'anew.*dropped.*n1'
  assert_equal "$(take_starts)" 'old --name n1 --cache 1,old --name n2'

  raftctl down
  sed -i '/"program"/s/ --name / --anew&/' "$(raftctl path)/cluster.json"
  run -0 raftctl up -d
  assert_output --partial dropped
  assert_equal "$(take_starts)" 'old --name n1 --cache 1,old --name n2'
}

@test "inspect and the events name the file that a node runs, behind PATH and links" {
  mkdir bin && ln -s ../old bin/server
  PATH=$PWD/bin:$PATH raftctl up 2 -d -- server --name 'n{id}' --port '{port}'
  ln -sf ../new bin/server
  raftctl restart n2 -- --cache 1
  assert_equal "$(raftctl inspect n1 --json | json '["program"], value["arguments"]')" "('$(realpath old)', None)"
  assert_equal "$(raftctl inspect n2 --json | json '["program"], value["arguments"]')" "('$(realpath new)', '--cache 1')"
  raftctl events | grep "n2 .*$(realpath new)"
}

@test "up gives a stopped cluster new arguments, except fixed ones" {
  raftctl up 1 -d -f server.yaml
  touch "$(raftctl port n1 --format '{folder}')/data"
  sed '/^run/s/$/ --cache 2/' server.yaml > larger.yaml
  run -2 raftctl up -d -f larger.yaml
  raftctl down
  run -2 raftctl up -d -f - <<< 'run: ./old --name other --port {port}'
  assert_output --partial --name
  run -2 raftctl up -d -f - < <(sed s/old/new/ server.yaml)

  rm ran
  run -0 raftctl up -d -f larger.yaml
  assert_output --partial '--cache 2'
  assert_equal "$(take_starts)" 'old --name n1 --cache 2'
  assert [ -e "$(raftctl port n1 --format '{folder}')/data" ]
}

@test "up waits for a cluster that is still going down, as after an interrupted down" {
  sed -i "2i trap '' TERM" old
  raftctl up 1 -d -f server.yaml
  env "${RAFTCTL_BIN:-raftctl}" down --timeout 2 3>&- &
  while raftctl start n1; do poll_pause; done
  kill -KILL $! || true # After a stall, it has ended.
  wait $! || true
  raftctl up -d
  raftctl assert 'up all'
  raftctl kill n1
}

@test "a cluster file sets a node's command, and undoes no later change until it is edited" {
  echo 'nodes: [{id: 1}, {program: ./new, arguments: --cache 1}]' >> server.yaml
  raftctl up -d -f server.yaml
  assert_equal "$(take_starts)" 'new --name n2 --cache 1,old --name n1'
  raftctl restart n2 --program ./old
  raftctl down && rm ran
  raftctl up -d -f server.yaml
  assert_equal "$(take_starts)" 'old --name n1,old --name n2 --cache 1'

  raftctl down
  sed -i 's/--cache 1/--cache 2/' server.yaml
  raftctl up -d -f server.yaml
  assert_equal "$(take_starts)" 'new --name n2 --cache 2,old --name n1'
}

@test "the name of a program may have a placeholder" {
  sed -i 's/old/server{id}/' server.yaml
  cp old server1
  run -2 raftctl up 2 -d -f server.yaml
  assert_output --partial server2
  cp old server2
  raftctl up 2 -d -f server.yaml
  assert_equal "$(take_starts)" 'server1 --name n1,server2 --name n2'
}

@test "a stdio node takes a program but no arguments, and a built-in node takes neither" {
  printf '#!/bin/sh\necho "${0##*/}" >> "%s/ran"\nexec python3 "%s"\n' "$PWD" "$CHECKOUT/clusters/own/raft.py" | tee old > new
  raftctl up 1 -d -- ./old
  raftctl restart n1 --program ./new
  assert_equal "$(take_starts)" new,old
  run -2 raftctl restart n1 -- --cache 1
  run -2 raftctl sim -c default
  assert_output --partial 'own program'

  raftctl -c built-in up 1 -d
  run -2 raftctl -c built-in restart n1 --program ./new
  raftctl -c built-in restart -- n1
}
