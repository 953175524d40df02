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

The fixture `session_cluster` is the same, but all tests share its home. "Variables for tests" in
raftctl-reference(7) lists the settings. RAFTCTL_BIN selects another raftctl than that of PATH.
"""
import os
import re
import shutil
import subprocess
import time
import warnings
from collections.abc import Generator, Iterator
from contextlib import suppress
from pathlib import Path
from typing import Any

import pytest

DEFAULTS = ("RAFTCTL_CLUSTER", "RAFTCTL_TIMEOUT", "RAFTCTL_SEED", "RAFTCTL_TIMING", "RAFTCTL_APP")


def _warn(message: str, stacklevel: int) -> None:
    """Adds a warning to pytest's summary. Also with -W error, the test keeps its result."""
    with warnings.catch_warnings():
        warnings.simplefilter("always")
        warnings.warn(message, stacklevel=stacklevel + 1)


class _Job(subprocess.Popen[Any]):
    """A background command. The poll with which Popen begins a signal is no wait."""

    has_failed_unseen = False

    def send_signal(self, sig: int) -> None:
        self.has_failed_unseen |= self.returncode is None and bool(self.poll())
        super().send_signal(sig)


class Cluster:
    """Runs raftctl in one home. `env` is its environment."""

    def __init__(self, home: Path, ports: Path, tests: Path = Path()) -> None:
        self.env = {name: value for name, value in os.environ.items() if name not in DEFAULTS}
        self.env.setdefault("RAFTCTL_TEST_OUTER_HOME", self.env.get("RAFTCTL_HOME", ""))
        # With an owner, the clusters stop even if pytest is killed.
        self.env.update(RAFTCTL_HOME=str(home), RAFTCTL_OWNER=str(os.getpid()),
                        RAFTCTL_TEST_WARNINGS=str(home / ".test-warnings"), RAFTCTL_TEST_SCOPE="0")
        (home / ".test-warnings.ledger").touch()
        # No test gets a port of a cluster that another test has stopped.
        self.env.setdefault("RAFTCTL_PORT_COUNTER", str(ports))
        if timeout := self.env.get("RAFTCTL_TEST_TIMEOUT"):
            self.env["RAFTCTL_TIMEOUT"] = timeout
        self._tests = tests
        self.started: list[_Job] = []

    def _command(self, words: tuple[object, ...]) -> list[str]:
        return [self.env.get("RAFTCTL_BIN") or "raftctl", *map(str, words)]

    def start(self, *words: object, **options: Any) -> subprocess.Popen[Any]:
        """Starts a command in the background, such as load. It ends with the test at the latest.

        For exec it returns when the client's name is known, so that a fault can name it.
        Keyword arguments, such as stdout, are passed to subprocess.Popen.
        """
        self.run("review", "--", "prepare", *words)
        options = {"env": self.env, "stdin": subprocess.DEVNULL, **options}
        self.started.append(_Job(self._command(words), **options))
        return self.started[-1]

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
        return subprocess.run(self._command(words), env=self.env, stdin=subprocess.DEVNULL,
                              capture_output=True, encoding="utf-8", errors="surrogateescape")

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
        env = self.env
        timing = env.get("RAFTCTL_TIMING") or env.get("RAFTCTL_TEST_TIMING") or ""
        # These are for this command only. The directory leads to raftctl.yaml.
        self.env = {**env, "RAFTCTL_TIMING": timing, "RAFTCTL_TEST_DIRECTORY": str(self._tests)}
        try:
            self("up", "--detach", *words)
        finally:
            self.env = env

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


class _Scopes:
    """A plugin that gives each test, class or module in a shared home its own allowances, and
    each test its own problems."""

    def __init__(self, made: Cluster, name: object) -> None:
        self._made, self._name = made, name
        self._open = [0]  # The session needs no scope.

    def _enter(self, node: Any, fixtures: list[str]) -> None:
        if node is not node.session and self._name not in fixtures:
            self._made.env["RAFTCTL_TEST_SCOPE"] = ""  # Then an allowance covers one problem.
            return

        scope = 0 if node is node.session else id(node)
        self._made.env["RAFTCTL_TEST_SCOPE"] = str(scope)
        if scope not in self._open:
            self._open.append(scope)
            self._made.run("review", "enter")
            node.addfinalizer(lambda: self._leave(node))

    def _leave(self, node: Any) -> None:
        self._made.env["RAFTCTL_TEST_SCOPE"] = str(id(node))
        left = self._made.run("review", "leave", f"--title={node.nodeid}")
        self._open.remove(id(node))
        self._made.env["RAFTCTL_TEST_SCOPE"] = str(self._open[-1])

        # pytest shows one error for a teardown, and that of the last test has the whole verdict.
        if left.stdout and isinstance(node, pytest.Item) and node is not node.session.items[-1]:
            pytest.fail(left.stdout, pytrace=False)

    def pytest_fixture_setup(self, request: pytest.FixtureRequest) -> None:
        self._enter(request.node, request.fixturenames)

    def pytest_runtest_call(self, item: pytest.Item) -> None:
        self._enter(item, getattr(item, "fixturenames", []))


class _Failures:
    """A plugin that saves why the tests of a home have failed, for its artifacts."""

    def __init__(self, home: Path) -> None:
        self._home = home

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        if not report.failed:
            return

        crash = getattr(report.longrepr, "reprcrash", None)
        reason = re.sub(r"\n\s*\n", "\n", str(crash or report.longreprtext)[:4000].strip())
        output = f"{report.longreprtext[-8000:]}\n{(report.capstdout + report.capstderr)[-8000:]}"
        with suppress(OSError):  # The test has failed anyway.
            (self._home / f".test-warnings.failure.{time.monotonic_ns()}").write_text(
                f"{report.nodeid}\n{reason}\n\n{output}", encoding="utf-8", errors="replace")


class _FailedSession:
    """A plugin that keeps the verdict of a shared home an error. pytest reports it in the teardown
    of the last test, and would excuse it if that test is marked xfail."""

    def __init__(self, verdict: str) -> None:
        self._verdict = verdict

    def _fail_teardown(self) -> Generator[None, Any, None]:
        report = (yield).get_result()
        if report.when == "teardown" and not report.failed:
            report.outcome, report.longrepr = "failed", self._verdict
            vars(report).pop("wasxfail", None)

    pytest_runtest_makereport = pytest.hookimpl(hookwrapper=True, tryfirst=True)(_fail_teardown)


def _provide_home(request: pytest.FixtureRequest,
                  tmp_path_factory: pytest.TempPathFactory) -> Iterator[Cluster]:
    """A home without a cluster in it. It is reviewed and deleted after its last test."""
    base, home = tmp_path_factory.getbasetemp(), tmp_path_factory.mktemp("raftctl")
    shared = base.parent if "PYTEST_XDIST_WORKER" in os.environ else base
    test = request.node if request.scope == "function" else request.session.items[0]
    made = Cluster(home, shared / "raftctl-ports", Path(test.reportinfo()[0]).parent)
    if request.scope == "session":
        request.config.pluginmanager.register(_Scopes(made, request.fixturename))
    failures_before = request.session.testsfailed
    failures = _Failures(home)
    request.config.pluginmanager.register(failures)
    yield made

    request.config.pluginmanager.unregister(failures)
    failed = ["--failed"] if request.session.testsfailed > failures_before else []
    jobs = [job for job in made.started if job.returncode is None or job.has_failed_unseen]
    end = made.run("review", "end", *failed, f"--title={request.node.name or 'session'}",
                   f"--start={request.config.invocation_params.dir}",
                   *(f"{process.pid}={process.poll() or ''}" for process in jobs))
    for process in jobs:
        process.kill()  # raftctl has ended all but those with another environment.
        process.wait()
    shutil.rmtree(home, ignore_errors=True)

    if end.returncode != 0 and request.scope == "session":
        request.config.pluginmanager.register(_FailedSession(end.stdout + end.stderr))

    # A JUnit report has no output, so raftctl's own reason is an error even after a failure.
    if end.returncode != 0:
        pytest.fail(end.stdout + end.stderr, pytrace=False)
    elif failed:
        print(end.stderr + end.stdout)
    else:
        for line in end.stdout.splitlines():
            _warn(line, stacklevel=1)


cluster = pytest.fixture(_provide_home, name="cluster")
session_cluster = pytest.fixture(_provide_home, name="session_cluster", scope="session")
