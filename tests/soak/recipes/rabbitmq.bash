# SPDX-License-Identifier: MIT
# RabbitMQ's part of bin/soak recipes.
# shellcheck shell=bash disable=SC2034,SC2154 # recipes.sh sets and reads the variables.

find_missing() {
  if ! type -P rabbitmq-server > /dev/null; then
    echo rabbitmq-server
  elif ! python3 -c 'import pika' 2> /dev/null; then
    echo pika
  fi
}

write_steadily() { exec python3 "$here/rabbitmq.py" write "$("$raftctl" port)"; }

chaos_options=(--for 120) # Its faults last several election timeouts of 5 s.

check_more() {
  "$raftctl" test -t 600 --like rabbitmq -- python3 "$here/rabbitmq.py" isolate "$raftctl" ||
    fail "recipes: RabbitMQ's driver cannot publish under raftctl test, or a client fault has not reached it"
}
