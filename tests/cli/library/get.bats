#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# bats file_tags=library
load ../cli.bash
load ../calm.bash

setup() { cluster_home; }
teardown() { cluster_down; }

@test "get prints the value raw" {
  cluster_up 1
  must_put key 'a  b'
  run -0 --separate-stderr raftctl get key
  assert_output 'a  b'
  assert_equal "$(raftctl get key --json | json '["value"]')" 'a  b'
}

@test "get --json also has the bytes of a value that is not UTF-8" {
  cluster_up 1
  printf 'a\xff\n' | raftctl put key -
  run -0 raftctl get key --json
  assert_equal "$(json '["value_base64"]' <<< "$output" | base64 -d | od -An -tx1 | tr -d " \n")" 61ff0a
  must_put key text
  run -0 raftctl get key --json
  refute_output --partial base64
}

@test "get --raw prints exactly the bytes, so that a pipe copies them" {
  cluster_up 1
  for value in text $'two\nlines\n' $'\n' '' $'a\xff\r\n'; do
    printf %s "$value" | raftctl put one -
    raftctl get one --raw | raftctl put other -
    cmp <(raftctl get other --raw) <(printf %s "$value")
  done
  run -1 --separate-stderr raftctl get nokey --raw
  assert_output ""
  run -2 raftctl get one --raw --json
}

@test "get of a missing key ends with exit code 1" {
  cluster_up 1
  run -1 --separate-stderr raftctl get nokey
  assert_output ""
  [[ $stderr == *'no key "nokey"'* ]]
  run -1 raftctl get nokey --json
  assert_equal "$(json '["status"], value["value"]' <<< "$output")" "('not_found', None)"
}

@test "get refuses wrong arguments" {
  cluster_up 1
  run -2 raftctl get
  run -2 raftctl get ''
  run -2 raftctl get a b
  run -4 raftctl -c nosuch get a
}

@test "get adds no entry to the log" {
  cluster_up 3
  log='["leader"], [(node["term"], node["log"]["last"]) for node in value["nodes"]]'
  raftctl rate 0.1 # The leader stays.
  must_put key one
  raftctl wait converged
  before=$(raftctl status --json | json "$log")
  for _ in 1 2 3; do assert_equal "$(raftctl get key)" one; done
  assert_equal "$(raftctl status --json | json "$log")" "$before"
}

@test "get from each node returns the last acknowledged value" {
  cluster_up 3
  for value in one two three; do
    must_put key "$value"
    for node in n1 n2 n3; do
      assert_equal "$(raftctl get key --at "$node")" "$value"
    done
  done
}

@test "a node that is cut off refuses get; --stale returns its own value" {
  cluster_up 3
  must_put key old
  leader=$(leader)
  follower=n$((${leader#n} % 3 + 1))
  assert_equal "$(raftctl get key --at "$follower")" old
  raftctl partition isolate "$follower"
  must_put key new
  run -6 raftctl get key --at "$follower" -t 5
  assert_equal "$(raftctl get key --at "$follower" --stale)" old
  raftctl heal
  raftctl wait converged
  assert_equal "$(raftctl get key --at "$follower" --stale)" new
}

@test "get --prefix prints sorted keys and values, and escapes their bytes" {
  cluster_up 1 --timing wan
  for key in user/b other user/ $'user/a\n\\\xff'; do must_put "$key" $'one\ttwo'; done
  wait_for converged # A node replies before it publishes its commit index.
  last=$(raftctl status n1 -o commit)

  run -0 raftctl get --prefix user/b
  assert_output $'user/b\n''one\ttwo'
  run -0 raftctl get '' --prefix --keys-only
  assert_output "$(printf '%s\n' other user/ 'user/a\n\\\xff' user/b)"
  run -0 raftctl get --prefix user/a --json
  assert_equal "$(json '["keys"][0]["key_base64"]' <<< "$output" | base64 -d)" $'user/a\n\\\xff'
  run -0 raftctl get --prefix none
  assert_output ""
  assert_equal "$(raftctl status n1 -o commit)" "$last"

  run -2 raftctl get user/ --keys-only
  run -2 raftctl get user/ --prefix --raw
}

@test "GET /kv lists each key once, even if the leader changes between pages" {
  calm_up 3
  printf -v prefix 'a+%0500d' 0
  url() { echo "http://$(raftctl status leader -o http)/kv"; }
  curl --noproxy '*' -sf --retry 5 -X PUT -d x "$(url)/${prefix}[100-399]" "$(url)/a%20%ff"
  page() { curl --noproxy '*' -sfG --retry 5 "$(url)" --data-urlencode "prefix=$prefix" -d "cursor=$1"; }

  first=$(page '')
  raftctl transfer n3
  wait_for leader=n3
  second=$(page "$(json '["cursor"]' <<< "$first")")
  assert_equal "$(json '["cursor"]' <<< "$second")" None
  assert_equal "$(grep -oE 'a\+[0-9]+' <<< "$first$second" | sort)" "$(seq -f "$prefix%g" 100 399)"
  assert_equal "$(raftctl get --prefix a+ --keys-only)" "$(seq -f "$prefix%g" 100 399)"

  run -0 curl --noproxy '*' -sf --retry 5 "$(url)?cursor=&&prefix=a+"
  assert_equal "$(json '["keys"][0]["key_base64"]' <<< "$output" | base64 -d)" $'a \xff'
  for query in cursor={null,0,00,0000000061,00000000%00%00,"$(printf %02000d 0)"} "prefix=$prefix$prefix" \
    prefixes=b "prefix=a&limit=1"; do
    assert_equal "$(curl --noproxy '*' -s -o /dev/null -w '%{http_code}' "$(url)?$query")" 400
  done
}

@test "listing the keys of another app fails with the reason" {
  cluster_up 1 --app queue
  run -2 raftctl get --prefix ''
  assert_output --partial queue
  run -0 curl --noproxy '*' -s -w '%{http_code}' "http://$(raftctl status n1 -o http)/kv?prefix="
  assert_output --regexp 'does not run the kv app.*404$'
}

@test "get --json and GET /kv escape all control characters" {
  cluster_up 1 --timing wan
  must_put $'\xc2\x9b' $'\e\x7f\xc2\x9b\xc2\xa3'
  run -0 raftctl get $'\xc2\x9b' --json
  assert_output --partial '"value":"\u001B\u007f\u009b'$'\xc2\xa3"'
  run -0 curl --noproxy '*' -sf --retry 5 "http://$(raftctl status n1 -o http)/kv"
  assert_output '{"keys":[{"key":"\u009b"}],"cursor":null}'
}
