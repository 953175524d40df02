#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""A dict that three nodes share. dict.py DIRECTORY PORT runs them in one program."""
import ctypes
import json
import os
import sys
import tempfile
import traceback

lib = ctypes.CDLL("libraftctl-node.so.2")
pointer, size = ctypes.c_void_p, ctypes.c_size_t
for name in "raftctl_config_new", "raftctl_open":
    getattr(lib, name).restype = pointer
lib.raftctl_error_text.restype = ctypes.c_char_p
lib.raftctl_status_number.restype = ctypes.c_uint64
APPLY = ctypes.CFUNCTYPE(None, pointer, ctypes.c_uint64, pointer, size, pointer)
QUERY = ctypes.CFUNCTYPE(None, pointer, pointer, size, pointer)
SNAPSHOT = ctypes.CFUNCTYPE(None, pointer, pointer)
RESTORE = ctypes.CFUNCTYPE(ctypes.c_int, pointer, pointer, size)
ERROR = b"error: "  # begins the result of a bad command; no JSON text does
DEPTH_MAX = 100  # of nested values; json cannot write very deep ones into a snapshot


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


def write_error(output, error):
    text = ERROR + str(error).encode()
    lib.raftctl_write(pointer(output), text, size(len(text)))


def or_exit(function):
    """ctypes ignores an exception in a callback, so the node would take half a change for the
    state. An exception that the callback does not handle therefore ends the process at once."""
    def call(*arguments):
        try:
            return function(*arguments)
        except BaseException:
            try:
                traceback.print_exc()
                sys.stderr.flush()
            finally:
                os._exit(1)  # sys.exit() only raises another exception
    return call


def is_shallow(value, depth=DEPTH_MAX):
    if isinstance(value, dict):
        value = list(value.values())
    if not isinstance(value, list):
        return True
    return depth > 0 and all(is_shallow(part, depth - 1) for part in value)


def read_input(data, count):
    """Reads a command or a question. The text of the error is the same on all nodes."""
    try:
        value = read(data, count)
        if is_shallow(value):
            return value
    except (ValueError, RecursionError):
        pass
    raise ValueError("this is no JSON, or it is nested too deeply")


def check_key(key):
    if isinstance(key, (list, dict)):
        raise ValueError("a key is a text, a number, a boolean or None")
    return key


def check_command(command):
    if not isinstance(command, list) or len(command) != 2:
        raise ValueError("a command is a key and a value")
    return check_key(command[0]), command[1]


class Dict:
    def __init__(self, **config):
        self.state = {}
        self.functions = {  # kept here as long as the node calls them
            "apply": APPLY(or_exit(self.on_apply)),
            "query": QUERY(or_exit(self.on_query)),
            "snapshot": SNAPSHOT(or_exit(self.on_snapshot)),
            "restore": RESTORE(or_exit(self.on_restore))}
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

    def on_apply(self, _, index, data, count, out):
        # A bad command stays in the log. If it ended the process, it would end each node at each
        # start. So it is checked before the state changes, and gets an error as its result.
        try:
            key, value = check_command(read_input(data, count))
        except ValueError as error:
            return write_error(out, error)
        write(out, self.change(key, value))

    def on_query(self, _, data, count, out):
        try:
            key = check_key(read_input(data, count))
        except ValueError as error:
            return write_error(out, error)
        write(out, self.state.get(key))

    def on_snapshot(self, _, out):
        try:
            write(out, list(self.state.items()))  # A JSON object has only text keys.
        except Exception as error:  # The node keeps its log, and tries again later.
            lib.raftctl_fail_snapshot(pointer(out), repr(error).encode())

    def on_restore(self, _, data, count):
        try:
            return int(self.restore(read(data, count)))
        except Exception:  # The state is unchanged, and the node keeps the snapshot.
            traceback.print_exc()
            return 1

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
        if result.raw.startswith(ERROR):
            raise ValueError(result.raw[len(ERROR):room.value].decode())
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
    # Only this user can read the file. Nodes in separate processes need a key that lasts.
    with tempfile.NamedTemporaryFile(buffering=0) as key:
        key.write(os.urandom(32))
        nodes = [Dict(cluster="dict", id=i, members=places, directory=f"{folder}/n{i}",
                      key_file=key.name) for i in (1, 2, 3)]
    for node, colour in zip(nodes, ("green", "red", "blue")):
        print("put", colour, "after", node.put("colour", colour))
    print("get", [node.get("colour") for node in nodes])
    for node in nodes:
        node.close()
