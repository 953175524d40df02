# SPDX-License-Identifier: MIT
# The installed library, for tests that build programs with it.
# shellcheck disable=SC2034 # The tests use the compiler.

# Installs the library and its headers once for all tests of a file, which must not change them. Sets build, prefix,
# compiler and PKG_CONFIG_PATH. install.bats tests the rest of an installation, whose man pages take a second.
install_library() {
  local component
  build=$(dirname "$(dirname "$(realpath "$RAFTCTL_BIN")")")
  [[ -r $build/cmake_install.cmake ]] || skip "no build folder around $RAFTCTL_BIN"
  prefix=$BATS_FILE_TMPDIR/prefix

  # The tests of a file may run in parallel.
  (
    flock 9
    [[ ! -e $prefix.done ]] || exit 0
    for component in node development; do
      cmake --install "$build" --prefix "$prefix" --component $component > /dev/null || exit
    done
    : > "$prefix.done"
  ) 9> "$prefix.lock"

  PKG_CONFIG_PATH=$(find "$prefix" -name pkgconfig)
  export PKG_CONFIG_PATH
  compiler=$(sed -n 's/^CMAKE_C_COMPILER:[A-Z]*=//p' "$build/CMakeCache.txt")
}
