# SPDX-License-Identifier: MIT
"""nats_outages.py RAFTCTL: compares the outages of a running NATS cluster with a client's stopwatch.

The client publishes through a follower every 20 ms without waiting for acknowledgements. Its outage is the longest gap
between two acknowledgements.
"""
import json
import select
import socket
import subprocess
import sys
import time


def raftctl(*words):
    return subprocess.run([sys.argv[1], *words], stdout=subprocess.PIPE, text=True, check=True).stdout.strip()


def list_outages():
    return [outage["duration_ms"] for outage in json.loads(raftctl("timeline", "--json"))["outages"]]


def publish(client):
    """Returns whether an acknowledgement has arrived."""
    client.sendall(b"PONG\r\nPUB kv.a acks 0\r\n\r\n")
    time.sleep(0.02)
    received = client.recv(1 << 20) if select.select([client], [], [], 0)[0] else b""
    return any(b'"seq"' in line and b'"error"' not in line for line in received.splitlines())


def time_outage(fault):
    """Injects the fault, and returns the client's outage in milliseconds."""
    with socket.create_connection(raftctl("-q", "port", "follower", "--format", "{host} {port2}").split()) as client:
        client.sendall(b'CONNECT {"verbose":false}\r\nSUB acks 1\r\n')
        acks, command, remaining, deadline = [], None, 100, time.monotonic() + 120
        while remaining > 0:
            assert time.monotonic() < deadline, "the writes did not resume"
            if not publish(client):
                continue

            acks.append(time.monotonic())
            if command is None:
                command = subprocess.Popen([sys.argv[1], *fault], stdout=subprocess.DEVNULL)
            elif command.poll() == 0:
                remaining -= 1
    return 1000 * max(later - earlier for earlier, later in zip(acks, acks[1:]))


def compare(fault, repair):
    raftctl("wait", "healthy", "converged", "stable", "-t", "120")
    before = len(list_outages())
    measured = time_outage(fault.split())
    shown = max(list_outages()[before:], default=0)
    raftctl(*repair.split())
    print(f"{fault}: {measured:.0f} ms at the client, {shown:.0f} ms in the timeline", flush=True)
    return abs(shown - measured) <= measured / 10


FAULTS = {"kill leader": "start down", "pause leader": "resume all", "partition isolate leader": "heal"}
sys.exit(not all([compare(*pair) for pair in FAULTS.items()]))
