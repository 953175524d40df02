# SPDX-License-Identifier: MIT
"""nats.py NAME URLS: publishes to the stream kv with libnats, the C client of NATS.

  write   publishes through each server every 20 ms, and prints a line for each acknowledgement
  once    fails unless a message through each server is acknowledged
"""
import contextlib
import ctypes
import ctypes.util
import os
import sys
import threading
import time

library = ctypes.CDLL(ctypes.util.find_library("nats"))
library.natsMsg_GetData.restype = ctypes.c_char_p


@contextlib.contextmanager
def connect(url):
    connection = ctypes.c_void_p()
    if library.natsConnection_ConnectTo(ctypes.byref(connection), url.encode()) != 0:
        raise ConnectionError(url)
    yield connection
    library.natsConnection_Destroy(connection)


def publish(connection, timeout_ms):
    reply = ctypes.c_void_p()
    if library.natsConnection_RequestString(ctypes.byref(reply), connection, b"kv.soak", b"1", ctypes.c_int64(timeout_ms)) != 0:
        return False

    text = library.natsMsg_GetData(reply) or b""
    library.natsMsg_Destroy(reply)
    return b'"seq"' in text and b'"error"' not in text


def write_to(url):
    with connect(url) as connection:
        while True:
            if publish(connection, 200):
                os.write(1, b"\n")
            time.sleep(0.02)


def write(urls):
    for url in urls:
        threading.Thread(target=write_to, args=[url]).start()


def once(urls):
    for url in urls:
        with connect(url) as connection:
            assert publish(connection, 30000), url


{"write": write, "once": once}[sys.argv[1]](sys.argv[2].split(","))
