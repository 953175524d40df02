#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# Commands in a subdirectory of a project, whose raftctl.yaml has created the cluster shop.
# bats file_tags=launcher
load ../cli.bash

setup() {
  cluster_home
  unset RAFTCTL_CLUSTER
  mkdir -p "$BATS_TEST_TMPDIR/shop/tests/deep"
  cd "$BATS_TEST_TMPDIR/shop" || return
  printf '%s\n' 'name: shop' 'nodes: 1' > raftctl.yaml
  raftctl up -d
  must_put owner shop
  cd tests || return
}

teardown() { cluster_down; }

up_outside() { (cd "$BATS_TEST_TMPDIR" && raftctl up 1 -d && must_put owner default); }

@test "without another cluster, commands use the project's, but never to create or destroy data" {
  cd deep
  run -0 --separate-stderr raftctl get owner
  assert_output shop
  assert_regex "$stderr" "using cluster shop of .*/shop/raftctl.yaml"
  run -0 raftctl ls
  assert_line --regexp '^\* +shop'

  raftctl backup file
  run -4 raftctl restore file --yes
  run -4 raftctl down --wipe --yes
  assert_output --partial "not cluster shop"

  raftctl up 1 -d --fresh --force --yes
  assert_equal "$(raftctl -c shop get owner)" shop
  run -1 raftctl -c default get owner
}

@test "the current cluster keeps its precedence, but its data is destroyed only by name" {
  up_outside
  run -0 --separate-stderr raftctl get owner
  assert_output default
  assert_regex "$stderr" "using cluster default, not cluster shop"

  raftctl backup file
  for command in 'down --wipe' 'up --fresh --force' 'restore file'; do
    run -5 raftctl $command --yes
    assert_output --partial "-c shop or -c default"
  done

  # The protection does not depend on a valid file.
  echo 'nodes: [' >> ../raftctl.yaml
  run -5 raftctl down --wipe --yes

  RAFTCTL_CLUSTER=default run -0 raftctl get owner
  assert_output default
  raftctl -c default down --wipe --yes
  assert_equal "$(raftctl -c shop get owner)" shop
}

@test "a script can delete the cluster that it has created in the subdirectory" {
  raftctl up 1 -d
  mkdir ../other
  cd ../other
  run -5 raftctl down --wipe --yes

  cd ../tests/deep
  raftctl down --wipe --yes
  assert [ ! -e "$RAFTCTL_HOME/data/default" ]
  assert_equal "$(raftctl -c shop get owner)" shop
}

@test "a file in a parent directory counts only if its cluster was created from it" {
  mkdir -p "$BATS_TEST_TMPDIR/copy/tests"
  cp ../raftctl.yaml "$BATS_TEST_TMPDIR/copy"
  cd "$BATS_TEST_TMPDIR/copy/tests"
  run -4 raftctl get owner

  up_outside
  run -0 raftctl get owner
  assert_output default

  # up -f makes its cluster the current one.
  raftctl -c shop down --wipe --yes
  raftctl up -d -f ../raftctl.yaml
  raftctl use default
  run -5 raftctl down --wipe --yes
}

@test "without the project's cluster, a cluster from outside is destroyed only by name" {
  raftctl -c shop down --wipe --yes
  up_outside
  raftctl backup file
  for command in 'down --wipe' 'up --fresh --force' 'restore file'; do
    run -5 raftctl $command --yes
    assert_output --partial "created outside the project"
  done
  RAFTCTL_CLUSTER=default raftctl down --wipe --yes

  # Neither a cluster from inside, nor one whose origin is unknown, is protected.
  mkdir ../other
  (cd ../other && raftctl up 1 -d)
  raftctl down --wipe --yes
  up_outside
  rm "$RAFTCTL_HOME/data/default/created-in"
  raftctl down --wipe --yes
}

@test "down says how to start the project's cluster again" {
  run -0 raftctl down
  assert_output --partial 'run: raftctl -c shop up'
  raftctl -c shop up -d
  assert_equal "$(raftctl -q get owner)" shop
}

@test "a project is recognized if an earlier version has created its cluster" {
  rm "$RAFTCTL_HOME"/data/shop/created-*
  assert_equal "$(raftctl -q get owner)" shop
}
