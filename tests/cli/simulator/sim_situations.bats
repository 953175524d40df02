#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# Each situation of the search shows its planted mistake. test_hunt.c checks that the search writes these steps.
# bats file_tags=simulator
load ../cli.bash
load ../lean.bash

setup_file() { use_lean_python; }
setup() {
  use_one_core
  cluster_home
  cd "$BATS_TEST_TMPDIR" || return 1
  export GOCACHE=${RAFTCTL_BIN%/bin/*}/go GOPROXY=off GOENV=off GOFLAGS='' XDG_CONFIG_HOME=$PWD/config
  require_virtual_time
}
teardown() { cluster_down; }

# finds NAME CODE REGEXP
finds() {
  local own=$CHECKOUT/tests/programs/own node
  mapfile -t node < <(python3 -B "$own/catalogue.py" "$1" .)
  run "-$2" raftctl sim -q --story "$own/situations/$1.story" "${node[@]}"
  assert_line --regexp "$3"
}

# template_finds NAME CODE REGEXP: one of the seeds that follow the template for a change of leader.
template_finds() {
  local node first
  mapfile -t node < <(python3 -B "$CHECKOUT/tests/programs/own/catalogue.py" "$1" .)
  for ((first = 10; first < 500; first += 17)); do
    run raftctl sim -q --nodes 3 --shrink 0 --seeds "$first..$((first + 2))" "${node[@]}"
    ((status == 0)) || break
  done
  assert_equal "$status" "$2"
  assert_line --regexp "$3"
}

@test "sim: a bare majority with unequal logs must make progress" {
  template_finds bare_majority 12 '^NOT LIVE.* with a minority down'
}

@test "sim: a new leader is asked for the newest key at once" {
  template_finds read_at_handover 10 '^UNSAFE.*no order of the requests'
}

@test "sim: a deposed leader gets old replies just after a read" {
  template_finds old_replies 10 '^UNSAFE.*no order of the requests'
}

@test "sim: a deposed leader gets a cas after a newer write" {
  template_finds cas_refused_locally 10 '^UNSAFE.*no order of the requests.* cas '
}

@test "sim: a longer append overtakes a shorter one" {
  finds overtaken_append 10 '^UNSAFE: n. lost entry .* accepted the shorter message'
}

@test "sim: rival candidates have unequal logs" {
  finds unequal_rivals 10 '^UNSAFE: n. voted twice .* and for itself'
}

@test "sim: a follower has a newer snapshot than its leader" {
  finds unequal_snapshots 12 '^NOT LIVE: .* with a minority down'
}

@test "sim: a stale tail gets the commit index before the entries" {
  finds commit_before_entries 10 '^UNSAFE: .* which no message of a leader had compared'
}

@test "sim: a node leads again after its entries were replaced" {
  finds second_term 10 '^UNSAFE: .* only 2 of 5 nodes have acknowledged'
}

@test "sim: only the restarted leader of a lab has a committed entry" {
  finds restarted_leader 10 '^UNSAFE: '
}
