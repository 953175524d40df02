# SPDX-License-Identifier: MIT
# What bin/test and bin/check do: choose the tests, build them, run them, and count the results.

self=$(readlink -f "$0")
root=${self%/bin/*}
name=bin/${self##*/}
runner=$root/tests/runner
build=$(realpath -m "${RAFTCTL_BUILD:-$root/build}")
declare -A trees=([test]=$build [sanitize]=$build/sanitize [fuzz]=$build/fuzz)
pattern=
jobs=$(($(nproc) * 3))
main=     # the build tree of all parts but house and fuzz
parts=()  # the parts that the user asked for
rerun=    # the list of skipped tests, if only those run
labels=() # the chosen tests of ctest in this tree
excluded= # a label whose tests are left out
checks=() # house and fuzz, if chosen
files=()  # the chosen bats files
work=     # a folder for this run
bats=     # the process that runs the bats files
progress= # the process that shows the progress

# shellcheck source=tests/runner/bats.bash
source "$runner/bats.bash"
# shellcheck source=tests/runner/build.bash
source "$runner/build.bash"
# shellcheck source=tests/runner/ctest.bash
source "$runner/ctest.bash"
# shellcheck source=tests/runner/environment.bash
source "$runner/environment.bash"
# shellcheck source=tests/runner/output.bash
source "$runner/output.bash"
# shellcheck source=tests/runner/parts.bash
source "$runner/parts.bash"

print_help() {
  sed -n '3,/^set/s/^# //p' "$self"
}

# refuse MESSAGE
refuse() {
  echo "$name: $1" >&2
  print_help >&2
  exit 2
}

# read_arguments DEFAULT_PARTS ARGUMENT..
read_arguments() {
  local option part
  read -ra parts <<<"$1"
  shift
  [[ ${1-} != --help ]] || set -- -h
  while getopts :hqsk:j: option; do
    case $option in
    h) print_help && exit ;;
    q) main='test' ;;
    s) main=sanitize ;;
    k) pattern=$OPTARG ;;
    j) jobs=$OPTARG ;;
    :) refuse "-$OPTARG needs a value" ;;
    *) refuse "unknown option in: $*" ;;
    esac
  done
  shift $((OPTIND - 1))
  [[ $jobs =~ ^[1-9][0-9]*$ ]] || refuse "-j needs a number above 0, not '$jobs'"

  if [[ $# -gt 0 ]]; then
    parts=("$@")
  elif [[ -n $pattern && ${parts[*]} == quick ]]; then
    parts=(all)
  fi
  [[ " $* " != *' skipped '* || $#$pattern == 1 ]] || refuse '"skipped" cannot be combined with -k or another part'
  for part in "${parts[@]}"; do choose "$part"; done
}

# run_check NAME TREE: builds and runs house or fuzz, if it is chosen.
run_check() {
  [[ " ${checks[*]} " == *" $1 "* ]] || return 0
  if build_tree "$2" "$1"; then run_ctest "$2" "$1"; else report "$1" 0 1; fi
}

run_main() {
  local label
  [[ $((${#labels[@]} + ${#files[@]})) -gt 0 ]] || return 0
  if ! build_tree "$main" "${labels[@]}" ${files[0]+cli}; then
    report build 0 1
    return
  fi
  show_activity
  start_bats
  for label in "${labels[@]}"; do run_ctest "$main" "$label"; done
  finish_bats
}

clean_up() {
  # Neither a second ^C nor a failed write to a closed terminal may end this early.
  trap '' INT TERM HUP
  set +e
  stop_bats
  stop_progress
  end_processes
  rm -rf "$work"
}

# run_tests TREE DEFAULT_PARTS ARGUMENT..
run_tests() {
  main=$1
  read_arguments "${@:2}"
  # shellcheck disable=SC2046 # It prints a list of words.
  "$root/bin/setup" $(list_needs)
  [[ ${#files[@]} -eq 0 ]] || require_bats

  mkdir -p "$build"
  exec {lock}>"$build/test.lock"
  flock -n "$lock" || {
    echo "$name: waiting for another run in $build"
    flock "$lock"
  }
  work=$(mktemp -d /tmp/rt.XXXXXX) # short: a socket path has at most 107 bytes
  trap clean_up EXIT
  trap 'exit 129' HUP
  trap 'exit 130' INT
  trap 'exit 143' TERM
  touch "$work/times" "$work/skipped"
  use_ccache
  prepare_run
  start_progress
  run_check house test
  run_main
  run_check fuzz fuzz
  stop_progress
  if [[ ! -e $work/counts && -z $rerun ]]; then
    echo "$name: no test of these parts has '$pattern' in its name"
    exit 1
  fi
  [[ $main == test && ${#checks[@]} -eq 0 ]] || check_sanitizers
  check_leftovers
  show_slowest
  show_skipped
  [[ ${parts[*]}$pattern != quick ]] || show_left_out
  conclude
}
