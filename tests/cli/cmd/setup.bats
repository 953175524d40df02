#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# bin/setup for an ordinary user, on imitated systems that have none of the packages. bin/soak fresh uses real ones.
# bats file_tags=cmd
load ../cli.bash

setup() {
  system=$(mktemp -d /tmp/raftctl.XXXXXX)
  chmod 755 "$system"
  install "$CHECKOUT/bin/setup" "$system/setup"
  for program in awk dirname grep readlink sed; do ln -s "$(type -P "$program")" "$system/"; done
  setup=(env PATH="$system" "$system/setup")
  ((EUID != 0)) || setup=(setpriv --reuid=65534 --regid=65534 --clear-groups "${setup[@]}")
}
teardown() { rm -rf "$system"; }

# imitate PROGRAM [SCRIPT]
imitate() {
  rm -f "$system/$1" # It may be a link to the real program.
  printf '#!/bin/sh\n%s\n' "${2-}" >"$system/$1"
  chmod 755 "$system/$1"
}

# imitate_toolchain [GCC [CMAKE [NODE]]]
imitate_toolchain() {
  imitate cc "[ \$1 = -dumpversion ] && echo ${1:-16.2.0}"
  imitate g++ "echo ${1:-16.2.0}"
  imitate cmake "echo cmake version ${2:-4.4.0}"
  imitate node "echo v${3:-26.1.0}"
}

imitate_debian() {
  imitate_toolchain
  imitate dpkg-query
  imitate apt-get
  imitate apt-cache '[ "$OFFERED" != "$2" ] || echo "Package: $2"'
  imitate sudo 'echo "as root: $*"'
}

answer_on_terminal() {
  python3 -c 'import os, subprocess, sys
keyboard, terminal = os.openpty()
os.write(keyboard, sys.argv[1].encode() + b"\n")
status = subprocess.call(sys.argv[2:], stdin=terminal, stderr=terminal)
os.write(terminal, b"\0")
while (byte := os.read(keyboard, 1)) != b"\0":
    os.write(1, byte)
sys.exit(status)' "$1" "${setup[@]}"
}

@test "setup: without a terminal it prints the command, with the package names of this release" {
  imitate_debian
  for offered in libmsgpack-c-dev libmsgpack-dev ""; do
    OFFERED=$offered run -126 "${setup[@]}"
    assert_line --regexp "sudo apt-get install .* ${offered:-libmsgpack-dev} "
    refute_output --regexp '[|]|as root:'
  done
}

@test "setup: on a terminal it runs the command only if the user agrees" {
  imitate_debian
  run -126 answer_on_terminal n
  assert_output --partial 'Run this command?'
  refute_output --partial 'as root:'
  run -0 answer_on_terminal y
  assert_line --regexp '^as root: apt-get install .* ninja-build '
}

@test "setup: the quick suite needs no large package, and none that is already in PATH" {
  imitate_debian
  imitate tmux
  run -126 "${setup[@]}" test
  assert_output --partial ' bats '
  refute_output --regexp 'chromium|golang|nodejs|etcd|systemd|tmux'
  run -126 "${setup[@]}" all
  assert_output --regexp 'no_services.* chromium .* etcd-server .* golang-go .* nginx '
}

@test "setup: Fedora and Arch get their own commands" {
  imitate pacman 'echo cmake'
  run -126 "${setup[@]}"
  assert_line --regexp '^  sudo pacman -S --needed gcc glibc ninja .* msgpack-c '
  imitate dnf
  run -126 "${setup[@]}"
  assert_line --regexp '^  sudo dnf install .* msgpack-devel '
  assert_output --partial 'untested on Fedora'
}

@test "setup: it names a tool that is too old or missing, if the chosen tests need it" {
  imitate_toolchain 12
  run -126 "${setup[@]}"
  assert_output --partial 'GCC 16 or later is required, but cc is version 12; run bin/toolchain'
  imitate_toolchain 17 3.31.6
  run -126 "${setup[@]}"
  assert_output --partial 'cmake is version 3.31'
  imitate_toolchain 16 4.10.0 20.20.2
  run -0 "${setup[@]}" test
  run -126 "${setup[@]}" all
  assert_output --partial 'node is version 20.20'
  rm "$system/cmake"
  run -126 "${setup[@]}"
  assert_output --partial 'cmake is missing'
}

@test "setup: it knows every group of packages that a bats file needs" {
  mapfile -t groups < <(grep -h '^# bats file_tags' "$CHECKOUT"/tests/cli/*/*.bats | tr , '\n' | sed -n 's/^needs://p')
  imitate_toolchain
  run -0 "${setup[@]}" "${groups[@]}"
  assert_output --partial etcd-server
  run -2 "${setup[@]}" unknown
}
