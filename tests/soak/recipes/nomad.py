# SPDX-License-Identifier: MIT
"""nomad.py URLS: writes a variable through each server every 20 ms, and prints a line for each acknowledgement.

A server holds a request back while it has no leader, and retries it after a random pause. The short timeout keeps that
pause out of the measurement.
"""
import contextlib
import http.client
import os
import sys
import threading
import time


def write_to(url):
    while True:
        connection = http.client.HTTPConnection(url.removeprefix("http://"), timeout=0.2)
        with contextlib.suppress(http.client.HTTPException, OSError), contextlib.closing(connection):
            connection.request("PUT", "/v1/var/stopwatch", f'{{"Items": {{"time": "{time.time()}"}}}}')
            if connection.getresponse().status == 200:
                os.write(1, b"\n")
        time.sleep(0.02)


for server in sys.argv[1].split(","):
    threading.Thread(target=write_to, args=[server]).start()
