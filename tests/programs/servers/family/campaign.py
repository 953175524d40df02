#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Runs `chaos --situations --faults all` on correct Rafts, and sums up each row.

A run that does not pass keeps its output and its cluster. The campaign fails if a run accuses its
subject, if a quiet run does not pass, or if a row is ok in less than two thirds of the quiet runs.
A row that needs linearizable reads or terms is not demanded of a recipe that lacks them.
Use NATS 2.10 or later, because 2.9.10 really loses writes in these situations.

The unusual subjects are searched with `sim` instead, and their nodes are restarted under `up`.
Neither may end in an accusation or a doubt.
"""
import argparse
import collections
import concurrent.futures
import contextlib
import dataclasses
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import time

sys.dont_write_bytecode = True
import node  # noqa: E402

ROOT = pathlib.Path(__file__).resolve().parents[4]
RAFTCTL = os.environ.get("RAFTCTL_BIN", str(ROOT / "bin/raftctl"))
SERVERS = {"etcd": "etcd", "consul": "consul", "nats": "nats-server"}  # recipes and their programs
# A reply that has the type of its request is hardest to tell if its result is not known either.
REPLIES = ["same-type", "untyped", "odd-names", "same-type+odd-names", "tcp+same-type+odd-names",
           "tcp+untyped+odd-names", "duplex+same-type+odd-names"]
UNUSUAL = {"snapshots+timer-first": 3, "learners": 5, "no-get": 3,  # with their numbers of nodes
           "pairs+one-struct+same-type+odd-names": 3}
GROUPS = {"family": [*node.VARIANTS, *REPLIES, *UNUSUAL], "replies": REPLIES,
          "unusual": list(UNUSUAL), "servers": list(SERVERS)}
INCONCLUSIVE = 11
BUSY_LOOPS = 4
RUN_SECONDS_MAX = 1800

# It ends with the campaign, also after kill -9.
BUSY_LOOP = f"import os\nwhile os.getppid() == {os.getpid()}: sum(range(100000))"


@dataclasses.dataclass
class Run:
    subject: str
    mode: str  # quiet or loaded
    directory: pathlib.Path
    code: int = None  # of chaos; None if it gave no verdict
    rows: list = dataclasses.field(default_factory=list)

    def raftctl(self, *words, **options):
        with open(self.directory / "output", "a") as output:
            print("$ raftctl", *words, file=output, flush=True)
            options.setdefault("stdout", output)
            return subprocess.run(
                [RAFTCTL, "-c", "family", *words], stdin=subprocess.DEVNULL, stderr=output,
                cwd=self.directory, timeout=RUN_SECONDS_MAX, **options,
                env={**os.environ, "RAFTCTL_HOME": str(self.directory / "home")})

    def start(self, nodes):
        if self.subject == "builtin":
            source = []
        elif self.subject in SERVERS:
            source = ["--like", self.subject]
        else:
            source = ["-f", "recipe.yaml"]
            (self.directory / "recipe.yaml").write_text(node.make_recipe(self.subject))

        self.raftctl("up", str(nodes), "-d", "-t", "120", *source, check=True)
        self.raftctl("wait", "leader", "-t", "120", check=True)

    def play(self):
        with open(self.directory / "chaos.json", "w+") as file:
            done = self.raftctl("chaos", "--situations", "--faults", "all", "--json", stdout=file)
            file.seek(0)
            self.rows = json.loads(file.readlines()[-1])["situations"]

        self.code = done.returncode

    def is_ok(self):
        return self.code == 0 and all(self.is_row_ok(row) for row in self.rows)

    def is_row_ok(self, row):
        is_excused = row["result"] == "not_tried" and not is_allowed(self.subject, row["name"])
        return row["result"] == "ok" or is_excused


def is_allowed(subject, row):
    if row == "two_candidates" and subject in SERVERS:
        recipe = (ROOT / f"clusters/recipes/{subject}.yaml").read_text()
        return " term: " in recipe or "\nwire: etcd" in recipe
    if row != "late_read" or subject == "builtin":
        return True
    if subject in SERVERS:
        return "\nreads: linearizable" in (ROOT / f"clusters/recipes/{subject}.yaml").read_text()
    return not hasattr(node.combine(subject), "reads")


def execute(run, nodes):
    run.directory.mkdir()
    began = time.monotonic()
    lines = []
    try:
        run.start(nodes)
        run.play()
    except (subprocess.SubprocessError, ValueError, LookupError) as error:
        lines.append(f"    no verdict: {error!r}")
    finally:
        if not run.is_ok():
            run.raftctl("status")
            run.raftctl("check")
        run.raftctl("down")

    lines += [f"    {row['result']} {row['name']}: {row['text']}"
              for row in run.rows if not run.is_row_ok(row)]
    if run.is_ok():
        run.raftctl("down", "--wipe", "--yes")
        shutil.rmtree(run.directory)
    else:
        lines.append(f"    kept: {run.directory}")

    head = (f"{run.directory.name}: exit {run.code} after {time.monotonic() - began:.0f} s, "
            f"load average {os.getloadavg()[0]:.1f}")
    print("\n".join([head, *lines]), flush=True)


def demand_pass(run, *words):
    done = run.raftctl(*words, stdout=subprocess.PIPE, text=True)
    with open(run.directory / "output", "a") as output:
        output.write(done.stdout)
    if done.returncode != 0 or "DOUBT" in done.stdout:
        raise subprocess.CalledProcessError(done.returncode, words)


def restart_nodes(run, count):
    nodes = UNUSUAL[run.subject]
    for number in range(count):
        run.raftctl("restart", f"n{1 + number % nodes}", check=True)
        run.raftctl("wait", "leader", "-t", "120", check=True)
        run.raftctl("put", "key", str(number))  # It fails if the leader changes meanwhile.
        run.raftctl("wait", "healthy", "-t", "120", check=True)
        demand_pass(run, "check")


def execute_unusual(run, options):
    """Returns what is wrong."""
    run.directory.mkdir()
    (run.directory / "recipe.yaml").write_text(node.make_recipe(run.subject))
    nodes = UNUSUAL[run.subject]
    try:
        if "snapshots" in run.subject:
            story = pathlib.Path(__file__).resolve().with_name("pause.story")
            demand_pass(run, "sim", "-f", "recipe.yaml", "--story", str(story))
        demand_pass(run, "sim", "-f", "recipe.yaml", "--nodes", str(nodes),
                    "--seeds", f"1..{options.seeds}")
        run.start(nodes)
        restart_nodes(run, options.restarts)
    except subprocess.SubprocessError as error:
        return [f"{run.subject}: {error}; kept: {run.directory}"]
    finally:
        run.raftctl("down")

    print(f"{run.subject}: {options.seeds} seeds and {options.restarts} restarts passed", flush=True)
    shutil.rmtree(run.directory)
    return []


@contextlib.contextmanager
def busy_loops(count):
    loops = [subprocess.Popen([sys.executable, "-c", BUSY_LOOP]) for _ in range(count)]
    try:
        yield
    finally:
        for loop in loops:
            loop.kill()
            loop.wait()


def execute_all(runs, options):
    pool = concurrent.futures.ThreadPoolExecutor(options.jobs)
    try:
        list(pool.map(lambda run: execute(run, options.nodes), runs))
    finally:
        pool.shutdown(cancel_futures=True)


def count_results(runs, mode, name):
    return collections.Counter(row["result"] for run in runs if run.mode == mode
                               for row in run.rows if row["name"] == name)


def sum_up(subject, runs):
    """Prints the rows of a subject, and returns what is wrong."""
    problems = []
    for run in runs:
        if run.code != 0 and (run.mode, run.code) != ("loaded", INCONCLUSIVE):
            problems.append(f"{run.directory.name}: exit {run.code}")

    print(f"\n{subject:<21} {'quiet':<32}loaded")
    quiet_runs = sum(run.mode == "quiet" for run in runs)
    for name in dict.fromkeys(row["name"] for run in runs for row in run.rows):
        quiet, loaded = count_results(runs, "quiet", name), count_results(runs, "loaded", name)
        texts = [", ".join(f"{count} {result}" for result, count in counts.most_common()) or "-"
                 for counts in (quiet, loaded)]
        print(f"  {name:<20}{texts[0]:<32}{texts[1]}")

        if is_allowed(subject, name) and 3 * quiet["ok"] < 2 * quiet_runs:
            problems.append(f"{subject}: {name} is ok in {quiet['ok']} of {quiet_runs} quiet runs")

    return problems


def parse_options():
    parser = argparse.ArgumentParser(prog="bin/soak family", description=__doc__)
    parser.add_argument("subjects", nargs="*", default=["family", "builtin", "servers"],
                        help=f"builtin; servers or one of {' '.join(SERVERS)}; "
                             f"family, replies, unusual or one of {' '.join(node.VARIANTS)} (default: all)")
    parser.add_argument("--quiet", type=int, default=3, help="runs without load (3)")
    parser.add_argument("--loaded", type=int, default=2, help="runs beside four busy loops (2)")
    parser.add_argument("--jobs", "-j", type=int, default=1, help="clusters at a time (1)")
    parser.add_argument("--nodes", type=int, default=3, help="of each cluster (3)")
    parser.add_argument("--seeds", type=int, default=200, help="of an unusual subject (200)")
    parser.add_argument("--restarts", type=int, default=20, help="of an unusual subject (20)")
    options = parser.parse_args()

    names = [name for word in options.subjects for name in GROUPS.get(word, [word])]
    options.unusual = [name for name in UNUSUAL if name in names]
    options.subjects = [name for name in dict.fromkeys(names) if name not in UNUSUAL]
    for name in options.subjects:
        if name in SERVERS:
            if not shutil.which(SERVERS[name]):
                parser.error(f"{SERVERS[name]} is not in PATH")
        elif name != "builtin" and not set(name.split("+")) <= set(node.VARIANTS):
            parser.error(f"{name} is no subject; --help lists them")

    if options.jobs < 1 or min(options.quiet, options.loaded) < 0:
        parser.error("--jobs must be positive, and a number of runs cannot be negative")
    if options.quiet + options.loaded == 0:
        parser.error("there is no run to make")
    return options


def main():
    options = parse_options()
    subprocess.run([RAFTCTL, "version"], check=True)  # bin/raftctl builds here, before any run
    work = pathlib.Path(tempfile.mkdtemp(prefix="raftctl-family.", dir="/var/tmp"))

    runs = []
    for mode, count, loops in ("quiet", options.quiet, 0), ("loaded", options.loaded, BUSY_LOOPS):
        batch = [Run(subject, mode, work / f"{subject}-{mode}{number}")
                 for number in range(1, count + 1) for subject in options.subjects]
        with busy_loops(loops if batch else 0):
            execute_all(batch, options)
        runs += batch

    problems = []
    for subject in options.subjects:
        problems += sum_up(subject, [run for run in runs if run.subject == subject])

    for subject in options.unusual:
        runs.append(Run(subject, "quiet", work / subject))
        problems += execute_unusual(runs[-1], options)

    if not any(work.iterdir()):
        work.rmdir()

    print("", *problems, f"family: {len(runs)} runs, {len(problems)} problems", sep="\n")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
