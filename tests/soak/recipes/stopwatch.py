# SPDX-License-Identifier: MIT
"""stopwatch.py RAFTCTL CLIENT..: compares the outages of a running cluster with a client's stopwatch.

CLIENT writes until it is killed, and prints a line for each acknowledgement. Its outage is the longest gap between two
lines. That must match the timeline to within 10% or 500 ms, which allows for the pauses of the client and the probes.
"""
import json
import select
import subprocess
import sys
import time

FAULTS = {"kill leader": "start down", "partition isolate leader": "heal"}


def raftctl(*words):
    return subprocess.run([sys.argv[1], *words], stdout=subprocess.PIPE, text=True, check=True).stdout.strip()


def list_outages():
    return [outage["duration_ms"] for outage in json.loads(raftctl("timeline", "--json"))["outages"]]


def await_acknowledgement(client):
    assert select.select([client.stdout], [], [], 180)[0], "no write was acknowledged"
    assert client.stdout.read(4096), "the client has exited"
    return time.monotonic()


def time_outage(fault):
    """Injects the fault, and returns the client's outage in milliseconds."""
    with subprocess.Popen(sys.argv[2:], stdout=subprocess.PIPE, bufsize=0) as client:
        try:
            acks = [await_acknowledgement(client) for _ in range(20)][-1:]
            with subprocess.Popen([sys.argv[1], *fault, "--wait", "-t", "120"], stdout=subprocess.DEVNULL) as command:
                while command.poll() is None:
                    acks.append(await_acknowledgement(client))
            assert command.returncode == 0, "no other node has become the leader"
            acks += [await_acknowledgement(client) for _ in range(20)]
        finally:
            client.kill()
    return 1000 * max(later - earlier for earlier, later in zip(acks, acks[1:]))


def compare(fault, repair):
    raftctl("wait", "healthy", "converged", "stable", "-t", "600")
    before = len(list_outages())
    measured = time_outage(fault.split())
    shown = max(list_outages()[before:], default=0)
    raftctl(*repair.split())
    print(f"{fault}: {measured:.0f} ms at the client, {shown:.0f} ms in the timeline", flush=True)
    return shown > 0 and abs(shown - measured) <= max(measured / 10, 500)


sys.exit(not all([compare(*pair) for pair in FAULTS.items()]))
