# SPDX-License-Identifier: MIT
"""operations.py RAFTCTL RECIPE: tries each operation that a bundled recipe offers, and prints their names.

After each one, the server's own voters must be those that raftctl shows, and its data and settings must be intact.
"""
import json
import re
import subprocess
import sys
import time
from pathlib import Path

from witnesses import WITNESSES

RAFTCTL, NAME = sys.argv[1:]
RECIPE = (Path(__file__).resolve().parents[3] / f"clusters/recipes/{NAME}.yaml").read_text()
ANY = range(256)
PATIENCE = ("-t", "600")


def ctl(*words, codes=(0,)):
    done = subprocess.run([RAFTCTL, *words], capture_output=True, text=True)
    assert done.returncode in codes, f"raftctl {' '.join(words)}: exit code {done.returncode}\n{done.stdout}{done.stderr}"
    return done.stdout.strip()


def offers(*fields):
    return any(re.search(f"(?m)^{field}:", RECIPE) for field in fields)


def nodes(target):
    return ctl("status", target, "-o", "id").split()


def eventually(ask):
    """A server may need a moment after raftctl's last probe, for example to update its list of members."""
    deadline = time.monotonic() + 60
    while True:
        try:
            return ask()
        except (AssertionError, KeyError, OSError, subprocess.SubprocessError):
            if time.monotonic() > deadline:
                raise
            time.sleep(0.5)


class Usurped(Exception):
    """A known bug of the server has returned the lead to a resumed node, and raftctl has shown it."""


class Drill:
    def __init__(self):
        self.witness = WITNESSES[NAME](ctl)
        self.written = set()
        self.voters = self.witness.nodes
        self.number = 0

    def write(self):
        """A write may have an unknown outcome just after a fault. It is then repeated."""
        self.number += 1
        eventually(lambda: ctl("put", f"k{self.number}", str(self.number), "-t", "30"))
        self.written.add(str(self.number))

    def compare(self):
        assert (voters := self.witness.voters()) == set(nodes("all")), f"the server has the voters {voters}"
        assert len(voters) == self.voters, f"the server has {len(voters)} voters instead of {self.voters}"
        assert (values := self.witness.values()) == self.written, f"the server has {values} instead of {self.written}"
        assert not offers("get") or ctl("get", f"k{self.number}", "-t", "30") == str(self.number), "get misses the last write"
        assert (settings := self.witness.settings()) == self.settings, f"{self.settings} has become {settings}"

    def fail_over(self, fault, repair):
        old = nodes("leader")[0]
        ctl(*fault, old)
        ctl("wait", "new-leader", *PATIENCE)
        self.write()
        ctl(*(word.format(old) for word in repair))

    def kill(self):
        self.fail_over(["kill"], ["start", "{}", *PATIENCE])

    def power_cut(self):
        self.fail_over(["kill", "--power"], ["start", "{}", *PATIENCE])

    def pause(self):
        old = nodes("leader")[0]
        self.fail_over(["pause"], ["resume", "{}"])
        if eventually(lambda: self.witness.has_usurped(old)):
            ctl("wait", f"leader={old}", *PATIENCE)
            raise Usurped

    def partition(self):
        self.fail_over(["partition", "isolate"], ["heal"])

    def stop(self):
        said = subprocess.run([RAFTCTL, "stop", nodes("follower")[0], *PATIENCE], check=True, capture_output=True, text=True)
        assert "failed" not in said.stdout + said.stderr, said
        assert "signal 9" not in ctl("events"), "the server has not stopped by itself"
        ctl("start", "down", *PATIENCE)

    def slow_link(self):
        ctl("link", f"{nodes('leader')[0]}-{nodes('follower')[0]}", "delay=50ms", "bandwidth=10mbit")
        self.write()
        ctl("heal")

    def lossy_link(self):
        ctl("link", nodes("follower")[0], "loss=20%", "dup=20%")
        self.write()
        ctl("heal")

    def wrong_clock(self):
        ctl("clock", nodes("follower")[0], "rate=1.2", "offset=+1m")
        self.write()
        ctl("heal")

    def cas(self):
        key, value = f"k{self.number}", str(self.number)
        ctl("cas", key, "other", "wrong", "-t", "30", codes=(1,))
        ctl("cas", key, value, "swapped", "-t", "30")
        assert "swapped" in self.witness.values()
        ctl("cas", key, "swapped", value, "-t", "30")

    def bad_disk(self):
        """The next write repeats this one, which may have to wait for the disk. The node may exit on an error."""
        node = nodes("follower")[0]
        for fault in ("delay=20ms", "hold", "full", "fail"):
            ctl("disk", node, fault)
            ctl("put", f"k{self.number + 1}", str(self.number + 1), "-t", "2", codes=ANY)
            ctl("heal")
        ctl("restart", node, *PATIENCE)

    def transfer(self):
        old = nodes("leader")
        ctl("transfer", *PATIENCE)
        ctl("wait", "leader", *PATIENCE)
        assert nodes("leader") != old

    def add(self):
        ctl("member", "add", *PATIENCE)
        self.voters += 1

    def remove(self):
        ctl("member", "remove", nodes("leader")[0], "--yes", *PATIENCE)
        self.voters -= 1
        assert "(unexpected)" not in ctl("events").rpartition("member remove")[2], "the removed server counts as crashed"

    def promote(self):
        before = self.witness.voters()
        ctl("member", "add", "--learner", *PATIENCE)
        assert self.witness.voters() == before, "the learner has a vote"
        members = json.loads(ctl("member", "ls", "--json"))["members"]
        ctl("member", "promote", next(member["id"] for member in members if member["member"] == "learner"), *PATIENCE)
        self.voters += 1

    def replace(self):
        dead = nodes("follower")[0]
        ctl("kill", dead)
        ctl("member", "replace", dead, "--wipe", "--yes", *PATIENCE)

    def restore(self):
        saved = set(self.written)
        ctl("backup", f"{NAME}.backup", *PATIENCE)
        self.write()
        ctl("restore", f"{NAME}.backup", "--yes", *PATIENCE)
        self.written = saved

    def refusals(self):
        commands = {"transfer": "transfer", "snapshot": "snapshot leader", "backup": "backup unused", "cas": "cas k1 1 2",
                    "remove": "member add", "promote": "member add --learner", "demote": "member demote n1"}
        for field, command in commands.items():
            if not offers(field):
                ctl(*command.split(), codes=(2, 5))
        if NAME != "etcd":
            ctl("link", "all", "loss=20%", codes=(2, 5))

    def list_operations(self):
        operations = [self.refusals, self.stop, self.kill, self.partition, self.slow_link, self.wrong_clock, self.power_cut,
                      self.bad_disk]
        if NAME == "etcd":
            operations += [self.lossy_link]
        if offers("cas"):
            operations += [self.cas]
        if offers("transfer"):
            operations += [self.transfer]
        if offers("remove"):
            operations += [self.replace, self.add, self.remove]
        if offers("promote"):
            operations += [self.promote]
        if offers("restore"):
            operations += [self.restore]
        return operations + [self.pause]  # Nothing can follow a usurpation.

    def run(self):
        ctl("up", str(self.voters), "-d", "--like", NAME, "--disk-faults", *PATIENCE, "--", *self.witness.flags)
        ctl("wait", "healthy", *PATIENCE)
        self.write()
        eventually(self.witness.customize)
        self.settings = eventually(self.witness.settings)

        for operation in self.list_operations():
            print(operation.__name__, end=" ", flush=True)
            operation()
            ctl("wait", "healthy", *([] if offers("needs") else ["converged"]), *PATIENCE)
            self.write()
            eventually(self.compare)
            ctl("check", codes=(0, 11))  # Some servers show too little for any check.


try:
    Drill().run()
except Usurped:
    print("(the resumed node took the lead back)", end=" ")
ctl("down", "--wipe", "--yes")
