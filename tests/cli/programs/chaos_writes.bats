#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# What chaos finds although all answers during the faults were right.
# bats file_tags=programs
load ../cli.bash

setup() { cluster_home && cd "$BATS_TEST_TMPDIR" || return; }
teardown() { cluster_down; }

# Two servers share their files. They lose one key: the first of those that are written only once.
# These follow the keys of the other clients, which reserve more than 20,000.
start_losing() {
  cat > put << END
[ -e $PWD/first ] || echo \$1 > $PWD/first
if [ \$1 -le \$((\$(cat $PWD/first) + 20000)) ] || ! mkdir $PWD/lost 2> /dev/null; then echo \$2 > $PWD/new\$\$ && mv $PWD/new\$\$ $PWD/\$1; fi
echo ok
END
  cat > recipe.yaml << END
run: sh -c 'exec tail -f /dev/null' {port}
election_timeout_ms: 100
put: {command: 'sh $PWD/put {key} {value}', ok: ok}
get: {command: 'cat $PWD/{key}', value: '(.+)', missing: No such}
reads: $1
END
  raftctl up 2 -d -f recipe.yaml
}

@test "chaos finds one lost write" {
  start_losing linearizable
  run -10 raftctl chaos --faults none --for 1
  assert_line --regexp '^UNSAFE after .*: 1 of [0-9]+ acknowledged writes is lost$'
  assert_line --regexp ' s  put [0-9]+ [0-9]+ at n[12]: ok; at the end it is missing$'
  refute_output --partial 'after a restart'
}

@test "chaos finds one lost write with stale reads" {
  start_losing stale
  run -10 raftctl chaos --json --faults none --for 1
  assert_output --partial 'it is missing on every node'
  assert_output --partial '"lost":1,"unread":0}'
}
