# SPDX-License-Identifier: MIT
"""Waits for one second in several ways. A line for each: "ended", or "early" by its own clock."""
import asyncio
import select
import subprocess
import threading
import time


def late(wait):
    start = time.monotonic()
    wait()
    print("early\n" if time.monotonic() < start + 1 else "ended\n", end="", flush=True)


WAYS = [
    lambda: time.sleep(1),
    lambda: threading.Event().wait(1),
    lambda: select.select([], [], [], 1),
    lambda: asyncio.run(asyncio.sleep(1)),
    lambda: subprocess.run(["sleep", "1"], check=True),
]
for way in WAYS:
    threading.Thread(target=late, args=[way]).start()
