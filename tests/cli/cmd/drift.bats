#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# bats file_tags=cmd
load ../cli.bash

# The program has the table of commands. These tests compare the manual and the completion with it.

commands() { raftctl names commands | grep -vxE 'exit-codes|options|targets|time'; }

options() { raftctl help "$1" all | awk '/^options:/ { inside = 1; next } inside' | grep -oE -- '^  ( *|-., )--[a-z][a-z-]*' | grep -oE -- '--.*' | sort -u; }

ROOT=$CHECKOUT

manual() { cat "$ROOT/man/raftctl.1.md"; }

@test "the manual has a section for each command and no other" {
  assert_equal "$(manual | sed -nE '/^## Commands/,/^## /s/^### ([a-z]+)$/\1/p' | sort)" "$(commands | sort)"
}

@test "each section of the manual has the usage line, description and options of its command" {
  "$ROOT/man/tools/update" --check
  # The same again without that script, which could lose an option.
  for name in $(commands); do
    found=$(manual | sed -n "/^### $name\$/,/^##/{/^- \`-/s/\`: .*//p}" | grep -oE -- '--[a-z][a-z-]*' | sort -u)
    assert_equal "$name: $found" "$name: $(options "$name" || true)"
  done
}

@test "the manual has the exit codes of the program" {
  assert_equal "$(manual | sed -nE '/^## Exit status/,/^## /s/^\| ([0-9]+) \| (.*) \|$/\1  \2/p')" \
    "$(raftctl help exit-codes | sed 's/^ *//')"
}

@test "the manual has each key of the dashboard" {
  listed=$(sed -sn '/^| Key |/,/^$/p' "$ROOT"/man/raftctl-{dashboard,time}.7.md | cut -d '|' -f 2)
  keys=$(sed -nE "s/^    \{'([^ 0])',.*/\1/p" "$ROOT/cmd/raftctl/watch/top/keys.c")
  assert [ "$(wc -l <<< "$keys")" -ge 30 ]
  while read -r key; do
    [[ $listed == *"\`$key\`"* ]] || fail "the tables of keys lack $key"
  done <<< "$keys"
}

@test "the completion offers every command and its options" {
  offered=$(raftctl names line -- '' | cut -f 1)
  for name in $(commands); do
    run -0 grep -qxF "$name" <<< "$offered"
    completed=$(raftctl names line -- "$name" --)
    for option in $(options "$name"); do
      [[ $completed == *"$option"$'\t'* ]] || fail "the completion of $name lacks $option"
    done
  done
}

@test "each command has a bats file" {
  for name in $(commands); do
    run -0 grep -qs "raftctl.* $name" "$CHECKOUT"/tests/cli/{cmd,launcher,library,programs,simulator}/"$name.bats"
  done
}

@test "an alias has the help of its command and is in the manual" {
  for alias in ps:status attach:top; do
    assert_equal "$(raftctl help "${alias%:*}")" "$(raftctl help "${alias#*:}")"
    run manual
    assert_output --partial "\`${alias%:*}\`"
  done
}
