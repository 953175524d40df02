#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# bats file_tags=cmd,needs:shells
load ../cli.bash

# fish leaves a folder in TMPDIR.
setup() { cluster_home && export TMPDIR=$BATS_TEST_TMPDIR; }
teardown() { cluster_down; }

@test "completion bash offers commands, options, nodes, clusters and faults" {
  raftctl completion bash > "$RAFTCTL_HOME/completion"
  cluster_up 3
  raftctl partition cut n1-n2
  mkdir "$RAFTCTL_HOME/bin"
  ln -s "$(realpath "$RAFTCTL_BIN")" "$RAFTCTL_HOME/bin/raftctl"
  complete_words() { # WORD.. : what is offered for the last one
    PATH=$RAFTCTL_HOME/bin:$PATH bash -c '
      source "$1"; shift
      COMP_WORDS=(raftctl "$@"); COMP_CWORD=$#
      _raftctl
      printf "%s\n" "${COMPREPLY[@]}"' _ "$RAFTCTL_HOME/completion" "$@"
  }
  run -0 complete_words part
  assert_output partition
  run -0 complete_words exit
  assert_output ""
  run -0 complete_words at
  assert_output attach
  run -0 complete_words up --ti
  assert_line --partial --timing
  run -0 complete_words kill n
  assert_line n3
  run -0 complete_words kill foll
  assert_line follower
  run -0 complete_words heal ''
  assert_line f1
  assert_line n3
  assert_line all
  run -0 complete_words link ''
  refute_line completion
  assert_line all
  run -0 complete_words -c ''
  assert_output default
  run -0 complete_words kill -c ''
  assert_output default
  run -0 complete_words break ''
  assert_output $'ls\nadd\nrm'
  run -0 complete_words break add be
  assert_line before-send
  run -0 complete_words break add role --then dr
  assert_output drop
  run -0 complete_words held dr
  assert_output drop
  run -0 complete_words poke n1 t
  assert_output term=
  run -0 complete_words step --until fro
  assert_output frozen
  run -0 complete_words -c nosuch heal ''
  refute_line f1
  run -0 complete_words heal -c nosuch ''
  refute_line f1
  run -0 complete_words heal f1 ''
  assert_line n3
  run -0 complete_words -c def
  assert_output default
  run -0 complete_words partition maj
  assert_output majority-ring
  run -0 complete_words partition isolate f
  assert_line follower
  run -0 complete_words partition --for 5s isolate maj
  assert_output majority
  run -0 complete_words completion f
  assert_output fish
  run -0 complete_words break add role =
  assert_output $'follower\ncandidate\nleader'
  run -0 complete_words partition lea
  assert_output leader
  run -0 complete_words logs su
  assert_output sup
  # Values of options.
  run -0 complete_words sim --faults dup
  assert_output duplicate
  run -0 complete_words sim --without one
  assert_output one-vote
  run -0 complete_words sim --story figure8
  assert_line figure8_overwritten
  run -0 complete_words up --timing ''
  assert_output "fast
lan
wan"
  run -0 complete_words up --timing = l
  assert_output lan
  run -0 complete_words up --restart =
  assert_output "crash
never"
  run -0 complete_words up --color a
  assert_output "auto
always"
  run -0 complete_words log n1 --diff n
  assert_line n2
  run -0 complete_words put --at n
  assert_line n2
  run -0 complete_words status -o dig
  assert_output digest
  run -0 complete_words ps -o dig
  assert_output digest
  run -0 complete_words trace --type re
  assert_output $'read\nread_reply'
  run -0 complete_words events --type fa
  assert_output fault
  run -0 complete_words kill -s KI
  assert_output KILL
  run -0 complete_words wait leader --or-fail no-
  assert_output no-leader
  run -0 complete_words wait leader no-
  assert_output no-leader
  run -0 complete_words wait --timeout ''
  assert_output ""
  run -0 complete_words kill n1 ''
  assert_line n3
  run -0 complete_words use default ''
  assert_output ""
  # What a shell would interpret is escaped, unless a quote stands before it.
  run -0 complete_words wait comm
  assert_output 'commit\>='
  run -0 complete_words wait "'comm"
  assert_output 'commit>='
  run -0 complete_words --cluster = nosuch heal ''
  refute_line f1
}

@test "completion zsh and fish name every command" {
  for shell in zsh fish; do
    run -0 raftctl completion "$shell"
    assert_output --partial partition
    assert_output --regexp "raftctl .*names"
  done
}

# Types lines into an interactive shell and prints what got: shows of each. The Tab key completes;
# what the shell then runs shows what was inserted.
type_lines() { # LINES SHELL..
  python3 - "$@" << 'PYTHON'
import os, pty, re, select, sys
lines, shell = sys.argv[1].split("\n"), sys.argv[2:]
pid, fd = pty.fork()
if pid == 0:
    os.execvp(shell[0], shell)
seen, at = b"", 0
def read_until(mark):
    global seen, at
    while seen.find(mark, at) < 0:
        if not select.select([fd], [], [], 60)[0]:
            sys.exit("no %r in %r" % (mark, seen))
        seen += os.read(fd, 65536)
    at = seen.find(mark, at) + len(mark)
for line in lines:
    read_until(b"ready> ")
    os.write(fd, line.encode() + b"\r")
    read_until(b"<end>")
print("\n".join(re.findall(r"got:([^\r\n]*)<end>", seen.decode(errors="replace"))))
PYTHON
}

@test "completion in interactive shells: by path, for another cluster, escaped" {
  cluster_up 3 -c other
  raftctl -c other partition cut n1-n2
  mkdir -p "$RAFTCTL_HOME/bin" "$RAFTCTL_HOME/scripts"
  touch "$RAFTCTL_HOME/scripts/only.raft"
  # Asked for names it is the real program, else it prints its arguments.
  cat > "$RAFTCTL_HOME/bin/raftctl" << SCRIPT
#!/bin/bash
[[ " \$* " == *" names "* ]] && exec "$(realpath "$RAFTCTL_BIN")" "\$@"
printf 'got:'; printf '[%s]' "\$@"; echo '<end>'
SCRIPT
  chmod +x "$RAFTCTL_HOME/bin/raftctl"
  for shell in bash zsh fish; do
    raftctl completion "$shell" > "$RAFTCTL_HOME/completion.$shell"
  done
  cat > "$RAFTCTL_HOME/.zshrc" << ZSHRC
autoload -Uz compinit && compinit -u -D
source "$RAFTCTL_HOME/completion.zsh"
PROMPT='ready> '
ZSHRC
  printf 'source %s\nPS1="ready> "\n' "$RAFTCTL_HOME/completion.bash" > "$RAFTCTL_HOME/bashrc"
  cd "$RAFTCTL_HOME"
  export HOME=$RAFTCTL_HOME ZDOTDIR=$RAFTCTL_HOME TERM=xterm
  # Only a completed word is followed by a space: f1 and n2 are two words then.
  typed="bin/raftctl part\t
bin/raftctl wait comm\t5
bin/raftctl -c other heal f1\tn2
bin/raftctl --cluster=other heal f1\tn2
bin/raftctl run scripts/o\t
bin/raftctl up --timing=w\t
bin/raftctl up 3 -- python3 scripts/o\t
bin/raftctl wait state n1=le\t
bin/raftctl break add role=ca\t
bin/raftctl sim --story scripts/o\t"
  for name in bash zsh fish; do
    type -P "$name" > /dev/null || continue
    case $name in
    bash) shell=(bash --rcfile "$RAFTCTL_HOME/bashrc" -i) ;;
    zsh) shell=(zsh -i) ;;
    fish) shell=(fish --no-config -i -C "source completion.fish; function fish_prompt; echo -n 'ready> '; end") ;;
    esac
    run -0 type_lines "${typed//\\t/$'\t'}" "${shell[@]}"
    assert_output "[partition]
[wait][commit>=5]
[-c][other][heal][f1][n2]
[--cluster=other][heal][f1][n2]
[run][scripts/only.raft]
[up][--timing=wan]
[up][3][--][python3][scripts/only.raft]
[wait][state][n1=leader]
[break][add][role=candidate]
[sim][--story][scripts/only.raft]"
  done
}

@test "completion scripts parse in their shells, where those are installed" {
  parsed=
  for shell in bash zsh fish; do
    type -P "$shell" > /dev/null || continue
    raftctl completion "$shell" > "$RAFTCTL_HOME/completion"
    run -0 "$shell" -n "$RAFTCTL_HOME/completion"
    assert_output ""
    parsed+=" $shell"
  done
  assert [ -n "$parsed" ]
}

@test "completion fish offers commands, options, values and names" {
  type -P fish > /dev/null || skip "no fish here"
  raftctl completion fish > "$RAFTCTL_HOME/completion"
  cluster_up 3
  raftctl partition cut n1-n2
  mkdir "$RAFTCTL_HOME/bin"
  ln -s "$(realpath "$RAFTCTL_BIN")" "$RAFTCTL_HOME/bin/raftctl"
  complete_line() {
    PATH=$RAFTCTL_HOME/bin:$PATH HOME=$RAFTCTL_HOME fish --no-config -c '
      source $argv[1]; complete -C $argv[2]' "$RAFTCTL_HOME/completion" "$1" | cut -f 1
  }
  run -0 complete_line "raftctl part"
  assert_output partition
  run -0 complete_line "raftctl up --timing "
  assert_output "fast
lan
wan"
  run -0 complete_line "raftctl heal f"
  assert_line f1
  run -0 complete_line "raftctl log n1 --diff n"
  assert_line n2
  run -0 complete_line "raftctl kill --sig"
  assert_output --signal
}

@test "completion zsh offers commands, options, values and names" {
  type -P zsh > /dev/null || skip "no zsh here"
  raftctl completion zsh > "$RAFTCTL_HOME/completion"
  cluster_up 3
  raftctl partition cut n1-n2
  mkdir "$RAFTCTL_HOME/bin"
  ln -s "$(realpath "$RAFTCTL_BIN")" "$RAFTCTL_HOME/bin/raftctl"
  # zsh completes only on a terminal: its three builtins are played by functions that print.
  complete_words() {
    PATH=$RAFTCTL_HOME/bin:$PATH zsh -f -c '
      compdef() { }
      compset() { }
      compadd() { [[ $1 == -- ]] && shift; print -l -- "$@" }
      _describe() { print -l -- "${(P)2[@]%%:*}" }
      source "$1"; shift
      words=(raftctl "$@") CURRENT=$(($# + 1)) PREFIX=${@[-1]}
      _raftctl' _ "$RAFTCTL_HOME/completion" "$@"
  }
  run -0 complete_words ''
  assert_line partition
  run -0 complete_words up --timing ''
  assert_output "fast
lan
wan"
  run -0 complete_words up --timing=
  assert_output "fast
lan
wan"
  run -0 complete_words heal ''
  assert_line f1
  assert_line leader
  run -0 complete_words -c nosuch heal ''
  refute_line f1
  run -0 complete_words partition isolate ''
  assert_line follower
  run -0 complete_words kill -
  assert_line --partial --signal
}
