#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# bats file_tags=launcher,quick
load ../cli.bash

setup() { cluster_home; }
teardown() { cluster_down; }

@test "up makes three nodes by default, waits for a leader and prints the table" {
  run -0 raftctl up -d
  assert_line --regexp '^default: (healthy|degraded), leader n[1-3], term [0-9]+, commit [0-9]+, 3/3 up, quorum 2$'
  assert_line --regexp '^n3 +up '
  assert_line --regexp '^timing: election timeout [0-9]+-[0-9]+ ms'
  assert_line --regexp '^up  seq [0-9]+$'
}

@test "up returns once the leader's first entry is committed, so that a backup can follow" {
  printf '%s\n' 'timing: wan' 'faults: [{link: all, delay: 150ms}]' > "$RAFTCTL_HOME/far.yaml"
  run -0 raftctl up -d -f "$RAFTCTL_HOME/far.yaml"
  assert_line --regexp '^default: .*, commit [1-9]'
  run -0 raftctl backup "$RAFTCTL_HOME/backup"

  # After a restart, the commit index is already above 0 before the new leader has committed.
  must_put colour green
  last=$(raftctl status --json | json '["commit"]')
  raftctl down
  run -0 raftctl up -d
  [[ $output =~ ,\ commit\ ([0-9]+), ]]
  assert [ "${BASH_REMATCH[1]}" -gt "$last" ]
}

@test "up 1 and up 2 work" {
  run -0 raftctl -c one up 1 -d
  run -0 raftctl -c two up 2 -d
  run -0 raftctl -c one put key 1
  run -0 raftctl -c two put key 2
  assert_equal "$(raftctl -c one get key)$(raftctl -c two get key)" 12
}

@test "up starts a node that is still stopping" {
  cd "$BATS_TEST_TMPDIR"
  mkfifo exits
  cluster_up 1 -- sh -c "trap 'read -r line < $PWD/exits; exit 0' TERM; python3 '$CHECKOUT/clusters/own/raft.py'"
  pid=$(node_pid n1)
  "$RAFTCTL_BIN" stop n1 -t 60 3>&- &
  stop=$!
  until [[ $(raftctl status n1 -o process) == stopping* ]]; do poll_pause; done

  "$RAFTCTL_BIN" up -d 2> up.log 3>&- &
  up=$!
  until grep -q 'already running' up.log; do poll_pause; done
  echo > exits
  wait "$stop"
  wait "$up"
  raftctl assert 'up n1' leader
  assert_not_equal "$(node_pid n1)" "$pid"
  raftctl kill n1
}

@test "up of a running cluster says so and changes nothing" {
  cluster_up 3 --seed 7
  pid=$(node_pid n1)
  run -0 raftctl up -d
  assert_output --partial "is already running"
  run -0 raftctl up 3 -d --timing lan --app kv --seed 7
  refute_output --partial warning
  run -0 raftctl up -d --seed 8
  assert_output --partial "warning: cluster default keeps its seed 7, and 8 is ignored"
  assert_equal "$(node_pid n1)" "$pid"
}

@test "up of a running cluster starts the nodes that are down" {
  cluster_up 3
  raftctl kill n2
  run -0 raftctl up -d
  assert_output --partial "starting n2"
  run -0 raftctl assert up all
}

@test "up resumes a stopped cluster with its data and its ports" {
  cluster_up 3
  must_put key value
  udp=$(raftctl status -o udp)
  raftctl down
  run -0 raftctl up -d
  assert_equal "$(raftctl get key)" value
  assert_equal "$(raftctl status -o udp)" "$udp"
}

@test "up with another N, app or timing than stored is refused with the ways out" {
  cluster_up 3
  run -2 raftctl up 5 -d
  assert_output --partial "has 3 nodes, not 5"
  assert_output --partial "--fresh"
  run -2 raftctl up --timing fast -d
  assert_output --partial "is running with timing lan"
  run -2 raftctl up --restart crash -d
  assert_output --partial "--restart never, not crash"
  raftctl down
  run -2 raftctl up 5 -d
  assert_output --partial "has 3 nodes, not 5"
}

@test "up --snapshot-every and --lease-reads are for good, and refused afterwards" {
  cluster_up 3 --snapshot-every 8 --lease-reads --timing fast
  for i in 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16 17 18 19 20; do must_put key "$i"; done
  run -0 raftctl wait "commit>=20"
  run -0 raftctl wait converged
  node=$(leader)
  wait_for "event $node .*snapshot (taken|installed)" --after 0 # Commits do not wait for its disk.
  run -0 raftctl inspect "$node" --json
  assert_equal "$(json '["snapshot"]["index"] >= 8, value["log"]["first"] > 1' <<< "$output")" "(True, True)"
  assert_equal "$(json '["self"]["reads"]["by_lease"]' <<< "$output")" True
  assert_equal "$(raftctl get key)" 20
  run -0 raftctl up -d --snapshot-every 8 --lease-reads
  run -2 raftctl up -d --snapshot-every 9
  assert_output --partial "has --snapshot-every 8, not 9"
  raftctl down
  run -0 raftctl up -d
  run -0 raftctl inspect n1 --json
  assert_equal "$(json '["self"]["reads"]["by_lease"]' <<< "$output")" True
  run -0 raftctl -c plain up 1 -d --timing fast
  run -2 raftctl -c plain up -d --lease-reads
  assert_output --partial "has --lease-reads disabled"
  run -2 raftctl -c plain up -d --paper
  assert_output --partial "is running with timing fast, pre-vote on"
  run -2 raftctl -c plain up -d --snapshot-every 9
  assert_output --partial "has --snapshot-every 8192, not 9"
  run -0 raftctl -c plain up -d --snapshot-every 8192
  run -2 raftctl -c other up -d --snapshot-every 0
  assert_output --partial '"0" is not a number from 1 to 1000000000'
}

@test "up --app chooses the app for good, and the commands of another one say so" {
  for app in bank queue; do
    run -0 raftctl -c "$app" up 1 -d --timing fast --app "$app"
    assert_equal "$(raftctl -c "$app" ls --json | json '["clusters"][-1]["app"]')" "$app"
    for words in "put key value" "get key" "get key --stale" "del key" "cas key old new"; do
      # shellcheck disable=SC2086
      run -2 --separate-stderr raftctl -c "$app" $words
      [[ $stderr == "raftctl: ${words%% *}: cluster $app runs the app $app, but this command requires kv ("*" --app kv" ]]
    done
    run -2 raftctl -c "$app" up -d --app kv
    assert_output --partial "app $app, not kv"
    raftctl -c "$app" wait 'commit>=1' # up waits only 5 s for the first entry.
    run -0 raftctl -c "$app" snapshot n1
    raftctl -c "$app" down
    run -0 raftctl -c "$app" up -d # its own image is taken back
    run -0 raftctl -c "$app" assert leader
    raftctl -c "$app" down
  done
}

@test "up refuses what is no number of nodes, naming the limit" {
  for n in 0 -3 five 64 3.5 99999999999999999999 ''; do
    run -2 raftctl up "$n" -d
    assert_output --partial "invalid node count \"$n\": expected a number from 1 to 63"
  done
  run -2 raftctl up 3 5
  assert_output --partial 'unexpected argument "5"'
  run -2 raftctl up --app chess
  assert_output --partial "expected one of kv, bank, queue"
  run -2 raftctl up --timing slow
  assert_output --partial "fast|lan|wan"
  run -2 raftctl up --base-port 70000
  run -4 raftctl status
}

@test "up does not wait for a long election timeout" {
  printf '%s\n' 'timing: 600000/50' 'nodes: [{start: {role: leader, term: 1}}, {}, {}]' > "$RAFTCTL_HOME/long.yaml"
  run -0 raftctl up -d -f "$RAFTCTL_HOME/long.yaml" # The file names a leader, so no election is needed.
  assert_output --partial "leader n1"
  raftctl down
  run -0 raftctl up -d
  assert_output --partial "the election timeout is long, so up does not wait for a leader"
}

@test "up warns that a program gets no start states" {
  echo 'nodes: [{start: {term: 1}}]' > "$RAFTCTL_HOME/starts.yaml"
  run -1 raftctl up -d -f "$RAFTCTL_HOME/starts.yaml" -- false
  assert_line --partial "warning: the start states are ignored"
}

@test "up says which node did not start, though the others lead" {
  cluster_up 3
  must_put key value
  raftctl down
  head -c 8192 /dev/zero > "$RAFTCTL_HOME/data/default/n3/data.mdb"
  run -1 --separate-stderr raftctl up -d
  assert_line --partial "2/3 up"
  [[ $stderr == "raftctl: up: n3 did not start: "*"raftctl member replace n3"* ]]
  run -1 raftctl start n3
  assert_output --partial "n3 did not start: "
  assert_equal "$(raftctl get key)" value
  run -1 --separate-stderr raftctl up -d # nor does it now
  [[ $stderr == *"n3 did not start"* ]]
  raftctl down
  run -1 --separate-stderr raftctl --json up
  assert_equal "$(json '["up"]' <<< "$output")" 2
  raftctl down
  # On a terminal the dashboard opens. q is typed when it is there, and the exit code stays.
  type_q() {
    exec 3>&-
    until grep -qs detach "$RAFTCTL_HOME/screen" || [[ ! -d $RAFTCTL_HOME ]]; do poll_pause; done
    printf q
  }
  TERM=xterm run -1 script -qefc "stty cols 100 rows 30; '$RAFTCTL_BIN' up" "$RAFTCTL_HOME/screen" < <(type_q)
  assert_output --partial detach
}

@test "up --fresh deletes the data after confirmation, if the cluster is stopped" {
  cluster_up 3
  must_put key value
  run -5 raftctl up --fresh --yes -d
  assert_output --partial "is running"
  raftctl down
  run -5 raftctl up --fresh -d < /dev/null
  assert_output --partial "--yes"
  run -0 raftctl up 5 --fresh --yes -d
  run -1 raftctl get key
  run -0 raftctl status n5
}

@test "up --fresh names the settings that it drops, and its command keeps them" {
  local wanted=(--timing 300-400/20 --app bank --paper --snapshot-every 7)
  raftctl up 2 -d "${wanted[@]}"
  run -5 raftctl up -d --fresh --force < /dev/null
  assert_line --regexp 'warning: .*--nodes 2 .*--app bank .*--paper; to keep them'

  run -0 eval "${lines[0]##*run: } --yes"
  refute_output --partial warning
  run -0 raftctl up 2 -d "${wanted[@]}" # It is refused if the running cluster has other settings.

  run -0 raftctl up 1 -d --fresh --force --yes --no-paper --timing fast --app kv
  assert_line --partial 'cluster default: --snapshot-every 7;'
}

@test "up --fresh --force starts anew from every state" {
  run -0 raftctl up 1 --fresh --force --yes -d
  must_put key value
  run -5 raftctl up --fresh --force -d < /dev/null
  assert_equal "$(raftctl get key)" value
  run -0 --separate-stderr raftctl up 2 --fresh --force --yes -d --json
  assert_equal "$(json '["up"]' <<< "$output")" 2
  run -1 raftctl get key
  kill -9 "$(supervisor_pid)"
  run -0 raftctl up 1 --fresh --force --yes -d
  run -2 raftctl up --force
}

@test "the cluster of one folder's file is deleted from the folder of another only with -c" {
  mkdir "$RAFTCTL_HOME"/{shop,blog}
  echo 'nodes: 1' | tee "$RAFTCTL_HOME"/{shop,blog}/raftctl.yaml
  cd "$RAFTCTL_HOME/shop"
  raftctl up -d
  cd ../blog
  run -0 raftctl up -d
  assert_output --regexp 'warning: .*/shop/raftctl.yaml'
  run -5 raftctl down --wipe --yes
  run -5 raftctl up --fresh --force --yes -d
  raftctl up -c default --fresh --force --yes -d
  cd ../shop
  run -5 raftctl down --wipe --yes
  rm ../blog/raftctl.yaml
  raftctl down --wipe --yes
  assert [ ! -e "$RAFTCTL_HOME/data/default" ]
}

@test "a picked node is not named beside a value for a script" {
  cluster_up 3 --timing wan
  wait_for converged
  run -0 raftctl status follower -o id
  assert_output --regexp '^n[1-3]$'
}

@test "up --json prints the status object and nothing else" {
  run -0 --separate-stderr raftctl --json up 3 -d
  assert_equal "$(json '["schema"]' <<< "$output")" raftctl.status/1
  assert_equal "$(json '["up"]' <<< "$output")" 3
}

@test "up --base-port uses it, a taken one is named" {
  run -0 raftctl up 1 -d --base-port 16111
  assert_equal "$(raftctl status -o udp)" 127.0.0.1:16111
  run raftctl -c other up 1 -d --base-port 16111
  refute [ "$status" -eq 0 ]
  assert_output --partial 16111
}

@test "up with a port that was taken meanwhile fails at once and says which" {
  cluster_up 1
  port=$(raftctl status -o udp)
  raftctl down
  mkfifo "$RAFTCTL_HOME/ready" "$RAFTCTL_HOME/hold"
  python3 -c '
import socket, sys
taken = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
taken.bind(("127.0.0.1", int(sys.argv[1])))
open(sys.argv[2], "w").close()
open(sys.argv[3]).read()' "${port#*:}" "$RAFTCTL_HOME/ready" "$RAFTCTL_HOME/hold" 3>&- &
  cat "$RAFTCTL_HOME/ready"
  run -1 raftctl up -d
  assert_output --partial "${port#*:}"
  echo > "$RAFTCTL_HOME/hold"
  wait $!
  run -0 raftctl up -d
}

@test "a bad cluster name is usage" {
  run -2 raftctl -c ../x up -d
  run -2 raftctl -c .hidden up -d
  run -2 raftctl -c "$(printf 'a%.0s' {1..40})" up -d
}

@test "two clusters run side by side" {
  raftctl -c a up 3 -d
  raftctl -c b up 3 -d
  raftctl -c a put key a
  raftctl -c b put key b
  assert_equal "$(raftctl -c a get key)$(raftctl -c b get key)" ab
}

@test "the supervisor inherits no descriptors" {
  exec 9> "$RAFTCTL_HOME/held"
  cluster_up 3
  exec 9>&-
  for pid in $(cluster_processes); do
    run ls -l "/proc/$pid/fd"
    refute_output --partial "$RAFTCTL_HOME/held"
  done
}
