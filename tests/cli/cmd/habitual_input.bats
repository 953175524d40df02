#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# What people type from habit: options and words of other tools, several targets, links without
# quotes, and characters that were pasted from a web page.
# bats file_tags=cmd,needs:shells
load ../cli.bash

setup() { cluster_home; }
teardown() { cluster_down; }

@test "typed: --version and -V print the version" {
  for option in --version -V; do
    run -0 raftctl "$option"
    assert_output "$(raftctl version)"
  done
  run -0 raftctl --json --version
  assert_output --partial '"schema":"raftctl.version/1"'
}

@test "typed: a command or a kind after its target is put in order" {
  run -2 raftctl leader kill
  assert_output --partial "raftctl kill leader"
  cluster_up 1
  run -2 raftctl partition leader isolate
  assert_output --partial "partition isolate leader"
}

@test "typed: words of other tools lead to the command" {
  suggest() { # WORD COMMAND
    run -2 raftctl "$1"
    assert_line --index 1 --regexp "did you mean(: raftctl)? $2"
  }
  suggest unpause resume
  suggest set put
  suggest crash kill
  suggest unset del
  suggest describe inspect
  suggest move-leader transfer
  suggest journalctl logs
  suggest stat status
  suggest camp campaign
  run -2 raftctl help set
  assert_output --partial "did you mean put?"
}

@test "typed: up --nodes, several targets, ps -a, logs --tail" {
  run -0 raftctl up --nodes 5 -d
  assert_output --partial "5/5 up"
  run -0 raftctl up -n 5 -d
  run -2 raftctl up 3 --nodes 5
  assert_output "raftctl: up: the number of nodes is given twice: 3 and --nodes 5"
  run -0 raftctl kill n3 n4
  assert_output --regexp '^killed n3, n4  seq [0-9]+$'
  run -0 raftctl start n3, 4
  assert_output --regexp '^started n3, n4  seq [0-9]+$'
  wait_for leader
  run -0 raftctl status n1 n5 -o id
  assert_output "n1
n5"
  run -0 raftctl ps -a
  assert_line --regexp '^n5 '
  run -0 raftctl logs n1 n2 --tail 1
  assert_equal "${#lines[@]}" 2
  run -0 raftctl partition isolate n1 n2
  assert_output --partial " isolate: n1,n2  seq "
}

@test "typed: a link needs no quotes in any shell" {
  cluster_up 3
  mkdir "$RAFTCTL_HOME/empty"
  for shell in "bash --norc" "zsh -f" "fish --no-config"; do
    type -P "${shell%% *}" > /dev/null || continue
    (
      cd "$RAFTCTL_HOME/empty"
      # shellcheck disable=SC2086
      run -0 env HOME="$RAFTCTL_HOME" TMPDIR="$BATS_TEST_TMPDIR" $shell -c "$(realpath "$RAFTCTL_BIN") partition one-way n1:n3"
      assert_output --partial " one-way: n1>n3  seq "
    )
  done
  run -0 ls "$RAFTCTL_HOME/empty"
  assert_output ""
  run -0 raftctl link n1:n3 loss=20%
  assert_output --partial " link: n1>n3 loss=20%  seq "
  run -0 raftctl partition one-way 'n1->n3'
  assert_output --partial " one-way: n1>n3  seq "
  run -2 raftctl partition cut n1:n3
  assert_output --partial "cut affects both directions"
}

@test "typed: what a shell cut or the program cannot take is explained" {
  cluster_up 1
  run -2 raftctl put -x 5
  assert_line "raftctl: put: unknown option -x; if it is an argument, add -- before it: raftctl put -- KEY VALUE"
  run -0 raftctl put -- -x 5
  run -0 raftctl get -- -x
  assert_output 5
  run -2 raftctl up --seed 99999999999999999999
  assert_output --partial "99999999999999999999 is too large"
  run -2 raftctl wait 'commit>=99999999999999999999'
  assert_output --partial "the number is too large"
  run -2 raftctl log n1 99999999999999999999
  assert_output --partial "is too large for a log index"
  run -4 raftctl kill n99999999999
  assert_output --partial "no node n99999999999 in cluster"
}

@test "typed: a no-break space or a long dash is named" {
  run -2 raftctl $'kill\u00a0n3'
  assert_line "  argument 1 contains a no-break space (U+00A0): type a plain space instead"
  run -2 raftctl up $'\u2013d'
  assert_line "  argument 2 contains an en dash (U+2013): type - or -- instead"
}

@test "typed: options that would be ignored are joined or refused" {
  cluster_up 1
  wait_for 'commit>=1' # up can see the role before its event is written.
  run -0 raftctl events --type role --type cluster
  assert_line --partial "cluster   supervisor started"
  assert_line --partial "candidate -> leader"
  run -0 raftctl status -o id -o process
  assert_output $'n1\tup'
  raftctl status -o wide --json | is_json_lines
  run -2 raftctl status -o id --json
  assert_output "raftctl: status: --json prints all fields and cannot be combined with -o id"
  run -2 raftctl up -f one.yaml -f two.yaml
  assert_output --partial '--file is given twice: "one.yaml" and "two.yaml"'
  RAFTCTL_SEED=x run -2 raftctl pause minority
  assert_output --partial 'RAFTCTL_SEED in the environment: "x" is not a number'
}

@test "typed: up & in a terminal ends instead of waiting for the dashboard" {
  # An interactive shell gives the job a process group of its own. wait also returns if a job stops.
  run -0 script -qec "bash --norc --noprofile -ic '\"$RAFTCTL_BIN\" up 1 --timing fast & wait \$!; echo ended \$?'" /dev/null
  assert_output --partial "ended 0"
}

@test "typed: options in front of the command, and --all with the name of one cluster" {
  run -2 raftctl -f cluster.yaml up
  assert_output "raftctl: unknown option -f; put command options after the command: raftctl up [options]"
  run -2 raftctl restart
  assert_line "raftctl: restart: missing argument; usage: raftctl restart TARGET... [-- ARG...] (all means every node)"
  cluster_up 1
  run -2 raftctl -c other down --all --wipe --yes
  assert_output "raftctl: down: -c other and --all cannot be used together, because --all stops every cluster"
  run -0 raftctl down -v # which deletes the data in docker compose
  assert_line "the data is kept in $RAFTCTL_HOME/data/default; use down --wipe to delete it"
}
