#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""journal.py LOG REACTION: the Raft node of clusters/own, which reacts to a disk error.

LOG is append, preallocated or O_DSYNC. REACTION is a method of Node; ignore_vote and ignore_log
are wrong.
"""
import json
import os
import signal
import sys
import time

sys.dont_write_bytecode = True
HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.append(os.path.join(HERE, "../../../clusters/own"))
import raft  # noqa: E402

LOG, REACTION = sys.argv[1:]


class Node(raft.Node):
    is_refusing = False
    has_written = False  # the present records, so that only their sync can have failed

    def open_file(self, folder):
        try:
            super().open_file(folder)
        except OSError:
            getattr(self, REACTION)([])
            raise

        self.end = os.path.getsize(self.file.name)
        self.fd = os.open(self.file.name, os.O_WRONLY | (os.O_DSYNC if LOG == "O_DSYNC" else 0))
        if LOG == "preallocated":
            os.posix_fallocate(self.fd, 0, 1 << 18)

    def save(self, records):
        data = "".join(json.dumps(record) + "\n" for record in records).encode()
        self.has_written = False
        self.end += os.pwrite(self.fd, data, self.end)
        self.has_written = True
        if LOG != "O_DSYNC":
            os.fdatasync(self.fd)

    def save_and_send(self):
        try:
            if self.unsaved:
                self.save(self.unsaved)
        except OSError:
            if not getattr(self, REACTION)(self.unsaved):
                raise

        self.unsaved.clear()
        if not self.is_refusing:
            self.saved_term = self.current_term
        super().save_and_send()

    def receive(self, message):
        if not self.is_refusing:
            super().receive(message)
        elif message["body"]["type"] == "append_entries":
            self.reply(message, {"type": "append_entries_res", "term": self.saved_term,
                                 "success": False, "is_broken": True})

    def on_timer(self):
        if self.is_refusing:
            self.restart_election_timer()
        else:
            super().on_timer()

    def on_append_entries_res(self, message, body):
        """Retries immediately, as many leaders do. That floods a node that refuses everything."""
        super().on_append_entries_res(message, body)
        if self.role == "leader" and "is_broken" in body:
            self.send_entries_to(message["src"])

    # A reaction gets the records that were not saved, and none at the start. It returns True to go
    # on; otherwise the node exits.

    def exit(self, records):
        pass

    def exit_later(self, records):
        time.sleep(3)
        os.abort()

    def terminate(self, records):
        signal.signal(signal.SIGTERM, lambda *_: sys.exit())
        os.kill(os.getpid(), signal.SIGTERM)

    def hang(self, records):
        time.sleep(1e6)

    def spin(self, records):
        while True:
            os.getcwd()

    def refuse(self, records):
        self.is_refusing = True
        self.outbox.clear()
        return True

    def ignore_vote(self, records):
        return self.has_written and all("vote" in record for record in records)

    def ignore_log(self, records):
        return self.has_written and all("entry" in record for record in records)


raft.Node = Node
raft.main()
