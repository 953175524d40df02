#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# Applications that exit by themselves, and the planned situations of chaos.
# bats file_tags=programs,needs:etcd,needs:jq
load ../cli.bash
load ../helpers.bash
load application.bash

# write_ending LINE: an application that runs the line that arrives in its FIFO `end`.
write_ending() {
  write_files
  cat > ending.yaml << 'END'
needs: {store: store.yaml}
run: sh {folder}/app.sh
probe: {command: echo leader, role: '(.+)'}
files:
  app.sh: 'cd {folder}; [ -p end ] || mkfifo end; read -r line < end; eval "$line"'
END
  printf '%s\n' "$@" >> ending.yaml
}

up_ending() { write_ending "$@" && cluster_up 1 -f ending.yaml; }

end_with() { echo "$1" > data/default/n1/end; }

@test "an exit with the declared code and line is no crash, and the node starts again" {
  up_ending 'intended_exit: {code: 3, log: lease lost}'
  end_with 'echo the lease lost; echo cleaning up; exit 3'
  wait_for --after 0 'event intended'
  wait_for healthy
  assert_equal "$(raftctl status n1 -o restarts)" 1
}

@test "an intended exit fails no report, and its failover counts from the fault" {
  up_app 'intended_exit: {code: 3}'
  raftctl partition cut n1 store/all
  set_role n1 exit
  wait_for --after 0 'event intended' 'up n1'
  set_role n1 follower
  set_role n2 leader
  wait_for leader=n2
  run -0 raftctl timeline
  assert_line --regexp 'n1 cut off +n. .*n1 was cut off from store'
  run -0 raftctl status
  assert_output --partial 'n1 is cut off from store'
  raftctl report report.html
  run ! grep -c 'exited with an error' report.html
}

@test "the failover of a leader that exits after a pause counts from the pause" {
  up_app 'intended_exit: {code: 3}' 'election_timeout_ms: 60000'
  raftctl pause n1
  set_role n1 exit
  raftctl resume n1
  wait_for --after 0 'event intended' 'up n1'
  set_role n1 follower
  set_role n2 leader
  wait_for leader=n2
  run -0 raftctl timeline
  assert_line --regexp 'n1 paused +n. .*n1 was paused'
  refute_output --partial 'went down'
}

@test "another exit than the declared one stays a crash" {
  ulimit -c 0
  up_ending 'intended_exit: {log: lease lost}'
  # shellcheck disable=SC2016 # for the node's shell
  for end in 'exit 3' 'echo lease lost; kill -SEGV $$' 'echo lease lost; exit 136'; do
    end_with "$end"
    wait_for 'down n1'
    run -0 raftctl events
    refute_output --partial intended
    raftctl start n1
  done
  raftctl allow crash
}

@test "chaos continues after a crash that the test allows, if the node restarts" {
  write_ending 'restart: crash'
  { declare -f poll_pause && cat; } > drill << 'END'
raftctl allow --always crash
raftctl chaos --faults none --for 10m > chaos.txt 2>&1 &
until grep -q seed chaos.txt; do poll_pause; done
echo exit 1 > "$RAFTCTL_HOME/data/$RAFTCTL_CLUSTER/n1/end"
until grep -qE 'allows|FAILED' chaos.txt; do poll_pause; done
raftctl wait healthy -t 60
kill -0 $!
END
  run as_user "$RAFTCTL_BIN" test 1 -f ending.yaml -- bash -e drill
  grep 'the test allows this: n1' chaos.txt
}

@test "chaos first isolates the leader, and then pauses it" {
  require_pidfd_getfd
  cluster_up 2 -f "$testing/lease.yaml"
  wait_for healthy
  first=$(leader)
  "$RAFTCTL_BIN" chaos --for 10m > chaos.txt 3>&- &
  until_true grep -q 'the leader is paused' chaos.txt
  kill -TERM $!
  wait $!
  run grep -oE '(partition .*isolate|pause) n.' chaos.txt
  assert_line --index 0 --partial "isolate $first"
  assert_line --index 1 --partial pause
}

@test "without put and get, a pass claims only availability, and names an overlap" {
  up_app 'election_timeout_ms: 200'
  "$RAFTCTL_BIN" chaos --faults none --for 10m > chaos.txt 2>&1 3>&- &
  until_true grep -q seed chaos.txt
  set_role n2 leader
  wait_for 'overlap>0'
  set_role n1 follower
  wait_for stable
  kill -TERM $!
  wait $!
  grep 'PASSED: only availability was checked.*the data was not tested; two nodes led at once' chaos.txt
}

@test "situations that do not fit into half of --for are listed as not tried" {
  up_app 'election_timeout_ms: 2000'
  run raftctl chaos --for 1s --json
  assert_equal "$(tail -n 1 <<< "$output" | jq -c '[.situations[].result]')" '["not_tried","not_tried"]'
  raftctl allow warning
}

@test "the situations are listed as not tried if there is only one instance" {
  up_ending 'election_timeout_ms: 200'
  "$RAFTCTL_BIN" chaos --for 10m > chaos.txt 2>&1 3>&- &
  until_true grep -q 'the leader is paused' chaos.txt
  kill -TERM $!
  wait $! || true # It may have had no time for a fault.
  assert_equal "$(grep -c 'it needs a second instance' chaos.txt)" 2
}
