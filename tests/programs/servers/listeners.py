# SPDX-License-Identifier: MIT
"""listeners.py WAY PORT   listens on 127.0.0.1, and answers each connection with the number of its listener. WAY is
  device     one listener that is bound to the loopback device
  dropped    two listeners with SO_REUSEPORT, in a process that has given up root, and that first connects to itself
  shared     three listeners with SO_REUSEPORT
  unshared   two listeners without SO_REUSEPORT, of which the second must fail
listeners.py hold PORT     opens one connection after another until the file "full" appears, closes the first, and
                           checks that the last is answered"""
import contextlib
import errno
import os
import select
import socket
import sys

way, port = sys.argv[1:]
address = "127.0.0.1", int(port)

if way == "hold":
    held = []
    while not os.path.exists("full"):
        held.append(socket.create_connection(address))
        while not select.select([held[-1]], [], [], 0.05)[0] and not os.path.exists("full"):
            pass
    held.pop(0).close()
    sys.exit(not held[-1].recv(2))


def listen():
    listener = socket.socket()
    listener.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEPORT, way in ("shared", "dropped"))
    if way == "device":
        listener.setsockopt(socket.SOL_SOCKET, socket.SO_BINDTODEVICE, b"lo")
    listener.bind(address)
    listener.listen()
    return listener


if way == "dropped":
    os.setuid(4243)

listeners = [listen() for _ in range({"shared": 3, "dropped": 2}.get(way, 1))]

if way == "unshared":
    try:
        listen()
        sys.exit("the second listener has not failed")
    except OSError as error:
        assert error.errno == errno.EADDRINUSE

if way == "dropped":
    with socket.create_connection(address):
        select.select(listeners, [], [])[0][0].accept()[0].close()

print("listens as leader", flush=True)
clients = []
while True:
    for ready in select.select(listeners + clients, [], [])[0]:
        if ready in clients:
            clients.remove(ready)
            ready.close()
            continue
        clients.append(ready.accept()[0])
        with contextlib.suppress(OSError):
            clients[-1].sendall(b"%d\n" % listeners.index(ready))
