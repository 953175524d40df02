# SPDX-License-Identifier: MIT
"""drive.py PROGRAM: talks to the built stand-in as raftctl and a second node would."""
import json
import os
import subprocess
import sys


class Node:
    def __init__(self, folder, is_answered=True):
        os.makedirs(folder, exist_ok=True)
        self.process = subprocess.Popen(sys.argv[1], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                        stderr=subprocess.PIPE, text=True)
        self.send("c1", type="init", msg_id=1, node_id="n1", node_ids=["n1", "n2"], data_dir=folder,
                  snapshot_every=4)
        assert self.read()["type"] == "init_ok"
        call = self.read()
        if call["type"] == "applied":
            self.restored, call = call, self.read()
        assert (call["type"], call["Term"]) == ("echo_r_p_c", 3), call
        if is_answered:
            self.send("n2", **call, in_reply_to=call["msg_id"])

    def send(self, src, **body):
        line = json.dumps({"src": src, "dest": "n1", "body": body})
        print(line, file=self.process.stdin, flush=True)

    def read(self):
        while True:
            body = json.loads(self.process.stdout.readline())["body"]
            if body["type"] not in ("lab_skipped", "snapshot_taken"):
                return body

    def ask(self, src, **body):
        """Returns the reports before the answer, and keeps the answer."""
        self.send(src, msg_id=2, **body)
        reports = []
        while (message := self.read())["type"] == "applied":
            reports.append(message)
        self.answer = message
        return reports

    def apply(self, index, command="x"):
        reports = self.ask("n2", type="apply", CommandValid=True, CommandIndex=index,
                           Command=command)
        return [(report["after"], report["index"]) for report in reports]

    def end(self):
        return self.process.communicate()[1]


def find_random(log):
    return [line for line in log.splitlines() if line.startswith("random")][0]


# Nothing is stored until Raft persists. The snapshot comes after index 3, as (index + 1) % 4 is 0.
first = Node("first")
assert first.apply(0, None) == []
for value in 1, 2, 2 ** 63:
    assert os.listdir("first") == []
    [report] = first.ask("c1", type="write", key="a", value=value)
assert (report["after"], report["index"], report["command"]) == (2, 3, f'put "a" {2 ** 63}'), report
assert first.ask("n2", type="apply") == [] and os.listdir("first") == ["n1.state"]
snapshot = first.answer["value"]
assert first.apply(3) == [(3, 3)], "a repeated index is wrong if there are snapshots"
first_log = first.end()
for text in "version 1", "the same as gob", "the field hide of raft.Rich is not sent":
    assert text in first_log, first_log

# A new process begins with the stored snapshot.
again = Node("first")
[read] = again.ask("c1", type="read", key="a")
assert again.restored == {"type": "applied", "index": 3, "snapshot": True,
                          "digest": report["digest"]}
assert read["after"] == 3 and again.answer["value"] == 2 ** 63
assert again.ask("c1", type="write", key="a", value="x" * 1500000) == []
assert again.answer["code"] == 12
assert len(again.ask("c1", type="write", key="a", value="x" * 2 ** 20)) == 1
assert find_random(again.end()) != find_random(first_log)

# A call without an answer fails. Another node gets other commands, then the snapshot.
other = Node("other", is_answered=False)
assert other.ask("n2", type="apply", CommandIndex=1) == [], "a notice"
assert other.apply(1) == [(0, 1)] and other.apply(1) == []
assert other.ask("n2", type="apply", CommandIndex=2) == [], "a no-op"
[_, differs] = other.ask("n2", type="apply", CommandValid=True, CommandIndex=3, Command="x")
assert differs["digest"] != report["digest"]
assert other.apply(5) == [(3, 5)]
install = {"type": "apply", "SnapshotValid": True, "SnapshotIndex": 3, "Snapshot": snapshot}
assert other.ask("n2", **install) == [], "CondInstallSnapshot refuses term 0"
assert other.ask("n2", **install, SnapshotTerm=1) == [again.restored]
other.send("n2", **{**install, "SnapshotIndex": 4}, SnapshotTerm=1)
assert other.process.wait() == 1
log = other.end()
assert "no answer" in log, log
assert "SnapshotIndex is 4, but this snapshot was made at index 3" in log, log
