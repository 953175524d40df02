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
    query(old, "alter system set default_transaction_read_only = on", "select pg_reload_conf()")

    # The writers of both nodes have the same pace, so the old primary's last commit is visible after these.
    goal = len(read_new_keys(new)) + 20
    wait_until(lambda: len(read_new_keys(new)) >= goal, "writes to the new primary")
    return read_new_keys(old) - read_new_keys(new)


def hang(old, meanwhile, resumes=False):
    """Returns the result of `meanwhile`, and what raftctl says: lost and unread writes, and two exit codes."""
    patroni = find_patroni(old)

    with subprocess.Popen([RAFTCTL, "--json", "chaos", "--faults", "none", "--for", "10m"], stdout=subprocess.PIPE) as chaos:
        try:
            wait_until(lambda: len(read_new_keys(old)) >= 20, "writes to the primary")
            os.kill(patroni, signal.SIGSTOP)
            raftctl("wait overlap>3s -t 120")
            result = meanwhile(old, "n2" if old == "n1" else "n1")
            if resumes:
                os.kill(patroni, signal.SIGCONT)
        finally:
            chaos.terminate()
            output = chaos.communicate()[0]
            os.kill(patroni, signal.SIGCONT)

    writes = json.loads(output.splitlines()[-1])["writes"]
    return result, {"lost": writes["lost"], "unread": writes["unread"], "chaos": chaos.returncode,
                    "overlap=0": call("assert overlap=0").returncode}


def report(agrees, text, said):
    print(f"{'agree' if agrees else 'DISAGREE':8} {text}; raftctl: {said}", flush=True)
    return agrees


def compare(resumes):
    with application(PATRONI):
        raftctl("wait healthy -t 180")
        lost, said = hang(raftctl("status leader -o id"), split_brain, resumes)
        agrees = len(lost) > 0 and said == {"lost": len(lost), "unread": 0, "chaos": 10, "overlap=0": 1}
        if not agrees:
            print(call("check").stdout, call("timeline").stdout, call("events").stdout, sep="\n")

    return report(agrees, f"Patroni {'resumes' if resumes else 'stays stopped'}: {len(lost)} writes are lost", said)


def compare_synchronous():
    """The old primary can acknowledge nothing without its standby. It may still serve stale reads."""
    with application(f"{PATRONI} -- --synchronous"):
        raftctl("wait healthy -t 180")
        old = raftctl("status leader -o id")
        states = query(old, "select sync_state from pg_stat_replication")
        _, said = hang(old, lambda old, new: None)

    agrees = states == ["sync"] and (said["lost"], said["unread"], said["overlap=0"]) == (0, 0, 1)
    return report(agrees, f"--synchronous: a healthy cluster has the standbys {states}", said)


def run(rounds=1):
    if not can_run_patroni():
        return False

    results = []
    for _ in range(rounds):
        results += [compare(resumes=False), compare(resumes=True), compare_synchronous()]

    print(f"losses: {sum(results)} of {len(results)} agree", flush=True)
    return all(results)
