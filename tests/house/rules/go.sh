#!/bin/bash
# SPDX-License-Identifier: MIT
# Go files pass go vet, which also checks their types. It reads the whole package of a file that belongs to a module.
# shellcheck source=tests/house/common.bash
source "$(dirname "$0")/../common.bash"

export GOCACHE=$build/go GOPATH=$build/go GOPROXY=off GOTOOLCHAIN=local GOENV=off GOFLAGS='' CGO_ENABLED=0
export XDG_CONFIG_HOME=$build/go # for the counters that newer versions write

vet_file() (
  cd "${1%/*}"
  # The module at the top only fences the tree off, and its files are separate programs.
  grep -v '^module raftctl$' "$(/usr/bin/go env GOMOD)" | grep -q '^module ' ||
    GO111MODULE=off GOPATH=/usr/share/gocode exec /usr/bin/go vet "${1##*/}" # It may import Debian's packages.
  /usr/bin/go vet .
)

mapfile -t sources < <(list_sources '[.]go|/go[.]mod' clusters cmd lib man tests)
exit_if_unchanged "${sources[@]}" /dev/null

mkdir -p "$GOPATH"
list_checked go | while read -r file; do
  # A type error begins with "vet: ". It is kept also in an unchecked file, since it ends the check of the package.
  run_tool vet_file "$file" | sed -E "/^# /d; s|^(vet: )?(\./)?([^ /]+\.go:)|\1${file%/*}/\3|" | without_unchecked
done | sort -u | conclude
