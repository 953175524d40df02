#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# bats file_tags=launcher
load ../cli.bash

setup() { cluster_home; }
teardown() { cluster_down; }

@test "logs shows the lines of each process with its name in front" {
  cluster_up 3
  echo "a line of n2" >> "$RAFTCTL_HOME/data/default/n2.log"
  echo "a line of n3" >> "$RAFTCTL_HOME/data/default/n3.log"
  run -0 raftctl logs
  assert_line "n2  | a line of n2"
  assert_line "n3  | a line of n3"
  echo "a line" | tee -a "$RAFTCTL_HOME"/data/default/{n1,supervisor}.log > /dev/null
  assert_equal "$(raftctl logs -n 1 | cut -c 1-3 | uniq | paste -sd,)" "n1 ,n2 ,n3 ,sup"
  assert_equal "$(raftctl logs n3 --json | sed -n 1p | json '["node"]')" n3
  assert_equal "$(raftctl logs n2 n3 -n 99999 | cut -c 1-3 | uniq | paste -sd,)" "n2 ,n3 "
  run -0 raftctl logs n2
  refute_line --regexp "^n3 "
}

@test "logs shows a last line without its end, and reports a file that it cannot open" {
  cluster_up 1
  raftctl kill n1
  log=$RAFTCTL_HOME/data/default/n1.log
  printf 'last words' >> "$log"
  run -0 raftctl logs n1 -n 1
  assert_output "n1  | last words"
  rm "$log"
  ln -s n1.log "$log"
  run -1 raftctl logs n1
  assert_output --partial "cannot read $log: "
  rm "$log"
}

@test "a node writes down what becomes of it, and why" {
  cluster_up 3
  killed=$(kill_leader)
  must_put key value # The winner has then written its lines.
  run -0 raftctl logs "!$killed"
  assert_output --regexp 'n[123]  \| [0-9-]+T[0-9:.]+Z n[123]: election won with [23] of 3 votes'
  assert_output --regexp 'candidate -> leader in term [0-9]+'
  refute_output --partial sent_heartbeat
}

@test "logs -n limits each process" {
  cluster_up 1
  raftctl kill n1 # it shall write no line of its own now
  printf '%s\n' 1 2 3 >> "$RAFTCTL_HOME/data/default/n1.log"
  run -0 raftctl logs n1 -n 2
  assert_output "n1  | 2
n1  | 3"
  run -0 raftctl logs n1 -n 0
  assert_output ""
  run -2 raftctl logs -n few
}

@test "logs -f goes on as lines are written" {
  cluster_up 1
  mkfifo "$RAFTCTL_HOME/fifo"
  "$RAFTCTL_BIN" logs n1 -f > "$RAFTCTL_HOME/fifo" 3>&- &
  follower=$!
  exec 8< "$RAFTCTL_HOME/fifo"
  echo "the first" >> "$RAFTCTL_HOME/data/default/n1.log"
  until [[ ${line:-} == *"the first" ]]; do read -r line <&8; done
  echo "the second" >> "$RAFTCTL_HOME/data/default/n1.log"
  until [[ $line == "n1  | the second" ]]; do read -r line <&8; done
  kill "$follower"
  wait "$follower" || true
  exec 8<&-
}

@test "logs prints a long line in pieces and loses no byte" {
  cluster_up 1
  raftctl kill n1 # it shall write no line of its own now
  piece=$(printf '%08191d' 0)
  printf '%s\n' "$piece" "${piece}xy" end >> "$RAFTCTL_HOME/data/default/n1.log"
  run -0 raftctl logs n1 -n 4
  assert_output "$(printf 'n1  | %s\n' "$piece" "$piece" xy end)"
}

@test "logs works on a stopped cluster" {
  cluster_up 2
  echo "last words" >> "$RAFTCTL_HOME/data/default/n2.log"
  raftctl down
  run -0 raftctl logs n2
  assert_output --partial "last words"
  run -3 raftctl logs leader
}

@test "logs --json" {
  cluster_up 1
  raftctl kill n1 # it shall write no line of its own now
  echo 'a "line"' >> "$RAFTCTL_HOME/data/default/n1.log"
  assert_equal "$(raftctl logs n1 -n 1 --json | json '["line"]')" 'a "line"'
}

@test "logs refuses an unknown node" {
  cluster_up 1
  run -4 raftctl logs n9
  run -4 raftctl -c nosuch logs
  run -4 raftctl logs n1 n9
}

@test "logs reads on where a full file was renamed, and -f follows" {
  cluster_up 1
  raftctl stop n1 # it writes no more
  log=$RAFTCTL_HOME/data/default/n1.log
  echo "the first" >> "$log"
  mkfifo "$RAFTCTL_HOME/lines"
  raftctl logs n1 -f > "$RAFTCTL_HOME/lines" 3>&- &
  exec 8< "$RAFTCTL_HOME/lines"
  until read -r line <&8 && [[ $line == *"the first" ]]; do :; done
  echo "the second" >> "$log"
  mv "$log" "$log.1"
  echo "the third" > "$log"
  read -r line <&8
  assert_equal "$line" "n1  | the second"
  read -r line <&8
  assert_equal "$line" "n1  | the third"
  exec 8<&-
  wait $! || true
  run -0 raftctl logs n1 -n 2
  assert_output "n1  | the second
n1  | the third"
}

@test "logs -f follows a member that is added later" {
  cluster_up 1
  echo "the first" >> "$RAFTCTL_HOME/data/default/n1.log"
  mkfifo "$RAFTCTL_HOME/lines"
  raftctl logs -f > "$RAFTCTL_HOME/lines" 3>&- &
  exec 8< "$RAFTCTL_HOME/lines"
  read -r _ <&8
  raftctl member add 8<&-
  echo "a line" >> "$RAFTCTL_HOME/data/default/n2.log"
  grep -q '^n2  | ' <&8
  exec 8<&-
  wait $! || true
}

@test "logs sup prints the file of the supervisor alone, also when the cluster is down" {
  cluster_up 1
  echo "a line" >> "$RAFTCTL_HOME/data/default/supervisor.log"
  run -0 raftctl logs sup
  assert_output "sup | a line"
  raftctl down
  run -0 raftctl logs sup -n 1
  assert_output "sup | a line"
}

@test "logs --by-time merges by the times in the lines; a line without one follows its predecessor" {
  cluster_up 2
  raftctl down
  cd "$RAFTCTL_HOME/data/default"
  printf '%s\n' '2026-01-01T10:00:00.1Z a' b '{"ts":"2026-01-01T11:00:02+0100"} e' > n1.log
  printf '%s\n' '2026-01-01 12:00:00,25 c' '[7] 2026/01/01 12:00:01 d' '2026-01-01T10:00:03Z f' > n2.log
  : > supervisor.log
  assert_equal "$(TZ=EET-2 raftctl logs --by-time | awk '{ printf $NF }')" abcdef
  assert_equal "$(TZ=EET-2 raftctl logs --by-time -n 2 | awk '{ printf $NF }')" bdef
}
