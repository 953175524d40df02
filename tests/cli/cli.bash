# SPDX-License-Identifier: MIT
# What our own command tests share, over raftctl.bash.

if ! bats_require_minimum_version 1.7.0 2> /dev/null; then
  echo "These tests require bats 1.7 or later; man/raftctl-install.7.md shows how to get it from conda-forge." >&2
  exit 1
fi

export CHECKOUT=${BASH_SOURCE[0]%/tests/cli/*}

source "$CHECKOUT/tests/cli/asserts.bash"
source "$CHECKOUT/tests/cli/overhead.bash"
source "$CHECKOUT/tests/cli/requirements.bash"

export RAFTCTL_BIN=${RAFTCTL_BIN:-$CHECKOUT/build/bin/raftctl}
export RAFTCTL_SHOW_LOGS=1
export RAFTCTL_TEST_ARTIFACTS=${RAFTCTL_BUILD:-$CHECKOUT/build}/failures
unset RAFTCTL_TEST_TIMING RAFTCTL_TEST_TIMEOUT
RAFTCTL_TEST_DIRECTORY= # The checkout may be part of a project that has a raftctl.yaml.
export RAFTCTL_TEST_OUTER_HOME=/nonexistent # The developer's own clusters must not matter.
# shellcheck source=clusters/testing/raftctl.bash
source "$CHECKOUT/clusters/testing/raftctl.bash"

# Processes of this home, whoever started them.
cluster_processes() {
  local files
  # shellcheck disable=SC2207 # The paths have no spaces.
  files=($(RAFTCTL_HOME='' exec grep -lzxsF "RAFTCTL_HOME=$CLUSTER_HOME" /proc/[0-9]*/environ)) || true
  ((${#files[@]} > 0)) || return 0
  find "${files[@]/%environ/exe}" -maxdepth 0 -printf '%h %l\n' 2> /dev/null | sed -nE 's|^/proc/([0-9]+) .*/raft[^/]*$|\1|p'
}

supervisor_pid() {
  local pid
  for pid in $(cluster_processes); do
    if tr '\0' ' ' < "/proc/$pid/cmdline" | grep -q ' supervise '; then echo "$pid"; fi
  done
}

# If chaos or `bench failover` is killed, its guard process undoes the faults or deletes the scratch clusters.
cluster_await_guards() {
  local pid words guards=
  grep -qzxs -e chaos-guard -e discard /proc/[0-9]*/cmdline || return 0 # Most tests have none.

  for pid in $(cluster_processes); do
    mapfile -d '' words 2> /dev/null < "/proc/$pid/cmdline" || continue
    case " ${words[*]} " in
    *' supervise '*) ;;
    ' raftctl -c '*' chaos-guard '* | ' raftctl -c '*' discard '*) guards+=" $pid" ;;
    */raftctl\ *chaos\ * | ' raftctl '*chaos\ *) return 0 ;; # Its guard would wait for it.
    esac
  done
  for pid in $guards; do timeout 60 tail --pid="$pid" -s 0.01 -f /dev/null || true; done
}

# Many of our tests provoke a crash, a warning or a violation, and some damage their cluster. They check the outcome
# themselves, so they get no verdict. Instead, any process that they leave fails them, also a command in the background.
# The tests of the verdict load the library as a user does.
_raftctl_finish() {
  local status=0 left pid
  if _raftctl_has_failed; then
    RAFTCTL_TEST_WARNINGS=$CLUSTER_HOME/.test-warnings raftctl review end --failed --start="$_RAFTCTL_START_FOLDER" \
      --title="$(basename "$BATS_TEST_FILENAME" .bats)-${BATS_TEST_DESCRIPTION:-file}" | _raftctl_notice
  fi

  cluster_await_guards
  raftctl down --all --timeout 2 > "$CLUSTER_HOME/down.out" 2>&1 || { status=1; cat "$CLUSTER_HOME/down.out" >&2; }

  left=$(cluster_processes)
  if [[ -n $left ]]; then
    echo "cluster_down: left behind: $(for pid in $left; do tr '\0' ' ' < "/proc/$pid/cmdline"; echo; done)" >&2
    # shellcheck disable=SC2086
    kill -9 $left
    status=1
  fi
  if [[ -e $CLUSTER_HOME/run ]]; then
    echo "cluster_down: left behind: $(ls -R "$CLUSTER_HOME/run")" >&2
    status=1
  fi
  return $status
}

# Without a verdict, they need no scopes either, and no cluster_down that they do not call.
_raftctl_pass_on_scopes() { :; }
_raftctl_ensure_down() { :; }

# For the body of a loop that waits for a condition. Without it the loop uses a whole core.
poll_pause() { sleep 0.05; }

# Slows the cluster's time, so that a process that stalls for seconds starts no election and ends no transfer.
keep_leader() {
  raftctl rate 0.1 > /dev/null
  wait_for leader converged
}

# Waits until the leader knows that each disk has all entries. `wait converged` does not wait for disks.
await_stored() {
  wait_for converged || return
  until raftctl inspect leader | awk '$1 == "log.last" { last = $2 } $1 == "durable" || $1 ~ /match$/ { stored[count++] = $2 }
    END { for (i in stored) lags += stored[i] < last; exit !count || lags }'; do poll_pause; done
}

# Waits until a process is gone; tail looks for it, so that the test has no loop of its own.
await_exit() { tail --pid="$1" -s 0.01 -f /dev/null; }

# kill -9, and back only when the kernel has taken them away: until then their sockets still answer.
slay() {
  kill -9 "$@"
  local pid
  for pid in "$@"; do await_exit "$pid"; done
}

# end_started PID..: kills those that are processes of this test, and waits for their end. The id of
# a process that has ended earlier can belong to another test.
end_started() {
  local pid
  for pid in "$@"; do
    grep -qsx "PPid:.$$" "/proc/$pid/status" ||
      grep -qszxF "BATS_TEST_TMPDIR=$BATS_TEST_TMPDIR" "/proc/$pid/environ" || continue
    kill -9 "$pid" 2> /dev/null || continue
    wait "$pid" 2> /dev/null || (($? != 127)) || await_exit "$pid" # 127: it is not a child
  done
}

# A value out of a JSON document on stdin: json '["nodes"][0]["id"]'
json() {
  python3 -BIS -c '
import sys
sys.path.insert(0, sys.argv[2])
import json
value = json.loads(sys.stdin.read())
print(eval("value" + sys.argv[1]))' "$1" "$CHECKOUT/tests/programs/lean"
}

# Every line of stdin is one JSON object.
is_json_lines() {
  python3 -IS -c '
import json, sys
lines = [json.loads(line) for line in sys.stdin]
assert lines and all(isinstance(line, dict) and "schema" in line for line in lines)'
}

# read_program PAGE SECTION [NUMBER|all]: prints the first code block in a section of the manual, another one, or all.
# PAGE is without .md, and the case of SECTION does not matter.
read_program() {
  awk -v section="## $2" -v number="${3-1}" '
    /^```/ { in_code = !in_code; count += in_code && is_here && !/output/; is_output = /output/; next }
    /^## / && !in_code { is_here = toupper($0) == toupper(section) }
    in_code && is_here && !is_output && (number == "all" || count == number)' "$CHECKOUT/man/$1.md"
}

# assert_by_answers CODE FEW ENOUGH: after `run` of chaos. Its exit code and verdict with fewer than 30 answers,
# and its verdict with more. Their number depends on the speed of the machine.
# shellcheck disable=SC2154 # bats sets output and status.
assert_by_answers() {
  local few='not checked: answers: fewer than 30 requests were answered, too few for a verdict; try a longer --for'
  [[ $output =~ 'requests answered: '([0-9]+)' get, '([0-9]+)' put, '([0-9]+) ]] || fail "no counts in: $output"
  if ((BASH_REMATCH[1] + BASH_REMATCH[2] + BASH_REMATCH[3] < 30)); then
    assert_equal "$status" "$1"
    assert_line "$few"
    assert_line --regexp "^$2.*; too few requests were answered"
  else
    assert_success
    refute_line "$few"
    assert_line --regexp "^$3"
  fi
}
