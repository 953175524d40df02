#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# Faults and breakpoints are rules: they hold for nodes that are added later, too.
# bats file_tags=launcher
load ../cli.bash

# The long election timeout of wan keeps the leader also on a busy machine.
setup() {
  cluster_up 3 --timing wan
  wait_for converged
}
teardown() { cluster_down; }

# links NODE: prints the cut or bad links of a node, each as from>to.
links() {
  raftctl status --json | python3 -c '
import json, sys
links = json.load(sys.stdin)["links"]
print(*[link["from"] + ">" + link["to"] for link in links if sys.argv[1] in link.values()])' "$1"
}

# await_cut NODE: waits until a message from or to the node was lost at a cut link.
await_cut() {
  until [[ $(raftctl inspect "$1" | awk '$1 == "dropped.cut" { print $2 }') -gt 0 ]]; do poll_pause; done
}

# make_leader NODE: the leader has no voter to spare, so it steps down if one is slow or restarts. The node may then win by itself.
make_leader() {
  until raftctl assert "leader=$1"; do
    wait_for leader
    raftctl transfer "$1" --timeout 5 || [[ $? =~ ^(1|6|124)$ ]]
  done
}

@test "later nodes: an isolated node gets no data from a new leader" {
  alone=$(followers | head -n 1)
  raftctl partition "$alone"
  run -0 raftctl member add
  assert_equal "$(links n4)" "$alone>n4 n4>$alone"
  make_leader n4
  must_put colour red
  commit=$(raftctl status n4 -o commit)
  run -0 raftctl events
  assert_line --partial "f1 holds for n4 too: partition"
  run -0 raftctl faults
  assert_line --regexp "^f1 +groups +(n. )*\| n. n. n4 |^f1 +groups +n. n. n4 \| $alone "
  run -0 raftctl faults -v
  assert_line --regexp "^f1 .* partition $alone\$"
  await_cut n4
  [[ $(raftctl status "$alone" -o commit) -lt $commit ]]
  raftctl heal f1
  wait_for healed converged
  assert_equal "$(raftctl get colour --at "$alone" --stale)" red
}

@test "later nodes: link all and links with all on one side hold for them" {
  raftctl link all delay=1ms
  raftctl member add
  assert_equal "$(links n4)" "n1>n4 n2>n4 n3>n4 n4>n1 n4>n2 n4>n3"
  raftctl heal
  raftctl link 'n1:all' delay=1ms
  raftctl link n2-n3 delay=1ms
  raftctl member add
  assert_equal "$(links n5)" "n1>n5"
  run -0 raftctl faults
  assert_line --regexp '^f2 +link +n1:all delay=1ms '
}

@test "faults -v names nodes by id, and has the options that make the same fault" {
  raftctl freeze
  raftctl link '!1,!down' delay=1ms
  raftctl partition random --seed 7
  raftctl partition isolate n2 --add
  run -0 raftctl faults -v
  assert_line --regexp "^f1 +link +!n1 delay=1ms .* link '!n1' delay=1ms\$"
  assert_line --regexp '^f2 +random +n. [n1-3 |]+ [0-9.]+ s .* partition random --seed 7$'
  assert_line --regexp '^f3 +isolate +n2 +[0-9.]+ s .* partition isolate n2 --add$'
  raftctl heal f1
  raftctl partition n3 --add --for 1m
  run -0 raftctl faults -v
  assert_line --index 3 --regexp '^f4 .* partition n3 --add --for 60000ms$'
  raftctl heal
  run -0 raftctl partition random
  made=${output%seq *}
  read -ra rule <<<"$(raftctl faults --json | json '["faults"][0]["rule"]')"
  run -0 raftctl "${rule[@]}"
  assert_output --partial "${made#*: }seq "
}

@test "later nodes: the next owner of a place has no faults of the former one" {
  old=$(followers | head -n 1)
  other=$(followers | tail -n 1)
  raftctl partition cut "$old-$other"
  raftctl link "$old" delay=1ms
  raftctl break add before-process --node "$old" --then mark
  raftctl freeze "$old"
  run -0 raftctl member replace "$old"
  run -0 raftctl events
  assert_line --partial "f1 ended with its node: cut $old-$other"
  assert_line --partial "f2 ended with its node: link $old delay"
  run -0 raftctl member add
  assert_equal "$(links n4)$(links n5)" ""
  run -0 raftctl assert healed
  run -0 raftctl break ls
  assert_output --partial "no breakpoints"
}

@test "later nodes: a new supervisor knows the rules, and a restarted node follows them" {
  alone=$(followers | head -n 1)
  raftctl partition isolate "$alone"
  slay "$(supervisor_pid)"
  raftctl up -d
  raftctl member add
  assert_equal "$(links n4)" "$alone>n4 n4>$alone"
  raftctl restart n4
  make_leader n4
  await_cut n4
}

@test "later nodes: a breakpoint for all nodes stops them, one for named nodes does not" {
  raftctl break add before-process --node n1,n2,n3 --then mark
  raftctl break add before-process --node '!n1' --type append --then mark
  raftctl member add
  must_put colour red
  run -0 raftctl events --type break --json
  assert_line --partial '"node":"n4"'
  run python3 -c '
import json, sys
events = [json.loads(line) for line in sys.stdin]
print({event["numbers"][0] for event in events if event["node"] == "n4"})' <<< "$output"
  assert_output "{2}"
}

@test "later nodes: trace shows their messages if it was started with all" {
  "$RAFTCTL_BIN" trace --link all:leader --type append_reply -a --json > "$RAFTCTL_HOME/messages" 3>&- &
  trace=$!
  raftctl member add
  until grep -q '"from":"n4"' "$RAFTCTL_HOME/messages"; do must_put colour red > /dev/null; done
  kill "$trace"
  wait "$trace" || true
}
