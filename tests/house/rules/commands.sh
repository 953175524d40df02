#!/bin/bash
# SPDX-License-Identifier: MIT
# Every command in raftctl's table has its help, its section and its options in man/raftctl.1.md, its
# word in the completion, and a bats file that runs it.
# shellcheck source=tests/house/common.bash
source "$(dirname "$0")/../common.bash"

raftctl=$build/bin/raftctl
page=man/raftctl.1.md
manual=$(cat "$page" 2>/dev/null || true)
completion=$("$raftctl" names line -- '' 2>/dev/null || true)
commands=$("$raftctl" names commands | grep -vxE 'exit-codes|options|targets|time')
runs=$(cat tests/cli/*/*.bats 2>/dev/null | grep -vE '^ *#' | grep -E 'ctl|RAFTCTL' || true)
{
  [[ -n $commands ]] || echo "cmd/raftctl:1: help lists no commands"
  for name in $commands; do
    if ! help=$("$raftctl" help "$name" all 2>/dev/null); then
      echo "cmd/raftctl:1: no help on command $name"
      continue
    fi
    grep -qsxF "### $name" "$page" || echo "$page:1: no section on command $name"
    awk '/^options:/ { inside = 1; next } inside' <<<"$help" | grep -oE -- '^ +(-., )?--[a-z-]+' |
      grep -oE -- '--[a-z-]+' | while read -r option; do
      [[ $manual == *"$option"* ]] || echo "$page:1: option $option of $name is missing"
    done
    grep -qE "(^|[^a-z-])$name([^a-z-]|\$)" <<<"$completion" || echo "cmd/raftctl:1: completion does not know $name"
    grep -qE "(raftctl|ctl|RAFTCTL(_BIN)?\}?\"?)( -[^ ]+| -c [^ ]+)* $name( |\$|\"|;)" <<<"$runs" ||
      echo "tests/cli:1: no bats file runs command $name"
  done
  while read -r name; do
    grep -qxF "$name" <<<"$commands" || echo "$page:1: section on $name, which is no command"
  done < <(sed -nE '/^## Commands/,/^## /s/^### ([a-z]+).*/\1/p' <<<"$manual")
} | conclude
