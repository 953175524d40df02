# SPDX-License-Identifier: MIT
"""overload.py CLUSTER.json MEGABITS BYTES SECONDS: the clients of overload.sh.

Writes begin at a fixed rate, whatever became of the earlier ones, and none is repeated.
"""
import asyncio
import collections
import contextlib
import json
import statistics
import sys
import time

Write = collections.namedtuple("Write", "outcome began ended")
CLIENT = ("10.9.0.200", 0)
KEYS = 16
PATIENCE_S = 30


def classify(head):
    if head.startswith(b"HTTP/1.1 204"):
        return "acknowledged"
    if b"\r\nRetry-After: " in head:
        return "refused"
    return "other"


async def put(address, key, value):
    began = time.monotonic()
    reader, writer = await asyncio.open_connection(*address, local_addr=CLIENT)
    writer.write(b"PUT /kv/%d HTTP/1.1\r\nHost: node\r\nAuthorization: Bearer overload\r\n"
                 b"Content-Length: %d\r\n\r\n%b" % (key, len(value), value))
    try:
        outcome = classify(await asyncio.wait_for(reader.readuntil(b"\r\n\r\n"), PATIENCE_S))
    except (OSError, asyncio.IncompleteReadError, asyncio.TimeoutError):
        outcome = "other"
    writer.close()
    return Write(outcome, began, time.monotonic())


async def find_leader(nodes):
    while True:
        for node in nodes:
            address = node["host"], node["http_port"]
            with contextlib.suppress(ConnectionRefusedError):
                if (await put(address, 0, b"")).outcome == "acknowledged":
                    return address
        await asyncio.sleep(0.1)


async def offer(address, value, rate, seconds):
    began = time.monotonic()
    tasks = []
    for number in range(round(rate * seconds)):
        pause = began + number / rate - time.monotonic()
        if pause > 0:  # Even a sleep of 0 would keep a late client from catching up.
            await asyncio.sleep(pause)
        tasks.append(asyncio.create_task(put(address, number % KEYS, value)))
    return await asyncio.gather(*tasks)


def describe(writes, outcome):
    ms = [1000 * (write.ended - write.began) for write in writes if write.outcome == outcome]
    if not ms:
        return f"0 {outcome}"
    return f"{len(ms)} {outcome} (median {statistics.median(ms):.0f} ms, worst {max(ms):.0f})"


def main():
    with open(sys.argv[1]) as file:
        nodes = json.load(file)["nodes"]
    address = asyncio.run(asyncio.wait_for(find_leader(nodes), PATIENCE_S))
    megabits, size, seconds = map(int, sys.argv[2:])
    saturating = megabits * 1e6 / 8 / size
    rates = []
    print(f"3 nodes, links of {megabits} Mbit/s, values of {size} bytes:")
    for factor in 1, 4, 16:
        writes = asyncio.run(offer(address, bytes(size), factor * saturating, seconds))
        offered = (len(writes) - 1) / (writes[-1].began - writes[0].began)
        acknowledged = [write for write in writes if write.outcome == "acknowledged"]
        rates.append(len(acknowledged) / (max(write.ended for write in writes) - writes[0].began))
        counts = ", ".join(describe(writes, name) for name in ("acknowledged", "refused", "other"))
        print(f"{factor:2} x: {offered:6.1f} offered/s {rates[-1]:6.1f} acknowledged/s  {counts}",
              flush=True)
    if max(rates) > 0:
        print(f"the lowest rate is {min(rates) / max(rates):.0%} of the best")


main()
