#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# Runs the proxy and monitoring examples of raftctl-rest(7) with real servers. Only their ports and paths are replaced.
# bats file_tags=cmd,needs:proxy,needs:tls,needs:ip
load ../cli.bash
load ../docs.bash

PAGE=raftctl-rest.7

free_port() { python3 -IS -c 'import socket; print(socket.create_server(("127.0.0.1", 0)).getsockname()[1])'; }

# Starts the cluster of "Behind a proxy" on free ports.
setup() {
  SERVER=
  enter_home
  type_commands "$(read_program $PAGE "Behind a proxy" 1 | sed -E 's/--base-port [0-9]+/--timing wan/')"
  export RAFTCTL_CLUSTER=try-proxy
  IFS=, read -ra NODES <<< "$(raftctl port)"
  TOKEN=(-H "Authorization: Bearer $(< try-proxy.token)")
  rm ~/.curlrc
}

teardown() {
  if [[ -n $SERVER ]]; then
    kill "$SERVER"
    wait "$SERVER" || true
  fi
  cluster_down
}

use_real_ports() { sed "s/127.0.0.1:9101/${NODES[0]}/; s/127.0.0.1:9102/${NODES[1]}/; s/127.0.0.1:9103/${NODES[2]}/"; }

# start_server FUNCTION: the function runs a server on $PORT. Another test may take that port first.
start_server() {
  local attempt
  for attempt in 1 2 3; do
    PORT=$(free_port)
    "$1" > "server$attempt.log" 2>&1 3>&- &
    SERVER=$!
    while kill -0 $SERVER 2> /dev/null; do
      if ss -Hltnp "sport = :$PORT" | grep -q "pid=$SERVER,"; then return; fi
      poll_pause
    done
  done
  SERVER=
  fail "$(cat server*.log)"
}

# Under root, the workers of nginx run as another user, as they do in production.
run_nginx() {
  local kind
  {
    echo "daemon off; pid $PWD/nginx.pid; events {} http { access_log off;"
    for kind in client_body proxy fastcgi uwsgi scgi; do echo "${kind}_temp_path $PWD/$kind;"; done
    read_program $PAGE "Behind a proxy" 2 | use_real_ports | sed "s/listen 443/listen 127.0.0.1:$PORT/; s|/etc/nginx/|$PWD/|"
    echo "}"
  } > nginx.conf
  PATH=$PATH:/usr/sbin exec nginx -e stderr -c "$PWD/nginx.conf"
}

run_prometheus() {
  cp try-proxy.token raftctl.token
  read_program $PAGE Monitoring | use_real_ports | sed "s|/etc/prometheus/|$PWD/|; s/interval: 5s/interval: 1s/" > prometheus.yml
  exec prometheus --config.file=prometheus.yml --storage.tsdb.path=tsdb --web.listen-address="127.0.0.1:$PORT"
}

# ask OPTION..: prints the body and the status. A node that is slow answers 503, and is asked again.
ask() {
  local answer=' 503'
  while [[ $answer == *' 503' ]]; do
    answer=$(curl -s --noproxy '*' --cacert proxy.crt -w ' %{http_code}' "$@" "https://127.0.0.1:$PORT/kv/colour") || return
  done
  echo "$answer"
}

@test "the manual's nginx serves clients with the token through every node, and nobody else" {
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -subj /CN=proxy \
    -addext subjectAltName=IP:127.0.0.1 -keyout proxy.key -out proxy.crt 2> /dev/null
  start_server run_nginx

  # nginx takes the nodes in turn, so two of three writes are redirected.
  for colour in red green blue; do
    assert_equal "$(ask "${TOKEN[@]}" -X PUT -d $colour)" " 204"
    assert_equal "$(raftctl get colour)" $colour
  done

  assert_regex "$(ask -X PUT -d black)" ' 401$'
  assert_regex "$(ask -X DELETE)" ' 401$'
  assert_regex "$(ask)" ' 401$'
  assert_equal "$(ask "${TOKEN[@]}")" "blue 200"
}

@test "the manual's Prometheus scrapes every node with the token" {
  command -v prometheus > /dev/null || skip "prometheus is not installed"
  start_server run_prometheus

  until curl -s --noproxy '*' "http://127.0.0.1:$PORT/api/v1/query?query=count(raft_leader_id)" | grep -qF ',"3"]'; do
    run curl -s --noproxy '*' "http://127.0.0.1:$PORT/api/v1/targets"
    refute_output --regexp 'HTTP status 40[13]'
    poll_pause
  done
}
