# SPDX-License-Identifier: MIT
# What the long tests share.
set -eu

root=$(readlink -f "$(dirname "${BASH_SOURCE[0]}")/../..")
build=${RAFTCTL_BUILD:-$root/build}
raftctl=${RAFTCTL_BIN:-$root/bin/raftctl}

fail() {
  echo "bin/soak: $1" >&2
  exit 1
}

# build_target DIR TARGET OPTIONS...
build_target() {
  local dir=$1 target=$2
  shift 2
  mkdir -p "$dir"
  if ! { cmake -S "$root" -B "$dir" -G Ninja "$@" && ninja -C "$dir" "$target"; } >"$dir/build.log" 2>&1; then
    fail "the build failed; see $dir/build.log"
  fi
}

# Replaces this script and needs no work folder, so that kill -9 leaves nothing.
run_system() {
  local dir=$build/soak
  if [[ -z ${RAFTCTL_BIN-} ]]; then
    build_target "$dir" raftctl -DCMAKE_BUILD_TYPE=Release
    build_target "$dir" raftnode -DCMAKE_BUILD_TYPE=Release
  fi
  RAFTCTL_BIN=${RAFTCTL_BIN:-$dir/bin/raftctl} exec "$root/tests/soak/systems/$1" "${@:2}"
}

# Sets work. The folder and the clusters in $work/home are removed at the end, also after a failure.
make_work_folder() {
  work=$(mktemp -d /var/tmp/raftctl-soak.XXXXXX)
  chmod 755 "$work"
  trap remove_work_folder EXIT
}

remove_work_folder() {
  [[ ! -d $work/home ]] || RAFTCTL_HOME=$work/home "$raftctl" down --all --wipe --yes >/dev/null 2>&1 || true
  rm -rf "$work"
}

# Compiles tests/programs/embed/store.c to $work/store. LD_LIBRARY_PATH chooses its library.
build_store() {
  "$raftctl" version >/dev/null # bin/raftctl builds the library too.
  cc -O2 "$root/tests/programs/embed/store.c" -o "$work/store" -pthread -I"$root/lib/library/embed" -L"$build" -lraftctl-node
}
