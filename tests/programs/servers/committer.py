# SPDX-License-Identifier: MIT
"""A cluster of one node with group commit: committer.py PORT append|preallocated [late]

Each client's thread writes its record, and one thread syncs for all. With `late`, that thread counts the records after
its sync, so it also acknowledges those that were written meanwhile. The server exits on a disk error.
"""
import os
import socket
import sys
import threading

PORT, IS_PREALLOCATED, IS_LATE = int(sys.argv[1]), sys.argv[2] == "preallocated", sys.argv[3:] == ["late"]

log = os.open("log", os.O_RDWR | os.O_CREAT)
stored = os.read(log, 1 << 20).split(b"\0")[0]
end = stored.rfind(b"\n") + 1
values = dict(line.split() for line in stored[:end].splitlines())
os.ftruncate(log, end)
if IS_PREALLOCATED:
    os.posix_fallocate(log, 0, 1 << 18)
os.fsync(log)

records, durable, changed = [], 0, threading.Condition()


def sync():
    global durable
    while True:
        with changed:
            changed.wait_for(lambda: len(records) > durable)
            covered = len(records)

        os.fdatasync(log)
        with changed:
            if IS_LATE:
                covered = len(records)
            values.update(records[durable:covered])
            durable = covered
            changed.notify_all()


def put(key, value):
    global end
    with changed:
        end += os.pwrite(log, b"%s %s\n" % (key, value), end)
        records.append((key, value))
        count = len(records)
        changed.notify_all()
        changed.wait_for(lambda: durable >= count)


def serve(client):
    words = client.recv(200).split()
    answer = b"leader"
    if words[:1] == [b"put"]:
        put(*words[1:])
        answer = b"ok"
    elif words[:1] == [b"get"]:
        answer = b"value " + values[words[1]] if words[1] in values else b"missing"
    client.sendall(answer + b"\n")
    client.close()


def end_server(failure):
    if not isinstance(failure.exc_value, ConnectionError):
        threading.__excepthook__(failure)
        os._exit(1)


threading.excepthook = end_server
threading.Thread(target=sync).start()
with socket.create_server(("127.0.0.1", PORT), backlog=512) as door:
    while True:
        threading.Thread(target=serve, args=(door.accept()[0],)).start()
