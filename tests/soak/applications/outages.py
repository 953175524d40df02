# SPDX-License-Identifier: MIT
"""Compares the longest outage in `timeline` with the longest time between two acknowledgements of a client.

The client begins a new write at each node every 100 ms, so a write that hangs does not delay the next one.
"""
import concurrent.futures
import contextlib
import http.client
import json
import os
import subprocess
import threading
import time

from common import LEASE, PATRONI, RAFTCTL, application, can_run_patroni, connect_to_postgresql, raftctl, wait_until

TOLERANCE_MS = 500
PAUSE_S = 0.1

# Each fault, the condition that shows its effect, and its repair.
FAULTS = [("kill {leader}", "new-leader", "start down"),
          ("pause {leader}", "new-leader", "resume paused"),
          ("partition isolate {leader}", "new-leader", "heal"),
          ("partition {leader},etcd/{leader}", "new-leader", "heal"),
          ("kill etcd/n1,etcd/n2", "no-leader", "start etcd/down")]


def write_to_lease(address):
    with contextlib.closing(http.client.HTTPConnection(address.removeprefix("http://"), timeout=2)) as connection:
        connection.request("PUT", "/witness", b"1")
        return "stored" in json.load(connection.getresponse())


def write_to_postgresql(address):
    with contextlib.closing(connect_to_postgresql(address)) as database:
        database.cursor().execute("insert into raftctl values (gen_random_uuid(), 'witness')")
        return True


class Client:
    def __init__(self, write):
        self.write = write
        self.addresses = [raftctl(f"port {node}") for node in ("n1", "n2")]
        self.acks = []
        self.stopping = threading.Event()
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()

    def attempt(self, address):
        with contextlib.suppress(Exception):  # Any error means that there is no acknowledgement.
            if self.write(address):
                self.acks.append(time.monotonic())

    def run(self):
        with concurrent.futures.ThreadPoolExecutor(100) as pool:
            while not self.stopping.wait(PAUSE_S):
                for address in self.addresses:
                    pool.submit(self.attempt, address)

    def await_acks(self):
        goal = len(self.acks) + 20
        wait_until(lambda: len(self.acks) >= goal, "writes")

    def stop(self):
        self.stopping.set()
        self.thread.join()
        times = sorted(self.acks)
        return 1000 * max(later - earlier for earlier, later in zip(times, times[1:]))


def compare(write, fault, effect, repair):
    client = Client(write)
    client.await_acks()
    fault = fault.format(leader=raftctl("status leader -o id"))
    raftctl(fault)
    raftctl(f"wait {effect} -t 120")
    if effect == "new-leader":
        client.await_acks()
    raftctl(repair)
    client.await_acks()
    measured = client.stop()

    outages = json.loads(raftctl("timeline --json"))["outages"]
    longest = max(outages, key=lambda outage: outage["duration_ms"], default={"duration_ms": 0, "text": "none"})
    agrees = abs(longest["duration_ms"] - measured) <= TOLERANCE_MS
    print(f"{'agree' if agrees else 'DISAGREE':8} {write.__name__:19} {fault:22} client {measured:5.0f} ms, raftctl "
          f"{longest['duration_ms']:5.0f} ms, load average {os.getloadavg()[0]:4.1f}: {longest['text']}", flush=True)
    if not agrees:
        print(raftctl("timeline"), flush=True)
    return agrees


def run(rounds=1):
    has_patroni = can_run_patroni()
    subjects = [(LEASE, write_to_lease)] + [(PATRONI, write_to_postgresql)] * has_patroni
    results = []

    for description, write in subjects * rounds:
        for fault in FAULTS:
            with application(description):
                raftctl("wait healthy -t 180")
                with subprocess.Popen([RAFTCTL, "load", "-q"], stderr=subprocess.DEVNULL) as load:
                    try:
                        results.append(compare(write, *fault))
                    finally:
                        load.terminate()

    print(f"outages: {sum(results)} of {len(results)} agree", flush=True)
    return has_patroni and all(results)
