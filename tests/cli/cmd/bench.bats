#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# bats file_tags=cmd
load ../cli.bash

setup() { cluster_home; }
teardown() { cluster_down; }

# bench OPTION..: a second of requests, each with enough time for a busy machine. The result is in $result.
bench() {
  raftctl -q --json bench --for 1 --timeout 60 "$@" > "$RAFTCTL_HOME/result"
  result=$(cat "$RAFTCTL_HOME/result")
}

# holds EXPRESSION: it is true for the result (r), its writes (w) and its reads (q).
holds() { assert_equal "$1: $(json " and (lambda r, w, q: $1)(value, value['writes'], value['reads'])" <<< "$result")" "$1: True"; }

# begin_bench: starts a long run, and returns when it has printed a line.
begin_bench() {
  mkfifo "$RAFTCTL_HOME/lines"
  "$RAFTCTL_BIN" bench --for 600 > "$RAFTCTL_HOME/lines" 2> "$RAFTCTL_HOME/errors" 3>&- &
  exec 8< "$RAFTCTL_HOME/lines"
  read -r _ <&8
}

# ended_with CODE: the run ends with this exit code. `run wait` cannot tell: a subshell has not this child.
ended_with() {
  local code=0
  wait $! || code=$?
  assert_equal "$code" "$1"
}

@test "bench prints each second and a result" {
  cluster_up 3
  run -0 raftctl bench --for 1200ms --size 5 --timeout 60
  assert_line --index 0 --regexp '^[0-9]+/s  p50 [0-9.]+ ms  p99 [0-9.]+ ms  slowest [0-9.]+ ms  0 failed$'
  assert_line --regexp '^ +REQUESTS +PER SECOND +p50 ms +p90 ms +p99 ms +p99.9 ms +max ms$'
  assert_line --regexp '^writes( +[0-9.]+){7}$'
  refute_line --partial reads
  assert_equal "$(raftctl get bench-8)" xxxxx
  raftctl --json bench --for 1200ms | is_json_lines
}

@test "bench mixes reads and writes of several clients" {
  cluster_up 3
  bench --clients 2 --outstanding 3 --reads 25
  holds "r['failed'] == 0 and r['unsent'] == 0 and r['loop'] == 'closed'"
  # Each of the 6 senders has sent 3 writes, then a read.
  holds "0 <= w['requests'] - 3 * q['requests'] <= 18"
  holds "0 < w['p50_ms'] <= w['p90_ms'] <= w['p99_ms'] <= w['p999_ms'] <= w['max_ms']"
  bench --reads 100
  holds "w['requests'] == 0 and q['requests'] > 0"
  holds "w['p50_ms'] is None and w['max_ms'] is None"
}

@test "bench --rate counts each request that was due" {
  cluster_up 3
  bench --rate 40
  holds "r['loop'] == 'open' and w['requests'] + r['failed'] + r['unsent'] == 40"
  # Of fewer than 100 requests, p99 and p99.9 are the slowest one.
  run -0 raftctl -q bench --rate 40 --for 1 --timeout 60
  run -0 awk '$1 == "writes" { print (0 < $4 && $4 <= $5 && $5 <= $6 && $6 == $7 && $7 == $8), $0 }' <<< "$output"
  assert_output --regexp '^1 writes'
  bench --rate 1000000 --clients 1
  holds "r['unsent'] > 0 and w['requests'] + r['failed'] + r['unsent'] == 1000000"
  run raftctl -q bench --rate 1000000 --clients 1 --for 100ms --timeout 60
  [[ $status -eq 0 || $status -eq 6 ]] # 6: the machine was too busy to send one
  assert_output --partial "due but not sent, because no client was free: raise --clients or lower --rate"
}

@test "bench counts the time of the requests that end after --for" {
  cluster_up 3 --timing 3000
  raftctl link all delay=600ms
  bench --clients 1
  holds "w['max_ms'] >= 1200 and w['rate'] <= 1 / 1.2"
}

@test "bench --rate adds outstanding requests on slow links, unless their number is given" {
  cluster_up 3 --timing 3000
  raftctl link all delay=250ms
  # With a round trip of 500 ms, 8 outstanding requests allow at most 48 requests in 3 s.
  bench --rate 100 --for 3
  holds "r['clients'] == 8 and r['outstanding'] > 1 and w['requests'] > 48"
  bench --rate 100 --clients 8
  holds "r['outstanding'] == 1 and w['requests'] <= 16"

  # This leaves descriptors for 16 outstanding requests.
  ulimit -n 112
  bench --rate 100
  holds "r['outstanding'] <= 2 and r['failed'] == 0"
}

@test "bench works with each app" {
  for app in bank queue; do
    run -0 raftctl up 1 --app $app -d
    bench --reads 50
    holds "r['app'] == '$app' and r['failed'] == 0 and w['requests'] > 0 and q['requests'] > 0"
    run -0 raftctl down --wipe --yes
  done
}

@test "bench prints the result after ^C" {
  cluster_up 1
  begin_bench
  kill -INT $!
  run cat <&8
  assert_line --regexp '^writes( +[0-9.]+){7}$'
  ended_with 130
}

@test "bench ends when its output is closed" {
  cluster_up 1
  run -0 timeout 60 bash -o pipefail -c '"$RAFTCTL_BIN" bench --for 600 | head -n 1'
  assert_output --partial failed
}

@test "bench ends with the cluster" {
  cluster_up 1
  begin_bench
  raftctl down
  run cat <&8
  assert_line --regexp '^writes'
  ended_with 3
  assert_equal "$(cat "$RAFTCTL_HOME/errors")" "raftctl: bench: cluster default is not running; start it with: raftctl -c default up"
}

@test "bench refuses bad options" {
  for options in "--clients 0" "--outstanding many" "--size 1048577" "--reads 101" "--rate 0" "--for soon"; do
    # shellcheck disable=SC2086 # an option and its value
    run -2 raftctl bench $options
    assert_output --partial "bench: ${options% *}: \"${options#* }\" is not a "
  done
  run -2 raftctl bench --clients 50 --outstanding 30
  assert_output --partial "--clients 50 with --outstanding 30 means 1500 concurrent requests, but the limit is 1024"
  run -2 raftctl bench --for 0
  assert_output --partial "--for must be greater than 0, such as"
  run -2 raftctl bench now
}

@test "bench says why it cannot run" {
  run -4 raftctl bench
  cluster_up 3
  run -1 bash -c 'ulimit -n 80 && "$RAFTCTL_BIN" bench --clients 100'
  assert_output --partial "100 concurrent requests need 364 open files, but the limit is 80; lower --clients"
  run -0 raftctl kill all
  run -6 raftctl bench --timeout 100ms
  assert_output --partial "0 of 3 nodes are up, a quorum is 2"
  run -0 raftctl down --wipe --yes
  run -0 raftctl up 1 --app bank -d
  run -2 raftctl bench --size 10
  assert_output --partial "--size: cluster default runs the bank app, which stores no values; omit this option"
}
