# SPDX-License-Identifier: MIT
# Turns the parts on the command line into ctest labels, bats files and the packages that they need.

# The suites of C tests that the quick suite leaves out.
slow_suites=(explore power recording runtimes)

# The tags of a bats file are its group, "quick" if it belongs to that suite, "slow" if it should start early, and
# "needs:GROUP" for each further group of packages in bin/setup.
# list_tagged -l|-L TAG: prints the bats files with or without the tag.
list_tagged() {
  grep "$1" -E "^# bats file_tags=(.*,)?$2(,|\$)" "$root"/tests/cli/*/*.bats || true
}

choose_tagged() {
  local tagged
  mapfile -t tagged < <(list_tagged "$@")
  choose_files "${tagged[@]}"
}

# choose PART
choose() {
  local part=${1%/}
  part=${part#tests/}
  part=${part#unit/}
  part=${part#lib/}
  case $part in
  quick)
    labels+=(unit conformance story regression)
    choose_tagged -l quick
    ;;
  rest)
    labels+=("${slow_suites[@]}")
    choose rest-bats
    ;;
  rest-bats) choose_tagged -L quick ;;
  # The sanitizers would see no further code in the other suites: explore runs only the core, recording plays every story,
  # and runtimes repeats two programs of unit.
  sanitized)
    labels+=(unit conformance regression recording) # With the sanitizers, unit includes power.
    excluded=repetitive
    ;;
  all) choose quick && choose rest ;;
  -*) refuse "the option $1 must come before the parts" ;;
  skipped) choose_skipped ;;
  unit | conformance | story | regression | explore | power | recording | long-recording | runtimes | repetitive) labels+=("$part") ;;
  house | fuzz) checks+=("$part") ;;
  cli) choose_files "$root"/tests/cli/{cmd,launcher,library,programs,simulator}/*.bats ;;
  tui | cli/tui | cli/cmd | cli/launcher | cli/library | cli/programs | cli/simulator)
    choose_files "$root/tests/cli/${part#cli/}"/*.bats
    ;;
  library | launcher | observer | programs | simulator | cmd)
    labels+=("$part")
    choose_tagged -l "$part"
    ;;
  *.bats)
    part=$(realpath -qe "$1" "$root"/tests/cli/{.,*}/"${part#cli/}" | head -n 1)
    [[ -n $part ]] || refuse "the file \"$1\" does not exist"
    choose_files "$part"
    ;;
  *)
    [[ $part == [a-z]*/* && -d $root/tests/unit/$part ]] ||
      refuse "unknown part \"$1\": expected a suite, a group, a bats file or a directory of tests/unit"
    labels+=("$part")
    ;;
  esac
}

# Each line of skipped.txt has four fields, separated by tabs: "bats" or a ctest label, the file or program, the name of
# the test, and the reason.
choose_skipped() {
  local label file
  rerun=$build/skipped.txt
  [[ -e $rerun ]] || refuse "$rerun does not exist: run other tests first"

  while IFS=$'\t' read -r label file; do
    if [[ $label == bats ]]; then
      choose "$file"
    elif [[ " ${labels[*]} " != *" $label "* ]]; then
      labels+=("$label")
    fi
  done < <(cut -f 1,2 "$rerun" | sort -u)
}

# print_filter [FILE]: prints the regular expression that selects the tests of a bats file, or else those of ctest.
print_filter() {
  if [[ -z $rerun ]]; then
    printf '%s\n' "$pattern"
    return
  fi

  # bats matches a title before it expands its quotes, so any backslash of the source is still there.
  awk -F '\t' -v file="${1-}" 'file == "" && $1 != "bats" { print $2 } file == $2 { print $3 }' "$rerun" |
    sed 's/[][\.*^$+?(){}|]/\\&/g; s/\\[$\\]\|["`]/\\\\?&/g; s/.*/^&$/' | sort -u | paste -sd '|'
}

# Prints the groups of bin/setup that the chosen tests need.
list_needs() {
  echo build unit
  [[ ${#checks[@]} -eq 0 ]] || echo lint go git pytest

  if [[ " ${labels[*]} " =~ \ (runtimes|programs|simulator)\  ]]; then
    [[ ! runtimes/go =~ ${pattern:-.} ]] || echo go
    [[ ! runtimes/nodejs =~ ${pattern:-.} ]] || echo nodejs
  fi

  if [[ ${#files[@]} -gt 0 ]]; then
    echo bats
    grep -h '^# bats file_tags=' "${files[@]}" | tr , '\n' | sed -n 's/^needs://p'
  fi
}

show_left_out() {
  local scripted compiled selection
  scripted=$(list_tagged -L quick | xargs -r -d '\n' cat | grep -c '^@test ' || true)
  select_tests "$main" "$(IFS='|' && echo "${slow_suites[*]}")"
  compiled=$(ctest "${selection[@]}" -N 2>/dev/null | sed -n 's/^Total Tests: //p')
  echo "$((scripted + compiled)) slower tests were left out; \"bin/test all\" runs them too."
}
