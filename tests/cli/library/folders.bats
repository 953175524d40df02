#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# The folder of a cluster as people treat it: renamed, shared with their own files, incomplete.
# bats file_tags=library

load ../cli.bash

setup() {
  cluster_home
  top=$CLUSTER_HOME
  export RAFTCTL_HOME=$top/one
}

teardown() {
  raftctl down --all > "$BATS_TEST_TMPDIR/down" 2>&1 || cat "$BATS_TEST_TMPDIR/down"
  left=$(grep -lzF "RAFTCTL_HOME=$top/" /proc/[0-9]*/environ | while IFS=/ read -r _ _ pid _; do
    if [[ $(readlink "/proc/$pid/exe") == */raft* ]]; then echo "$pid"; fi
  done)
  # shellcheck disable=SC2086 # one word for each process
  [[ -z $left ]] || kill -9 $left
  assert_equal "$left" ""
  rm -rf "$top"
}

supervisor() { sed -n 's/^supervisor \([0-9]*\) .*/\1/p' "$RAFTCTL_HOME/data/default/running"; }

# Renames the folder of the running cluster.
rename() {
  mv "$RAFTCTL_HOME" "$top/$1"
  export RAFTCTL_HOME=$top/$1
}

@test "a cluster goes on after a folder above it was renamed" {
  raftctl up 3 -d --timing fast
  raftctl put key before
  rename two
  pids=$(raftctl status -o pid) || [[ $? -eq 1 ]] # There may be no leader at this moment.
  raftctl put key after
  run -0 raftctl restart n1
  run -0 raftctl member add
  assert_equal "$(raftctl status n2,n3 -o pid)" "$(tail -n 2 <<< "$pids")"
  run -0 raftctl down
  run -0 find "$RAFTCTL_HOME" -type s
  assert_output ""
  raftctl up -d
  assert_equal "$(raftctl get key)" after
}

@test "a cluster without supervisor is found after a folder above it was renamed" {
  raftctl up 3 -d --timing fast
  pids=$(raftctl status -o pid) || [[ $? -eq 1 ]] # There may be no leader at this moment.
  slay "$(supervisor)"
  rename two
  rm "$RAFTCTL_HOME/data/default/running"
  run -5 raftctl up --fresh --yes -d
  raftctl up -d
  assert_equal "$(raftctl status -o pid)" "$pids"
  raftctl down
}

@test "a path may have a line end in it" {
  export RAFTCTL_HOME=$top/$'two\nlines'
  raftctl up 1 -d --timing fast
  run -0 raftctl restart n1
  run -0 raftctl down
}

@test "down --wipe and up --fresh keep the user's own files" {
  data=$RAFTCTL_HOME/data
  mkdir -p "$data/images" "$data/default/photos" "$data/default/tables"
  chmod 755 "$data"
  touch "$data/images/a.jpg" "$data/default/notes.txt" "$data/default/photos/n1" "$data/default/table.csv"
  kept=$(find "$data")
  run -4 raftctl status
  refute_output --partial images
  raftctl up 1 -d --timing fast
  assert_equal "$(stat -c %a "$data" "$data/default")" $'755\n700'
  raftctl down
  raftctl up 1 --fresh --yes -d --timing fast
  run -0 raftctl down --wipe --yes
  assert_output --partial "$data/default/notes.txt was kept because raftctl did not create it"
  assert_equal "$(find "$data")" "$kept"
}

@test "the stores of a cluster without cluster.json are neither used nor lost" {
  raftctl up 3 -d --timing fast
  raftctl put key value
  raftctl down
  spec=$RAFTCTL_HOME/data/default/cluster.json
  mv "$spec" "$top/spec"
  run -5 raftctl up -d
  assert_output --partial "its cluster.json is missing; restore the file"
  mv "$top/spec" "$spec"
  raftctl up -d
  assert_equal "$(raftctl get key)" value
  raftctl down
  rm "$spec"
  run -0 raftctl down --wipe --yes
  refute [ -e "$RAFTCTL_HOME/data/default" ]
}

@test "a cluster whose disk is not mounted does not begin anew" {
  raftctl up 3 -d --timing fast
  raftctl put key value
  raftctl down
  mkdir "$top/disk"
  mv "$RAFTCTL_HOME"/data/default/n? "$top/disk"
  run -1 raftctl up -d
  assert_output --partial "the stores of all nodes are gone"
  raftctl down
  mv "$top"/disk/n? "$RAFTCTL_HOME/data/default"
  raftctl up -d
  assert_equal "$(raftctl get key)" value
}

@test "down --all goes on after a cluster that it cannot remove" {
  raftctl -c a up 1 -d --timing fast
  raftctl -c b up 1 -d --timing fast
  raftctl -c a down
  rm "$RAFTCTL_HOME/data/a/lock"
  mkdir "$RAFTCTL_HOME/data/a/lock"
  run -126 raftctl down --all --wipe --yes
  assert_output --partial "$RAFTCTL_HOME/data/a/lock"
  refute [ -e "$RAFTCTL_HOME/data/b" ]
}

@test "RAFTCTL_HOME with a ~ that no shell has replaced is refused" {
  mkdir "$top/empty"
  cd "$top/empty"
  # shellcheck disable=SC2088 # the ~ stays, as in a file for systemd
  RAFTCTL_HOME='~/raft' run -2 raftctl up 1 -d
  assert_output "raftctl: up: RAFTCTL_HOME=~/raft: the shell did not expand the ~; use the full path"
  assert_equal "$(ls -A)" ""
  mkdir gone
  cd gone
  rmdir ../gone
  RAFTCTL_HOME=here run -1 raftctl ls
  assert_output --partial "is relative to the working directory, which cannot be found"
}

@test "files can be used by their owner, whatever the umask and whoever wrote them" {
  require_root
  top=$(mktemp -d /tmp/raftctl.XXXXXX) # every user can get there
  chown 65534:65534 "$top"
  export RAFTCTL_HOME=$top/theirs
  other() { (umask 0700 && setpriv --reuid=65534 --regid=65534 --clear-groups "$RAFTCTL_BIN" "$@"); }
  other up 1 -d --timing fast
  raftctl put key root
  run -0 other put key other
  refute_output --partial "client id"
  slay "$(supervisor)"
  run -125 raftctl stop n1
  assert_output --partial "belongs to user 65534"
  assert_output --partial "run this as that user"
  other down
}

@test "root leaves the home of another user usable" {
  require_root
  top=$(mktemp -d /tmp/raftctl.XXXXXX)
  chown 65534:65534 "$top"
  unset RAFTCTL_HOME XDG_STATE_HOME XDG_RUNTIME_DIR
  export HOME=$top
  run -0 raftctl -c "sudo-$BASHPID" up 1 -d --timing fast
  assert_line --partial "the cluster belongs to root, although it is stored in $top; user 65534"
  raftctl -c "sudo-$BASHPID" down --wipe --yes
  assert_equal "$(stat -c %u "$top/.local" "$top/.local/state")" $'65534\n65534'
  RAFTCTL_HOME=$BATS_TEST_TMPDIR/elsewhere run -0 raftctl up 1 -d --timing fast
  RAFTCTL_HOME=$BATS_TEST_TMPDIR/elsewhere raftctl down --wipe --yes
  refute_output --partial "belongs to root"
}

@test "a store of another user is named, and not taken for an empty one" {
  require_root
  top=$(mktemp -d /tmp/raftctl.XXXXXX)
  chown 65534:65534 "$top"
  export RAFTCTL_HOME=$top/theirs
  store=$RAFTCTL_HOME/data/default/n1
  other() { setpriv --reuid=65534 --regid=65534 --clear-groups "$RAFTCTL_BIN" "$@"; }
  other up 1 -d --timing fast
  other put key value
  other down
  chown -R root "$store" # as sudo cp -a does
  run -1 other up -d
  assert_output --partial "n1 did not start: cannot use $store/: Permission denied (it must be a directory of user 65534)"
  chown -R 65534 "$store"
  other up -d
  assert_equal "$(other get key)" value
  other down
}

@test "a status table that a power cut has damaged is replaced" {
  raftctl up 3 -d --timing fast
  raftctl put key value
  run=$RAFTCTL_HOME/run/default
  for damage in "truncate -s 0" "truncate -s 5000" "shred -n 1"; do
    cp "$run/table" "$top/table"
    raftctl down
    mkdir -p "$run"
    cp "$top/table" "$run/table"
    $damage "$run/table"
    run -3 raftctl status
    run -0 raftctl down
    $damage "$top/table"
    mkdir -p "$run"
    cp "$top/table" "$run/table"
    run -0 raftctl up -d
    assert_equal "$(raftctl get key)" value
  done
  dd if=/dev/zero of="$run/table" bs=8 count=1 conv=notrunc
  run -1 raftctl stop n1
  assert_output --partial "to rebuild the table and keep the data, run raftctl -c default down, then up"
  run -0 raftctl down
}
