#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""storage.py STORE: the Raft node of clusters/own, with one of the ways to save in STORES."""
import json
import os
import sys

sys.dont_write_bytecode = True
HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.append(os.path.join(HERE, "../../../clusters/own"))
import raft  # noqa: E402


class File:
    """Writes the whole state to the file `name`, and then makes the calls in `steps`."""

    def __init__(self, name, *steps):
        self.name, self.steps = name, steps

    def load(self):
        if not os.path.exists("state.json"):
            return None
        with open("state.json", "rb") as file:
            return file.read()

    def save(self, data):
        with open(self.name, "wb", buffering=0) as file:
            file.write(data)
            for step in self.steps:
                if step == "sync":
                    os.fsync(file.fileno())
                else:
                    os.rename(self.name, "state.json")


class Mapped:
    """Never flushes its mapping."""

    def __init__(self):
        import mmap
        file = os.open("state.map", os.O_RDWR | os.O_CREAT)
        os.ftruncate(file, 1 << 16)
        os.fsync(file)
        self.memory = mmap.mmap(file, 0)

    def load(self):
        return self.memory[:self.memory.find(b"\0")] or None

    def save(self, data):
        self.memory[:len(data) + 1] = data + b"\0"


class Sqlite:
    def __init__(self, journal, synchronous):
        import sqlite3
        self.db = sqlite3.connect("state.db", isolation_level=None)
        self.db.execute(f"PRAGMA journal_mode={journal}")
        self.db.execute(f"PRAGMA synchronous={synchronous}")
        self.db.execute("CREATE TABLE IF NOT EXISTS state (id INTEGER PRIMARY KEY, data)")

    def load(self):
        rows = self.db.execute("SELECT data FROM state").fetchall()
        return rows[0][0] if rows else None

    def save(self, data):
        self.db.execute("REPLACE INTO state VALUES (1, ?)", (data,))


class Lmdb:
    def __init__(self):
        import ctypes
        self.c = ctypes
        self.library = ctypes.CDLL("liblmdb.so.0")
        self.env = self.c.c_void_p()
        self.call("env_create", self.c.byref(self.env))
        self.call("env_set_mapsize", self.env, self.c.c_size_t(1 << 26))
        self.call("env_open", self.env, b".", 0, 0o600)

    def call(self, name, *arguments):
        not_found = -30798
        code = getattr(self.library, "mdb_" + name)(*arguments)
        assert code in (0, not_found), f"mdb_{name}: {code}"

    def value(self, data):
        return (self.c.c_size_t * 2)(len(data), self.c.cast(data, self.c.c_void_p).value)

    def transact(self, name, *arguments):
        transaction, table = self.c.c_void_p(), self.c.c_uint()
        self.call("txn_begin", self.env, None, 0, self.c.byref(transaction))
        self.call("dbi_open", transaction, None, 0, self.c.byref(table))
        self.call(name, transaction, table, self.value(b"state"), *arguments)
        self.call("txn_commit", transaction)

    def load(self):
        value = self.value(b"")
        self.transact("get", value)
        return self.c.string_at(value[1], value[0]) or None

    def save(self, data):
        self.transact("put", self.value(data), 0)


STORES = {
    "append": None,  # as in raft.py
    "sync-rename": lambda: File("state.new", "sync", "rename"),
    "sqlite-full": lambda: Sqlite("DELETE", "FULL"),
    "sqlite-wal-full": lambda: Sqlite("WAL", "FULL"),
    "lmdb": Lmdb,
    # These are wrong.
    "in-place": lambda: File("state.json", "sync"),
    "rename-sync": lambda: File("state.new", "rename", "sync"),
    "sqlite-wal-normal": lambda: Sqlite("WAL", "NORMAL"),
    "mapped": Mapped,
}


class Node(raft.Node):
    def open_file(self, folder):
        self.disk = STORES[sys.argv[1]]()
        data = self.disk.load()
        if data is not None:
            self.current_term, self.voted_for, self.log = json.loads(data)

    def save_and_send(self):
        if self.unsaved:
            self.disk.save(json.dumps([self.current_term, self.voted_for, self.log]).encode())
            self.unsaved.clear()
        super().save_and_send()


if STORES[sys.argv[1]]:
    raft.Node = Node
raft.main()
