#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# Command lines that raftnode refuses. raftnode.bats has the form of its messages.
# bats file_tags=library

load ../cli.bash

setup() {
  RAFTNODE=${RAFTCTL_BIN%/*}/raftnode
  mkdir "$BATS_TEST_TMPDIR/work"
  cd "$BATS_TEST_TMPDIR/work" || return
  cat > spec << JSON
{"schema":"raftctl.cluster/1","name":"alone","cluster":"00000000000000aa","seed":"0000000000000001",
 "app":"kv","timing":"fast","election_timeout_ms":150,"heartbeat_ms":15,"restart":"no",
 "next_id":2,"nodes":[{"id":1,"slot":0,"host":"127.0.0.1","port":9000}]}
JSON
}

@test "each option that is missing, impossible or in conflict is named" {
  local words reason
  while IFS='|' read -r words reason; do
    # shellcheck disable=SC2086 # several words
    run -64 "$RAFTNODE" $words < /dev/null
    assert_output --partial "$reason"
  done << 'ROWS'
--spec spec --data d|--id is missing
--backup b|--backup needs --data
--recover b --data d|--recover needs --id
--backup b --recover b --data d|cannot be used with
--backup b --data d --table t|--backup cannot be used with --table
c 0 --backup b --data d|--backup cannot be used with a config
c 0 --spec spec|--spec cannot be used with a config
c 0 --id 1|--id cannot be used with a config
c 0 --fresh|--fresh cannot be used with a config
c 0 --table t|--table cannot be used with a config
c 0 --start s|--start cannot be used with a config
c 0 --endpoint h:1|--endpoint cannot be used with a config
--data=|not a valid DIR
--incarnation 0x1|not a valid HEX
--snapshot-keep 0|not a valid N
--last 9223372036854775808|not a valid B
--spec spec --id 4294967295 --data d --check|error cluster alone has no node n4294967295
--spec spec --id 1 --data d --check --endpoint nowhere|error --endpoint: expected
--spec none --id 1 --status|status:
ROWS
  sed 's/"restart"/"check_quorum":false,&/' spec > paper
  run -64 "$RAFTNODE" --spec paper --id 1 --data d --check --lease-reads
  assert_output --partial "error --lease-reads requires check_quorum"
  run -0 "$RAFTNODE" --spec paper --id 1 --data d --check
  assert_output ok
  assert_equal "$(echo *)" "paper spec"
}

@test "a data folder that cannot be made is wrong usage, unless the disk fails" {
  require_preload
  ln -s loop loop
  local data
  for data in none/d spec/d loop/d; do
    run -64 "$RAFTNODE" --spec spec --id 1 --data "$data" --key none
    assert_output --partial "cannot create $data: "
  done
  cc -shared -fPIC -include errno.h -o mkdir.so -x c - <<< 'int mkdir(void) { errno = EIO; return -1; }'
  ASAN_OPTIONS=${ASAN_OPTIONS:-}:verify_asan_link_order=0 LD_PRELOAD=$PWD/mkdir.so run -74 "$RAFTNODE" --spec spec --id 1 --data d --key none
  assert_output "raftnode: cannot create d: Input/output error"
}
