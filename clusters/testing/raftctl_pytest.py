# SPDX-License-Identifier: MIT
"""Raft clusters in pytest. Copy this file beside your tests as conftest.py, and write

    def test_a_value_outlives_its_leader(cluster):
        cluster.up(3, "--like", "etcd")
        cluster("put", "colour", "blue")
        cluster.kill_leader()
        assert cluster("get", "colour") == "blue"

Each test has a home of its own, so tests may run side by side. Its clusters are deleted when it
ends. A failed test shows the status and the last events, and keeps the logs and a report.

A violated invariant, a crashed node, or a warning that the test may not have tested anything is an
error. A test that expects one says so, as in `cluster("allow", "crash")`.

The fixture `session_cluster` is the same, but all tests share its home.

    RAFTCTL_BIN               the program; the default is the raftctl of PATH
    RAFTCTL_TEST_TIMING       the default of --timing for up(), such as wan
    RAFTCTL_TEST_TIMEOUT      the default of --timeout for all commands that wait
    RAFTCTL_TEST_ARTIFACTS    the directory for the files of failed tests (./raftctl-failures)
"""
import os
import re
import secrets
import signal
import subprocess
import time
import warnings
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

DEFAULTS = ("RAFTCTL_CLUSTER", "RAFTCTL_TIMEOUT", "RAFTCTL_SEED", "RAFTCTL_TIMING", "RAFTCTL_APP")


def _warn(message: str, stacklevel: int) -> None:
    """Adds a warning to pytest's summary. Also with -W error, the test keeps its result."""
    with warnings.catch_warnings():
        warnings.simplefilter("always")
        warnings.warn(message, stacklevel=stacklevel + 1)


def _await_start(process: subprocess.Popen[Any]) -> None:
    """Waits until a command blocks or exits. By then, it has checked its arguments."""
    deadline = time.monotonic() + 5
    while process.poll() is None and time.monotonic() < deadline:
        state = Path(f"/proc/{process.pid}/stat").read_bytes().rpartition(b")")[2].split()[0]
        if state not in (b"R", b"D"):
            return
        time.sleep(0.005)


class Cluster:
    """Runs raftctl in one home. `env` is its environment."""

    def __init__(self, home: Path, ports: Path, tests: Path = Path()) -> None:
        self.env = {name: value for name, value in os.environ.items() if name not in DEFAULTS}
        self.env["RAFTCTL_HOME"] = str(home)
        self.env["RAFTCTL_OWNER"] = str(os.getpid())  # The clusters stop even if pytest is killed.
        # No test gets a port of a cluster that another test has stopped.
        self.env.setdefault("RAFTCTL_PORT_COUNTER", str(ports))
        if timeout := self.env.get("RAFTCTL_TEST_TIMEOUT"):
            self.env["RAFTCTL_TIMEOUT"] = timeout
        self._warnings_file = home / ".test-warnings"
        self.env["RAFTCTL_TEST_WARNINGS"] = str(self._warnings_file)
        self._tests = tests
        self._started: list[tuple[subprocess.Popen[Any], tuple[object, ...]]] = []

    def _command(self, words: tuple[object, ...]) -> list[str]:
        return [self.env.get("RAFTCTL_BIN") or "raftctl", *map(str, words)]

    def start(self, *words: object, **options: Any) -> subprocess.Popen[Any]:
        """Starts a command in the background, such as load. It ends with the test at the latest.

        For exec it returns when the client's name is known, so that a fault can name it.
        Keyword arguments, such as stdout, are passed to subprocess.Popen.
        """
        own = words[:words.index("--")] if "--" in words else ()
        if "exec" in own:
            self.run(*own, "--", "true")  # After an error the real command fails too, and says why.
        options = {"env": self.env, "stdin": subprocess.DEVNULL, **options}
        process = subprocess.Popen(self._command(words), **options)
        self._started.append((process, words))
        return process

    def proxy(self, name: str, *words: object) -> list[str]:
        """Runs `raftctl proxy` until the test ends, and returns one address for each node."""
        __tracebackhide__ = True
        process = self.start("proxy", name, *words, stdout=subprocess.PIPE, text=True)
        assert process.stdout is not None
        with process.stdout:
            line: str = process.stdout.readline()
        if not line:
            pytest.fail(f"raftctl proxy {name}: exit code {process.wait()}; see its stderr")
        return line.removesuffix("\n").split(",")

    def run(self, *words: object) -> subprocess.CompletedProcess[str]:
        """Runs a command that may fail."""
        command = self._command(words)
        return subprocess.run(command, env=self.env, stdin=subprocess.DEVNULL, capture_output=True,
                              encoding="utf-8", errors="surrogateescape", check=False)

    def __call__(self, *words: object) -> str:
        """Runs a command and returns its output. Any exit code but 0 fails the test."""
        __tracebackhide__ = True
        result = self.run(*words)
        if result.returncode != 0:
            pytest.fail(f"{' '.join(result.args)}: exit code {result.returncode}\n"
                        f"{result.stdout}{result.stderr}")

        # pytest hides the output of a test that passes, and not every warning fails a test.
        for line in re.findall(r"(?m)^raftctl: [^:]+: warning: .*", result.stderr):
            _warn(line, stacklevel=2)
        return result.stdout.removesuffix("\n")

    def up(self, *words: object) -> None:
        """Starts a cluster with the arguments of `raftctl up`, and waits for its leader."""
        timing = self.env.get("RAFTCTL_TEST_TIMING")
        if timing and "RAFTCTL_TIMING" not in self.env:
            words = ("--timing", timing, *words)  # The last value of an option counts.

        self.env["RAFTCTL_TEST_DIRECTORY"] = str(self._tests)  # It leads to raftctl.yaml.
        try:
            self("up", "--detach", *words)
        finally:
            del self.env["RAFTCTL_TEST_DIRECTORY"]

    def leader(self) -> str:
        while True:  # The leader may be gone before the second command.
            self("wait", "not no-leader")  # Unlike "leader", this never records a warning.
            status = self.run("status", "leader", "-o", "id")
            if status.returncode == 0:
                return status.stdout.strip()

    def followers(self) -> list[str]:
        return self("status", "followers", "-o", "id").split()

    def address(self, node: str = "leader") -> str:
        """Returns the address for the clients of a node."""
        return self("port", node)

    def kill_leader(self) -> str:
        """Kills the leader, waits for the next one, and returns the killed one."""
        old = self.leader()
        self("kill", old)
        self("wait", f"leader!={old}")
        return old

    def keep(self, folder: Path) -> None:
        """Saves the logs and a report of each cluster, but neither its data nor its key."""
        folder.mkdir(parents=True, exist_ok=True)
        print(self.run("review", "--", "keep", folder).stderr, end="")

    def _record(self, mistake: str) -> None:
        with self._warnings_file.open("a", encoding="utf-8") as file:
            print(f"{mistake}; check the result of its wait()", file=file)

    def stop_commands(self) -> None:
        """Stops the commands that start() has started."""
        for process, words in self._started:
            if process.returncode is not None:  # The test has seen its result.
                continue

            _await_start(process)  # Otherwise, a mistyped command could end without a complaint.
            line = " ".join(map(str, words))
            code = process.poll()
            if code is None and re.match(r"(-q |-c \S+ )*(wait|assert) ", line):
                self._record(f"raftctl {line} was still running, so it has checked nothing")
            elif code in range(1, 128) and re.match(r"(-q |-c \S+ )*(wait|assert|chaos)\b", line):
                self._record(f"raftctl {line} failed unnoticed, with exit code {code}")

            process.terminate()
            process.send_signal(signal.SIGCONT)  # A paused client gets SIGTERM only when it runs.
            try:
                process.wait(30)
            except subprocess.TimeoutExpired:
                process.kill()
                process.wait()

    def close(self) -> None:
        """Stops the background commands, and deletes the clusters."""
        self.stop_commands()
        self("down", "--all", "--wipe", "--yes")


def _report_failure(made: Cluster, request: pytest.FixtureRequest) -> str:
    """Shows the cluster and keeps its logs. Returns a sentence that says where."""
    events = made.run("events", "--type", "command,process,fault,role,cause,program")
    print(made.run("status").stdout, *events.stdout.splitlines()[-15:], sep="\n")
    parent = made.env.get("RAFTCTL_TEST_ARTIFACTS") or "raftctl-failures"
    title = re.sub(r"[^A-Za-z0-9_]+", "-", request.node.name or "session")[:80]
    folder = request.config.invocation_params.dir / parent / f"{title}.{secrets.token_hex(3)}"
    try:
        made.keep(folder)
    except OSError as error:
        return f"Cannot save the logs: {error}. Set RAFTCTL_TEST_ARTIFACTS to a writable directory."
    return f"The logs and a report are in {folder}"


def _finish(made: Cluster, request: pytest.FixtureRequest, has_failed: bool) -> None:
    """Deletes the test's clusters, and fails it for the problems that it has not allowed."""
    kept = ""
    try:
        made.stop_commands()  # A background command may record a warning when it exits.
        review = made.run("review")
        if has_failed or review.returncode != 0 or made.run("review", "verdict").returncode != 0:
            kept = _report_failure(made, request)
    finally:
        made.close()

    # `down` warns of faults that expired or were never healed, if they missed their client.
    verdict = made.run("review", "verdict")
    message = f"{review.stderr}{verdict.stdout}{kept}"
    if has_failed:
        print(message)
    elif review.returncode != 0 or verdict.returncode != 0:
        pytest.fail(message, pytrace=False)
    else:
        for line in verdict.stdout.splitlines():
            _warn(line, stacklevel=1)


def _provide_home(request: pytest.FixtureRequest,
                  tmp_path_factory: pytest.TempPathFactory) -> Iterator[Cluster]:
    base = tmp_path_factory.getbasetemp()
    shared = base.parent if "PYTEST_XDIST_WORKER" in os.environ else base
    test = request.node if request.scope == "function" else request.session.items[0]
    tests = Path(test.reportinfo()[0]).parent
    made = Cluster(tmp_path_factory.mktemp("raftctl"), shared / "raftctl-ports", tests)
    failures_before = request.session.testsfailed
    yield made
    _finish(made, request, has_failed=request.session.testsfailed > failures_before)


@pytest.fixture
def cluster(request: pytest.FixtureRequest,
            tmp_path_factory: pytest.TempPathFactory) -> Iterator[Cluster]:
    """A home without a cluster in it."""
    yield from _provide_home(request, tmp_path_factory)


@pytest.fixture(scope="session")
def session_cluster(request: pytest.FixtureRequest,
                    tmp_path_factory: pytest.TempPathFactory) -> Iterator[Cluster]:
    """A home that all tests share. It is reviewed and deleted after the last one."""
    yield from _provide_home(request, tmp_path_factory)
