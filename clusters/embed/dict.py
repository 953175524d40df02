#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""A dict that three nodes share. dict.py DIRECTORY PORT runs them in one program."""
import ctypes
import json
import sys

lib = ctypes.CDLL("libraftctl-node.so.1")
pointer, size = ctypes.c_void_p, ctypes.c_size_t
for name in "raftctl_config_new", "raftctl_open":
    getattr(lib, name).restype = pointer
lib.raftctl_error_text.restype = ctypes.c_char_p
lib.raftctl_status_number.restype = ctypes.c_uint64
APPLY = ctypes.CFUNCTYPE(None, pointer, ctypes.c_uint64, pointer, size, pointer)
QUERY = ctypes.CFUNCTYPE(None, pointer, pointer, size, pointer)
SNAPSHOT = ctypes.CFUNCTYPE(None, pointer, pointer)
RESTORE = ctypes.CFUNCTYPE(ctypes.c_int, pointer, pointer, size)


def check_field(error, _, arguments):
    if error:
        raise ValueError(f"{arguments[1].decode()}: there is no such field, "
                         "or its value is not valid")


lib.raftctl_config_set.errcheck = check_field  # ctypes calls it with each result


def write(output, value):
    text = json.dumps(value, sort_keys=True).encode()
    lib.raftctl_write(pointer(output), text, size(len(text)))


def read(data, count):
    return json.loads(ctypes.string_at(data, count))


class Dict:
    def __init__(self, **config):
        self.state = {}
        self.functions = {  # kept here as long as the node calls them
            "apply": APPLY(lambda _, index, data, count, out:
                           write(out, self.change(*read(data, count)))),
            "query": QUERY(lambda _, data, count, out:
                           write(out, self.state.get(read(data, count)))),
            # A JSON object has only text keys.
            "snapshot": SNAPSHOT(lambda _, out: write(out, list(self.state.items()))),
            "restore": RESTORE(lambda _, data, count: self.restore(read(data, count)))}
        given = pointer(lib.raftctl_config_new())
        why = ctypes.create_string_buffer(256)
        try:
            for field, value in config.items():
                lib.raftctl_config_set(given, field.encode(), str(value).encode())
            for field, function in self.functions.items():
                lib.raftctl_config_set(given, field.encode(), function)
            self.node = pointer(lib.raftctl_open(given, why, size(256)))
        finally:
            lib.raftctl_config_free(given)
        if not self.node:
            raise RuntimeError(why.value.decode())

    def change(self, key, value):
        old, self.state[key] = self.state.get(key), value
        return old

    def restore(self, state):
        self.state = dict(state)
        return 0

    def send(self, function, value):
        text = json.dumps(value).encode()
        result, room = ctypes.create_string_buffer(65536), size(65536)
        error = function(self.node, text, size(len(text)), 10000, result, ctypes.byref(room))
        if error:
            raise RuntimeError(lib.raftctl_error_text(error).decode())
        return read(result, room.value)

    def put(self, key, value):
        return self.send(lib.raftctl_call, [key, value])

    def get(self, key):
        return self.send(lib.raftctl_ask, key)

    def close(self):
        lib.raftctl_close(self.node)


if __name__ == "__main__":
    folder, port = sys.argv[1], int(sys.argv[2])
    places = " ".join(f"{i}=127.0.0.1:{port + i}" for i in (1, 2, 3))
    nodes = [Dict(cluster="dict", id=i, members=places, directory=f"{folder}/n{i}")
             for i in (1, 2, 3)]
    for node, colour in zip(nodes, ("green", "red", "blue")):
        print("put", colour, "after", node.put("colour", colour))
    print("get", [node.get("colour") for node in nodes])
    for node in nodes:
        node.close()
