#!/bin/bash
# SPDX-License-Identifier: MIT
# What `raftctl exec` costs without a fault: the median time of a request to one node, on an open connection and on a
# new one, and of the start of a program. Each is measured without and with exec.
set -eu
# shellcheck source=tests/bench/common.bash
source "$(dirname "$0")/common.bash"

# time_requests open|new [PREFIX..]: prints the median of 5,000 requests in microseconds.
time_requests() {
  "${@:2}" python3 - "$1" "$("$RAFTCTL" port)" <<'END'
import socket, statistics, sys, time
host, port = sys.argv[2].split(":")
times, connection = [], None
for _ in range(5000):
    start = time.perf_counter()
    if connection is None or sys.argv[1] == "new":
        connection = socket.socket()
        connection.connect((host, int(port)))
    connection.sendall(b"GET /health HTTP/1.1\r\nHost: localhost\r\n\r\n")
    assert connection.recv(65536).startswith(b"HTTP/1.1 ")
    times.append(time.perf_counter() - start)
print(round(statistics.median(times) * 1e6))
END
}

# time_starts [PREFIX..]: prints the median of 201 starts in microseconds.
time_starts() {
  local run start
  for ((run = 0; run < 201; run++)); do
    start=${EPOCHREALTIME/./}
    "$@" /bin/true
    echo $((${EPOCHREALTIME/./} - start))
  done | sort -n | sed -n 101p
}

# compare TITLE FUNCTION..
compare() {
  local direct named
  direct=$("${@:2}")
  named=$("${@:2}" "$RAFTCTL" exec app --)
  printf '%-46s %6d us direct, %6d us under exec: %d us more\n' "$1" "$direct" "$named" $((named - direct))
}

"$RAFTCTL" up 1 -d >/dev/null
compare "a request on an open connection (5,000)" time_requests open
compare "a request on a new connection (5,000)" time_requests new
compare "the start of a program (201)" time_starts
"$RAFTCTL" down --wipe --yes >/dev/null 2>&1
