#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# How a checkout is configured and built on systems that differ from this one.
# bats file_tags=cmd
load ../cli.bash

setup() {
  root=$(realpath "$CHECKOUT")
  build=$BATS_TEST_TMPDIR/build
}
teardown() {
  cd / || return
  rm -rf "${open-}"
}

# A folder that every user can reach, and `other`, which runs a command as nobody.
become_other() {
  require_root
  open=$(mktemp -d /tmp/raftctl.XXXXXX)
  chmod 755 "$open"
}
other() { setpriv --reuid=65534 --regid=65534 --clear-groups "$@"; }

configure() { cmake -S "$root" -B "$build" -G Ninja -DRAFT_TESTS=OFF "$@"; }

@test "build: no warning is an error, unless CI asks for it" {
  run -0 configure
  run ! grep -q -e -Werror "$build/compile_commands.json"
  run -0 configure -DCMAKE_COMPILE_WARNING_AS_ERROR=ON
  run -0 grep -q -e -Werror "$build/compile_commands.json"
}

@test "build: all missing libraries are named at once" {
  PKG_CONFIG_LIBDIR=/nowhere run ! configure
  message=$(tr -s ' \n' ' ' <<< "$output")
  [[ $message == *"does not find: libevent, jansson, libsodium, msgpack-c, libyaml, ncurses, libcurl, PCRE2, libnghttp2."* ]]
  assert_output --partial "raftctl-install(7)"
}

@test "build: a C library that is too old is refused, with the version that is required" {
  run ! configure -DCMAKE_EXE_LINKER_FLAGS=-Wl,--wrap=posix_spawn_file_actions_addclosefrom_np
  assert_output --partial "glibc 2.34"
  run -0 configure -DCMAKE_EXE_LINKER_FLAGS=
}

@test "build: msgpack is found under both of its names, also with a relative include folder" {
  local name
  mkdir "$BATS_TEST_TMPDIR/modules"
  cp "$(pkg-config --variable=pcfiledir libevent_core)"/*.pc "$BATS_TEST_TMPDIR/modules"
  rm "$BATS_TEST_TMPDIR"/modules/msgpack*.pc
  for name in msgpack msgpack-c; do
    printf '%s\n' "prefix=/usr" "Name: $name" "Description: as in Debian 13" "Version: 6.0.1" "Cflags: -Iinclude" \
      > "$BATS_TEST_TMPDIR/modules/$name.pc"
    PKG_CONFIG_LIBDIR=$BATS_TEST_TMPDIR/modules run -0 configure
    run ! grep -qE -e '(-I|-isystem )include' "$build/compile_commands.json"
    run -0 grep "^Requires:" "$build/raftctl.pc"
    refute_output --partial msgpack # One package serves systems with either name.
    rm -r "$build" "$BATS_TEST_TMPDIR/modules/$name.pc"
  done
}

@test "build: bin/raftctl is silent in a folder that its user may not read" {
  become_other
  mkdir -p "$open/src/bin" "$open/src/build/bin" "$open/src/lib" "$open/src/cmd" "$open/src/man"
  cp "$root/bin/raftctl" "$open/src/bin/"
  touch "$open/src/CMakeLists.txt"
  ln -s /bin/true "$open/src/build/bin/raftctl"
  echo "$open/src" > "$open/src/build/built-from"
  mkdir -m 700 "$open/closed"
  cd "$open/closed"
  run -0 other "$open/src/bin/raftctl" version
  assert_output ""
}

@test "build: a library that requires a missing module names that module" {
  printf '%s\n' 'Name: libcurl' 'Description: as in conda-forge' 'Version: 8' 'Requires.private: absent-zlib' \
    > "$BATS_TEST_TMPDIR/libcurl.pc"
  PKG_CONFIG_PATH=$BATS_TEST_TMPDIR run ! configure
  assert_output --partial absent-zlib
}

@test "build: ctest builds the tests first, and leaves out the linters" {
  cmake -S "$root" -B "$build" -G Ninja
  run -0 ctest --test-dir "$build" -N -R 'story/split_vote$|^house/'
  assert_line --regexp ': build$'
  assert_line 'Total Tests: 2'
}
