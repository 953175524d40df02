# SPDX-License-Identifier: MIT
"""Kills `up` or `down --wipe` of an application at moments that are spread over its usual time.

After the next `down --wipe`, no process and no file of either cluster may be left. The witnesses are /proc and the home.
"""
import itertools
import os
import signal
import subprocess
import time

from common import HOME, LEASE, RAFTCTL, call, list_processes, raftctl

UP, WIPE = f"up 2 -d {LEASE}", "down --wipe --yes"
MARK = f"SOAK_KILLS={os.getpid()}"  # Each process of the clusters inherits it.


def time_command(line):
    began = time.monotonic()
    raftctl(line)
    return time.monotonic() - began


def list_leftovers():
    processes = [line[:100] for _, line, folder, variables in list_processes()
                 if MARK in variables or folder.startswith(str(HOME))]
    return processes + [str(path) for path in HOME.rglob("*default*")]


def interrupt(line, seconds, hits_group):
    if line == WIPE:
        raftctl(UP)

    with subprocess.Popen([RAFTCTL, *line.split()], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL,
                          process_group=0) as command:
        time.sleep(seconds)
        (os.killpg if hits_group else os.kill)(command.pid, signal.SIGKILL)

    wipe = call(WIPE)
    time.sleep(1)  # A command that has survived would create its cluster now.
    left = list_leftovers()
    if left:
        print(f"LEFT after a kill of {line.split()[0]}{' and its group' * hits_group} at {seconds:.3f} s; the next "
              f"down exits with {wipe.returncode}: {wipe.stderr}", *left, sep="\n  ", flush=True)
        call("down --all --wipe --yes")
    return not left


def run(count=20):
    os.environ.update([MARK.split("=")])
    usual = {line: time_command(line) for line in (UP, WIPE)}
    kinds = itertools.cycle(itertools.product((UP, WIPE), (False, True)))

    # Most files and processes are created at the beginning, so the early moments are closer together.
    results = [interrupt(line, usual[line] * ((i + 1) / count) ** 2, hits_group)
               for i, (line, hits_group) in zip(range(count), kinds)]
    print(f"kills: {sum(results)} of {count} left nothing", flush=True)
    return all(results)
