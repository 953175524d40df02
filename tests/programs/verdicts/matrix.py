#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""matrix.py all | COUNT [SEED]: no test may pass that has a crash, a violation or a lost write.

Each generated test plants one of them, and then runs one command that changes the cluster. It runs in bats, in pytest
or under `raftctl test`, on a cluster of its own or on one that it shares with a test that allows such problems. Its own
statements all succeed, so only the verdict can fail it. Without the planted problem, it must pass.

It uses the raftctl of PATH. A sample takes the problems and the runners in turn. PLANTS may list the problems.
"""
import itertools
import os
import random
import re
import shlex
import subprocess
import sys
import tempfile
from pathlib import Path

HERE = Path(__file__).resolve().parent
RUNNERS = ["bats", "pytest", "test"]

# Each command of `help all` is in one of these two tables, so a new one cannot be forgotten.
CHANGES = {
    "up": ["up -d", "up -d --fresh --yes"],
    "down": ["down", "down --wipe --yes", "down; up -d"],
    "use": ["use other"],
    "backup": ["backup later.backup"],
    "restore": ["restore early.backup --yes"],
    "start": ["kill n3; start all"],
    "stop": ["stop n3", "stop all"],
    "restart": ["restart n2", "restart all"],
    "member": ["member add", "member remove n2 --force"],
    "transfer": ["transfer n3"],
    "campaign": ["campaign n3"],
    "snapshot": ["snapshot all"],
    "kill": ["kill n2", "kill all", "kill all; start all"],
    "pause": ["pause all"],
    "resume": ["pause all; resume all"],
    "partition": ["partition isolate n2"],
    "link": ["link all delay=5ms"],
    "disk": ["disk all full"],
    "clock": ["clock n2 rate=2"],
    "heal": ["partition isolate n2; heal"],
    "chaos": ["chaos --faults none --for 0.2"],
    "put": ["put colour red"],
    "del": ["del colour"],
    "cas": ["cas colour blue red"],
    "load": ["load --for 0.2"],
    "bench": ["bench --for 0.2"],
    "freeze": ["freeze"],
    "thaw": ["freeze; thaw"],
    "step": ["freeze; step"],
    "held": ["freeze; held drop all"],
    "break": ["break add role=leader"],
    "continue": ["freeze; continue -t 1"],
    "poke": ["freeze; poke n3 term=99"],
    "rate": ["rate 0.5"],
    "run": ["run restart.raft"],
    "exec": ["exec app -- true"],
    "test": ["test 1 -- true"],
}
READS = """ls path config export status top events timeline report trace logs web log inspect check faults get connect
           wait assert sim lab completion port proxy allow version help""".split()
NEEDS_OTHER_APP = ["bank", "queue", "call", "ask"]  # They write as `put` does.

# How to plant each problem, and what the verdict must then say.
PLANTS = {
    "nothing": ("true", None),
    "crash": ('ulimit -c 0; kill -ABRT "$(raftctl status n2 -o pid)"; raftctl wait down n2; raftctl start n2',
              "raftctl allow crash"),
    "violation": ("touch rival; until [ -e claimed ]; do sleep 0.05; done; rm rival", "raftctl allow violation"),
    "loss": ('until [ "$(ls data | wc -l)" -gt 20 ]; do sleep 0.05; done; rm -f data/*',
             r"raftctl allow violation|raftctl chaos .*: "),
}

RECIPE = """
run: python3 {here}/store.py {{id}} {{port}} {work}
probe: {{http: 'GET {{port}}/status', role: .role, term: .term}}
put: {{http: 'PUT {{port}}/kv/{{key}}', body: '{{value}}', ok: '200'}}
get: {{http: 'GET {{port}}/kv/{{key}}', value: '(?s)(.*)', missing: '404'}}
backup: {{command: 'tar -C {work} -cf {{file}} data'}}
restore: {{command: 'tar -C {work} -xf {{file}}'}}
"""


def check_tables():
    listing = subprocess.run(["raftctl", "help", "all"], capture_output=True, text=True, check=True).stdout
    commands = set(re.findall(r"(?m)^  (\w+) ", listing.split("\nTopics")[0]))
    if differing := commands ^ {*CHANGES, *READS, *NEEDS_OTHER_APP}:
        sys.exit(f"matrix.py: its tables and `raftctl help all` differ in: {' '.join(sorted(differing))}")


class Case:
    def __init__(self, plant, runner, is_shared, change):
        self.plant, self.runner, self.is_shared, self.change = plant, runner, is_shared, change
        self.up = "3" if plant in ("crash", "nothing") else "3 -f store.yaml"
        self.before = "raftctl put colour blue && raftctl backup early.backup"
        self.chaos = "chaos --faults none --for 10m" if plant == "loss" else None

        # A command may be refused, and its warning must not take the place of the planted problem. A loss may be
        # unknown instead of proved, which is a warning.
        allow = "" if plant == "loss" else "raftctl allow warning --always; "
        changes = "".join(f"raftctl {line} < /dev/null || true; " for line in change.split("; "))
        self.after = f"set -e; {allow}{PLANTS[plant][0]}; {changes}touch finished"

    def __str__(self):
        return f"{self.plant}, then `{self.change}`, in {self.runner}, {'shared' if self.is_shared else 'own'} cluster"

    def body(self):
        chaos = f"raftctl {self.chaos} > chaos.log 2>&1 3>&- &" if self.chaos else ""
        return f"{self.before}\n{chaos}\nsh -c {shlex.quote(self.after)} 3>&-"

    def write_bats(self, work):
        level = "_file" if self.is_shared else ""
        (work / "case.bats").write_text(
            'load "$(raftctl help bats-library)"\n'
            f"setup{level}() {{ cluster_up {self.up}; }}\nteardown{level}() {{ cluster_down; }}\n"
            + ('@test "allows" { raftctl allow crash violation warning; }\n' if self.is_shared else "")
            + f'@test "plants" {{\n{self.body()}\n}}\n')
        return [os.environ.get("BATS", "bats"), "case.bats"]

    def write_pytest(self, work):
        library = subprocess.run(["raftctl", "help", "pytest-library"], capture_output=True, text=True, check=True)
        (work / "conftest.py").write_text(Path(library.stdout.strip()).read_text())
        name = "session_cluster" if self.is_shared else "cluster"
        up = f"    {name}.up(*{self.up.split()!r})\n"
        first = f"def test_allows({name}):\n{up}    {name}('allow', 'crash', 'violation', 'warning')\n"
        (work / "test_case.py").write_text(
            "import subprocess\n" + (first if self.is_shared else "")
            + f"def test_plants({name}):\n" + ("" if self.is_shared else up)
            + f"    subprocess.run({self.before!r}, shell=True, check=True, env={name}.env)\n"
            + (f"    {name}.start(*{self.chaos.split()!r})\n" if self.chaos else "")
            + f"    subprocess.run({self.after!r}, shell=True, check=True, env={name}.env)\n")
        return ["/usr/bin/python3", "-m", "pytest", "-q", "-p", "no:cacheprovider", f"--basetemp={work}/pytest"]

    def write_test(self, _):
        if self.is_shared:
            earlier = f"raftctl allow crash; {PLANTS['crash'][0].replace('n2', 'n3')}\n"
            return ["raftctl", "test", *self.up.split(), "--", "bash", "-ec", earlier + self.body()]
        own = f"export RAFTCTL_CLUSTER=own; raftctl up -d {self.up}\n"
        return ["raftctl", "test", "1", "--", "bash", "-ec", own + self.body()]

    def find_problem(self):
        """Runs the test, and returns what is wrong with its result, or None."""
        with tempfile.TemporaryDirectory(prefix="verdict.") as name:
            work = Path(name)
            (work / "data").mkdir()
            (work / "store.yaml").write_text(RECIPE.format(here=HERE, work=work))
            (work / "restart.raft").write_text("restart all\n")
            command = getattr(self, f"write_{self.runner}")(work)
            result = subprocess.run(command, cwd=work, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                                    stderr=subprocess.STDOUT, text=True, errors="replace", timeout=600)
            reason = PLANTS[self.plant][1]

            if not (work / "finished").exists():
                return f"its own statements have failed\n{result.stdout}"
            if reason is None:
                return f"it fails\n{result.stdout}" if result.returncode != 0 else None
            if result.returncode == 0:
                return f"it passes\n{result.stdout}"
            return None if re.search(reason, result.stdout) else f"it fails for another reason\n{result.stdout}"


def choose_cases(words):
    changes = [line for lines in CHANGES.values() for line in lines]
    plants = os.environ.get("PLANTS", "crash violation loss nothing").split()
    if words == ["all"]:
        return [Case(*row) for row in itertools.product(plants, RUNNERS, [False, True], changes)]

    seed = int(words[1]) if len(words) > 1 else random.randrange(1 << 30)
    print(f"seed {seed}", flush=True)
    chance = random.Random(seed)
    first = chance.randrange(len(RUNNERS))
    return [Case(plants[i % len(plants)], RUNNERS[(first + i) % len(RUNNERS)], chance.random() < 0.5, chance.choice(changes))
            for i in range(int(words[0]))]


def main():
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    check_tables()

    failures = 0
    for case in choose_cases(sys.argv[1:]):
        problem = case.find_problem()
        print(f"{case}: {problem or 'ok'}", flush=True)
        failures += problem is not None
    sys.exit(1 if failures else 0)


if __name__ == "__main__":
    main()
