# SPDX-License-Identifier: MIT
"""Raft clusters in pytest. Copy this file beside your tests as conftest.py, and write

    def test_a_value_outlives_its_leader(cluster):
        cluster.up(3, "--like", "etcd")
        cluster("put", "colour", "blue")
        cluster.kill_leader()
        assert cluster("get", "colour") == "blue"

Each test has a home of its own, so tests may run side by side. Its clusters are deleted when it ends.
A failed test shows the status and the last events. RAFTCTL_BIN names the program; the default is the raftctl of PATH.
"""
import os
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

DEFAULTS = ("RAFTCTL_CLUSTER", "RAFTCTL_TIMEOUT", "RAFTCTL_SEED", "RAFTCTL_TIMING", "RAFTCTL_APP")


class Cluster:
    """Runs raftctl in one home. `env` is its environment."""

    def __init__(self, home: Path, ports: Path) -> None:
        self.env = {name: value for name, value in os.environ.items() if name not in DEFAULTS}
        self.env["RAFTCTL_HOME"] = str(home)
        # No test gets a port of a cluster that another test has stopped.
        self.env.setdefault("RAFTCTL_PORT_COUNTER", str(ports))

    def run(self, *words: object) -> subprocess.CompletedProcess[str]:
        """Runs a command that may fail."""
        command = [self.env.get("RAFTCTL_BIN") or "raftctl", *map(str, words)]
        return subprocess.run(command, env=self.env, stdin=subprocess.DEVNULL, capture_output=True,
                              encoding="utf-8", errors="surrogateescape", check=False)

    def __call__(self, *words: object) -> str:
        """Runs a command and returns its output. Any exit code but 0 fails the test."""
        __tracebackhide__ = True
        result = self.run(*words)
        if result.returncode != 0:
            pytest.fail(f"{' '.join(result.args)}: exit code {result.returncode}\n{result.stdout}{result.stderr}")
        return result.stdout.removesuffix("\n")

    def up(self, *words: object) -> None:
        """Starts a cluster with the arguments of `raftctl up`, and waits for its leader."""
        self("up", "--detach", *words)

    def leader(self) -> str:
        self("wait", "leader")
        return self("status", "leader", "-o", "id")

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


@pytest.fixture
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Cluster]:
    """A home without a cluster in it."""
    base = tmp_path_factory.getbasetemp()
    shared = base.parent if "PYTEST_XDIST_WORKER" in os.environ else base
    made = Cluster(tmp_path_factory.mktemp("raftctl"), shared / "raftctl-ports")
    yield made
    try:  # pytest shows this output only for a failed test.
        print(made.run("status").stdout, *made.run("events").stdout.splitlines()[-15:], sep="\n")
    finally:
        made("down", "--all", "--wipe", "--yes")
