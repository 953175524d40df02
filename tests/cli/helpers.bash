# SPDX-License-Identifier: MIT
# Shared by the tests of the libraries in clusters/testing.

setup() {
  cluster_home
  cd "$RAFTCTL_HOME" || return
  testing=$CHECKOUT/clusters/testing
}
teardown() { cluster_down; }

# as_user [NAME=VALUE..] COMMAND..: runs it without the variables of our own tests.
as_user() {
  env -u RAFTCTL_SHOW_LOGS -u RAFTCTL_TEST_ARTIFACTS -u RAFTCTL_HOME -u BATS_TEST_NAME \
    -u BATS_TEST_TIMEOUT -u BATS_NO_PARALLELIZE_WITHIN_FILE "$@" 3>&-
}
