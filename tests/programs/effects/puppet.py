# SPDX-License-Identifier: MIT
"""puppet.py WAY [PORT PEER_PORT]: a node without Raft that sends numbered messages to its peer, for clusters.py.

WAY is stdio, udp, tcp, or etcd for requests in the format of etcd 3.7. The node evaluates each line that arrives on the
Unix socket `orders` in its directory as Python, and responds with the result as JSON.
"""
import contextlib
import json
import os
import re
import socket
import sys
import threading
import time  # noqa: F401 (for the orders)

way = sys.argv[1]
addresses = [("127.0.0.1", int(port)) for port in sys.argv[2:]]
heard = []
link = None


def spawn(function, *arguments):
    threading.Thread(target=function, args=arguments, daemon=True).start()


def hear(data):
    heard.extend(map(int, re.findall(rb"<(\d+)>", data)))


def print_message(to, **body):
    print(json.dumps({"src": init["dest"], "dest": to, "body": body}), flush=True)


def send(number):
    global link
    data = b"<%d>\n" % number
    if way == "etcd":  # MsgReadIndex from member 1, with an entry that has only data
        body = bytes([8, 15, 24, 1, 58, len(data) + 2, 34, len(data)]) + data
        data = b"POST /raft HTTP/1.1\r\nX-Server-Version: 3.7.0\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body)

    if way == "stdio":
        print_message("n2", type="greeting", text=data.decode())
    elif way == "udp":
        udp.sendto(data, addresses[1])
    else:
        link = link or socket.create_connection(addresses[1])
        link.sendall(data)


def store(text, syncs):
    with open("state", "a") as file:
        file.write(text)
        file.flush()
        if syncs:
            os.fsync(file)
    return "stored"


def read_stream(stream):
    for line in stream:
        hear(line)
        if line.startswith(b"GET /status"):
            stream.write(b"HTTP/1.1 200 OK\r\n\r\n")
            stream.flush()


def read_datagrams():
    while True:
        hear(udp.recv(2000))


def obey(stream):
    try:
        result = eval(stream.readline())
    except OSError as error:
        result = error.strerror
    with contextlib.suppress(OSError), stream:
        stream.write(json.dumps(result).encode() + b"\n")


def serve(listener, handle):
    while True:
        spawn(handle, listener.accept()[0].makefile("rwb"))


if way == "stdio":
    init = json.loads(sys.stdin.buffer.readline())
    print_message(init["src"], type="init_ok", in_reply_to=init["body"]["msg_id"])
    spawn(read_stream, sys.stdin.buffer)
else:
    udp = socket.socket(type=socket.SOCK_DGRAM)
    udp.bind(addresses[0])
    spawn(read_datagrams)
    spawn(serve, socket.create_server(addresses[0]), read_stream)

with contextlib.suppress(FileNotFoundError):
    os.remove("orders")
serve(socket.create_server("orders", family=socket.AF_UNIX), obey)
