# SPDX-License-Identifier: MIT
# The environment of the tests, and what they leave in it.

list_files() {
  find "$root" \( -path "$build" -o -path "$root/build" -o -path "$root/.git" \) -prune -o -type f -print | sort
}

# Prints each process of this run that still executes a program of the build. The user's own clusters execute the same
# programs, but only the processes of this run mention its work directory.
list_processes() {
  local process exe
  find /proc/[0-9]*/exe -maxdepth 0 -printf '%h %l\n' 2>/dev/null | while read -r process exe; do
    case $exe in
    "$build"/bin/* | "$build"/sanitize/bin/* | "${RAFTCTL_BIN%/*}"/*)
      grep -qsF "$work/" "$process/environ" "$process/cmdline" || continue
      echo "${process#/proc/} $(tr '\0' ' ' <"$process/cmdline" 2>/dev/null || true)"
      ;;
    esac
  done
}

end_processes() {
  local pid rest
  list_processes | while read -r pid rest; do kill -9 "$pid" 2>/dev/null || true; done
}

# Prints and removes processes and files that tests left behind; they count as one failed test.
check_leftovers() {
  local processes files
  processes=$(list_processes)
  [[ -z $processes ]] || sed 's/^/left behind: process /' <<<"$processes"
  end_processes
  files=$(
    comm -13 "$work/before" <(list_files)
    find "$TMPDIR" -mindepth 1
  )
  [[ -z $files ]] || echo "$files" | head -n 40 | sed 's/^/left behind: /'
  if [[ -z $processes && -z $files ]]; then
    report leftovers 1 0
  else
    report leftovers 0 1
  fi
}

# The sanitizers write to files, since the output of a daemon is not seen here. Other lines than these are warnings.
check_sanitizers() {
  local reports
  reports=$(grep -rlE 'ERROR: |SUMMARY: |runtime error: ' "$work/sanitizers" || true)
  if [[ -n $reports ]]; then
    while read -r file; do head -n 60 "$file"; done <<<"$reports"
    report sanitizers 0 1
  else
    report sanitizers 1 0
  fi
}

# prepare_run: the environment of all tests.
prepare_run() {
  mkdir -p "$work/tmp" "$work/sanitizers" "$work/parallel" "$work/bin"
  chmod 711 "$work"
  chmod 1777 "$work/tmp" "$work/sanitizers"
  list_files >"$work/before"
  export TMPDIR=$work/tmp
  export RAFTCTL_HOME=$work/tmp/home
  export RAFTCTL_PORT_COUNTER=$work/ports
  # Runs in other checkouts share the counter, so that none takes the ports of a cluster that another has stopped.
  local other
  for other in "${work%.*}".*/ports; do
    if [[ -O $other ]] && ln "$other" "$RAFTCTL_PORT_COUNTER" 2>/dev/null; then break; fi
  done
  [[ -e $RAFTCTL_PORT_COUNTER ]] || install -m 666 /dev/null "$RAFTCTL_PORT_COUNTER" # some tests run as other users
  # The tests start Python thousands of times; that of a version manager can take three times as long.
  [[ ! -x /usr/bin/python3 ]] || ln -s /usr/bin/python3 "$work/bin/python3"
  export PATH=$work/bin:$PATH
  export PARALLEL_HOME=$work/parallel
  export RAFTCTL_BIN=${RAFTCTL_PROGRAMS:-${trees[$main]}/bin}/raftctl
  export ASAN_OPTIONS=log_path=$work/sanitizers/asan:detect_leaks=1:abort_on_error=1
  cp "$root/tests/lsan.supp" "$work/lsan.supp" # this path has no space, which the options do not allow
  export LSAN_OPTIONS=suppressions=$work/lsan.supp:print_suppressions=0
  # gcc links the two sanitizers as two libraries. UBSan then prints its report to stderr, and only its summary to the file.
  export UBSAN_OPTIONS=log_path=$work/sanitizers/ubsan:print_stacktrace=1:print_summary=1:report_error_type=1
  export BATS_TEST_TIMEOUT=${BATS_TEST_TIMEOUT:-360}
  export LC_ALL=C.UTF-8
  unset RAFTCTL_PROGRAMS RAFTCTL_CLUSTER RAFTCTL_TIMEOUT RAFTCTL_SEED XDG_RUNTIME_DIR XDG_STATE_HOME
}
