# SPDX-License-Identifier: MIT
"""Stops the primary's Patroni but not its PostgreSQL, so that two primaries accept the writes of `chaos`.

The witnesses are the two databases. They refuse new keys before they are compared, so each row was acknowledged. The rows
that the final leader lacks are lost. That may be the old primary, because Patroni 3.0 can take its lock back.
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
    """Checks that the manual's way to hang only Patroni names the right process."""
    [pid] = [pid for pid, line, folder, _ in list_processes()
             if folder == f"{HOME}/data/default/{node}" and line.endswith("patroni effective.yml ")]
    assert pid == int(raftctl(f"status {node} -o program_pid"))
    return pid


def close(node):
    """Makes the node refuse further new keys, and returns those that it has."""
    query(node, f"alter table raftctl add check (key::numeric < {min(read_new_keys(node))}) not valid", "select 1")
    return read_new_keys(node)


def split_brain(old, new):
    """Returns the keys of each primary. The new one gets more, so that the count shows which one was read."""
    keys = {old: close(old)}
    goal = len(read_new_keys(new)) + 20
    wait_until(lambda: len(read_new_keys(new)) >= goal, "writes to the new primary")
    return keys | {new: close(new)}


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
        old = raftctl("status leader -o id")
        keys, said = hang(old, split_brain, resumes)
        [new] = set(keys) - {old}
        winner = raftctl("status leader -o id") if resumes else new
        lost = (keys[old] | keys[new]) - keys[winner]
        agrees = len(lost) > 0 and said == {"lost": len(lost), "unread": 0, "chaos": 10, "overlap=0": 1}
        if not agrees:
            print(call("check").stdout, call("timeline").stdout, call("events").stdout, sep="\n")

    return report(agrees, f"Patroni {'resumes' if resumes else 'stays stopped'}: the {'old' if winner == old else 'new'} primary "
                          f"lacks {len(lost)} writes", said)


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
