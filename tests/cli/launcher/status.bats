#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# bats file_tags=launcher,quick
load ../cli.bash
load ../calm.bash

setup() { cluster_home; }
teardown() { cluster_down; }

@test "status shows one line per node, ps is the same" {
  calm_up 3
  run -0 raftctl status
  assert_equal "${#lines[@]}" 5
  assert_line --regexp '^n[1-3] +up +LEADER '
  run -0 raftctl ps n1
  assert_equal "${#lines[@]}" 3
}

@test "status --json has the published shape" {
  calm_up 3
  run -0 --separate-stderr raftctl status --json
  assert_equal "$(json '["schema"]' <<< "$output")" raftctl.status/1
  assert_equal "$(json '["cluster"]' <<< "$output")" default
  assert_equal "$(json '["health"] in ("healthy","degraded")' <<< "$output")" True
  assert_equal "$(json '["voters"], value["up"], value["quorum"]' <<< "$output")" "(3, 3, 2)"
  assert_equal "$(json '["leader"] in [n["id"] for n in value["nodes"]]' <<< "$output")" True
  assert_equal "$(json '["nodes"][0]["process"]' <<< "$output")" up
  assert_equal "$(json '["nodes"][0]["exit"]' <<< "$output")" None
  assert_equal "$(json '["faults"] + value["links"]' <<< "$output")" "[]"
  assert_equal "$(raftctl status -o json n2 | json '["nodes"][0]["id"]')" n2
}

@test "status prints named fields bare" {
  calm_up 3
  run -0 raftctl status -o id,process
  assert_line --index 0 "n1	up"
  assert_equal "$(raftctl status -o id,cause n1)" "n1	-"
  run -2 raftctl status -o id,shoe
  assert_output --partial 'unknown field "shoe"'
  run -2 raftctl status -o ''
  run -0 raftctl status -o wide
  assert_line --regexp ' DIGEST .* CAUSE$'
}

@test "uptime, CPU and memory agree with /proc, and are unknown for a node that is down" {
  local began=$SECONDS
  cluster_up 1
  pid=$(node_pid n1)
  raftctl pause n1
  while grep -q '^State:.[^T]' "/proc/$pid"/task/*/status; do poll_pause; done

  run raftctl status --json
  assert_equal "$(json '["nodes"][0]["memory_bytes"] // 1024' <<<"$output")" "$(awk '/^VmRSS/ { print $2 }' "/proc/$pid/status")"
  assert [ "$(json '["nodes"][0]["uptime_ms"] // 1000' <<<"$output")" -le $((SECONDS - began + 1)) ]

  # The user and system times in /proc are each rounded down to 10 ms.
  extra=$(($(json '["nodes"][0]["cpu_ms"]' <<<"$output") - $(awk '{ print ($14 + $15 + $16 + $17) * 10 }' "/proc/$pid/stat")))
  assert [ "$extra" -ge 0 ]
  assert [ "$extra" -le 20 ]

  run raftctl status -o uptime,cpu,memory
  assert_output --regexp $'^[0-9m]+s\t[0-9.]+ s\t[0-9.]+ MiB$'
  raftctl kill n1
  run raftctl status -o uptime,cpu,memory
  assert_output $'-\t-\t-'
}

@test "the memory of a server includes its children, but not the processes of raftctl" {
  cd "$BATS_TEST_TMPDIR"
  echo "sleep 600 & echo \$\$ \$! >'$PWD/pids'; wait" >server.sh
  raftctl up 1 -d -- sh "$PWD/server.sh" '{port}'
  until [ -s pids ]; do poll_pause; done
  read -r parent child <pids
  raftctl pause n1
  while grep -q '^State:.[^Tt]' "/proc/$parent/status" "/proc/$child/status"; do poll_pause; done

  run raftctl status --json
  assert_equal "$(json '["nodes"][0]["memory_bytes"] // 1024' <<<"$output")" \
    "$(awk '/^VmRSS/ { sum += $2 } END { print sum }' "/proc/$parent/status" "/proc/$child/status")"
}

@test "status tells the truth about what others did to a process" {
  calm_up 3
  kill -9 "$(node_pid n1)"
  raftctl wait down n1
  run raftctl status n1
  assert_line --regexp '^n1 +down: signal 9'
  pid=$(node_pid n3)
  kill -STOP "$pid"
  until grep -q '^State:.T' "/proc/$pid/status"; do poll_pause; done # It stops when it next gets a processor.
  run raftctl status n3 -o process
  assert_output paused
  kill -CONT "$pid"
}

@test "status of a cluster without a leader says so once" {
  cluster_up 3
  raftctl partition isolate all
  raftctl wait no-leader
  run -1 raftctl status
  assert_line --index 0 --partial "default: no leader, term"
}

@test "status exits 1 without a leader, 3 when stopped, 4 when unknown" {
  calm_up 3
  raftctl kill n1,n2
  raftctl wait no-leader
  run -1 raftctl status
  assert_line --partial "default: no quorum, no leader, term"
  raftctl down
  run -3 raftctl status
  run -4 raftctl -c nosuch status
  run -4 raftctl status --json -c nosuch
}

@test "status without a supervisor still reads the table" {
  calm_up 3
  pid=$(supervisor_pid)
  kill -9 "$pid"
  await_exit "$pid" # until the kernel has taken it away, it lives
  run raftctl status
  assert_line --partial "no supervisor"
  assert_line --regexp '^n1 +up'
}

@test "status refuses an unknown node" {
  calm_up 3
  run -4 raftctl status n9
  assert_output --partial "no node n9 in cluster default (it has n1..n3)"
  run -2 raftctl status bogus
}

@test "status never colours a pipe, but does when told" {
  cluster_up 1
  run -0 raftctl status
  refute_output --partial $'\033'
  run -0 raftctl status --color=always
  assert_output --partial $'\033'
  CLICOLOR_FORCE=1 run -0 raftctl status
  assert_output --partial $'\033'
  CLICOLOR_FORCE=1 NO_COLOR=1 run -0 raftctl status
  refute_output --partial $'\033'
  run -2 raftctl status --color=blue
}

@test "status -w prints again at a change and ends with the cluster" {
  calm_up 3
  raftctl status -w -o id,process > "$RAFTCTL_HOME/watch" 3>&- &
  until [[ -s $RAFTCTL_HOME/watch ]]; do poll_pause; done
  raftctl kill n3
  until grep -q "n3	down" "$RAFTCTL_HOME/watch"; do poll_pause; done
  supervisor=$(supervisor_pid) node=$(node_pid n2)
  kill -9 "$supervisor"
  await_exit "$supervisor"
  kill -9 "$node" # No event reports this.
  until grep -q "n2	down" "$RAFTCTL_HOME/watch"; do poll_pause; done
  raftctl down
  wait $! || [ $? -le 3 ]
}

# on_terminal COLUMNS COMMAND..: what the command writes on a terminal of that width.
on_terminal() {
  python3 -c '
import fcntl, os, pty, struct, sys, termios
columns, command = int(sys.argv[1]), sys.argv[2:]
pid, fd = pty.fork()
if pid == 0:
    fcntl.ioctl(1, termios.TIOCSWINSZ, struct.pack("HHHH", 24, columns, 0, 0))
    os.execv(command[0], command)
written = b""
while True:
    try:
        got = os.read(fd, 4096)
    except OSError:
        break
    if not got:
        break
    written += got
os.waitpid(pid, 0)
print(written.decode().replace("\r", ""), end="")' "$@" 3>&-
}

@test "on a terminal that is too narrow status leaves columns out, elsewhere none" {
  calm_up 3
  run -0 on_terminal 200 "$RAFTCTL_BIN" --color never status
  assert_line --regexp '^ID +PROCESS .* VOTE +COMMIT +LAG +LOG +HEARTBEAT +PID +FAULTS$'
  run -0 on_terminal 80 "$RAFTCTL_BIN" --color never status
  assert_line --regexp '^ID +PROCESS +STATE +SUBSTATE +TERM +VOTE +COMMIT .* LOG .* FAULTS$'
  refute_output --partial PID
  for line in "${lines[@]}"; do [[ ${#line} -le 80 ]]; done
  run -0 on_terminal 20 "$RAFTCTL_BIN" --color never status
  assert_line --regexp '^ID +PROCESS +STATE +SUBSTATE +TERM +COMMIT +LOG +FAULTS$'
  run -0 raftctl status
  assert_line --regexp '^ID +PROCESS .* VOTE +COMMIT +LAG +LOG +HEARTBEAT +PID +FAULTS$'
}

@test "status shows how time goes, what waits, and the checks" {
  calm_up 3
  run -0 raftctl status
  refute_line --index 0 --regexp 'FROZEN|rate|breakpoint|edited'
  raftctl break add term=99
  raftctl rate 0.5
  raftctl freeze
  run -7 raftctl put key value -t 0.1
  until [[ $(raftctl status leader -o held) == [1-9]* ]]; do poll_pause; done
  run -0 raftctl status
  assert_line --index 0 --partial ", FROZEN, rate 0.5, 1 breakpoint, leader"
  assert_line --index 1 --partial "HELD"
  run -0 raftctl status --json
  assert_equal "$(json '["rate"], value["breakpoints"][0]["text"], value["edited"]' <<< "$output")" "(0.5, 'term=99', False)"
  assert_equal "$(json '["nodes"][0]["parked"], value["nodes"][0]["held"]["lost"]' <<< "$output")" "(True, 0)"
  assert_equal "$(json '["checks"][0]["name"], value["checks"][0]["state"]' <<< "$output")" "('election_safety', 'held')"
  leader=$(raftctl status leader -o id)
  raftctl kill "$leader"
  run raftctl status "$leader" -o held
  assert_equal "$output" -
}

@test "an edited cluster stays marked for ever, and its checks are unknown" {
  cluster_up 3 --timing wan
  raftctl freeze
  raftctl poke "$(followers | head -n 1)" term=9
  run -0 raftctl status
  assert_line --index 0 --partial ", edited, "
  raftctl thaw
  run -11 raftctl check
  assert_line --regexp '^election_safety +unknown .*a node was edited by hand'
  raftctl down
  raftctl up -d
  run -0 raftctl status --json
  assert_equal "$(json '["edited"]' <<< "$output")" True
  run -11 raftctl check
  raftctl down
  raftctl up 3 --fresh --yes -d
  run -0 raftctl check
}
