#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# The dashboard of an application on a cluster that it needs.
# bats file_tags=cmd,needs:etcd
load ../cli.bash
load screen

setup() { cluster_home; }
teardown() {
  screen_close
  cluster_down
}

@test "the nodes and the roles of etcd follow those of the application" {
  require_pidfd_getfd
  cluster_up 2 -f "$CHECKOUT/clusters/testing/lease.yaml"
  screen_open 80 24 "$RAFTCTL_BIN top"
  screen_until 'etcd/n. +leader'

  raftctl kill etcd/n1,etcd/n2
  screen_until 'etcd/n2 +down .* killed'
  screen_until 'etcd/n2 .*(-|─)down'
  screen_until 'longest outage .*: etcd had no majority'
  assert_equal "$(screen_show | grep -oE '^(\||│)[ >]+(etcd/)?n[0-9] ' | grep -oE '[a-z/]+[0-9]' | head -n 10 | xargs)" \
    "n1 n2 etcd/n1 etcd/n2 etcd/n3 n1 n2 etcd/n1 etcd/n2 etcd/n3"
}
