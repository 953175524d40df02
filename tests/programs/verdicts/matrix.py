#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""matrix.py all|COUNT [SEED]: no verdict may pass a crash, a violation or a lost write.

Each generated case plants one problem in one kind of node, and asks one judge. `all` runs each such triple once, and
COUNT takes a sample. The rest is drawn: a command that changes the cluster after the problem, the test runner, and
whether a test shares its cluster with one that allows such problems. The statements of a case all succeed, so only the
verdict can fail it. Without a planted problem, it must pass.

It uses the raftctl of PATH. PLANTS, KINDS and JUDGES may restrict the triples, and JOBS cases run at once. Embedded nodes
need tests/programs/embed/store.c as the program in EMBEDDED.
"""
import concurrent.futures
import itertools
import os
import random
import re
import shlex
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path

HERE = Path(__file__).resolve().parent
RUNNERS = ["bats", "pytest", "test"]
JUDGES = ["test", "chaos", "run", "bench", "check", "report"]
KINDS = ["built-in", "embedded", "stdio", "server", "application", "needed"]
LIMIT_S = 600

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

# How to plant each problem, by the kinds that can have it. Built-in nodes break a rule only after an edit, which accuses
# nobody. The embedded service has no keys to lose, and no rule of Raft applies to an application.
CRASH = """pid=$(raftctl status n2 -o pid)
kill -ABRT "$(pgrep -P "$(pgrep -d, -P "$pid")" -x 'python3|store' 2> /dev/null || echo "$pid")"
raftctl wait down n2; raftctl start n2"""
RIVAL = "touch rival; until [ -e claimed ]; do sleep 0.05; done; rm rival"
DIVERGE = """touch rival; raftctl restart n3; rm rival; raftctl call
until [ -n "$(find "$RAFTCTL_HOME" -name state_differs)" ]; do sleep 0.05; done"""
AWAIT_WRITES = 'until [ "$(ls data | wc -l)" -gt "$WRITES" ]; do sleep 0.05; done'
DELETE = f"{AWAIT_WRITES}; rm -f data/*"
KEYS = "raftctl get --prefix --keys-only '' | grep '^[0-9]' | sort -n"
DEL = f"""until [ "$({KEYS} | wc -l)" -gt $((WRITES - 1)) ]; do sleep 0.05; done
for key in $({KEYS} | tail -n 8); do raftctl del "$key"; done"""
PLANTS = {
    "crash": dict.fromkeys(KINDS, CRASH),
    "daemon": dict.fromkeys(KINDS[1:], "echo > fifo; until raftctl events | grep -q 'signal 11'; do sleep 0.05; done"),
    "client": dict.fromkeys(["built-in", "stdio", "server", "application"],
                            "raftctl exec shop -- sh -c 'kill -SEGV $$' || true"),
    "violation": {"embedded": DIVERGE, "stdio": RIVAL, "server": RIVAL, "needed": RIVAL},
    "loss": {"built-in": DEL, "stdio": 'raftctl wait "commit>$WRITES"; touch forget', "server": DELETE,
             "application": DELETE},
    "nothing": dict.fromkeys(KINDS[:-1], "true"),
}

# It starts the nodes of the cluster that gets the problem. Its daemon crashes when the FIFO is opened.
NODE = """ulimit -c 0
(sh -c 'read -r _ < {work}/fifo; kill -SEGV $$' < /dev/null &)
if [ -e {work}/rival ]; then exec "$@" clock; fi
exec "$@"
"""

RECIPE = """
run: {start} python3 {here}/store.py {{id}} {{port}} {work} elects
probe: {{http: 'GET {{port}}/status', role: .role{term}}}
put: {{http: 'PUT {{port}}/kv/{{key}}', body: '{{value}}', ok: '200'}}
get: {{http: 'GET {{port}}/kv/{{key}}', value: '(?s)(.*)', missing: '404'}}
"""
BACKUP = """backup: {{command: 'tar -C {work} -cf {{file}} data'}}
restore: {{command: 'tar -C {work} -xf {{file}}'}}
"""


def check_tables():
    listing = subprocess.run(["raftctl", "help", "all"], capture_output=True, text=True, check=True).stdout
    commands = set(re.findall(r"(?m)^  (\w+) ", listing.split("\nTopics")[0]))
    if differing := commands ^ {*CHANGES, *READS, *NEEDS_OTHER_APP}:
        sys.exit(f"matrix.py: its tables and `raftctl help all` differ in: {' '.join(sorted(differing))}")


class Case:
    def __init__(self, plant, kind, judge, chance):
        self.plant, self.kind, self.judge = plant, kind, judge
        self.runner, self.is_shared = chance.choice(RUNNERS), chance.random() < 0.5
        self.change = chance.choice([line for lines in CHANGES.values() for line in lines])

        # A change would disturb the experiment or a correct chaos, and the readers judge only the present run.
        if judge in ("bench", "check", "report") or (judge == "chaos" and plant == "nothing"):
            self.change = "faults"

        self.chaos = "chaos --faults none --for 10m" if plant == "loss" or judge == "chaos" else None
        if (plant, kind) == ("loss", "built-in"):
            self.chaos += " --clients 1"
        self.before = "raftctl call" if kind == "embedded" else "raftctl put colour blue"
        if kind in ("built-in", "embedded", "server"):
            self.before += " && raftctl backup early.backup"

        # chaos needs some responses to pass a server.
        steps = PLANTS[plant][kind]
        if (plant, judge) == ("nothing", "chaos") and kind in ("server", "application"):
            steps = AWAIT_WRITES

        # A command may be refused, and its warning must not take the place of the planted problem. A loss may be
        # unknown instead of proved, which is a warning.
        allow = "raftctl allow warning --always; " if judge == "test" and plant != "loss" else ""
        target = "export RAFTCTL_CLUSTER=${RAFTCTL_CLUSTER:-default}.store; " if kind == "needed" else ""
        changes = "".join(f"raftctl {line} < /dev/null || true; " for line in self.change.split("; "))
        self.after = (f"set -e; ulimit -c 0; WRITES={3 if judge == 'bench' else 20}; {allow}"
                      f"({target}{steps}); {changes}touch finished")

    def __str__(self):
        judge = f"{self.runner}, {'shared' if self.is_shared else 'own'} cluster" if self.judge == "test" else self.judge
        return f"{self.plant} in {self.kind}, then `{self.change}`, judged by {judge}"

    def write_cluster(self, work):
        """Writes the files of the cluster, and returns the arguments of `up`."""
        os.mkfifo(work / "fifo")
        (work / "node").write_text(NODE.format(work=work))
        (work / "restart.raft").write_text("restart all\n")
        for folder in (work, work / "other"):
            (folder / "data").mkdir(parents=True)

        start = f"sh {work}/node"
        planted, other = {"start": start, "work": work}, {"start": "", "work": work / "other"}
        if self.kind in ("application", "needed"):
            application, needed = (planted, other) if self.kind == "application" else (other, planted)
            (work / "needed.yaml").write_text(RECIPE.format(here=HERE, term=", term: .term", **needed))
            (work / "store.yaml").write_text("needs: {store: {file: needed.yaml, nodes: 3}}\nelection_timeout_ms: 500"
                                             + RECIPE.format(here=HERE, term="", **application))
        else:
            (work / "store.yaml").write_text((RECIPE + BACKUP).format(here=HERE, term=", term: .term", **planted))

        programs = {"embedded": f"embedded: true\nwrite: tick\nprogram: {start} {os.environ.get('EMBEDDED')} {{port}}\n",
                    "stdio": f"program: {start} python3 {HERE}/stdio.py {work}\n"}
        if self.kind in programs:
            (work / "store.yaml").write_text(programs[self.kind])
        return "3" if self.kind == "built-in" else "3 -f store.yaml"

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
            earlier = f"raftctl allow crash; {CRASH.replace('n2', 'n3')}\n"
            return ["raftctl", "test", *self.up.split(), "--", "bash", "-ec", earlier + self.body()]
        own = f"export RAFTCTL_CLUSTER=own; raftctl up -d {self.up}\n"
        return ["raftctl", "test", "1", "--", "bash", "-ec", own + self.body()]

    def ask_test(self, work):
        command = getattr(self, f"write_{self.runner}")(work)
        result = subprocess.run(command, cwd=work, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                                stderr=subprocess.STDOUT, text=True, errors="replace", timeout=LIMIT_S)
        return result.returncode, result.stdout

    def ask_command(self, work):
        """Runs the judge outside a test, and plants the problem meanwhile."""
        env = {**os.environ, "RAFTCTL_HOME": str(work / "home"), "RAFTCTL_CLUSTER": "default",
               "RAFTCTL_TEST_WARNINGS": "", "RAFTCTL_OWNER": str(os.getpid())}
        said = work / "said"

        def start(line, log=work / "steps"):
            with log.open("a") as output:
                return subprocess.Popen(["sh", "-c", line], cwd=work, env=env, stdin=subprocess.DEVNULL, stdout=output,
                                        stderr=output, start_new_session=True)

        def run(line):
            start(line).wait(LIMIT_S)

        def start_judge(line, sign):
            process = start(f"exec raftctl {line}", said)
            while sign not in said.read_text() and process.poll() is None:
                time.sleep(0.05)
            return process

        try:
            run(f"raftctl up -d {self.up} && {self.before}")
            if self.judge == "chaos":
                judge = start_judge(self.chaos, "seed ")
                run(self.after)
                judge.terminate()
            elif self.judge == "run":
                (work / "hold.raft").write_text("! assert up n1 --hold 1h\n")
                judge = start_judge("run hold.raft", "> ! assert")
                run(self.after)
                run("raftctl stop n1")
            elif self.judge == "bench":
                judge = start_judge("bench failover --times 3", "1/3")
                judge.send_signal(signal.SIGSTOP)
                run(f"raftctl start all; raftctl wait healthy; {self.after}")
                judge.send_signal(signal.SIGCONT)
            elif self.judge == "report":
                run(self.after)
                judge = start("""raftctl report - | grep -oE '"passed":[a-z]+|"state":"broken"' """, said)
            else:
                run(self.after)
                judge = start("raftctl check", said)
            return judge.wait(LIMIT_S), said.read_text(errors="replace")
        finally:
            run("raftctl down --all --timeout 2")

    def is_expected(self, code, output):
        # The page shows a failure if the ledger has one, or if its own checks have found one.
        if self.judge == "report":
            has_failed = '"passed":false' in output or '"broken"' in output
            return '"passed"' in output and has_failed == (self.plant != "nothing")

        if self.plant == "nothing":
            # Without terms or traffic, check has nothing to compare.
            return code == 0 or (self.judge == "check" and code == 11)

        if self.plant in ("violation", "loss"):
            if self.judge == "test":
                unknown = r"|raftctl chaos .*: " if self.plant == "loss" else ""
                return code != 0 and re.search("raftctl allow violation" + unknown, output)
            if self.judge == "run":
                return code == 1 and "allow violation" in output
            return code == 10 or (self.plant, self.judge, code) == ("loss", "chaos", 11)

        codes = {"test": (1, 20), "chaos": (20,), "run": (1,), "bench": (20,), "check": (0, 11)}
        reason = "raftctl allow crash" if self.judge == "test" else " crashed: "
        return code in codes[self.judge] and reason in output

    def find_problem(self):
        """Runs the case, and returns what is wrong with its result, or None."""
        with tempfile.TemporaryDirectory(prefix="verdict.") as name:
            work = Path(name)
            self.up = self.write_cluster(work)
            code, output = self.ask_test(work) if self.judge == "test" else self.ask_command(work)

            if not (work / "finished").exists():
                steps = (work / "steps").read_text(errors="replace") if self.judge != "test" else ""
                return f"its own statements have failed\n{steps}{output}"
            return None if self.is_expected(code, output) else f"exit code {code}\n{output}"


def is_supported(plant, kind, judge):
    """Only writers can see a loss."""
    return kind in PLANTS[plant] and (plant != "loss" or judge in ("test", "chaos", "bench"))


def choose_cases(words):
    seed = int(words[1]) if len(words) > 1 else random.randrange(1 << 30)
    print(f"seed {seed}", flush=True)
    chance = random.Random(seed)

    choices = [os.environ.get(name, " ".join(values)).split()
               for name, values in (("PLANTS", PLANTS), ("KINDS", KINDS), ("JUDGES", JUDGES))]
    if "embedded" in choices[1] and "EMBEDDED" not in os.environ:
        sys.exit("matrix.py: set EMBEDDED, or leave embedded out of KINDS")

    triples = [triple for triple in itertools.product(*choices) if is_supported(*triple)]
    chance.shuffle(triples)
    return [Case(*triple, chance) for triple in (triples if words[0] == "all" else triples[:int(words[0])])]


def main():
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    check_tables()

    failures = 0
    cases = choose_cases(sys.argv[1:])
    with concurrent.futures.ThreadPoolExecutor(int(os.environ.get("JOBS", "1"))) as pool:
        for case, problem in zip(cases, pool.map(Case.find_problem, cases)):
            print(f"{case}: {problem or 'ok'}", flush=True)
            failures += problem is not None
    print(f"{len(cases) - failures} of {len(cases)} cases are ok")
    sys.exit(1 if failures else 0)


if __name__ == "__main__":
    main()
