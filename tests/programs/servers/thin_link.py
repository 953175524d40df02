#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""thin_link.py ID OWN PEER tcp|udp BYTES_PER_SECOND SECONDS: two servers time a transfer with their own clock.

n1 sends what a link of this rate passes in SECONDS: as a stream, or as datagrams that it offers a quarter faster. n2 then
prints "witness: took S s, waited W s, in order". S is the time that these bytes took, and W the wait between
accept() and the first byte.
"""
import signal
import socket
import sys
import time

me, protocol, rate, seconds = sys.argv[1], sys.argv[4], int(sys.argv[5]), float(sys.argv[6])
own, peer = ((host, int(port)) for host, port in (text.split(",")[0].split(":") for text in sys.argv[2:4]))
total = int(rate * seconds)
size = max(1000, rate // 500)


def send_stream():
    port = socket.create_server(own)
    while True:
        try:
            line = socket.create_connection(peer)
            break
        except OSError:
            time.sleep(0.05)
    line.sendall(b"x" * total)
    port.accept()


def receive_stream():
    line = socket.create_server(own).accept()[0]
    accepted = time.monotonic()
    first = received = len(line.recv(total))
    began = time.monotonic()
    while received < total:
        received += len(line.recv(1 << 16))
    return (time.monotonic() - began) * total / (total - first), began - accepted, True


def send_datagrams():
    port = socket.socket(type=socket.SOCK_DGRAM)
    port.bind(own)
    port.recv(1)
    began = time.monotonic()
    for number in range(3 * total // size):
        time.sleep(max(0, began + number * size / (1.25 * rate) - time.monotonic()))
        port.sendto(number.to_bytes(4, "big").ljust(size), peer)


def receive_datagrams():
    port = socket.socket(type=socket.SOCK_DGRAM)
    port.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4 << 20)
    port.bind(own)
    port.settimeout(0.2)
    numbers = []
    while not numbers:
        port.sendto(b"?", peer)
        try:
            numbers.append(port.recv(size)[:4])
        except OSError:
            pass
    began = time.monotonic()
    port.settimeout(None)
    numbers += [port.recv(size)[:4] for _ in range(total // size)]
    return time.monotonic() - began, 0, numbers == sorted(numbers)


if me == "2":
    took, waited, is_in_order = (receive_stream if protocol == "tcp" else receive_datagrams)()
    print(f"witness: took {took:.2f} s, waited {waited:.2f} s, {'in order' if is_in_order else 'reordered'}", file=sys.stderr)
elif me == "1":
    (send_stream if protocol == "tcp" else send_datagrams)()
else:
    idle = socket.create_server(own)
signal.pause()
