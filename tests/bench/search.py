# SPDX-License-Identifier: MIT
"""Measures `raftctl sim -- PROGRAM`; see search.sh. CPU times are those of all processes."""
import ctypes
import json
import os
import pty
import re
import resource
import select
import statistics
import subprocess
import sys
import tempfile
import termios
import time
from pathlib import Path
from typing import Any

OWN = Path(__file__).resolve().parents[2] / "clusters/own"
MISTAKE = [sys.executable, str(OWN.parents[1] / "tests/programs/own/mistake.py")]
MISTAKES = "find_the_mistake old_term_counted sent_before_saved late_refusal"
CATALOGUE = [sys.executable, "-B", str(OWN.parents[1] / "tests/programs/own/catalogue.py")]
PR_SET_CHILD_SUBREAPER = 36
START = "nodes 3\nstart all\n"  # Its time is subtracted from that of the next two.
IDLE = "nodes 3\nstart all\nrun for 600s\n"
LOAD = "nodes 3\nstart all\nuntil lead within=5s\n" + "".join(
    f"ask leader {('read', 'write')[i % 2]} key={1 + i % 3}\nrun for 50ms\n" for i in range(2400)
)


def cpu() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def sim(*words: str) -> tuple[str, float]:
    """Returns the output and the CPU time, also of the processes that outlive their parent."""
    before = cpu()
    command = [os.environ["RAFTCTL"], "sim", *words]
    output = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=False).stdout
    try:
        while True:
            os.wait()
    except ChildProcessError:
        return output, cpu() - before


def result(*words: str) -> tuple[dict[str, Any], float]:
    output, seconds = sim("--json", *words)
    return json.loads(output), seconds


def spread(values: list[float], unit: str, digits: int = 1) -> str:
    median, low, high = statistics.median(values), min(values), max(values)
    return f"{median:5.{digits}f} {unit} ({low:.{digits}f} .. {high:.{digits}f})"


def measure_correct(name: str, program: list[str]) -> None:
    runs = []
    for story in START, IDLE, LOAD:
        Path("speed.story").write_text(story, encoding="utf-8")
        runs.append(result("--story", "speed.story", "--", *program))
    speeds = [run["virtual_seconds"] / (seconds - runs[0][1]) for run, seconds in runs[1:]]
    print(f"{name:18} {speeds[0]:.0f} idle, {speeds[1]:.0f} with 20 requests a second (virtual s per CPU s)")
    first, second = (
        {line for line in sim("-q", "-v", "--seeds", "1..100", "--", *program)[0].splitlines() if "hash" in line}
        for _ in range(2)
    )
    print(f"{name:18} {len(first & second)} of 100 seeds give the same trace again")
    run, seconds = result("--seeds", f"1..{os.environ.get('CORRECT', '1000')}", "--", *program)
    print(f"{name:18} {run['held']} of {run['runs']} runs held, {run['runs'] / seconds:.0f} runs a CPU s")


def time_step_back(story: str, program: list[str]) -> float:
    """Returns the seconds from the key until the dashboard shows the step before the story's last."""
    screen, terminal = pty.openpty()
    termios.tcsetwinsize(terminal, (40, 200))
    command = [os.environ["RAFTCTL"], "sim", "--story", story, "--top", *program]
    environment = {**os.environ, "TERM": "xterm"}
    with subprocess.Popen(command, stdin=terminal, stdout=terminal, stderr=terminal, env=environment) as top:
        try:
            for keys, answer in ("", "detach"), (":", ""), ("go end", "end"), ("\r", r"#\d+"), (",", "next: "):
                begin, seen = time.monotonic(), ""
                os.write(screen, keys.encode())
                while not seen or not re.search(answer, seen):
                    if not select.select([screen], [], [], 60)[0]:
                        sys.exit(f"the dashboard does not answer {keys!r}")
                    seen += os.read(screen, 1 << 16).decode(errors="replace")
            return time.monotonic() - begin
        finally:
            top.terminate()
            os.close(screen)
            os.close(terminal)


def measure_mistake(name: str) -> None:
    source = subprocess.run([*MISTAKE, "--print", name], stdout=subprocess.PIPE, check=True).stdout
    Path(f"{name}.py").write_bytes(source)
    program = ["--", sys.executable, f"{name}.py"]
    hunts = int(os.environ.get("HUNTS", "5"))
    runs = [result("--for", "60", "--seed", str(1 + 10**6 * i), *program) for i in range(hunts)]
    found = [(run, seconds) for run, seconds in runs if run["steps"] is not None]
    if not found:
        print(f"{name:18} not found in {hunts} searches")
        return
    back = time_step_back(found[0][0]["story"], program)
    print(
        f"{name:18} {len(found)} of {hunts} found after",
        spread([run["search_seconds"] for run, _ in found], "s") + ", shrunk to",
        spread([run["steps"] for run, _ in found], "steps", 0) + " in",
        spread([run["seconds"] - run["search_seconds"] for run, _ in found], "s") + ", in all",
        spread([seconds for _, seconds in found], "CPU s") + f", a step back in {back:.2f} s",
    )


def measure_catalogue() -> None:
    listed = [line.split()[0] for line in subprocess.check_output(CATALOGUE, text=True).splitlines()]
    names = os.environ.get("CATALOGUE", "").split() or listed
    limit = ["--seeds", os.environ["SEEDS"], "--for", "3600"] if "SEEDS" in os.environ else ["--for", "20"]
    steps = []
    for name in names:
        run, seconds = result("-q", *limit, *subprocess.check_output([*CATALOGUE, name, "."], text=True).splitlines())
        steps += [run["steps"]] if run["steps"] is not None else []
        print(
            f"{name:28} {run['verdict']:8} after {run['runs']:3} runs and {run['search_seconds']:4.1f} s,",
            f"{run['steps'] or 0:2} steps, in all {seconds:4.1f} CPU s: {run['checker']}",
            flush=True,
        )
    print(f"catalogue: {len(steps)} of {len(names)} found,", spread(steps or [0], "steps", 0))


def main() -> None:
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
    names = os.environ.get("MISTAKES", MISTAKES).split()
    if names == ["all"]:
        listed = subprocess.run(MISTAKE, stdout=subprocess.PIPE, text=True, check=True).stdout
        names = [line.split()[0] for line in listed.splitlines()]
    with tempfile.TemporaryDirectory() as folder:
        os.chdir(folder)
        os.environ["RAFTCTL_HOME"] = folder
        measure_catalogue()
        if "CATALOGUE" in os.environ:
            return
        subprocess.run(["go", "build", "-o", f"{folder}/node", "raft.go"], cwd=OWN, check=True)
        measure_correct("raft.py", [sys.executable, str(OWN / "raft.py")])
        measure_correct("raft.go", ["./node"])
        for name in names:
            measure_mistake(name)


if __name__ == "__main__":
    main()
