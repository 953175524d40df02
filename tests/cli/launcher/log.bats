#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# bats file_tags=launcher
load ../cli.bash

# Clusters of three use --timing wan: its long election timeout keeps the leader also on a busy machine.
setup() { cluster_home; }
teardown() { cluster_down; }

# await_stored: all nodes have the whole log on disk. A node can know that an entry is committed before its own disk has it.
await_stored() {
  wait_for converged
  local node
  for node in n1 n2 n3; do
    until raftctl inspect "$node" | awk '{ field[$1] = $2 } END { exit field["durable"] < field["log.last"] }'; do poll_pause; done
  done
}

@test "log shows index, term, type, size and payload" {
  cluster_up 1
  must_put colour blue
  run -0 raftctl log leader
  assert_line --index 0 --regexp '^INDEX +TERM +TYPE +SIZE +PAYLOAD$'
  assert_line --regexp '^ +1 +[0-9]+ +noop '
  assert_line --regexp '^ +[0-9]+ +[0-9]+ +command +[0-9]+ +put colour blue$'
}

@test "log shows text as it is and escapes what is none" {
  cluster_up 1
  must_put schlüssel 'größe 漢字 🙂'
  must_put binary $'a\x01\xff\n\tb\\c\x1b[31m'
  raftctl cas schlüssel 'größe 漢字 🙂' klein > /dev/null
  must_put long "$(printf 'ä%.0s' {1..200})"
  run -0 raftctl log leader
  assert_line --partial " put schlüssel 'größe 漢字 🙂'"
  assert_line --partial " put binary \$'a\\x01\\xff\\n\\tb\\\\c\\x1b[31m'"
  assert_line --partial " cas schlüssel 'größe 漢字 🙂' klein"
  assert_line --regexp ' put long ä+\.\.\.$'
  line=$(raftctl log leader --json | grep -m 1 cas)
  assert_equal "$(json '["payload"]' <<< "$line")" 'cas schlüssel größe 漢字 🙂 klein'
  raftctl down
  run -0 raftctl log n1
  assert_line --partial " cas schlüssel 'größe 漢字 🙂' klein"
}

@test "log prints a command that can be typed again" {
  cluster_up 1
  values=('a b' "it's" $'tab\there' $'\xff' '-x' '$HOME' '')
  for value in "${values[@]}"; do raftctl put -- "$value." "$value" > /dev/null; done
  # A request whose answer is late is sent again, and may then be in the log twice.
  last_commands() { raftctl log leader --json | sed 's/.*"command"://' | uniq | tail -n "${#values[@]}"; }
  commands=$(raftctl log leader | sed -n 's/.* command *[0-9]* *put/raftctl put/p')
  expected=$(last_commands)
  eval "$commands" > /dev/null
  assert_equal "$(last_commands)" "$expected"
  for value in "${values[@]}"; do assert_equal "$(raftctl get -- "$value.")" "$value"; done
}

@test "log takes ranges, from the end too" {
  cluster_up 1
  for i in 1 2 3 4; do must_put "key$i" x; done
  assert_equal "$(raftctl log leader 2..3 | tail -n +2 | awk '{ print $1 }' | tr '\n' ' ')" "2 3 "
  assert_equal "$(raftctl log leader 2 | tail -n +2 | awk '{ print $1 }')" 2
  assert_equal "$(raftctl log leader -1 | tail -n +2 | wc -l)" 1
  assert_equal "$(raftctl log leader -2.. | tail -n +2 | wc -l)" 2
  assert_equal "$(raftctl log leader ..3 | tail -n +2 | wc -l)" 3
  for bad in x 1..x 0 a..b 1...3; do
    run -2 raftctl log leader "$bad"
    assert_output --partial "invalid range \"$bad\""
  done
  run -2 raftctl log -3..
  assert_output "raftctl: log: a range needs a node, for example: raftctl log leader -3.."
}

@test "log refuses a range that runs backwards" {
  cluster_up 1
  for bad in 3..1 -1..-3; do
    run -2 --separate-stderr raftctl log leader "$bad"
    assert_equal "$output" ""
    assert_equal "$stderr" "raftctl: log: invalid range \"$bad\": the lower index must come first"
  done
}

@test "log of a range that lies outside says what there is" {
  cluster_up 1
  run -0 --separate-stderr raftctl log leader 1000..2000
  assert_equal "${#lines[@]}" 1
  [[ $stderr == *"has no entries in that range (it holds 1 to "* ]]
  run -0 --separate-stderr raftctl log leader 1000..2000 --json
  assert_equal "$output$stderr" ""
}

@test "log of a dead node comes from its store" {
  cluster_up 3 --timing wan
  must_put colour blue
  await_stored
  raftctl kill n2
  run -0 raftctl log n2
  assert_output --partial "put colour blue"
  raftctl down
  run -0 raftctl log n1
  assert_output --partial "put colour blue"
}

@test "log of a paused node says so and does not hang" {
  cluster_up 2
  raftctl pause n2
  run -1 raftctl log n2
  assert_output --partial "n2 is paused"
}

@test "log --diff: the same, and where two logs part" {
  cluster_up 3 --timing wan
  must_put colour blue
  await_stored
  run -0 raftctl log n1 --diff n2
  assert_output --partial "same log"
  raftctl kill n3
  must_put colour red
  run -0 raftctl log leader --diff n3
  assert_output --partial "n3: ends at"
  assert_equal "$(raftctl log leader --diff n3 --json | json '["conflict"]')" False
}

@test "log --diff: logs without a common index are not said to agree" {
  cluster_up 3 --timing wan
  await_stored
  raftctl kill n3
  for value in 1 2 3 4; do must_put colour "$value"; done
  wait_for converged
  raftctl snapshot n1 --keep 1
  run -11 raftctl log n1 --diff n3
  assert_line --index 0 "not compared: the logs of n1 and n3 hold no common index"
  assert_line --index 2 --regexp '^  n3: 1 to [0-9]+$'
  run -11 raftctl log n3 --diff n1 --json
  assert_equal "$(json '["conflict"]' <<< "$output")" None
  run -0 raftctl log n1 --diff n2
  raftctl snapshot n1 --keep 0
  run -0 raftctl log n1 --diff n2 # by the last entry of the snapshot
  # An election may add an entry after the snapshot.
  until raftctl snapshot n2 --keep 0 && run -11 raftctl log n2 --diff n3 && [[ ${lines[1]} == "  n2: no entries" ]]; do
    poll_pause
  done
  raftctl down
  run -11 raftctl log n2 --diff n3
}

@test "log --diff: an empty log is the beginning of every log" {
  cluster_up 1
  raftctl member add --learner
  must_put colour blue
  raftctl snapshot n1 --keep 1
  raftctl link all loss=100%
  raftctl member add --learner
  run -0 raftctl log n1 --diff n3
  assert_line --index 0 "n1 and n3 agree up to index 0; at 1:"
  assert_line --index 2 "  n3: ends at 0"
  run -0 raftctl log n3 --diff n3 --json
  assert_equal "$(json '["equal"]' <<< "$output")" True
  raftctl down
  run -0 raftctl log n1 --diff n3
  assert_line --index 2 "  n3: ends at 0"
}

@test "log --diff compares long values to their end" {
  cluster_up 2
  raftctl down
  data=$RAFTCTL_HOME/data
  for i in 1 2; do
    raftctl -c "one$i" up 1 -d
    raftctl -c "one$i" put key "$(printf %01000d "$i")"
    raftctl -c "one$i" down
    rm -r "$data/default/n$i"
    cp -r "$data/one$i/n1" "$data/default/n$i"
  done
  run -1 raftctl log n1 --diff n2
  assert_line "  the payloads differ in a part that is not shown"
  run -0 raftctl log n1 --diff n1
  assert_output --regexp "^n1 and n1 have the same log, up to index [0-9]+$"
  # A stopped node that has only a snapshot is not taken for an empty one.
  raftctl -c one1 up -d
  raftctl -c one1 put key last
  raftctl -c one1 snapshot n1 --keep 0
  raftctl -c one1 down
  run -0 raftctl -c one1 log n1 --diff n1 # by the last entry of the stored snapshot
  assert_output --regexp "the same log, up to index [1-9]"
}

@test "log --json is one object an entry" {
  cluster_up 1
  must_put colour blue
  raftctl log leader --json | is_json_lines
}

@test "log refuses an unknown node" {
  cluster_up 2
  run -4 raftctl log n9
  run -2 raftctl log n1,n2
  run -2 raftctl log n1 1..2 --diff n2
  run -4 raftctl -c nosuch log n1
}

@test "log without a node shows the terms of all logs" {
  cluster_up 3 --timing wan
  raftctl wait converged
  raftctl freeze
  raftctl poke n1 log=1,1,12
  run -0 raftctl log
  assert_line --index 0 "ID  COMMIT  TERMS FROM INDEX 1"
  assert_line --index 1 "n1       1   1  1 12"
  assert_line --index 2 "n2       1   1"
  run -0 raftctl log --json
  assert_equal "$(json "['terms']" <<< "${lines[0]}")" "[1, 1, 12]"
  raftctl pause n2
  run -0 raftctl log --json
  assert_line --index 1 --partial '"terms":null'
  run -11 raftctl log n1 --diff n2
  assert_output --partial "n2 is paused"
  run -2 raftctl log --diff n2
  assert_output --partial "--diff needs two nodes"
  raftctl down
  run -0 raftctl log
  assert_line --index 1 --regexp "^n1 .*  1  1 12$"
}

@test "log without a node says where a log ends that is far behind" {
  cluster_up 2 --frozen
  raftctl poke n1 log=1,1
  raftctl poke n2 "log=$(printf '1,%.0s' {1..24})1"
  run -0 raftctl log
  assert_line --index 0 --partial "TERMS FROM INDEX 6"
  assert_line --index 1 --regexp "^n1 .*  ends at index 2$"
}
