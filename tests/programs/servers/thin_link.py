#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""thin_link.py ID OWN PEER tcp|udp BYTES_PER_SECOND SECONDS: two servers time a transfer with their own clock.

n1 sends what a link of this rate passes in SECONDS: as a stream, or as datagrams that it offers a quarter faster. n2 then
prints "witness: took S s, waited W s, in order". S counts from a time that n1 sends along, so a busy machine cannot shorten
it. W is the wait between accept() and the first byte.
"""
import itertools
import select
import signal
import socket
import struct
import sys
import time

me, protocol, rate, seconds = sys.argv[1], sys.argv[4], int(sys.argv[5]), float(sys.argv[6])
own, peer = ((host, int(port)) for host, port in (text.split(",")[0].split(":") for text in sys.argv[2:4]))
total = int(rate * seconds)
size = max(1000, rate // 500)
HEAD = struct.Struct("dI")  # when the transfer began, and the number of a datagram


def send_stream():
    port = socket.create_server(own)
    while True:
        try:
            line = socket.create_connection(peer)
            break
        except OSError:
            time.sleep(0.05)
    line.sendall(HEAD.pack(time.time(), 0))
    line.sendall(bytes(total - HEAD.size))
    port.accept()


def receive_stream():
    line = socket.create_server(own).accept()[0]
    accepted = time.monotonic()
    began, _ = HEAD.unpack(line.recv(HEAD.size, socket.MSG_WAITALL))
    waited = time.monotonic() - accepted
    received = HEAD.size
    while received < total:
        received += len(line.recv(1 << 16))
    return time.time() - began, waited, True


def send_datagrams():
    port = socket.socket(type=socket.SOCK_DGRAM)
    port.bind(own)
    port.recv(1)
    began = time.time()
    for number in itertools.count():
        pause = max(0, began + number * size / (1.25 * rate) - time.time())
        if select.select([port], [], [], pause)[0] and port.recv(1) == b".":
            return
        port.sendto(HEAD.pack(began, number).ljust(size), peer)


def receive_datagrams():
    port = socket.socket(type=socket.SOCK_DGRAM)
    port.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4 << 20)
    port.bind(own)
    port.settimeout(0.2)
    heads = []
    while len(heads) < total // size:
        if not heads:
            port.sendto(b"?", peer)
        try:
            heads.append(HEAD.unpack_from(port.recv(size)))
        except OSError:
            pass
    took = time.time() - heads[0][0]
    port.sendto(b".", peer)
    return took, 0, heads == sorted(heads)


if me == "2":
    took, waited, is_in_order = (receive_stream if protocol == "tcp" else receive_datagrams)()
    print(f"witness: took {took:.2f} s, waited {waited:.2f} s, {'in order' if is_in_order else 'reordered'}", file=sys.stderr)
elif me == "1":
    (send_stream if protocol == "tcp" else send_datagrams)()
else:
    idle = socket.create_server(own)
signal.pause()
