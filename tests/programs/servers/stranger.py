# SPDX-License-Identifier: MIT
"""Uses the ports of a server as the user 4242. It must be started by root.

stranger.py refused PORT..             fails unless each port resets a connection on which nothing is sent
stranger.py write SERVER PORT          writes the key "stranger", and waits until the server has answered
stranger.py persist SERVER PORT..      until SIGTERM: sends that write to each port, waiting for an answer or closing at once;
                                       fails if any byte comes back
"""
import base64
import encodings.idna  # noqa: F401 The other user may be unable to read Python's modules.
import os
import signal
import socket
import struct
import sys


def sized(data):
    return struct.pack("!i", len(data)) + data


def etcd():
    body = b'{"key": "%s", "value": "MQ=="}' % base64.b64encode(b"stranger")
    return b"POST /v3/kv/put HTTP/1.1\r\nHost: localhost\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body)


def nats():
    return b"CONNECT {}\r\nPUB kv.stranger 1\r\n1\r\nPING\r\n"


def zookeeper():
    session = struct.pack("!iqiq", 0, 0, 10000, 0) + sized(bytes(16)) + b"\0"
    for_anyone = struct.pack("!ii", 1, 31) + sized(b"world") + sized(b"anyone")
    return sized(session) + sized(struct.pack("!ii", 1, 1) + sized(b"/stranger") + sized(b"1") + for_anyone + bytes(4))


def connect(port):
    return socket.create_connection(("::1" if port.startswith("v6:") else "127.0.0.1", int(port.removeprefix("v6:"))), 30)


def check_refused(port):
    try:
        with connect(port) as client:
            sys.exit(f"port {port} has answered {client.recv(100)}")
    except ConnectionResetError:
        pass


def persist(request, ports):
    signals = []
    signal.signal(signal.SIGTERM, lambda number, _: signals.append(number))
    while not signals:
        for port in ports:
            for waits in True, False:
                try:
                    with connect(port) as client:
                        client.sendall(request)
                        if waits and (answer := client.recv(100)):
                            sys.exit(f"port {port} has answered {answer}")
                except ConnectionError:
                    pass
        print("tried", flush=True)


def main(action, *words):
    os.setgroups([])
    os.setgid(4242)
    os.setuid(4242)
    if action == "refused":
        for port in words:
            check_refused(port)
        return

    request = {"etcd": etcd, "nats": nats, "zookeeper": zookeeper}[words[0]]()
    if action == "persist":
        persist(request, words[1:])
        return

    with connect(words[1]) as client:
        client.sendall(request)
        answer = b""
        while not any(end in answer for end in (b"revision", b"PONG", b"/stranger")):
            answer += client.recv(4096) or sys.exit(f"the answer ends with {answer}")


main(*sys.argv[1:])
