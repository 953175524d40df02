# SPDX-License-Identifier: MIT
"""rest.py URLS METHOD PATH BODY [HEADER=VALUE..]: sends this write to each server every 20 ms, and prints a line for each
acknowledgement. TIME in the body is replaced, so that each write changes the value.

A server may hold a request back while it has no leader, and retry it after a random pause. The short timeout keeps that
pause out of the measurement. A second writer is patient, because on a busy machine every write may take longer.
"""
import contextlib
import http.client
import os
import sys
import threading
import time

urls, method, path, body, *headers = sys.argv[1:]


def write_to(url, timeout):
    while True:
        connection = http.client.HTTPConnection(url.removeprefix("http://"), timeout=timeout)
        with contextlib.suppress(http.client.HTTPException, OSError), contextlib.closing(connection):
            connection.request(method, path, body.replace("TIME", str(time.time())), dict(one.split("=", 1) for one in headers))
            if connection.getresponse().status in (200, 204):
                os.write(1, b"\n")
        time.sleep(0.02)


for server in urls.split(","):
    for seconds in (0.2, 10):
        threading.Thread(target=write_to, args=[server, seconds]).start()
