# SPDX-License-Identifier: MIT
# Builds programs on the installed library, for the tests of embedded nodes.
# shellcheck disable=SC1083,SC2034 # The braces are placeholders of raftctl, and the tests use counterd.

source "$CHECKOUT/tests/cli/installed.bash"

setup_file() {
  local build prefix compiler source
  [[ -r $(dirname "$(realpath "$RAFTCTL_BIN")")/../cmake_install.cmake ]] || return 0
  install_library
  LD_LIBRARY_PATH=$(pkg-config --variable=libdir raftctl-node)
  export LD_LIBRARY_PATH
  for source in clusters/embed/counterd tests/programs/embed/{shards,store}; do
    # shellcheck disable=SC2046 # words are what pkg-config prints
    "$compiler" -Wall -Wextra -Werror "$CHECKOUT/$source.c" -o "$BATS_FILE_TMPDIR/${source##*/}" \
      $(pkg-config --cflags --libs raftctl-node) -pthread
  done
}

setup() {
  cluster_home
  [[ -x $BATS_FILE_TMPDIR/shards ]] || skip "no build folder around $RAFTCTL_BIN"
  cd "$BATS_TEST_TMPDIR" || return
  cp "$BATS_FILE_TMPDIR"/{counterd,shards,store} .
  counterd=(./counterd {id} {folder} {port} unused)
}
teardown() { cluster_down; }

# build TRAIT...: the version of tests/programs/embed/store.c that the next start runs.
build() {
  printf '#!/bin/sh\nexec "%s/store" "$1" %s\n' "$PWD" "$*" > service
  chmod +x service
}

# serve NODES TRAIT...
serve() {
  build "${@:2}"
  cluster_up "$1" --embedded --write tick -- ./service {port}
  raftctl wait healthy
}

has_event() { [[ $(raftctl events) == *"$1"* ]]; }
