# SPDX-License-Identifier: MIT
"""chatter.py ID PORT: a server without Raft that talks to its peers in many ways, for faults.py.

A client sends commands to PORT as JSON lines. It gets the node's addresses first, and then each message that the node
hears: [sender, way, word, when it was sent, when it was heard, the same as a date].
"""
import contextlib
import ctypes
import errno
import json
import selectors
import socket
import struct
import sys
import time
from socket import AF_INET, AF_INET6, AF_UNIX, SOCK_DGRAM, SOCK_STREAM

me, port = int(sys.argv[1]), int(sys.argv[2])
loop = selectors.DefaultSelector()
client = None
peers = {}  # their addresses, by id
routes = {}  # functions that send, by peer and way
early = {}  # UDP sockets that were connected before their peer opened the port, by peer


def tell(value):
    with contextlib.suppress(OSError):
        client.sendall(json.dumps(value).encode() + b"\n")


def hear(line, answer, source=None):
    sender, way, word, sent = json.loads(line)
    if word == "hello" and way in ("tcp", "udp-unbound", "udp-connected"):
        routes[sender, way + "-answer"] = answer
    if way == "udp" and list(source) != peers[sender]["udp"]:
        way = "wrong source"
    tell([sender, way, word if isinstance(word, int) else word[:20], sent, time.monotonic_ns(), time.time()])


def read_lines(connection, take):
    rest = bytearray()

    def read():
        data = b""
        with contextlib.suppress(OSError):
            data = connection.recv(1 << 20)
        if not data:
            loop.unregister(connection)
            connection.close()
        rest.extend(data)
        if b"\n" in data:
            *lines, rest[:] = rest.split(b"\n")
            for line in lines:
                take(line, connection.sendall)
    loop.register(connection, selectors.EVENT_READ, read)
    return connection


def read_datagrams(s):
    def read():
        with contextlib.suppress(ConnectionRefusedError):
            data, source = s.recvfrom(2000)
            hear(data, lambda reply: s.sendto(reply, source), source)
    loop.register(s, selectors.EVENT_READ, read)
    return s


def listen(family, address, accept=lambda connection: read_lines(connection, hear)):
    s = socket.socket(family)
    if address is not None:
        s.bind(address)
    s.listen(1024)
    loop.register(s, selectors.EVENT_READ, lambda: accept(s.accept()[0]))
    return s.getsockname()


def bind(family, address, kind=SOCK_DGRAM):
    s = socket.socket(family, kind)
    s.bind(address)
    return s


def once(family, address, kind=SOCK_STREAM, timeout=None):
    """With a timeout, Python connects without blocking."""
    def send(data):
        with socket.socket(family, kind) as s:
            s.settimeout(timeout)
            s.connect(address)
            s.sendall(data)
    return send


def send_urgent(connection, data):
    """A read ends before the urgent byte, although more has arrived."""
    connection.sendall(data[:5])
    connection.send(b"!", socket.MSG_OOB)
    connection.sendall(data[5:])


def open_fast(address, data):
    with socket.socket() as s:
        try:
            s.sendto(data, socket.MSG_FASTOPEN, address)
        except OSError as error:
            assert error.errno == errno.EOPNOTSUPP
            once(AF_INET, address)(data)


def send_several(address, data):
    """sendmmsg: the first datagram goes to a socket of this node, and the second to the peer."""
    keep = []

    def pointer(content):
        keep.append(ctypes.create_string_buffer(content))
        return ctypes.addressof(keep[-1])

    def header(to, content):
        name = struct.pack("=H", AF_INET) + struct.pack("!H4s8x", to[1], socket.inet_aton(to[0]))
        part = struct.pack("PN", pointer(content), len(content))
        return struct.pack("PIPNPNi4xI4x", pointer(name), len(name), pointer(part), 1, 0, 0, 0, 0)

    headers = [header(unread.getsockname(), b"x"), header(address, data)]
    while headers:
        sent = ctypes.CDLL(None).sendmmsg(udp.fileno(), b"".join(headers), len(headers), 0)
        assert sent > 0
        del headers[:sent]


def meet(peer, at):
    peers[peer] = at
    to = {way: tuple(address) for way, address in at.items()}
    unbound = read_datagrams(socket.socket(type=SOCK_DGRAM))
    connected = read_datagrams(socket.socket(type=SOCK_DGRAM))
    connected.connect(to["udp"])
    urgent = socket.create_connection(to["tcp"])
    urgent.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    ways = {
        "tcp": read_lines(socket.create_connection(to["tcp"]), hear).sendall,
        "tcp-once": once(AF_INET, to["tcp"], timeout=60),
        "tcp-any": once(AF_INET, ("127.0.0.9", to["any"][1])),
        "tcp-unbound": once(AF_INET, ("127.0.0.1", to["unbound"][1])),
        "tcp-own-address": once(AF_INET, to["own"]),
        "tcp-fast-open": lambda data: open_fast(to["tcp"], data),
        "tcp-urgent": lambda data: send_urgent(urgent, data),
        "udp": lambda data: udp.sendto(data, to["udp"]),
        "udp-unbound": lambda data: unbound.sendmsg([data[:5], data[5:]], [], 0, to["udp"]),
        "udp-connected": connected.send,
        "udp-once": once(AF_INET, to["udp"], SOCK_DGRAM),
        "udp-first-address": lambda data: udp.sendto(data, (f"127.0.1.{peer}", to["own"][1])),
        "udp-zero": lambda data: udp.sendto(data, ("0.0.0.0", to["udp"][1])),
        "udp-connected-early": early[peer].send,
        "udp-several": lambda data: send_several(to["udp"], data),
        "unix": once(AF_UNIX, at["unix"]),
    }
    if "tcp6" in to:
        ways["tcp6"] = once(AF_INET6, to["tcp6"])
        ways["tcp6-mapped"] = once(AF_INET6, ("::ffff:127.0.0.1", to["tcp"][1]))
        ways["udp6"] = lambda data: udp6.sendto(data, to["udp6"])
    routes.update({(peer, way): send for way, send in ways.items()})


def share_number(number):
    """All nodes use this port number, each on addresses of its own. 127.0.2.N is opened later."""
    addresses["own"] = listen(AF_INET, (f"127.0.1.{me}", number))
    read_datagrams(bind(AF_INET, (f"127.0.1.{me}", number)))
    for peer in {1, 2, 3} - {me}:
        early[peer] = socket.socket(type=SOCK_DGRAM)
        early[peer].connect((f"127.0.2.{peer}", number))


def obey(line, _):
    command = json.loads(line)
    if "own" in command and "own" not in addresses:
        share_number(command["own"])
    if "meet" in command and not peers:
        read_datagrams(bind(AF_INET, (f"127.0.2.{me}", addresses["own"][1])))
    for peer, at in command.get("meet", {}).items():
        if int(peer) != me:
            meet(int(peer), at)
    if "say" in command:
        word = command["say"] + "." * command["pad"] if "pad" in command else command["say"]
        for (peer, way), send in list(routes.items()):
            if way in command.get("ways", [way]) and peer == command.get("to", peer):
                with contextlib.suppress(OSError):
                    send(json.dumps([me, way, word, time.monotonic_ns()]).encode() + b"\n")
    tell({"addresses": addresses, "ways": sorted({way for _, way in routes})})


def take_client(connection):
    global client
    connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    client = read_lines(connection, obey)


udp = read_datagrams(bind(AF_INET, ("127.0.0.1", port)))
unread = bind(AF_INET, ("127.0.0.1", 0))
addresses = {"udp": udp.getsockname(), "tcp": listen(AF_INET, ("127.0.0.1", 0)), "any": listen(AF_INET, ("0.0.0.0", 0)),
             "unbound": listen(AF_INET, None), "unix": listen(AF_UNIX, f"\0chatter-{port}").decode()}
with contextlib.suppress(OSError):  # The machine may have no IPv6.
    udp6 = read_datagrams(bind(AF_INET6, ("::1", port)))
    addresses.update(udp6=udp6.getsockname(), tcp6=listen(AF_INET6, ("::1", 0)))
listen(AF_INET, ("127.0.0.1", port), take_client)
while True:
    for key, _ in loop.select():
        key.data()
