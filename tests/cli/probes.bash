# SPDX-License-Identifier: MIT
# A recipe for servers/http_raft.py, for probes.bats and connect*.bats.

# shellcheck disable=SC2034 # The tests use it.
STATUS="{http: 'GET {port}/status', role: .role, term: .term, leader: .leader, commit: .commit}"

# write_recipe PROBE [MISTAKE]
write_recipe() {
  cat > recipe.yaml << END
run: python3 $CHECKOUT/tests/programs/servers/http_raft.py {id} {all} ${2-}
each: '{port}'
program_real_time: true
election_timeout_ms: 500
probe: $1
put: {http: 'PUT {port}/kv/{key}', body: '{value}', ok: done, refused: 421}
get: {http: 'GET {port}/kv/{key}', value: '(?s)(.*)', missing: 404}
cas: {http: 'PUT {port}/kv/{key}?old={old}', body: '{value}', ok: done, refused: 421, missing: 404, differs: 409}
reads: linearizable
END
}

# until_true COMMAND..: the time limit of the test ends it.
until_true() { until "$@" > /dev/null 2>&1; do raftctl wait quorum; poll_pause; done; }

# far_does PATTERN COMMAND..: its output and "exit CODE", in one line, match the pattern.
far_does() { { raftctl -c far "${@:2}" 2>&1 && echo "exit 0" || echo "exit $?"; } | tr '\n' ' ' | grep -E "$1"; }
far_says() { { raftctl -c far "$1" 2>&1 || true; } | grep -F "$2"; }
