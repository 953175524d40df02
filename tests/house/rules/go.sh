#!/bin/bash
# SPDX-License-Identifier: MIT
# Go files pass go vet, which also checks their types. It reads the whole package of a file that belongs to a module.
# shellcheck source=tests/house/common.bash
source "$(dirname "$0")/../common.bash"

export GOCACHE=$build/go GOPATH=$build/go GOPROXY=off GOTOOLCHAIN=local GOENV=off GOFLAGS='' CGO_ENABLED=0
export XDG_CONFIG_HOME=$build/go # for the counters that newer versions write

# vet_file FILE: works in a copy of its module, to add min and max: the Go 1.19 of Debian 12 lacks them.
vet_file() (
  cd "${1%/*}"
  module=$(/usr/bin/go env GOMOD)
  [[ $module != /dev/null ]] || exec /usr/bin/go vet "${1##*/}"
  rm -rf "$GOPATH/copy" && cp -r "${module%/*}" "$GOPATH/copy" && cd "$GOPATH/copy${PWD#"${module%/*}"}" || exit 1
  printf '%s\n\n' '//go:build !go1.21' "$(grep -m 1 '^package ' "${1##*/}")" \
    'func min[T any](a T, b ...T) T { return a }' 'func max[T any](a T, b ...T) T { return a }' >min_max_of_go121.go
  /usr/bin/go vet .
)

mkdir -p "$GOPATH"
list_checked go | while read -r file; do
  # A type error begins with "vet: ". It is kept also in an unchecked file, since it ends the check of the package.
  run_tool vet_file "$file" | sed -E "/^# /d; s|^(vet: )?(\./)?([^ /]+\.go:)|\1${file%/*}/\3|" | without_unchecked
done | sort -u | conclude
