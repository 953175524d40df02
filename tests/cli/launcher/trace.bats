#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# bats file_tags=launcher
load ../cli.bash

setup() { cluster_up 3; }
teardown() { cluster_down; }

# Runs a trace in the background until it has its messages; its output is in $RAFTCTL_HOME/trace.
begin_trace() { raftctl "$@" > "$RAFTCTL_HOME/trace" 3>&- & }

# Writes until the trace has ended: it may not have begun when the first write is done.
write_until_traced() {
  while kill -0 "$1" 2> /dev/null; do raftctl -q put key value > /dev/null; done
  wait "$1"
}

@test "trace prints the appends that carry a write" {
  begin_trace trace --type append -n 4
  write_until_traced $!
  run cat "$RAFTCTL_HOME/trace"
  assert_equal "${#lines[@]}" 4
  # A message has no travel time if it was sent before the trace began, or if its receiver stalls.
  for line in "${lines[@]}"; do
    assert_regex "$line" '^[0-9:.]+  n[1-3]>n[1-3] +([0-9.]+ ms|arrived|not seen)  append +term [0-9]+, [1-9]'
  done
  assert_line --partial ' ms  append '
  run -0 raftctl trace --type heartbeat -n 1
  assert_output --regexp ' append +term [0-9]+, 0 after '
}

@test "trace --json and --link" {
  leader=$(leader)
  begin_trace --json trace --all --link "$leader:all" -n 5
  write_until_traced $!
  is_json_lines < "$RAFTCTL_HOME/trace"
  assert_equal "$(json '["from"]' < <(head -n 1 "$RAFTCTL_HOME/trace"))" "$leader"
  assert_equal "$(json '["lost"]' < <(head -n 1 "$RAFTCTL_HOME/trace"))" False
}

@test "trace --svg draws a diagram that is valid XML" {
  begin_trace trace -n 6 --svg "$RAFTCTL_HOME/diagram.svg"
  write_until_traced $!
  run -0 python3 -c 'import sys, xml.dom.minidom as m
print(len(m.parse(sys.argv[1]).getElementsByTagName("path")))' "$RAFTCTL_HOME/diagram.svg"
  assert_regex "$output" '^[1-9][0-9]+$'
}

@test "the diagram shows a former leader that runs again as a follower" {
  old=$(kill_leader)
  raftctl start "$old"
  raftctl wait converged
  begin_trace trace --type append -n 2 --svg "$RAFTCTL_HOME/diagram.svg"
  write_until_traced $!
  assert_equal "$(grep -o '>leader</text>' "$RAFTCTL_HOME/diagram.svg" | wc -l)" 1
}

@test "the diagram shows no role that is not known" {
  cat > "$RAFTCTL_HOME/asks.py" << 'END'
import json, sys
for line in sys.stdin:
    message = json.loads(line)
    def send(to, **body):
        print(json.dumps({"src": message["dest"], "dest": to, "body": body}), flush=True)
    if message["body"]["type"] == "init":
        send(message["src"], type="init_ok", in_reply_to=message["body"]["msg_id"])
        if message["dest"] == "n1":
            send("n2", type="request_vote", msg_id=1, term=1, last_log_index=0, last_log_term=0)
END
  raftctl -c asks up 3 -d --frozen -- python3 "$RAFTCTL_HOME/asks.py"
  raftctl -c asks thaw
  until raftctl -c asks trace --election --svg "$RAFTCTL_HOME/diagram.svg"; do poll_pause; done
  run -0 grep -A 9 '>n3<' "$RAFTCTL_HOME/diagram.svg"
  assert_output --partial '>unknown<'
  refute_output --partial follower
}

@test "trace --election shows the last election, or an earlier one, from what was recorded" {
  raftctl freeze # There is one election, and no other one follows.
  raftctl step --until leader --count 100000 > /dev/null
  old=$(leader)
  old_term=$(raftctl status "$old" -o term)
  raftctl kill "$old"
  raftctl step --until leader --count 100000 > /dev/null
  new=$(leader)
  raftctl step --all > /dev/null
  run -0 raftctl trace --election
  assert_line --regexp "$new>n[1-3] .* vote  .* pre, "
  assert_line --regexp "n[1-3]>$new .* vote_reply .*, granted"
  assert_line --regexp "$new>n[1-3] .* append "
  refute_line --regexp "$old>"
  run -0 raftctl trace --election --svg "$RAFTCTL_HOME/diagram.svg"
  assert_output --regexp '^[0-9]+ messages drawn in '
  refute grep -q 'class="label">leader<' "$RAFTCTL_HOME/diagram.svg" # at the beginning
  grep -q '>leader, term ' "$RAFTCTL_HOME/diagram.svg"
  run -0 raftctl trace --election --term "$old_term"
  assert_line --regexp "n[1-3]>$old .* vote_reply .*term $old_term, granted"
  refute_line --regexp "term $((old_term + 1))"
  run -1 raftctl trace --election --term 99
  assert_output --partial "no election of term 99"
  run -2 raftctl trace --term 1
  run -2 raftctl trace --election --for 1s
  assert_output --partial "--for cannot be used with --election"
}

@test "put --trace prints the steps of its write" {
  keep_leader
  local old follower down index
  old=$(leader)
  read -r follower down <<< "$(raftctl status followers -o id | xargs)"
  raftctl kill "$down"

  run -0 raftctl put colour red --trace
  output=$(tr -s ' \n' ' ' <<< "$output")
  index=$(raftctl log "$old" --json | awk 'END { print NR }')
  assert_output --regexp "^ 1 A client sends a write to $old\. $old appends entry $index .* $follower stores entry $index\. \
.* $old commits .* 2 of 3 is a majority\. .* $old replies to the client "
  refute_output --partial "$down stores"

  run -2 raftctl put colour red --trace --json
}

@test "trace --election says that messages are overwritten, and shows no later ones" {
  "$RAFTCTL_BIN" load --rate 2000 > /dev/null 3>&- &
  until run raftctl trace --election; [[ $output == *"were overwritten"*"no matching message"* ]]; do
    [[ $output != *"no election was recorded"* ]] || raftctl transfer || true # Its events are overwritten too.
    raftctl trace --all -n 1000 > /dev/null # Meanwhile the nodes record all messages.
  done
  kill $!
  wait $! || true
}

@test "trace --json says that messages were overwritten" {
  "$RAFTCTL_BIN" --json trace --all > "$RAFTCTL_HOME/trace" 2> "$RAFTCTL_HOME/errors" 3>&- &
  local pid=$!
  until [[ -s $RAFTCTL_HOME/trace ]]; do poll_pause; done
  kill -STOP "$pid"
  "$RAFTCTL_BIN" load --rate 2000 > /dev/null 3>&- &
  run raftctl trace --all -n 2000 # 4000 records do not fit into three rings.
  kill -CONT "$pid"
  kill $!
  wait $! || true
  raftctl down
  wait "$pid"
  is_json_lines < "$RAFTCTL_HOME/trace"
  grep -q 'warning: [1-9][0-9]* messages were overwritten' "$RAFTCTL_HOME/errors"
}

@test "trace marks messages on a cut link as lost" {
  raftctl partition isolate n3
  raftctl wait 'leader!=n3'
  begin_trace trace --link n3:all -n 1
  write_until_traced $!
  run cat "$RAFTCTL_HOME/trace"
  assert_output --partial LOST
}

@test "trace does not call a message lost that is held at its end" {
  raftctl freeze
  begin_trace trace --all --for 300ms
  local pid=$!
  while kill -0 "$pid" 2> /dev/null; do raftctl -q step n1 > /dev/null; done
  wait "$pid"
  refute grep LOST "$RAFTCTL_HOME/trace"
}

@test "trace says why it prints nothing" {
  keep_leader # A former leader gets replies that are not hidden.
  run -0 raftctl trace --type timeout_now --for 100ms
  assert_output --partial "no matching message arrived"
  refute_output --partial warning
  run -0 raftctl trace --type vote,chunk --for 1ms
  assert_line --regexp 'warning: .* chunk'
  raftctl freeze
  run -0 raftctl trace --for 100ms
  assert_output --partial "the cluster is frozen, so no messages arrive; continue with: raftctl thaw"
  raftctl thaw
  run -0 bash -c "'$RAFTCTL_BIN' trace --type append_reply 2>&1 | head -n 1"
  assert_output --partial "only heartbeats or successful append replies have arrived so far"
}

@test "^C ends trace --svg with a diagram" {
  "$RAFTCTL_BIN" trace --all -n 1000000 --svg "$RAFTCTL_HOME/diagram.svg" 3>&- &
  until grep -q "^SigBlk:.*4003$" /proc/$!/status; do # It takes INT, TERM and HUP.
    raftctl trace --all -n 1 > /dev/null
  done
  raftctl member add # A node that joins meanwhile is drawn too.
  raftctl trace --all --link n4:all -n 3 > /dev/null
  kill -INT $!
  wait $!
  run -0 grep -c "<path" "$RAFTCTL_HOME/diagram.svg"
  grep -q '>n4<' "$RAFTCTL_HOME/diagram.svg"
}
