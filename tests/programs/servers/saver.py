# SPDX-License-Identifier: MIT
"""A cluster of one node, which saves its writes in the background: saver.py PORT METHOD [early]

A client sends "put KEY VALUE", "get KEY" or "status". METHOD is how a write becomes durable: fdatasync, O_DSYNC,
io_getevents or eventfd. The last two submit the write with io_submit(2), and differ in how they wait for it.
With `early`, the server acknowledges a write as soon as it has begun to save it.
"""
import ctypes
import os
import queue
import socket
import struct
import sys
import threading

PORT, METHOD, IS_EARLY = int(sys.argv[1]), sys.argv[2], sys.argv[3:] == ["early"]
IO_SETUP, IO_SUBMIT, IO_GETEVENTS = (206, 209, 208) if os.uname().machine == "x86_64" else (0, 2, 4)
IOCB_CMD_PWRITE, IOCB_FLAG_RESFD = 1, 1

libc = ctypes.CDLL(None)
log = os.open("log", os.O_RDWR | os.O_CREAT | os.O_APPEND | (0 if METHOD == "fdatasync" else os.O_DSYNC))
values = dict(line.split() for line in os.read(log, 1 << 20).splitlines())
jobs = queue.Queue()


def call(number, *arguments):
    return libc.syscall(*(ctypes.c_long(argument) for argument in (number, *arguments)))


def answer(client, text):
    client.sendall(text + b"\n")
    client.close()


def save_asynchronously(record, on_submit):
    context, done = ctypes.c_ulong(0), os.eventfd(0)
    data, event = ctypes.create_string_buffer(record), ctypes.create_string_buffer(32)
    iocb = ctypes.create_string_buffer(struct.pack("QIIHhIQQqQII", 7, 0, 0, IOCB_CMD_PWRITE, 0, log,
                                                   ctypes.addressof(data), len(record), 0, 0, IOCB_FLAG_RESFD, done))
    requests = ctypes.c_ulong(ctypes.addressof(iocb))
    assert call(IO_SETUP, 1, ctypes.addressof(context)) == 0
    assert call(IO_SUBMIT, context.value, 1, ctypes.addressof(requests)) == 1

    ctypes.memset(iocb, 0, len(iocb))  # The kernel has its own copy.
    on_submit()
    if METHOD == "eventfd":
        assert os.eventfd_read(done) == 1

    least = 0 if METHOD == "eventfd" else 1
    assert call(IO_GETEVENTS, context.value, least, 1, ctypes.addressof(event), 0) == 1
    assert struct.unpack("QQqq", event.raw) == (7, requests.value, len(record), 0)
    os.close(done)


def save(client, key, value):
    record = b"%s %s\n" % (key, value)
    if METHOD in ("io_getevents", "eventfd"):
        save_asynchronously(record, lambda: IS_EARLY and answer(client, b"ok"))
    else:
        if IS_EARLY:
            threading.Timer(0.001, answer, (client, b"ok")).start()
        os.write(log, record)
        if METHOD == "fdatasync":
            os.fdatasync(log)

    values[key] = value
    if not IS_EARLY:
        answer(client, b"ok")


def work():
    """Reads wait behind the writes, so that only a crash can make an early answer wrong."""
    while True:
        client, words = jobs.get()
        if words[0] == b"put":
            save(client, *words[1:])
        else:
            answer(client, b"value " + values[words[1]] if words[1] in values else b"missing")


threading.Thread(target=work).start()
with socket.create_server(("127.0.0.1", PORT)) as door:
    while True:
        caller = door.accept()[0]
        request = caller.recv(200).split()
        if request[:1] in ([b"put"], [b"get"]):
            jobs.put((caller, request))
        else:
            answer(caller, b"leader")
