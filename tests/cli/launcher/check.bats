#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# bats file_tags=launcher
load ../cli.bash

setup() { cluster_home; }
teardown() { cluster_down; }

@test "check compares the nodes of a correct cluster and finds nothing" {
  cluster_up 3
  for i in {1..5}; do raftctl -q put "key$i" "value $i"; done
  raftctl wait converged
  run -0 raftctl check
  assert_line --regexp '^log_matching +ok +[1-9]'
  assert_line --regexp '^state_machine_safety +ok +[1-9]'
  refute_output --partial FAILED
  run -0 raftctl --json check
  assert_equal "$(json '["ok"]' <<< "$output")" True
}

@test "check -f holds through the death of a leader and ends with the cluster" {
  cluster_up 3
  "$RAFTCTL_BIN" --json check --follow > "$RAFTCTL_HOME/result" 3>&- &
  until grep -qF "$RAFTCTL_HOME/run/" "/proc/$!/maps"; do kill -0 $!; poll_pause; done # It has found the cluster.
  raftctl put before 1
  raftctl kill leader
  raftctl wait leader
  raftctl put after 2
  raftctl start down
  raftctl wait converged
  raftctl down
  wait $!
  assert_equal "$(json '["ok"]' < "$RAFTCTL_HOME/result")" True
}

@test "check names what is wrong with its command line, and a stopped cluster" {
  cluster_up 1
  run -2 raftctl check n1
  run -2 raftctl check --for soon
  raftctl down
  run -3 raftctl check
}

@test "check --history finds the answers of concurrent clients linearizable, also when leaders die" {
  cluster_up 3
  export RAFTCTL_HISTORY=$RAFTCTL_HOME/history
  raftctl put shared before
  clients=()
  for client in 1 2 3; do
    for i in {1..4}; do
      raftctl put shared "$client-$i"
      raftctl get shared
      raftctl cas shared "$client-$i" "$client-$i-swapped" || true
    done > /dev/null 2>&1 3>&- &
    clients+=($!)
  done
  raftctl kill leader
  raftctl wait leader
  raftctl start down
  wait "${clients[@]}"
  raftctl del shared
  run -0 raftctl check --history "$RAFTCTL_HISTORY"
  assert_output --regexp '^linearizable: 3[0-9] operations on 1 key'
  run -0 raftctl --json check --history "$RAFTCTL_HISTORY"
  assert_equal "$(json '["ok"], value["conflict"]' <<< "$output")" "(True, [])"
}

@test "a history is never appended to a file of another kind" {
  cluster_up 1
  cd "$RAFTCTL_HOME"
  cp "$(raftctl path)/cluster.json" .
  echo precious > notes
  echo '{"name":"mine"}' > package.json
  printf '\n{"call":"home"}\n' > tasks.jsonl
  for file in cluster.json notes package.json tasks.jsonl; do
    cp $file expected
    RAFTCTL_HISTORY=$file run -5 raftctl put history 1
    cmp expected $file
  done
  run -1 raftctl get history

  echo > history
  for value in 1 2; do RAFTCTL_HISTORY=history raftctl put history $value; done
  run -0 raftctl check --history history

  printf '{ "value": "%05000d", "key": "b", "verb": "put", "call": "mine" }\n' 1 > shared
  RAFTCTL_HISTORY=shared raftctl put history 3
}

@test "check --history judges values with a NUL byte" {
  cluster_up 1
  export RAFTCTL_HISTORY=$RAFTCTL_HOME/history
  printf 'a\0b' | raftctl put key -
  raftctl get key > /dev/null
  run -0 raftctl check --history "$RAFTCTL_HISTORY"
  for byte in '\351' '\001'; do # As JSON text these would be too long for a line.
    head -c 500000 /dev/zero | tr '\0' "$byte" | RAFTCTL_HISTORY=$RAFTCTL_HOME/large raftctl put large -
  done
  run -0 raftctl check --history "$RAFTCTL_HOME/large"
  sed -i '$s/YQBi/YQBj/' "$RAFTCTL_HISTORY" # The read differs after that byte.
  run -11 raftctl check --history "$RAFTCTL_HISTORY"
}

@test "check --history judges a queue, and begins with what it holds" {
  raftctl -c queue up 3 --app queue -d
  raftctl -c queue queue create work
  raftctl -c queue queue put work first
  export RAFTCTL_HISTORY=$RAFTCTL_HOME/history
  raftctl -c queue queue put work second
  raftctl -c queue queue get work
  raftctl -c queue queue get work
  run -0 raftctl check --history "$RAFTCTL_HISTORY"
  assert_output "linearizable: 3 operations on 1 key, 0 with an unknown outcome"
}

@test "check --history judges a bank, also when its leader dies" {
  raftctl -c bank up 3 --app bank -d
  raftctl -c bank bank credit 50
  export RAFTCTL_HISTORY=$RAFTCTL_HOME/history
  raftctl -c bank bank debit 20
  raftctl -c bank kill leader
  raftctl -c bank wait leader
  run -1 raftctl -c bank bank debit 31
  raftctl -c bank bank credit 5
  raftctl -c bank bank query
  run -0 raftctl check --history "$RAFTCTL_HISTORY"
  assert_output "linearizable: 4 operations on 1 account, 0 with an unknown outcome"
  # The last answer is as if the credit had been lost.
  sed -i '$s/"balance":35/"balance":30/' "$RAFTCTL_HISTORY"
  run -10 raftctl check --history "$RAFTCTL_HISTORY"
  assert_line "not linearizable: 4 operations on 1 account, 0 with an unknown outcome"
  assert_line "  lines 5 to 6: credit 5 -> ok 35"
  assert_line "  lines 7 to 8: query -> ok 30"
}

# write_history LINE..: a record in which each operation ends before the next one begins.
write_history() {
  local i=0 line
  for line in "$@"; do
    i=$((i + 1))
    printf '{"call":"%d",%s}\n{"answer":"%d",%s}\n' "$i" "${line%%;*}" "$i" "${line#*;}"
  done > "$RAFTCTL_HOME/history"
}

@test "check --history counts the operations of a conflict that it does not list" {
  local operations=() i
  for i in {1..17}; do
    operations+=('"verb":"push","key":"q","value":"x";"status":"ok"' '"verb":"pop","key":"q";"status":"ok","value":"x"')
  done
  write_history '"verb":"pop","key":"q";"status":"not_found"' "${operations[@]}" "${operations[1]}"
  run -10 raftctl check --history "$RAFTCTL_HOME/history"
  assert_line --regexp '^  and [0-9]+ more$'
  run -10 raftctl --json check --history "$RAFTCTL_HOME/history"
  assert_equal "$(json '["conflict"][-1][:5], len(value["conflict"]), value["conflict_unlisted"] > 0' <<< "$output")" "('lines', 16, True)"
}

@test "check --history names answers that contradict each other" {
  write_history '"verb":"put","key":"a","value":"1";"status":"ok"' '"verb":"put","key":"a","value":"2";"status":"ok"' \
    '"verb":"put","key":"b","value":"3";"status":"ok"' '"verb":"get","key":"a";"status":"ok","value":"1"'
  run -10 raftctl check --history "$RAFTCTL_HOME/history"
  assert_line "not linearizable: 4 operations on 2 keys, 0 with an unknown outcome"
  assert_line "  lines 3 to 4: put a 2 -> ok"
  assert_line "  lines 7 to 8: get a -> ok 1"
  refute_output --partial "put b"
  run -10 raftctl --json check --history "$RAFTCTL_HOME/history"
  assert_equal "$(json '["ok"], value["objects_wrong"]' <<< "$output")" "(False, 1)"
}

@test "check --history blames nobody for what other clients wrote" {
  write_history '"verb":"put","key":"a","value":"1";"status":"ok"' '"verb":"get","key":"a";"status":"ok","value":"other"'
  run -11 raftctl check --history "$RAFTCTL_HOME/history"
  assert_line "undecided: 1. Their responses may contain data that no recorded client wrote"
  refute_output --partial "gave up"
  write_history '"verb":"get","key":"a";"status":"ok","value":"old"' '"verb":"put","key":"a","value":"1";"status":"unknown"' \
    '"verb":"get","key":"a";"status":"ok","value":"1"' '"verb":"put","key":"a","value":"2";"status":"failed"'
  run -0 raftctl check --history "$RAFTCTL_HOME/history" --freeze
  assert_line "raftctl: check: note: --freeze has no effect with --history"
}

@test "check --history judges a call without a cluster with the only cluster of the file" {
  put='"cluster":"x","verb":"put","key":"a","value":"1";"status":"ok"'
  get='"verb":"get","key":"a";"status":"ok","value":"1"'
  write_history "$put" "${put/1/2}" "$get"
  run -10 raftctl check --history "$RAFTCTL_HOME/history"
  write_history '"verb":"put","key":"a","value":"1";"status":"ok"' '"cluster":"x",'"$get" "${put/1/2}" \
    '"verb":"del","key":"a";"status":"ok"' '"cluster":"x","verb":"get","key":"a";"status":"not_found"'
  run -0 raftctl check --history "$RAFTCTL_HOME/history"
  write_history "$put" "${put/x/y}" "${get/\"a\"/\"b\"}"
  run -0 raftctl check --history "$RAFTCTL_HOME/history"
  write_history "$put" "${put/x/y}" "$get"
  run -0 raftctl check --history "$RAFTCTL_HOME/history"
  assert_output --regexp 'warning: .*line 5: the file refers to several clusters'
  lost='"cluster":"x","verb":"get","key":"a";"status":"not_found"'
  write_history "$put" "${put/x/y}" '"verb":"del","key":"a";"status":"ok"' "$lost"
  run -11 raftctl check --history "$RAFTCTL_HOME/history"
  assert_line 'undecided: 1. A call without a "cluster" field may explain their responses'
  write_history "${put/\"a\"/\"b\"}" "${put/x/y}" "$get" "${lost/\"a\"/\"b\"}"
  run -10 raftctl check --history "$RAFTCTL_HOME/history"
}

@test "check --history refuses a value that is no text" {
  put='"verb":"put","key":"a","value":"1";"status":"ok"'
  for line in '"get";"status":"ok","value":1' '"get";"status":"ok","value":null' '"pop";"status":"ok"' \
    '"cas","expected":1,"value":"2";"status":"ok"' '"cas","expected":"2","value":"3";"status":"mismatch","value":1'; do
    write_history "$put" '"key":"a","verb":'"$line"
    run -2 raftctl check --history "$RAFTCTL_HOME/history"
    assert_output --regexp 'line [34]: .* \(a string\)'
  done
  write_history '"verb":"get","key":"a";"status":"not_found","value":""' "$put"
  run -0 raftctl check --history "$RAFTCTL_HOME/history"
}

@test "check --history reads files as editors save them, and skips no line" {
  cd "$RAFTCTL_HOME"
  write_history '"verb":"put","key":"a","value":"1";"status":"ok"' '"verb":"get","key":"a";"status":"not_found"'
  { printf '\xef\xbb\xbf\t\n' && tr '\n' '\r' < history; } > saved
  run -10 raftctl check --history saved
  assert_line "  lines 4 to 5: get a -> not_found"
  iconv -f UTF-8 -t UTF-16 history > saved
  run -2 raftctl check --history saved
  assert_output --partial "saved, line 1: byte 1 of the line (ff) is not UTF-8"
  sed '4s/^/\x00\x00\x00\x00/' history > saved
  run -2 raftctl check --history saved
  assert_output --partial "saved, line 4: byte 1 of the line (00) is not UTF-8"
}

@test "check --history names the line that is wrong, and a file that cannot be used" {
  write_history '"verb":"put","key":"a","value":"1";"status":"fine"'
  run -2 raftctl check --history "$RAFTCTL_HOME/history"
  assert_output --partial "history, line 2: status must be ok,"
  while IFS='|' read -r operation message; do
    write_history "$operation"
    run -2 raftctl check --history "$RAFTCTL_HOME/history"
    assert_output --partial "$message"
  done << 'END'
"verb":"swap","key":"a";"status":"ok"|line 1: verb must be
"verb":"get";"status":"ok"|line 1: this verb needs a key
"verb":"push","key":"a";"status":"ok"|line 1: this verb needs a value
"verb":"cas","key":"a","value":"1";"status":"ok"|line 1: this verb needs "expected"
"verb":"debit";"status":"ok"|line 1: this verb needs an amount
"verb":"get","key":"a";"status":"ok"|line 2: this response needs a value
"verb":"query";"status":"ok"|line 2: a bank response needs the balance
END
  echo '{"answer":"1","status":"ok"}' > "$RAFTCTL_HOME/history"
  run -2 raftctl check --history "$RAFTCTL_HOME/history"
  assert_output --partial "line 1: this response has no matching call"
  echo "put a 1" > "$RAFTCTL_HOME/history"
  run -2 raftctl check --history "$RAFTCTL_HOME/history"
  assert_output --partial "history, line 1: column 3: "
  : > "$RAFTCTL_HOME/history"
  run -11 raftctl check --history "$RAFTCTL_HOME/history"
  for outcome in failed unknown; do
    write_history '"verb":"put","key":"a","value":"1";"status":"'$outcome'"'
    run -11 raftctl check --history "$RAFTCTL_HOME/history"
    assert_line --index 0 --regexp '^unknown: '
  done
  write_history '"verb":"put","key":"a","value":"1";"status":"ok"' '"verb":"get","key":"a";"status":"unknown"'
  run -0 raftctl check --history "$RAFTCTL_HOME/history"
  assert_output --partial "contains only writes and unknown outcomes, so a lost write would not be noticed"
  run -1 raftctl check --history "$RAFTCTL_HOME/missing"
  assert_output --partial "cannot read"
  cluster_up 1
  RAFTCTL_HISTORY=$RAFTCTL_HOME/no/folder run -1 raftctl put a 1
  assert_output --partial "nothing was sent"
  run -1 raftctl get a
}
