#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The Raft of ../family/figure2.py over TCP, with one JSON message in each line.

    tcp_raft.py HOST:PORT PEER,PEER,.. CLIENT_PORT

A node keeps one connection to each peer for its own messages. A client sends one line, as for
../family/node.py. With BUG=blocks a node waits until a peer's socket has taken the whole message,
so one peer that stops reading stops the leader.
"""
import contextlib
import functools
import json
import os
import select
import socket
import sys
import time

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "family"))
from node import EmptyEntry, answer_client, parse_address  # noqa: E402

BLOCKS = os.environ.get("BUG") == "blocks"
UNSENT_MAX = 100_000  # bytes; further messages are dropped, which Raft tolerates


class Link:
    """The connection to one peer, and the bytes that it has not taken yet."""

    def __init__(self, peer):
        self.address, self.socket, self.unsent = parse_address(peer), None, b""

    def fileno(self):
        return self.socket.fileno()

    def post(self, data):
        if self.socket is None:
            self.socket = socket.socket()
            self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            self.socket.setblocking(False)
            self.socket.connect_ex(self.address)
            self.is_connected = False

        if len(self.unsent) < UNSENT_MAX:
            self.unsent += data
        if self.is_connected:
            self.flush()

    def flush(self):
        self.is_connected = True
        try:
            self.socket.setblocking(BLOCKS)
            self.unsent = self.unsent[self.socket.send(self.unsent):]
        except BlockingIOError:
            pass
        except OSError:
            self.socket.close()
            self.socket, self.unsent = None, b""


class Host:
    """The sockets and the loop of one node."""

    def __init__(self, address, peers, client_port):
        host, port = parse_address(address)
        self.listeners = {socket.create_server((host, port)): self.take_message,
                          socket.create_server((host, int(client_port))): self.take_request}
        self.inputs = {}  # by socket, the function for its lines and the start of the next one

        self.links = {peer: Link(peer) for peer in peers.split(",") if peer}
        self.node = EmptyEntry(address, list(self.links), self.post)

    def post(self, peer, message):
        self.links[peer].post(json.dumps(message).encode() + b"\n")

    def take_message(self, connection, line):
        self.node.receive(json.loads(line))

    def take_request(self, client, line):
        del self.inputs[client]
        self.node.on_request(line.decode().split(), functools.partial(answer_client, client))

    def read(self, connection):
        data = b""
        with contextlib.suppress(OSError):
            data = connection.recv(65536)
        if not data:
            del self.inputs[connection]
            connection.close()
            return

        take, start = self.inputs[connection]
        *lines, rest = (start + data).split(b"\n")
        self.inputs[connection] = take, rest
        for line in lines:
            take(connection, line)

    def run(self):
        while True:
            wait = max(0, self.node.deadline - time.monotonic())
            busy = [link for link in self.links.values() if link.unsent]
            readable, writable, _ = select.select([*self.listeners, *self.inputs], busy, [], wait)

            for link in writable:
                link.flush()
            for ready in readable:
                if ready in self.listeners:
                    self.inputs[ready.accept()[0]] = self.listeners[ready], b""
                else:
                    self.read(ready)

            if time.monotonic() >= self.node.deadline:
                self.node.on_timer()


if __name__ == "__main__":
    Host(*sys.argv[1:]).run()
