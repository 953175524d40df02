# SPDX-License-Identifier: MIT
# Types the examples of the manual into one shell. `bin/soak manual` sets these variables:
#   MANUAL_WHOLE=1    no example is shortened or left out
#   MANUAL_PACKAGE    the folder usr of the unpacked packages, which replaces the checkout

ROOT=$CHECKOUT
source "$ROOT/tests/cli/installed.bash"

# With this timing, a process that stalls causes no election.
# shellcheck disable=SC2034 # The tests pass it to run_page.
PATIENT='/^raftctl up /s/ -d\b/& --timing wan/'

is_whole() { [[ -n ${MANUAL_WHOLE-} ]]; }

# Goes into a new home folder, in which the programs and examples have the paths of the manual.
enter_home() {
  local examples=$ROOT
  [[ -z ${MANUAL_PACKAGE-} ]] || examples=$MANUAL_PACKAGE/share/doc/raftctl/examples
  cluster_home
  export HOME=$BATS_TEST_TMPDIR/home TMPDIR=$BATS_TEST_TMPDIR PATH=${RAFTCTL_BIN%/*}:$PATH
  unset -f raftctl
  mkdir -p ~
  ln -s "$examples/clusters" "$examples/tests" ~
  printf '%s\n' silent show-error fail 'retry 5' > ~/.curlrc
  cd || return
}

begin_reading() {
  timer=$(jobs -p) # of bats
  enter_home
}

end_reading() {
  # shellcheck disable=SC2046 # one id each
  end_started $(jobs -p | grep -vxF "$timer")
  cluster_down
}

install_libraries() {
  local build prefix compiler
  if [[ -n ${MANUAL_PACKAGE-} ]]; then
    PKG_CONFIG_PATH=$(find "$MANUAL_PACKAGE" -name pkgconfig)
  else
    install_library
  fi
  export PKG_CONFIG_PATH LD_LIBRARY_PATH=${PKG_CONFIG_PATH%/*}
}

# A filter: replaces the fixed ports of the manual with free ones that no other test draws.
move_ports() {
  local tens=$((200 + BATS_TEST_NUMBER + RANDOM % 12 * 40))
  while [[ -n $(ss -Hatun "sport >= :${tens}0 and sport <= :${tens}9") ]]; do tens=$((tens + 40)); done
  sed -E "s/\b(910|2340)([0-9])\b/$tens\2/g"
}

# shorten SED_SCRIPT: a filter for what takes long or depends on real timing.
shorten() { if is_whole; then cat; else sed "$1"; fi; }

# shellcheck disable=SC2016 # The backticks are Markdown.
shell_blocks() { sed -n '/^```sh$/,/^```$/{/^```/!p}; /^```console$/,/^```$/s/^\$ //p' "$ROOT/man/$1.md"; }

# in_terminal COMMAND..: presses q until the command ends.
in_terminal() { while printf q 2> /dev/null; do poll_pause; done | TERM=xterm script -qec "stty rows 24 cols 80; $*" /dev/null; }

# type_command COMMAND: its exit code must be 0, or as its comment says: "# exit code 6", "# exit code 0 or 1".
type_command() {
  local typed=$1 wanted=0 code
  [[ ! $typed =~ '# exit code '([0-9]+( or [0-9]+)*) ]] || wanted=${BASH_REMATCH[1]}
  [[ $typed != *' --top'* ]] || typed="in_terminal $typed"
  while true; do
    code=0
    eval "$typed" < /dev/null >> ~/printed 2>&1 3>&- 9<&- || code=$?
    [[ " $wanted " != *" $code "* ]] || return 0
    # A stalled process can cause an election at any time. A command that has found no leader has done nothing.
    if is_whole || ((code != 6)); then break; fi
    poll_pause
  done
  tail -n 40 ~/printed
  fail "exit code $code, not $wanted: $1"
}

# type_commands TEXT: sets output and lines to all that they print.
type_commands() {
  local line text=
  assert [ -n "$1" ]
  while IFS= read -r line <&9; do
    text+=$line$'\n'
    [[ $line != *\\ ]] || continue
    [[ $text != *'<< END'* || $line == END ]] || continue
    type_command "$text"
    text=
  done 9<<< "$1"
  assert_equal "$text" ''
  run cat ~/printed
}

# A filter: reduces lines to their form. A run of numbers, nodes, times, roles and other values becomes one #.
reduce_to_form() {
  local values='[Ll]eader|LEADER|follower|candidate|pre.vote|stale|up|down|paused|healthy|degraded|synced|committed|prepared|sent_[a-z]+|m?s'
  local delays='(;|,| and) [0-9]+ (split vote|(other )?failed election)s?' # Any failover can have them by chance.
  sed -E "s/$delays//g"'; s/[][{}(),;:"]/ /g; s/[^ ]*[0-9][^ ]*/#/g; s/\b('"$values"')\b/#/g; s/ [A-Z]?[-=^~_.] / # /g; s/ -$/ #/
    s/([a-z])s\b/\1/g; s/ +/ /g; s/#( ?#)+/#/g; s/^ | $//g'
}

# expect_forms SHOWN PRINTED: each shown line has the form of a printed one. "..." stands for lines or words that are
# left out.
expect_forms() {
  local line pattern forms
  forms=$(reduce_to_form <<< "$2")
  while IFS= read -r line; do
    [[ ! $line =~ ^\ *(\.\.\.?)?$ ]] || continue
    pattern=$(reduce_to_form <<< "$line" | sed -E 's/[.*^$\\]/\\&/g; s/ (\\\.){2,3}( |$)/.*/g')
    grep -qx -- "$pattern" <<< "$forms" ||
      { echo "$2"; fail "the manual shows a line of a form that was not printed: $line"; return 1; }
  done <<< "$1"
}

# expect_block PAGE SECTION NUMBER: the last `run` has printed what this block shows.
# shellcheck disable=SC2154 # bats sets output.
expect_block() {
  assert [ -n "$(read_program "$@")" ]
  expect_forms "$(read_program "$@")" "$output"
}

# expect_shown PAGE: the examples have printed what its blocks "output" and "console" show. LUCKY matches the lines that
# not every run prints, and LONG those that only the whole run has.
expect_shown() {
  local skipped=${LUCKY:-^$}
  is_whole || skipped+="|${LONG:-^$}"
  # shellcheck disable=SC2016 # The backticks are Markdown.
  expect_forms "$(sed -n '/^```\(output\|console\)$/,/^```$/{/^```\|^\$ /!p}' "$ROOT/man/$1.md" 2> /dev/null | grep -vE "$skipped")" "$(cat ~/printed)"
}

# run_on_cluster PAGE [SED_SCRIPT]: runs its shell blocks. Afterwards the reader's cluster must have its data, and be
# the current and only one. The script is for shorten.
run_on_cluster() {
  must_put owner reader
  type_commands "$(shell_blocks "$1" | move_ports | shorten "${2-}")"
  expect_shown "$1"
  assert_equal "$(raftctl get owner)" reader
  assert_equal "$(cd "$RAFTCTL_HOME/data" && echo */)" default/
}

# run_page PAGE [SED_SCRIPT]: the same for a page with its own clusters. It must not touch that of the reader.
run_page() {
  local before
  cluster_up 1
  must_put colour mine
  before=$(node_pid n1)
  run_on_cluster "$@"
  assert_equal "$(node_pid n1) $(raftctl get colour)" "$before mine"
}
