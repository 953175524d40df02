#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# The ports of a recipe with owner_only: other users are refused, and the owner notices nothing.
# bats file_tags=programs,needs:etcd,needs:ip
load ../cli.bash

setup() { require_processor && cluster_home && cd "$BATS_TEST_TMPDIR" || return; }
teardown() {
  end_started "${persistent-}"
  raftctl kill all &> /dev/null || true # A leader of etcd that is stopped alone waits 7 s for a successor.
  cluster_down
}

programs=$CHECKOUT/tests/programs/servers
stranger() { python3 "$programs/stranger.py" "$@"; }
ask() { python3 "$programs/echo.py" ask "$@"; }
await_port() { until ask "$1" "$2" 0 2> /dev/null; do poll_pause; done; }

# echo_recipe [HOST]: the server listens there, and the helper on 127.0.0.1.
echo_recipe() {
  printf '%s\n' "run: python3 $programs/echo.py serve ${1:-127.0.0.1} {port} $PWD/received" 'owner_only: true' \
    "helper: python3 $programs/echo.py serve 127.0.0.1 {helper_port} /dev/null" > recipe.yaml
}

up_echo() {
  raftctl up 1 -d -f recipe.yaml
  port=$(raftctl port n1 --format '{port}')
  await_port "${1:-127.0.0.1}" "$port"
}

# up_listeners WAY [WRAPPER..]: starts listeners.py as the server.
up_listeners() {
  printf '%s\n' "run: python3 $programs/listeners.py $1 {port}" 'owner_only: true' \
    "probe: {file: log, role: 'listens as (leader)'}" > recipe.yaml
  "${@:2}" "$RAFTCTL_BIN" up 1 -d -f recipe.yaml
  port=$(raftctl port n1 --format '{port}')
}

# Connects until so many different listeners have answered.
reach_listeners() {
  : > answers
  until (($(sort -u answers | wc -l) == $1)); do head -n 1 < "/dev/tcp/127.0.0.1/$port" >> answers; done
}

# The door is the younger child of the node's process.
find_door() {
  local pid
  for pid in $(cluster_processes); do
    [[ $(readlink "/proc/$pid/exe") != */raftserver || $(pgrep -c -P "$pid") != 2 ]] || pgrep -n -P "$pid"
  done
}

# The helper's door is the process that has a listener on the helper's port, and is no Python.
find_helpers_door() {
  ss -Hltnp "sport = $(raftctl port n1 --format '{helper_port}')" | grep -oP '\("(?!python)[^"]*",pid=\K\d+'
}

# send_and_close PID TEXT: that process is stopped meanwhile, so it finds a socket that is already closed.
send_and_close() {
  kill -STOP "$1"
  until [[ $(ps -o state= -p "$1") == T ]]; do poll_pause; done
  printf %s "$2" > "/dev/tcp/127.0.0.1/$port"
  kill -CONT "$1"
  ask 127.0.0.1 "$port" 0
}

# Takes a step at the bounds of a test that shares the cluster with others.
review() { RAFTCTL_TEST_SCOPE=1 raftctl review "$@"; }

count_refusals() { raftctl events | grep -c 'refused data of an unknown user'; }

# keeps_out SERVER CLIENT_PORT PORT..: the arguments are placeholders. In ZooKeeper, only the leader has all ports open.
keeps_out() {
  require_root
  raftctl up 3 -d -t 180 --like "$1"
  local ports leaders
  read -ra ports <<< "$(raftctl port --format "${*:2}" | tr ',\n' '  ')"
  read -ra leaders <<< "$(raftctl port leader --format "${*:2}")"
  stranger refused "${leaders[@]}"

  python3 "$programs/stranger.py" persist "$1" "${ports[@]}" > tried 3>&- &
  persistent=$!
  until [[ -s tried ]]; do poll_pause; done
  raftctl kill n1
  raftctl start n1 -t 180
  raftctl restart n2 -t 180
  raftctl wait converged -t 180
  kill "$persistent"
  wait "$persistent"

  until raftctl put owner 1; do poll_pause; done
  run -1 raftctl get stranger
  run -0 raftctl events
  assert_output --regexp 'port [0-9]+ refused user 4242'

  # The same request works once the ports are open.
  raftctl kill all
  raftctl down
  raftctl up -d -t 180 --http-open
  until stranger write "$1" "$(raftctl port leader --format "$2")" && raftctl get stranger; do poll_pause; done
}

@test "no port of etcd serves another user, also during restarts" {
  keeps_out etcd '{port2}' '{port}'
}

@test "no port of NATS serves another user, also during restarts" {
  type -P nats-server || skip "nats-server is not installed"
  keeps_out nats '{port2}' '{port}' '{port3}'
}

@test "no port of ZooKeeper serves another user, also during restarts" {
  [[ -e /usr/share/java/zookeeper.jar ]] || skip "ZooKeeper is not installed"
  keeps_out zookeeper '{port}' '{port2}' '{port3}'
}

@test "a recipe with any package refuses other users by default, and one without a package does not" {
  require_root
  sed '/^owner_only:/d; s/^package:.*/package: make install/' "$CHECKOUT/clusters/recipes/etcd.yaml" > old.yaml
  raftctl up 1 -d -f old.yaml
  stranger refused "$(raftctl port n1 --format '{port2}')"
  raftctl down --wipe --yes

  grep -v '^package:' old.yaml > own.yaml
  raftctl up 1 -d -f own.yaml
  stranger write etcd "$(raftctl port n1 --format '{port2}')"
}

@test "a named client that has become another user is refused" {
  require_root
  require_pidfd_getfd
  echo_recipe
  up_echo
  raftctl exec app -- python3 "$programs/echo.py" ask 127.0.0.1 "$port" 5
  run raftctl exec app -- python3 "$programs/stranger.py" write etcd "$port"
  assert_failure
  run -1 grep POST received
}

@test "the helper and the server refuse other users, even without pidfd_getfd, with one event for many refusals" {
  require_root
  echo_recipe
  "$CHECKOUT/tests/soak/systems/confined" "$RAFTCTL_BIN" up 1 -d -f recipe.yaml
  for port in $(raftctl port n1 --format '{port} {helper_port}'); do
    await_port 127.0.0.1 "$port"
    stranger refused "$port" "$port" "$port"
  done

  until (($(raftctl events | grep -c 'refused user 4242') >= 2)); do poll_pause; done
  assert_equal "$(raftctl events | grep -c 'refused user')" 2
  raftctl events | grep "helper's port $port refused"
}

@test "a helper ends with its door, and returns with the next node" {
  echo_recipe
  up_echo
  slay "$(find_helpers_door)"
  until raftctl events | grep 'helper was stopped: the process that guards'; do poll_pause; done

  raftctl restart n1
  await_port 127.0.0.1 "$(raftctl port n1 --format '{helper_port}')"
}

@test "a server that prefers MPTCP, as Go's servers do, refuses other users" {
  require_root
  unshare -n sysctl -qw net.mptcp.enabled=1 || skip "this system has no MPTCP in a network namespace"
  echo_recipe
  sed -i 's/echo.py serve /echo.py serve-mptcp /' recipe.yaml

  export -f poll_pause
  # shellcheck disable=SC2016 # The inner shell expands them.
  unshare -n bash -ec 'ip link set lo up && sysctl -qw net.mptcp.enabled=1
    "$RAFTCTL_BIN" up 1 -d -f recipe.yaml
    for port in $("$RAFTCTL_BIN" port n1 --format "{port} {helper_port}"); do
      until python3 "$0/echo.py" ask 127.0.0.1 "$port" 5; do poll_pause; done
      python3 "$0/stranger.py" refused "$port"
    done' "$programs" 3>&-
}

@test "a port on ::1 admits only the owner" {
  python3 -c 'import socket; socket.socket(socket.AF_INET6).bind(("::1", 0))' || skip "this machine has no IPv6"
  echo_recipe ::1
  up_echo ::1
  ask ::1 "$port" 100000
  ((EUID != 0)) || stranger refused "v6:$port"
}

@test "the owner's bytes arrive whole, and a port that the server has closed refuses until it listens again" {
  echo_recipe
  up_echo
  ask 127.0.0.1 "$port" 20000000

  python3 "$programs/echo.py" tell 127.0.0.1 "$port" close
  until ask 127.0.0.1 "$port" 0 2>&1 | grep ConnectionRefused; do poll_pause; done

  rm received
  await_port 127.0.0.1 "$port"
  ((EUID != 0)) || stranger refused "$port"
}

@test "a paused server gets the request of a client that has given up" {
  echo_recipe
  up_echo
  raftctl pause n1
  python3 "$programs/echo.py" tell 127.0.0.1 "$port" late
  raftctl resume n1
  until grep late received; do poll_pause; done
}

@test "data of an unknown user is refused and fails a test, but a check of readiness does not" {
  echo_recipe
  up_echo
  door=$(find_door)
  send_and_close "$door" ''
  run -1 grep refused <(raftctl events)

  send_and_close "$door" lost
  until raftctl events | grep 'refused data of an unknown user'; do poll_pause; done
  run -1 grep lost received
  run ! raftctl review end --start="$PWD" --title=unknown
  assert_output --regexp "warning: cluster .* port $port .* unknown user"
}

@test "a refusal that one test allows does not hide the refusal of the next test" {
  echo_recipe
  up_echo
  door=$(find_door)
  review enter
  RAFTCTL_TEST_SCOPE=1 raftctl allow warning
  send_and_close "$door" lost
  send_and_close "$door" lost
  until (($(count_refusals) > 0)); do poll_pause; done
  review leave

  send_and_close "$door" lost
  until (($(count_refusals) > 1)); do poll_pause; done
  assert_equal "$(count_refusals)" 2
  run -11 review end --start="$PWD" --title=later
}

@test "a server or helper that forbids debugging does not start, unless its ports may be open" {
  require_pidfd_getfd
  local plainly=()
  ((EUID != 0)) || plainly=(setpriv --bounding-set -sys_ptrace)
  echo_recipe
  echo "probe: {file: log, role: 'listens as (leader)'}" >> recipe.yaml
  sed '/^run/s/echo.py serve /echo.py serve-hidden /' recipe.yaml > server.yaml
  sed '/^helper/s/echo.py serve /echo.py serve-hidden /' recipe.yaml > helper.yaml

  run -1 "${plainly[@]}" "$RAFTCTL_BIN" up 1 -d -f server.yaml
  assert_output --regexp 'forbids debugging.*--http-open'
  run -1 "${plainly[@]}" "$CHECKOUT/tests/soak/systems/confined" "$RAFTCTL_BIN" -c confined up 1 -d -f server.yaml
  assert_output --regexp 'forbids debugging.*--http-open'
  run -1 "${plainly[@]}" "$RAFTCTL_BIN" -c helper up 1 -d -f helper.yaml
  assert_output --regexp 'helper.*forbids debugging.*--http-open'

  "${plainly[@]}" "$RAFTCTL_BIN" -c open up 1 -d -f server.yaml --http-open
}

@test "a listener that is bound to a device refuses other users" {
  for wrapper in env "$CHECKOUT/tests/soak/systems/confined"; do
    up_listeners device "$wrapper"
    reach_listeners 1
    ((EUID != 0)) || stranger refused "$port"
    raftctl down --wipe --yes
  done
}

@test "each SO_REUSEPORT listener gets connections, and a second listener without that option fails" {
  for wrapper in env "$CHECKOUT/tests/soak/systems/confined"; do
    up_listeners shared "$wrapper"
    reach_listeners 3
    ((EUID != 0)) || stranger refused "$port" "$port" "$port" "$port"
    raftctl down --wipe --yes

    up_listeners unshared "$wrapper"
    raftctl down --wipe --yes
  done
}

@test "a server that gives up root before it listens serves its owner and itself" {
  require_root
  require_pidfd_getfd
  up_listeners dropped
  reach_listeners 2
  stranger refused "$port"
}

@test "at the limit of open files, an event says so, and a connection waits for its turn" {
  up_listeners device prlimit --nofile=128
  python3 "$programs/listeners.py" hold "$port" 3>&- &
  persistent=$!
  until raftctl events | grep '128 open files'; do poll_pause; done
  touch full
  wait "$persistent"
}

@test "a server ends with its door" {
  echo_recipe
  up_echo
  slay "$(find_door)"
  until raftctl events | grep 'guards its ports has ended'; do poll_pause; done
}

@test "a proxy's refusal of data of an unknown user fails a test, but a check of readiness does not" {
  echo_recipe
  up_echo
  mkfifo ready
  "$RAFTCTL_BIN" proxy app --format '{port}' > ready 2> said 3>&- &
  persistent=$!
  read -r port < ready

  send_and_close "$persistent" ''
  run -1 grep refused said

  send_and_close "$persistent" lost
  run -1 grep lost received
  send_and_close "$persistent" lost
  assert_equal "$(grep -c 'warning: app: refused data' "$RAFTCTL_TEST_WARNINGS")" 1

  review enter
  send_and_close "$persistent" lost
  assert_equal "$(grep -c 'warning: app: refused data' "$RAFTCTL_TEST_WARNINGS")" 2
}

@test "a cluster that starts under exec or test refuses other users, and stops with the command" {
  require_pidfd_getfd
  echo_recipe
  up_echo
  cat > suite << END
set -e
cd "$PWD"
"$RAFTCTL_BIN" -c inner up 1 -d -f recipe.yaml
"$RAFTCTL_BIN" -c inner restart n1
for port in \$("$RAFTCTL_BIN" -c inner port n1 --format '{port} {helper_port}'); do
  until python3 "$programs/echo.py" ask 127.0.0.1 \$port 5; do poll_pause; done
  [ $EUID != 0 ] || python3 "$programs/stranger.py" refused \$port
done
END
  export -f poll_pause
  unset RAFTCTL_OWNER
  raftctl exec app -- bash suite
  until raftctl -c inner status 2>&1 | grep 'not running'; do poll_pause; done

  raftctl test 1 -- bash -c 'raftctl put a 1 && bash suite'
}

@test "up refuses where the ports cannot be closed, and a variable opens them" {
  require_pidfd_getfd
  raftctl up 1 -d
  echo_recipe

  # Without its variable, exec is like any other program that intercepts system calls.
  intercepted() { raftctl exec app -- env -u RAFTCTL_STARTER "$@"; }
  run -5 intercepted RAFTCTL_HTTP_OPEN=0 "$RAFTCTL_BIN" -c inner up 1 -d -f recipe.yaml
  assert_output --regexp 'already intercepts.*--http-open.*RAFTCTL_HTTP_OPEN'
  run -5 intercepted RAFTCTL_HTTP_OPEN=1 "$RAFTCTL_BIN" -c inner up -d --no-http-open
  run -2 intercepted RAFTCTL_HTTP_OPEN=no "$RAFTCTL_BIN" -c inner up -d
  intercepted RAFTCTL_HTTP_OPEN=1 sh -c "'$RAFTCTL_BIN' -c inner up -d && '$RAFTCTL_BIN' -c inner down"
  run -5 intercepted "$RAFTCTL_BIN" -c inner up -d
}

@test "up --no-http-open refuses a running cluster, and says that its servers are open" {
  echo_recipe
  raftctl up 1 -d -f recipe.yaml --http-open
  run -5 raftctl up -d --no-http-open
  assert_output --partial 'ports of its servers'
}

@test "a cluster of Consul or Nomad from before the gossip key takes the installed recipe" {
  mkdir fake && ln -s /bin/false fake/consul && ln -s /bin/false fake/nomad
  PATH=$PWD/fake:$PATH
  for name in consul nomad; do
    sed -E "/^owner_only/d; /^  key\.hcl/d; s/^  key\.json.*/  }/; s/ -config(-file)? key\.\w+//; s/}}',$/}}'/" \
      "$CHECKOUT/clusters/recipes/$name.yaml" > old.yaml
    run -1 grep gossip_key old.yaml
    run -1 raftctl up 1 -d -c default -f old.yaml
    raftctl down
    rm "$(raftctl path)/unstarted" # With this marker, up would replace the cluster.
    run -1 raftctl up -d -c default -f "$CHECKOUT/clusters/recipes/$name.yaml"
    assert_output --partial 'now uses the updated recipe'
    raftctl down --wipe --yes
  done
}
