# SPDX-License-Identifier: MIT
"""zookeeper.py ADDRESSES: writes through each server every 20 ms with kazoo, and prints a line for each acknowledgement.

The client reconnects every 50 ms, which keeps its own backoff out of the measurement.
"""
import contextlib
import logging
import os
import sys
import threading
import time

import kazoo.client
import kazoo.exceptions

logging.disable()


def write_to(address):
    client = kazoo.client.KazooClient(address, connection_retry={"max_tries": -1, "delay": 0.05, "backoff": 1, "max_jitter": 0})
    client.start(timeout=60)
    while True:
        with contextlib.suppress(kazoo.exceptions.KazooException):
            client.set("/", b"1")
            os.write(1, b"\n")
        time.sleep(0.02)


for server in sys.argv[1].split(","):
    threading.Thread(target=write_to, args=[server]).start()
