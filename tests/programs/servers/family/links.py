# SPDX-License-Identifier: MIT
"""The ways in which the nodes of node.py exchange JSON objects. Raft tolerates a lost message.

Each kind of link has the sockets to wait for, reads the messages of one that is ready, and sends a
message. `is_reply` says that this message answers the one that was read last.
"""
import contextlib
import json
import socket
import time


def parse_address(text):
    host, port = text.split(":")
    return host, int(port)


class Datagrams:
    def __init__(self, address):
        self.udp = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.udp.bind(parse_address(address))
        self.udp.setblocking(False)

    def sockets(self):
        return [self.udp]

    def read(self, ready):
        with contextlib.suppress(OSError):
            return [json.loads(self.udp.recv(65536))]
        return []

    def send(self, peer, message, is_reply):
        with contextlib.suppress(OSError):
            self.udp.sendto(json.dumps(message).encode(), parse_address(peer))


class Connections:
    """A node sends its requests over a connection that it has opened, and the replies come back."""
    SILENCE = 2  # seconds without input, after which a connection is replaced

    def __init__(self, address):
        self.listener = socket.create_server(parse_address(address))
        self.listener.setblocking(False)
        self.unread = {}  # by connection, the start of its next line
        self.heard = {}  # by connection, when it was opened or last read
        self.routes = {}  # by peer, the connection for requests
        self.current = None  # of the message that was read last

    def sockets(self):
        return [self.listener, *self.unread]

    def add(self, link):
        link.setblocking(False)
        link.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.unread[link], self.heard[link] = b"", time.monotonic()
        return link

    def close(self, link):
        self.unread.pop(link, None)
        self.heard.pop(link, None)
        link.close()

    def read(self, ready):
        if ready is self.listener:
            with contextlib.suppress(OSError):
                self.add(self.listener.accept()[0])
            return []

        try:
            data = ready.recv(65536)
        except OSError:
            data = b""
        if not data:
            self.close(ready)
            return []

        *lines, self.unread[ready] = (self.unread[ready] + data).split(b"\n")
        self.current, self.heard[ready] = ready, time.monotonic()
        return [json.loads(line) for line in lines]

    def route(self, peer):
        link = self.routes.get(peer)
        if link in self.heard and time.monotonic() > self.heard[link] + self.SILENCE:
            self.close(link)

        if link not in self.heard:
            link = self.routes[peer] = self.add(socket.socket())
            link.settimeout(0.02)
            with contextlib.suppress(OSError):  # It may still succeed for a later message.
                link.connect(parse_address(peer))
            link.setblocking(False)
        return link

    def send(self, peer, message, is_reply):
        link = self.current if is_reply else self.route(peer)
        line = json.dumps(message).encode() + b"\n"
        try:
            is_intact = link.send(line) == len(line)
        except BlockingIOError:
            is_intact = True
        except OSError:
            is_intact = False

        if not is_intact:
            self.close(link)


class SharedConnections(Connections):
    """A node also sends its own requests over a connection that it has accepted."""

    def read(self, ready):
        messages = super().read(ready)
        for message in messages:
            if self.routes.get(message["from"]) not in self.heard:
                self.routes[message["from"]] = ready
        return messages


class PairConnections(Connections):
    """Two nodes share one connection. The higher address dials it, and begins with a greeting."""
    RETRY = 0.1  # seconds between two attempts to connect
    peers, retry_at = [], 0

    def __init__(self, address):
        super().__init__(address)
        self.address = address

    def sockets(self):
        if time.monotonic() >= self.retry_at:
            for peer in self.peers:
                if peer < self.address:
                    self.greet(peer)
            self.retry_at = time.monotonic() + self.RETRY
        return super().sockets()

    def greet(self, peer):
        former = self.routes.get(peer)
        link = self.route(peer)
        if link is former:
            return

        # A connection without its greeting would be of no use to the peer.
        try:
            link.send(json.dumps({"hello": self.address}).encode() + b"\n")
        except OSError:
            self.close(link)

    def read(self, ready):
        messages = super().read(ready)
        for message in messages:
            if "hello" in message:
                self.routes[message["hello"]] = ready
        return [message for message in messages if "hello" not in message]

    def send(self, peer, message, is_reply):
        self.current = self.routes.get(peer)
        if self.current in self.heard:
            super().send(peer, message, True)
