# SPDX-License-Identifier: MIT
"""Stops the primary's Patroni but not its PostgreSQL, so that two primaries accept the writes of `chaos`.

The witnesses are the two databases. The old primary is made read-only before they are compared, so each of its rows
was acknowledged. The rows that only it has are lost, whether Patroni then stays stopped or rewinds it.
"""
import contextlib
import json
import os
import signal
import subprocess

from common import (HOME, PATRONI, RAFTCTL, application, call, can_run_patroni, connect_to_postgresql, list_processes,
                    raftctl, wait_until)


def query(node, *statements):
    with contextlib.closing(connect_to_postgresql(raftctl(f"port {node}"))) as database:
        cursor = database.cursor()
        for statement in statements:
            cursor.execute(statement)
        return [row[0] for row in cursor]


def read_new_keys(node):
    """Returns the keys that are written only once. They lie far above those that the other clients overwrite."""
    keys = sorted(map(int, query(node, "select key from raftctl where key ~ '^[0-9]+$'")))
    gaps = [(later - earlier, later) for earlier, later in zip(keys, keys[1:])]
    width, first = max(gaps, default=(0, 0))
    return {key for key in keys if key >= first} if width > 10000 else set()


def find_patroni(node):
    [pid] = [pid for pid, line, folder, _ in list_processes()
             if folder == f"{HOME}/data/default/{node}" and line.endswith("patroni effective.yml ")]
    return pid


def split_brain(old, new):
    """Returns the keys that only the old primary has."""
    raftctl("wait overlap>3s -t 120")
    query(old, "alter system set default_transaction_read_only = on", "select pg_reload_conf()")

    # The writers of both nodes have the same pace, so the old primary's last commit is visible after these.
    goal = len(read_new_keys(new)) + 20
    wait_until(lambda: len(read_new_keys(new)) >= goal, "writes to the new primary")
    return read_new_keys(old) - read_new_keys(new)


def compare(resumes):
    raftctl("wait healthy -t 180")
    old = raftctl("status leader -o id")
    patroni = find_patroni(old)

    with subprocess.Popen([RAFTCTL, "--json", "chaos", "--faults", "none", "--for", "10m"], stdout=subprocess.PIPE) as chaos:
        try:
            wait_until(lambda: len(read_new_keys(old)) >= 20, "writes to the primary")
            os.kill(patroni, signal.SIGSTOP)
            lost = split_brain(old, "n2" if old == "n1" else "n1")
            if resumes:
                os.kill(patroni, signal.SIGCONT)
        finally:
            chaos.terminate()
            output = chaos.communicate()[0]
            os.kill(patroni, signal.SIGCONT)

    writes = json.loads(output.splitlines()[-1]).get("writes", {})
    overlap = call("assert overlap=0").returncode
    agrees = len(lost) > 0 and (writes.get("lost"), writes.get("unread"), chaos.returncode, overlap) == (len(lost), 0, 10, 1)
    print(f"{'agree' if agrees else 'DISAGREE':8} Patroni {'resumes' if resumes else 'hangs on'}: the databases differ in "
          f"{len(lost)} writes; chaos has {writes}, exit code {chaos.returncode}; overlap=0 exits with {overlap}", flush=True)
    return agrees


def run(rounds=1):
    if not can_run_patroni():
        return False

    results = []
    for resumes in [False, True] * rounds:
        with application(PATRONI):
            results.append(compare(resumes))

    print(f"losses: {sum(results)} of {len(results)} agree", flush=True)
    return all(results)
