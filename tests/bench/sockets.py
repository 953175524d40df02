# SPDX-License-Identifier: MIT
"""Measures searches of socket servers; see sockets.sh. CPU times are those of all processes."""
import ctypes
import os
import shutil
import sys
import tempfile

from search import OWN, PR_SET_CHILD_SUBREAPER, result

STDIO_NODE = ["--", sys.executable, str(OWN / "raft.py")]
SOCKET_SERVER = ["--", sys.executable, str(OWN / "socket_raft.py"), "{host}:{port}", "{peers}"]


def measure(name: str, program: list[str], base: float = 0) -> float:
    """Prints and returns the virtual seconds per CPU second."""
    run, seconds = result("-q", "--seeds", os.environ.get("SEEDS", "1..60"), *program)
    speed = float(run["virtual_seconds"]) / seconds

    comparison = f", {speed / base:.2f} times raft.py" if base else ""
    print(f"{name:16} {run['held']} of {run['runs']} runs held,",
          f"{speed:5.1f} virtual s per CPU s{comparison}", flush=True)
    return speed


def main() -> None:
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
    with tempfile.TemporaryDirectory() as folder:
        os.chdir(folder)
        base = measure("raft.py", STDIO_NODE)
        measure("socket_raft.py", SOCKET_SERVER, base)
        if shutil.which("etcd") is not None:
            measure("etcd", ["--like", "etcd"], base)

        if "OLD_RAFTCTL" in os.environ:
            os.environ["RAFTCTL"] = os.environ["OLD_RAFTCTL"]
            measure("raft.py, old", STDIO_NODE, base)


if __name__ == "__main__":
    main()
