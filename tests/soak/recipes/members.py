# SPDX-License-Identifier: MIT
"""Random operations on etcd for `bin/soak members`: members.py RAFTCTL FOLDER COUNT SEED.

The witnesses are etcd's own: a ledger that writes over its HTTP gateway, and `etcdctl member list`.
"""
import base64
import http.client
import json
import os
import random
import shutil
import signal
import subprocess
import sys
import threading
import time
from collections import Counter
from pathlib import Path

RAFTCTL, FOLDER = sys.argv[1:3]
OPERATIONS_PER_SEQUENCE = 4
os.environ["ETCDCTL_API"] = "3"


def run(*words, codes=(0,)):
    done = subprocess.run(words, capture_output=True, text=True)
    assert done.returncode in codes, f"{' '.join(words)}: exit code {done.returncode}\n{done.stdout}{done.stderr}"
    return done.stdout.strip()


def ctl(*words, codes=(0,)):
    return run(RAFTCTL, *words, codes=codes)


def etcdctl(*words):
    return json.loads(run("etcdctl", "--endpoints", ctl("port", "leader"), "-w", "json", *words))


def members():
    return {member["id"]: member["member"] for member in json.loads(ctl("member", "ls", "--json"))["members"]}


def find_supervisor():
    """It is the process of this home that has the argument `supervise`."""
    home = f"RAFTCTL_HOME={os.environ['RAFTCTL_HOME']}".encode()
    for process in Path("/proc").glob("[0-9]*"):
        try:
            if b"supervise" in (process / "cmdline").read_bytes().split(b"\0") \
                    and home in (process / "environ").read_bytes().split(b"\0"):
                return int(process.name)
        except OSError:
            pass
    raise AssertionError("no supervisor runs")


def settle():
    ctl("wait", "healthy", "converged", "-t", "60")


class Ledger(threading.Thread):
    """Writes a new key every 50 ms to a random node, and remembers the acknowledged ones."""

    def __init__(self):
        super().__init__(daemon=True)
        self.addresses = []
        self.acknowledged = set()
        self.turn = threading.Lock()
        self.is_over = threading.Event()
        self.refresh()

    def refresh(self):
        self.addresses = ctl("port", "--format", "{host}:{port2}").split(",")

    def write(self, key):
        connection = http.client.HTTPConnection(random.choice(self.addresses), timeout=0.5)
        try:
            connection.request("POST", "/v3/kv/put", json.dumps({"key": base64.b64encode(key.encode()).decode()}))
            if connection.getresponse().status == 200:
                self.acknowledged.add(key)
        except (OSError, http.client.HTTPException):
            pass
        finally:
            connection.close()

    def run(self):
        number = 0
        while not self.is_over.wait(0.05):
            number += 1
            with self.turn:
                self.write(f"ledger/{number}")


class Sequence:
    def __init__(self, seed):
        self.random = random.Random(seed)
        self.ledger = Ledger()

    def any_node(self):
        return self.random.choice(sorted(members()))

    def change(self, words, is_done):
        """Changes the members. The leader, the command or the supervisor may be killed meanwhile."""
        trouble = self.random.choice(["none", "leader", "command", "supervisor"])
        status = json.loads(ctl("status", "--json", codes=(0, 1)))
        if trouble == "leader" and status["up"] < max(3, len(status["nodes"])):
            trouble = "none"

        command = subprocess.Popen([RAFTCTL, "member", *words], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        time.sleep(self.random.uniform(0, 3))
        if trouble == "leader":
            # The change may have removed this node, so it cannot be killed or started.
            ctl("kill", status["leader"], codes=(0, 1, 4))
            ctl("start", status["leader"], codes=(0, 1, 4))
        elif trouble == "command":
            command.kill()
        elif trouble == "supervisor":
            os.kill(find_supervisor(), signal.SIGKILL)

        said = command.communicate()[0]
        assert command.returncode == 0 or trouble in ("command", "supervisor"), f"member {words} with {trouble}: {said}"
        if command.returncode != 0 and not is_done(members()):
            ctl("member", *words)
        ctl("up", "-d")
        return f"({trouble})"

    def add(self):
        count = len(members())
        return self.change(["add"], lambda now: list(now.values()).count("voter") > count)

    def add_learner(self):
        ctl("member", "add", "--learner")
        self.compare_members()
        learner = next(node for node, kind in members().items() if kind == "learner")
        return self.change(["promote", learner], lambda now: now[learner] == "voter")

    def remove(self):
        node = self.any_node()
        return self.change(["remove", node, "--yes"], lambda now: node not in now)

    def replace(self, node=None):
        node, count = node or self.any_node(), len(members())
        return self.change(["replace", node, "--wipe", "--yes"],
                           lambda now: node not in now and list(now.values()) == ["voter"] * count)

    def lose_disk(self):
        node = self.any_node()
        folder = ctl("port", node, "--format", "{folder}")
        ctl("kill", node)
        shutil.rmtree(f"{folder}/{node}.etcd")
        return self.replace(node)

    def kill_leader(self):
        ctl("kill", "leader", "--wait")
        ctl("start", "down")

    def partition(self):
        ctl("partition", self.any_node())
        time.sleep(self.random.uniform(0.5, 3))
        ctl("heal")

    def upgrade(self):
        """Restarts a node with another file of the same version."""
        ctl("restart", self.any_node(), "--program", f"{FOLDER}/etcd")

    def restore(self):
        """Only the writes that were acknowledged before the backup must survive."""
        backup = f"{FOLDER}/backup.db"
        with self.ledger.turn:
            saved = set(self.ledger.acknowledged)
        ctl("backup", backup)
        with self.ledger.turn:
            self.compare_data()
            ctl("restore", backup, "--yes")
            self.ledger.acknowledged = saved
        os.remove(backup)

    def choose(self):
        count = len(members())
        choices = [self.replace, self.upgrade, self.restore]
        if count < 5:
            choices += [self.add, self.add_learner]
        if count > 2:
            choices += [self.remove, self.lose_disk, self.kill_leader, self.partition]
        return self.random.choice(choices)

    def compare_members(self):
        """Compares by address, because etcd has no name for a member until that has announced itself."""
        nodes = dict(pair.split("=") for pair in ctl("port", "--format", "http://{host}:{port}=n{id}").split(","))
        listed = {nodes.get(member["peerURLs"][0]): "learner" if member.get("isLearner") else "voter"
                  for member in etcdctl("member", "list")["members"]}
        assert members() == listed, f"raftctl has {members()}, and etcd has {listed}"

    def compare_data(self):
        acknowledged = set(self.ledger.acknowledged)
        stored = {base64.b64decode(entry["key"]).decode() for entry in etcdctl("get", "--prefix", "ledger/").get("kvs", [])}
        assert acknowledged <= stored, f"lost writes: {sorted(acknowledged - stored)}"

    def play(self, totals):
        self.ledger.start()
        try:
            for _ in range(OPERATIONS_PER_SEQUENCE):
                operation = self.choose()
                print(f" {operation.__name__}", end="", flush=True)
                print(operation() or "", end="", flush=True)
                totals[operation.__name__] += 1
                self.ledger.refresh()
                ctl("wait", "healthy", "-t", "60")
                self.compare_members()
                ctl("check")
        finally:
            self.ledger.is_over.set()
            self.ledger.join()

        settle()
        self.compare_data()
        assert self.ledger.acknowledged, "no write was acknowledged"
        assert "(unexpected)" not in ctl("events", "--type", "process"), "a node has crashed"
        totals["writes"] += len(self.ledger.acknowledged)


def main():
    count, first_seed = map(int, sys.argv[3:5])
    totals = Counter()
    shutil.copy(shutil.which("etcd"), f"{FOLDER}/etcd")

    for seed in range(first_seed, first_seed + count):
        print(f"seed {seed}:", end="", flush=True)
        try:
            ctl("up", "3", "-d", "--like", "etcd")
            settle()
            Sequence(seed).play(totals)
        except AssertionError:
            for words in (["status"], ["events"], ["logs", "-n", "100"]):
                print("\n" + ctl(*words, codes=range(256)))
            raise
        finally:
            ctl("kill", "up", codes=range(256))
            ctl("down", "--wipe", "--yes", codes=range(256))
        print()

    print(f"{count} sequences passed:", ", ".join(f"{number} {name}" for name, number in sorted(totals.items())))


main()
