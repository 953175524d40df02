# SPDX-License-Identifier: MIT
"""echo.py serve HOST PORT FILE   answers each connection with all that it has sent, and appends the first bytes to FILE.
                                  After "close" it listens again when FILE has been removed.
echo.py serve-mptcp HOST PORT FILE   the same with Multipath TCP; like Go, it uses TCP if that is refused
echo.py serve-hidden HOST PORT FILE  the same in a process that forbids debugging
echo.py ask HOST PORT BYTES       sends so many random bytes, and checks the answer
echo.py tell HOST PORT TEXT       sends the text, and closes as soon as it has been read"""
import contextlib
import ctypes
import os
import socket
import sys
import time

action, host, port, last = sys.argv[1:]
address = host, int(port)

if action == "ask":
    data = os.urandom(int(last))
    with socket.create_connection(address) as client:
        client.sendall(data)
        client.shutdown(socket.SHUT_WR)
        sys.exit(client.makefile("rb").read() != data)


def is_read(client):
    """In the kernel's list, the other end of the connection then has an inode and an empty queue."""
    ends = [f"0100007F:{number:04X}" for number in (int(port), client.getsockname()[1])]
    with open("/proc/net/tcp") as table:
        return any(row[1:3] == ends and row[9] != "0" and row[4].endswith(":00000000") for row in map(str.split, table))


if action == "tell":
    with socket.create_connection(address) as client:
        client.sendall(last.encode())
        while not is_read(client):
            time.sleep(0.05)
    sys.exit()


def listen():
    family = socket.AF_INET6 if ":" in host else socket.AF_INET
    if action == "serve-mptcp":
        with contextlib.suppress(OSError):
            listener = socket.socket(family, socket.SOCK_STREAM, socket.IPPROTO_MPTCP)
            listener.bind(address)
            listener.listen()
            return listener
    return socket.create_server(address, family=family)


if action == "serve-hidden":
    PR_SET_DUMPABLE = 4
    ctypes.CDLL(None).prctl(PR_SET_DUMPABLE, *[ctypes.c_ulong(0)] * 4)

while True:
    with listen() as listener:
        print("listens as leader", flush=True)
        data = b""
        while data != b"close":
            try:
                with listener.accept()[0] as client, open(last, "ab", 0) as file:
                    data = client.makefile("rb").read()
                    file.write(data[:10])
                    client.sendall(data)
            except ConnectionError:
                pass

    while os.path.exists(last):
        time.sleep(0.05)
