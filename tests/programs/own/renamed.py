#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Runs chaos on the correct nodes of clusters/own, with one change of their messages at a time.

    renamed.py SECONDS                        all cases; chaos must pass each
    renamed.py SECONDS python:term go:array   these cases
    renamed.py --node CHANGE PROGRAM..        a node: translates what the program sends and gets

RAFTCTL_BIN names raftctl. The clusters are in a temporary folder.
"""
import json
import os
import subprocess
import sys
import tempfile
import threading

SELF = os.path.abspath(__file__)
EXAMPLES = os.path.join(os.path.dirname(SELF), "../../../clusters/own")
NEW = "zork"
TYPES = ["request_vote", "request_vote_res", "append_entries", "append_entries_res"]
FIELDS = [
    "term", "candidate_id", "last_log_index", "last_log_term", "vote_granted", "leader_id",
    "prev_log_index", "prev_log_term", "entries", "leader_commit", "success", "match_index",
    "go_on_at", "msg_id", "in_reply_to",
]
CHANGES = [*TYPES, *FIELDS, "entry.term", "entry.command", "array", "array_term_last"]
ARRAYS = {"array": ("term", "command"), "array_term_last": ("command", "term")}


def swap(pairs, name):
    return {{name: NEW, NEW: name}.get(key, key): value for key, value in pairs.items()}


def translate_entry(entry, change):
    if change.startswith("entry."):
        return swap(entry, change[len("entry."):])
    if change not in ARRAYS:
        return entry
    if isinstance(entry, list):
        return dict(zip(ARRAYS[change], entry))
    return [entry.get(key) for key in ARRAYS[change]]


def translate(line, change):
    """A second translation undoes the first."""
    message = json.loads(line)
    body = message["body"]
    if message["src"][0] == message["dest"][0] == "n":
        if body.get("entries"):
            body["entries"] = [translate_entry(entry, change) for entry in body["entries"]]
        if change in TYPES:
            body["type"] = {change: NEW, NEW: change}.get(body["type"], body["type"])
        elif change in FIELDS:
            message["body"] = swap(body, change)
    return json.dumps(message) + "\n"


def carry(source, target, change):
    for line in source:
        target.write(translate(line, change))
        target.flush()


def run_node(change, program):
    pipe = subprocess.PIPE
    with subprocess.Popen(program, stdin=pipe, stdout=pipe, text=True) as node:
        threading.Thread(target=carry, args=(sys.stdin, node.stdin, change), daemon=True).start()
        carry(node.stdout, sys.stdout, change)
    os._exit(node.returncode)


def run_case(case, seconds, folder):
    def raftctl(*words):
        return subprocess.run(
            [os.environ.get("RAFTCTL_BIN", "raftctl"), *words], cwd=folder, check=False, text=True,
            env={**os.environ, "RAFTCTL_HOME": folder}, stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT)

    language, change = case.split(":")
    program = [sys.executable, f"{EXAMPLES}/raft.py"]
    if language == "go":
        program = [f"{folder}/raft"]
        if not os.path.exists(program[0]):
            subprocess.run(["go", "build", "-o", program[0], "raft.go"], cwd=EXAMPLES, check=True)
    try:
        # Some names hide the leader. Then up fails, but the nodes run.
        raftctl("up", "3", "-d", "-t", "60", "--", sys.executable, SELF, "--node", change, *program)
        result = raftctl("chaos", "--for", seconds)
    finally:
        raftctl("down", "--wipe", "--yes")
    print(f"ok      {case}" if result.returncode == 0 else f"FAILED  {case}\n{result.stdout}",
          flush=True)
    return result.returncode == 0


def main():
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    if sys.argv[1] == "--node":
        run_node(sys.argv[2], sys.argv[3:])
    known = [f"{language}:{change}" for language in ("python", "go") for change in CHANGES]
    cases = sys.argv[2:] or known
    if not set(cases) <= set(known):
        sys.exit(f"the cases are: {' '.join(known)}")
    with tempfile.TemporaryDirectory(prefix="renamed.") as folder:
        results = [run_case(case, sys.argv[1], folder) for case in cases]
    sys.exit(0 if all(results) else 1)


if __name__ == "__main__":
    main()
