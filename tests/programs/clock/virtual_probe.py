# SPDX-License-Identifier: MIT
"""For lib/simulator/virtual: after a line of input, threads and tasks print what differs between real runs."""
import asyncio
import os
import random
import tempfile
import threading
import time
import uuid


def chatter():
    with tempfile.NamedTemporaryFile() as file:
        print(file.name, os.stat(file.name).st_mtime, time.time(), uuid.uuid4(), id(object()), *set("abc"), flush=True)


def thread():
    time.sleep(random.random() / 10)
    chatter()


async def task():
    await asyncio.sleep(random.random() / 10)
    await asyncio.to_thread(chatter)


async def tasks():
    await asyncio.gather(task(), task())


input()
threads = [threading.Thread(target=thread) for _ in range(3)]
for each in threads:
    each.start()
asyncio.run(tasks())
for each in threads:
    each.join()
print("joined", flush=True)
