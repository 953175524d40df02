#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# The fields of a recipe that describe how its server stops.
# bats file_tags=programs
load ../cli.bash

setup() { cluster_home && cd "$BATS_TEST_TMPDIR" || return; }
teardown() { cluster_down; }

@test "with stops_children and stop_code, a server ends its child itself, and then exits with its own code" {
  cat > server.py << 'END'
import signal, socket, subprocess, sys
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
child = subprocess.Popen(["cat"], stdin=subprocess.PIPE, preexec_fn=lambda: signal.pthread_sigmask(signal.SIG_SETMASK, []))
server = socket.create_server(("127.0.0.1", int(sys.argv[1])))
signal.sigwait([signal.SIGTERM])
try:
    child.wait(0.5)
except subprocess.TimeoutExpired:
    child.communicate()
print("the child has exited with", child.returncode)
sys.exit(3)
END
  printf '%s\n' 'run: python3 server.py {port}' 'stops_children: true' 'stop_code: 3' > recipe.yaml
  cluster_up 1 -f recipe.yaml
  RAFTCTL_TEST_WARNINGS='' run -0 raftctl run - <<< 'assert up n1'
  assert_output --partial 'does not see crashes'

  raftctl stop n1 -t 60
  raftctl logs n1 | grep 'the child has exited with 0'
  run -0 raftctl events
  refute_output --partial 'program failed'

  # Only the server learns how its child ends, so the verdict names that limit.
  run -0 raftctl review end
  assert_output --partial 'does not see crashes'
}
