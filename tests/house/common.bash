# SPDX-License-Identifier: MIT
# Functions for the rules. rules/NAME.sh ROOT BUILD prints "file:line: what is wrong" for each
# violation. Its exit code is 1 if there is one.
set -eu
root=$1
build=$2
export LC_ALL=C
cd "$root"

# list_sources PATTERN DIR...: files of these folders, without tests/house/bad.
list_sources() {
  local pattern=$1 dir dirs=()
  shift
  for dir in "$@"; do
    [[ ! -d $dir ]] || dirs+=("$dir")
  done
  [[ ${#dirs[@]} -gt 0 ]] || return 0
  find "${dirs[@]}" -path tests/house/bad -prune -o -type f -regextype posix-extended \
    -regex ".*($pattern)" -print | sort
}

# prepare_marks FILE..: sets `marks` to a directory in which a slow rule notes the hashes of the files that have passed.
# The directory depends on the contents of these files, which are the rule's tool and its settings.
prepare_marks() {
  local hash
  hash=$(cat "$@" | sha256sum)
  export marks=$build/passed/${hash:0:32}
  mkdir -p "$marks"
}

# exit_if_unchanged FILE..: ends a rule that has passed with the same files, the same rules and the same packages.
exit_if_unchanged() {
  local house=${BASH_SOURCE[0]%/*}
  prepare_marks /var/lib/dpkg/status "$0" "$house"/{common.bash,unchecked} <(sha256sum -- "$@")
  rule_mark=$marks/rule
  [[ ! -e $rule_mark ]] || exit 0
}

# Prints the violations from stdin; exit code 1 if there are any.
conclude() {
  local violations
  violations=$(cat)
  if [[ -n $violations ]]; then
    echo "$violations"
    exit 1
  fi

  [[ -z ${rule_mark-} ]] || touch "$rule_mark"
}

# list_checked EXTENSION [INTERPRETER]: the files of a language, by name or by their first line, but not those in
# tests/house/unchecked.
list_checked() {
  list_sources '' .ci bin clusters cmd lib man tests | tr '\n' '\0' |
    xargs -0 -r awk -v name="[.]($1)\$" -v first="^#!.*[/ ](${2-})[0-9.]*( |\$)" -v has_scripts="${2:+1}" '
      FILENAME ~ name || has_scripts && $0 ~ first { print FILENAME }
      { nextfile }' | grep -vxFf tests/house/unchecked || true
}

# Filters a list of files: tests get no type checker.
without_tests() {
  grep -v '^tests/' || true
}

# run_tool COMMAND...: prints the output of a tool if it fails, and says so if it fails without any.
run_tool() {
  local output
  output=$("$@" 2>&1) || echo "${output:-$1:1: failed without a message}"
}

# Filters the output of a tool that reads a file together with its neighbours: drops what it says about unchecked files.
without_unchecked() {
  awk -F '[:(]' 'NR == FNR { unchecked[$0]; next } !/^ / { is_dropped = $1 in unchecked } !is_dropped' tests/house/unchecked -
}
