# SPDX-License-Identifier: MIT
"""talker.py PORT CONTROL_PORT ID: a node of either cluster in partitions.py.

The first line on the control port has the node's name and the ports of all nodes. For each further line, the node
sends that word to all others in three ways: on a connection that it keeps, on those that it has accepted, and on a new
one. It reports each word that it hears as "SENDER WAY WORD NANOSECONDS".
"""
import contextlib
import json
import socket
import sys
import threading
import time

kept, accepted = [], []
lock = threading.Lock()


def spawn(function, *arguments):
    threading.Thread(target=function, args=arguments, daemon=True).start()


def hear(connection):
    connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    with contextlib.suppress(OSError), connection, connection.makefile() as lines:
        for line in lines:
            if line.endswith(" kept hello\n"):
                accepted.append(connection)
            with lock:
                control.sendall(f"{line.strip()} {time.monotonic_ns()}\n".encode())


def accept():
    while True:
        spawn(hear, listener.accept()[0])


def send_anew(port, word):
    with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", port), 60) as connection:
        connection.sendall(f"{name} new {word}\n".encode())


print("role=leader" if sys.argv[3] == "1" else "role=follower", flush=True)
listener = socket.create_server(("127.0.0.1", int(sys.argv[1])))
control = socket.create_server(("127.0.0.1", int(sys.argv[2]))).accept()[0]
control.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
commands = control.makefile()
name, ports = json.loads(commands.readline())
del ports[name]
spawn(accept)

for port in ports.values():
    kept.append(socket.create_connection(("127.0.0.1", port)))
    kept[-1].sendall(f"{name} kept hello\n".encode())
    spawn(hear, kept[-1])

for word in map(str.strip, commands):
    for way, connections in (("kept", kept), ("accepted", accepted)):
        for connection in connections:
            connection.sendall(f"{name} {way} {word}\n".encode())
    for port in ports.values():
        spawn(send_anew, port, word)
threading.Event().wait()
