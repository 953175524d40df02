#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# bats file_tags=cmd
load ../cli.bash
load ../calm.bash

setup() {
  cluster_home
  cd "$RAFTCTL_HOME" || return
}
teardown() { cluster_down; }

@test "run runs commands and checks their output" {
  { calm_file && printf '%s\n' 'pre_vote: false' 'check_quorum: false'; } > calm.yaml
  cat > good.raft << 'EOF'
# A leader dies, the next one serves.
up -f calm.yaml
let old = status leader -o id
kill $old
campaign n2
wait leader!=$old --after $seq
put "two words" 'a  b'
get "two words"
expect ="a  b"
! get nokey
expect exit 1
expect 'no key "nokey"'
repeat 2
  put key$round $round
  get key$round
  expect =$round
end
start $old
wait converged
status -o id,state
expect 1 times LEADER
expect 2 times ~'^n[1-3]	follower$'
expect 0 times $old'	LEADER'
EOF
  run -0 --separate-stderr raftctl run good.raft
  assert_line "> wait leader!=\$old --after \$seq"
  assert_line "a  b"
  assert_equal "${lines[-1]}" "good.raft: passed, 15 commands and 8 expectations"
  assert_equal "$stderr" ""
}

@test "the variable seq comes from the last change, not from a value that looks like it" {
  raftctl up 1 -d
  cat > seq.raft << 'END'
put a "seq 999999"
let last = put b 1
get a
put c "$seq $last"
END
  raftctl run seq.raft
  read -r seq line < <(raftctl get c)
  assert_equal "$seq" "${line##* seq }"
  for option in -q --json; do
    for change in "put a 1" "resume n1"; do
      raftctl run - <<< "$change $option"$'\nput c $seq'
      assert [ "$(raftctl get c)" -ge "$seq" ]
    done
  done
}

@test "run: repeat and expect take variables, and round belongs to the innermost repeat" {
  cluster_up 1
  cat > rounds.raft << 'END'
put n 2
let n = get n
repeat $n
  repeat 1$round
    put inner $round
  end
  put outer $round
end
get inner
expect =12
get outer
expect ~^2{1,$n}$
END
  run -0 raftctl -q run rounds.raft
  assert_output "rounds.raft: passed, 29 commands and 2 expectations"
}

@test "run: a line fails if a value makes it wrong" {
  cluster_up 1
  raftctl put x '('
  for row in 'expect ~$x;invalid regular expression' 'expect exit $x;invalid exit code' \
    $'repeat $x\nend;repeat takes a number' $'repeat $round\nend;repeat takes a number'; do
    run -1 raftctl run - <<< $'let x = get x\n'"${row%;*}"
    assert_line "> let x = get x"
    assert_line --regexp "^raftctl: run: stdin:2: .*${row#*;}"
  done
  run -1 --separate-stderr raftctl run --json - <<< $'repeat $seq\nget x\nend'
  assert_equal "$(head -n 1 <<< "$output" | json '["ok"], value["line"]')" "(False, 1)"
}

@test "run stops at the first failure with file, line, command and what was seen" {
  cat > bad.raft << 'EOF'
up 1
put a 1
get a
expect =2
put a 3
EOF
  run -1 --separate-stderr raftctl run bad.raft
  assert_equal "$stderr" 'raftctl: run: bad.raft:4: expect =2: the output does not equal "2"
  seen of "get a": exit code 0 (success, or true), output:
    1'
  assert_equal "$(raftctl get a)" 1
  printf 'put a 4\nget nokey\nput a 5\n' > other.raft
  run -1 --separate-stderr raftctl run other.raft
  assert_equal "$stderr" 'raftctl: run: other.raft:2: get nokey: it failed
  seen: exit code 1 (failure, or false), output:
    raftctl: get: no key "nokey"'
  assert_equal "$(raftctl get a)" 4
  printf '! get a' > other.raft
  run -1 raftctl -q run other.raft
  assert_line "raftctl: run: other.raft:1: ! get a: it succeeded, but was expected to fail"
}

@test "run starts no script that has an error" {
  cluster_up 1
  cat > bad.raft <<< $'put a 1\nptu a 2'
  run -2 raftctl run bad.raft
  assert_output "raftctl: run: bad.raft:2: unknown command \"ptu\"; did you mean put?"
  run -1 raftctl get a
  printf '# Saved by the dashboard.\nstepwise\nnodes 3\n' > saved.raft
  run -2 raftctl run saved.raft
  assert_output "raftctl: run: saved.raft:2: this is a story for a simulated cluster; run it with: raftctl sim --story saved.raft"
  run -2 raftctl run nosuch.raft
  assert_output "raftctl: run: nosuch.raft: cannot read it: No such file or directory"
  run -2 raftctl run .
  assert_output "raftctl: run: .: it is a directory, not a file"
  run -2 raftctl run
  run -2 raftctl run a b
  for empty in "" $'\n\n' '# only a remark' $'repeat 3\nend'; do
    run -2 raftctl run - <<< "$empty"
    assert_output "raftctl: run: stdin: the script contains no commands"
  done
  run -2 raftctl run - < /dev/null
  head -c 1048577 /dev/zero | tr '\0' '#' > long.raft
  run -2 raftctl run long.raft
  assert_output --partial "long.raft: it is larger than 1024 KiB"
}

@test "run - reads stdin, -c and --timeout pass, -q is silent, --json tells each line" {
  raftctl -c one up 1 -d
  run -0 raftctl -c one -q run - <<< $'put a 1\nget a\nexpect =1'
  assert_output "stdin: passed, 2 commands and 1 expectation"
  run -4 raftctl get a
  raftctl -c one run - --json <<< $'get a\nexpect =1' > out
  is_json_lines < out
  assert_equal "$(tail -n 1 out | json '["line"], value["text"], value["ok"], value["output"]')" \
    "(2, 'expect =1', True, '1\\n')"
  raftctl -c one kill n1
  run -1 raftctl -c one run --timeout 0.5 - <<< "wait leader"
  assert_output --partial "not true within 0.5 s"
  run -1 raftctl -c one --json run -t 5 - <<< "wait leader -t 100ms"
  assert_equal "$(head -n 1 <<< "$output" | json '["ok"], value["exit"], value["why"]')" "(False, 124, 'it failed')"
}

@test "run ends cleanly when it is interrupted, and so does its command" {
  cluster_up 1
  mkfifo "$RAFTCTL_HOME/told"
  for signal in INT TERM; do
    # bash starts what runs in the background with SIGINT ignored; env gives it back.
    printf 'status\nwait leader=n9\nput a 1' |
      env --default-signal=INT "$RAFTCTL_BIN" run - > "$RAFTCTL_HOME/told" 2> "$RAFTCTL_HOME/err" 3>&- &
    runner=$!
    # Its second command has begun when it was told.
    grep -m 1 -q '^> wait' "$RAFTCTL_HOME/told"
    kill -"$signal" "$runner"
    status=0
    wait "$runner" || status=$?
    assert_equal "$status" "$((128 + $(kill -l "$signal")))"
    assert_equal "$(cat "$RAFTCTL_HOME/err")" "raftctl: run: stdin:2: wait leader=n9: interrupted"
  done
  run -1 raftctl get a
}

@test "the command of run ends when run is killed" {
  cluster_up 1
  "$RAFTCTL_BIN" run - <<< 'wait leader=n9 --timeout 1h' > /dev/null 3>&- &
  runner=$!
  until child=$(pgrep -P "$runner" -f 'leader=n9'); do kill -0 "$runner" && poll_pause || return; done
  slay "$runner"
  await_exit "$child"
}

@test "\$run is a number that is new each time a script runs" {
  cluster_up 1
  # The second script ends with exit code 1 if it finds the key of the first one.
  printf '! get key$run\nput key$run value\nget key$run\nexpect =value\n' > number.raft
  raftctl run number.raft
  raftctl run number.raft
}

@test "a mistyped line does not satisfy !, unless the script expects its exit code" {
  cluster_up 1
  for line in 'put colour red --timout 1' 'put colour red --at n5' 'assert up n5' 'exec app -- ./missing'; do
    run -1 raftctl run - <<< "! $line"
    assert_output --partial 'tested nothing'
  done
  run -0 raftctl run - << END
! kill n5
expect n5
expect exit 4
! start down
! put $(printf %5000s '' | tr ' ' k) value
END
}

@test "run checks all of a long output" {
  cluster_up 1
  { yes a | head -c 1048575; printf b; } | raftctl put long -
  run -0 raftctl -q run - <<< $'get long\nexpect 1 times b\nexpect 0 times c'
}
