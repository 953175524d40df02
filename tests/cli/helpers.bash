# SPDX-License-Identifier: MIT
# Shared by the tests of the libraries in clusters/testing.

setup() {
  cluster_home
  cd "$RAFTCTL_HOME" || return
  testing=$CHECKOUT/clusters/testing
}
teardown() { cluster_down; }

# write_unsafe_node: unsafe.py is a Raft node that counts its own vote as a majority. It grants no votes, because one
# that arrives before the leader's first append would make the election look correct.
write_unsafe_node() {
  sed -E 's/(self\.majority =) .*/\1 1/; s/granted = \(/granted = False and (/' "$CHECKOUT/clusters/own/raft.py" > unsafe.py
}

# as_user [NAME=VALUE..] COMMAND..: runs it without the variables of our own tests.
as_user() {
  env -u RAFTCTL_SHOW_LOGS -u RAFTCTL_TEST_ARTIFACTS -u RAFTCTL_HOME -u BATS_TEST_NAME \
    -u BATS_TEST_TIMEOUT -u BATS_NO_PARALLELIZE_WITHIN_FILE "$@" 3>&-
}

# write_tests FILE: the head of `help bats`, then stdin. bats would take a line with @test for one of this file.
write_tests() { { raftctl help bats | sed '/^setup/,$d' && sed 's/^AT/@/'; } > "$1"; }
