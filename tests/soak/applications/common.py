# SPDX-License-Identifier: MIT
"""What the parts of `bin/soak applications` share."""
import contextlib
import os
import pathlib
import shutil
import subprocess
import time

RAFTCTL = os.environ["RAFTCTL_BIN"]
HOME = pathlib.Path(os.environ["RAFTCTL_HOME"])
HERE = pathlib.Path(__file__).parent
LEASE = f"-f {HERE.parents[2]}/clusters/testing/lease.yaml"
PATRONI = "--like patroni"


def call(line):
    return subprocess.run([RAFTCTL, *line.split()], capture_output=True, text=True)


def raftctl(line):
    done = call(line)
    assert done.returncode == 0, f"raftctl {line}: exit code {done.returncode}\n{done.stderr}"
    return done.stdout.strip()


@contextlib.contextmanager
def application(description):
    try:
        raftctl(f"up 2 -d {description}")
        yield
    finally:
        call("down --wipe --yes")


def can_run_patroni():
    if os.geteuid() != 0 and shutil.which("patroni"):
        return True
    print("FAILED: Patroni was not tried; it needs an ordinary user, and patroni, python3-etcd and postgresql")
    return False


def connect_to_postgresql(address):
    import psycopg2  # It comes with Patroni.
    database = psycopg2.connect(f"postgresql://postgres@{address}/postgres?connect_timeout=2")
    database.autocommit = True
    return database


def wait_until(is_done, what, seconds=120):
    deadline = time.monotonic() + seconds
    while not is_done():
        assert time.monotonic() < deadline, f"waited {seconds} s for {what}"
        time.sleep(0.05)


def list_processes():
    """Yields the pid, command line, directory and environment of each readable process."""
    for path in pathlib.Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            yield (int(path.name), (path / "cmdline").read_text(errors="replace").replace("\0", " "),
                   os.readlink(path / "cwd"), (path / "environ").read_text(errors="replace").split("\0"))
