# SPDX-License-Identifier: MIT
# raftctl.bash: Raft clusters in bats tests. This writes a first test that loads it, and runs it:
#
#   raftctl help bats > first.bats
#   bats first.bats
#
# Each test gets its own RAFTCTL_HOME in a temporary directory, so tests can run in parallel with
# `bats --jobs`. Its clusters stop even if the test is killed. The library requires bats 1.2.1 or later.
#
#   cluster_home              creates an empty home; cluster_up calls it if necessary
#   cluster_up [N] [OPTION..] runs `raftctl up` with the project's raftctl.yaml, and waits for a leader
#   cluster_down              stops the test's commands and clusters, and removes its home. It fails the test after
#                             a violated invariant, a crash or a warning (see `raftctl help allow`), and if a
#                             process, a socket or a lock is left. It keeps the logs of a failed test. If the teardown
#                             does not call it, it runs after the teardown
#   cluster_proxy NAME        starts `raftctl proxy NAME` until cluster_down, and prints its addresses
#   leader, followers         print the name of the leader, or the names of the followers
#   node_pid NODE             the pid of a node
#   supervisor_pid            the pid of the supervisor
#   kill_leader               kills the leader, waits for a new one, and prints the killed node
#   seq_of COMMAND..          runs a changing command and prints its seq, for wait --after
#   wait_for COND..           raftctl wait; the status is shown if the test fails
#   must_put KEY VALUE        writes it; an unknown outcome is a failure
#
# put, del and cas retry until they know the outcome, and apply only once even if the leader is killed.
# A test can rely on every exit status except 7, which means that the outcome was unknown at the timeout.
#
#   RAFTCTL_BIN               the program; without it the raftctl of PATH, or else the one that this file came with
#   RAFTCTL_TEST_TIMING       the default of --timing for cluster_up, such as wan
#   RAFTCTL_TEST_TIMEOUT      the default of --timeout for all commands that wait
#   RAFTCTL_TEST_ARTIFACTS    the directory for the files of failed tests (./raftctl-failures)
#   RAFTCTL_SHOW_LOGS=1       a failed test also shows the nodes' logs and all types of events

# This file is in clusters/testing of a checkout or in share/raftctl of an installation: bin is two levels up.
if [[ -z ${RAFTCTL_BIN:-} ]] && ! type -P raftctl > /dev/null; then
  PATH=$PATH:$(realpath -m "$(dirname "${BASH_SOURCE[0]}")/../../bin")
  type -P raftctl > /dev/null ||
    echo "raftctl.bash: raftctl is not in PATH; set RAFTCTL_BIN to its path, such as CHECKOUT/bin/raftctl" >&2
fi

# Tests that load this file directly may export this function. load.bash removes it.
raftctl() { command "${RAFTCTL_BIN:-raftctl}" "$@"; }

# shellcheck source=clusters/testing/scope.bash
source "$(dirname "${BASH_SOURCE[0]}")/scope.bash"

_RAFTCTL_START_FOLDER=${BATS_CWD:-$PWD} # A test may change its folder.

cluster_home() {
  export RAFTCTL_TEST_OUTER_HOME=${RAFTCTL_TEST_OUTER_HOME-${RAFTCTL_HOME:-}}
  RAFTCTL_HOME=$(mktemp -d "${BATS_TEST_TMPDIR:-${TMPDIR:-/tmp}}/raftctl.XXXXXX") || return 1
  export RAFTCTL_HOME
  CLUSTER_HOME=$RAFTCTL_HOME
  export RAFTCTL_TEST_WARNINGS=$RAFTCTL_HOME/.test-warnings
  : > "$RAFTCTL_TEST_WARNINGS.ledger" || return 1
  export RAFTCTL_TEST_SCOPE=home # An allowance covers the whole home, unless a test begins a scope in it.
  _raftctl_pass_on_scopes
  # No test gets a port of a cluster that another test has stopped.
  export RAFTCTL_PORT_COUNTER=${RAFTCTL_PORT_COUNTER:-${BATS_RUN_TMPDIR:-$RAFTCTL_HOME}/raftctl-ports}
  unset RAFTCTL_CLUSTER RAFTCTL_TIMEOUT RAFTCTL_SEED RAFTCTL_TIMING RAFTCTL_APP
  # bats runs each test in its own process, and setup_file in one that outlives the tests of the file.
  [[ $0 != */bats-exec-* ]] || export RAFTCTL_OWNER=$$
  [[ -z ${RAFTCTL_TEST_TIMEOUT:-} ]] || export RAFTCTL_TIMEOUT=$RAFTCTL_TEST_TIMEOUT
  _raftctl_ensure_down
}

# Only cluster_down gives the verdict, so it runs after the teardown that belongs to this home if nothing has called it.
_raftctl_ensure_down() {
  local teardown
  case $0 in
  */bats-exec-test) teardown=teardown ;;
  */bats-exec-file) teardown=teardown_file ;;
  */bats-exec-suite) teardown=teardown_suite ;;
  *) return 0 ;;
  esac

  # The trap has one line, for the same reason as that of a scope.
  # shellcheck disable=SC2064
  trap "[[ \${FUNCNAME:-} != $teardown || ! -d \${CLUSTER_HOME:-} ]] || cluster_down || true; ${_RAFTCTL_LEAVE:-}" RETURN
}

cluster_up() {
  [[ -n ${CLUSTER_HOME:-} && $CLUSTER_HOME == "${RAFTCTL_HOME:-}" ]] || cluster_home || return 1
  # The timing is for this command only: a later `up` refuses one that the cluster does not have.
  RAFTCTL_TIMING=${RAFTCTL_TIMING:-${RAFTCTL_TEST_TIMING:-}} \
    RAFTCTL_TEST_DIRECTORY=${RAFTCTL_TEST_DIRECTORY-${BATS_TEST_DIRNAME:-.}} raftctl up --detach "$@" > /dev/null
}

# The proxy keeps none of the caller's output streams, because $(...), `run` and bats wait until those are closed.
cluster_proxy() {
  local files addresses status=0
  files=$(mktemp -d "${RAFTCTL_HOME:?call cluster_up first}/.proxy.XXXXXX") && mkfifo "$files/ready" || return
  env "${RAFTCTL_BIN:-raftctl}" proxy "$@" < /dev/null > "$files/ready" 2> "$files/log" 3>&- &

  if read -r addresses < "$files/ready"; then
    echo "$addresses"
  else
    wait $! || status=$?
  fi
  cat "$files/log" >&2
  return $status
}

# A filter for what must be seen. bats shows stderr under a failed test, but not for teardown_file. It shows descriptor 3
# at once, and so above the test's result. $1 is not 0 if the test is about to fail.
_raftctl_notice() {
  local fails=
  [[ -z ${BATS_TEARDOWN_STARTED:-} ]] || [[ -n ${BATS_TEST_COMPLETED:-} && ${1:-0} == 0 ]] || fails=1
  if [[ -n $fails || -z ${BATS_RUN_TMPDIR:-} || ! -e /dev/fd/3 ]]; then
    cat >&2
  else
    sed 's/^/# /' >&3
  fi
}

# Is this the teardown of a failed test, or the teardown_file or teardown_suite after one?
_raftctl_has_failed() {
  [[ -n ${BATS_TEARDOWN_STARTED:-} && -z ${BATS_TEST_COMPLETED:-} || ${bats_exec_file_status:-0} != 0 ]] ||
    [[ ${bats_exec_suite_status:-0} != 0 ]]
}

# Checks and stops the clusters of the test's home, and prints the verdict.
_raftctl_finish() {
  local title=${BATS_TEST_FILENAME:-suite} words verdict status=0
  title=${title##*/}
  LC_ALL=C jobs -l > "$CLUSTER_HOME/.test-jobs" || _RAFTCTL_DISCARDED=$'--lost-jobs\n'
  mapfile -t words < <(printf %s "${_RAFTCTL_DISCARDED:-}" && sed -nE "$_RAFTCTL_JOBS" "$CLUSTER_HOME/.test-jobs")
  if _raftctl_has_failed; then
    words+=(--failed)
    [[ -z ${BATS_TEARDOWN_STARTED:-} ]] || _raftctl_save_failure "$CLUSTER_HOME"
    grep -hs warning: "$CLUSTER_HOME"/.proxy.*/log >&2 || true
  fi

  verdict=$(RAFTCTL_HOME=$CLUSTER_HOME RAFTCTL_TEST_WARNINGS=$CLUSTER_HOME/.test-warnings raftctl review end \
    --title="${title%.bats}-${BATS_TEST_DESCRIPTION:-file}" --start="$_RAFTCTL_START_FOLDER" "${words[@]}") || status=1
  [[ -z $verdict ]] || _raftctl_notice $status <<< "$verdict"
  return $status
}

# bats uses only the status of a teardown's last command. This makes it report a failure whatever follows.
_raftctl_fail_teardown() {
  case " ${FUNCNAME[*]} " in
  *' bats_teardown_trap '*) BATS_TEST_COMPLETED= ;;
  *' bats_run_teardown_file '*) trap 'BATS_TEARDOWN_FILE_COMPLETED=; bats_file_exit_trap' EXIT ;;
  *' bats_run_teardown_suite '*) trap 'BATS_TEARDOWN_SUITE_COMPLETED=; bats_suite_exit_trap' EXIT ;;
  *) return 0 ;;
  esac
  trap - DEBUG # Otherwise bats would blame the last line of the teardown.
}

cluster_down() {
  [[ -n ${CLUSTER_HOME:-} ]] || return 0
  local status=0
  if [[ ${1:-} == -* ]]; then
    echo "cluster_down: unknown option $1; remove it. To expect a problem, see: raftctl help allow" >&2
    status=1
  fi
  if [[ -n ${BATS_TEST_NAME:-} && -z ${BATS_RUN_TMPDIR:-} && -e /dev/fd/3 ]]; then
    echo "# cluster_down: bats 1.2.1 or later is required to show warnings and keep the logs of failed tests" >&3
  fi

  _raftctl_finish || status=1
  rm -rf "$CLUSTER_HOME"
  unset CLUSTER_HOME RAFTCTL_TEST_WARNINGS RAFTCTL_TEST_SCOPE RAFTCTL_OWNER

  ((status == 0)) || _raftctl_fail_teardown
  return $status
}

# The leader may be gone before the second command. Asking for its name asserts nothing, so it records no warning.
leader() {
  while RAFTCTL_TEST_WARNINGS='' raftctl wait leader; do
    raftctl status leader -o id 2> /dev/null && return
  done
  return 1
}

followers() { raftctl status followers -o id; }

# status prints the pid and exits with 1 while there is no leader.
node_pid() { raftctl status "$1" -o pid || (($? == 1)); }

supervisor_pid() { raftctl review supervisors; }

seq_of() { raftctl -q "$@"; }

kill_leader() {
  local killed seq
  killed=$(leader) || return
  seq=$(seq_of kill "$killed") || return
  wait_for leader --after "$seq" || return
  echo "$killed"
}

wait_for() {
  local status=0
  raftctl wait "$@" || status=$?
  # In a test with its own home, cluster_down shows the status.
  [[ $status -eq 0 || -n ${CLUSTER_HOME:-} && -n ${BATS_TEST_NAME:-} ]] || raftctl status >&2 || true
  return $status
}

must_put() { raftctl put "$1" "$2" > /dev/null; }
