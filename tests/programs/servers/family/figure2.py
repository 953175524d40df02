# SPDX-License-Identifier: MIT
"""A correct Raft node as in Figure 2 of the paper, with a key-value store.

A new leader appends no empty entry, a refused append goes back by one entry, and a read is a
command in the log. A message is one JSON object in a UDP datagram. node.py has the variants.
"""
import json
import os
import random
import time

BATCH = 32  # entries of an append; with requests of at most 1000 bytes they fit into a datagram
WAITING_MAX = 256  # clients; a leader that is cut off must not run out of file descriptors


class Journal:
    """A file with one JSON line for each change. A failed write or sync ends the process."""

    def read(self):
        try:
            with open("journal", "rb") as file:
                lines = file.readlines()
        except FileNotFoundError:
            return []

        # A crash can tear the last line. It was not synced, so no message depends on it.
        try:
            json.loads(lines[-1])
        except ValueError:
            lines.pop()

        return [json.loads(line) for line in lines]

    def replace(self, record):
        self.file = open("journal.new", "w")
        self.append(record)
        os.replace("journal.new", "journal")

        directory = os.open(".", os.O_RDONLY)
        os.fsync(directory)
        os.close(directory)

    def append(self, record):
        self.file.write(json.dumps(record) + "\n")
        self.file.flush()
        os.fdatasync(self.file)


class Node:
    timeout = 0.5  # seconds; each election timeout is drawn between this and twice as much

    def __init__(self, name, peers, post):
        self.name, self.peers, self.post = name, peers, post
        self.term, self.vote = 0, None
        self.base, self.log = 0, [{"term": 0}]  # log[0] has the index base, and only its term
        self.commit, self.store = 0, {}
        self.waiting = {}  # by index, the function that answers the client

        self.journal = Journal()
        for record in self.journal.read():
            self.load(record)

        # A crash may have left the last line unsynced, and replies will depend on it.
        self.journal.replace(self.whole_state())

        self.role = "follower"
        self.reset_timer()

    # Persistent state

    def whole_state(self):
        return self.state_from(self.base + 1)

    def state_from(self, first):
        return {"term": self.term, "vote": self.vote, "first": first,
                "entries": self.log[first - self.base:]}

    def load(self, record):
        self.term, self.vote = record["term"], record["vote"]
        self.log[record["first"] - self.base:] = record["entries"]

    def save(self, first=None):
        """Syncs term, vote and the entries from the index first."""
        self.journal.append(self.state_from(first or self.last_index() + 1))

    def last_index(self):
        return self.base + len(self.log) - 1

    def term_at(self, index):
        return self.log[index - self.base]["term"]

    def has_entry(self, index, term):
        return index <= self.last_index() and self.term_at(index) == term

    # All servers

    def send(self, peer, kind, **fields):
        self.post(peer, {"type": kind, "from": self.name, "term": self.term, **fields})

    def receive(self, message):
        if message["term"] > self.term:
            self.term, self.vote = message["term"], None
            self.save()
            self.follow()

        getattr(self, "on_" + message["type"])(message["from"], message)

    def on_timer(self):
        if self.role == "leader":
            self.replicate()
        else:
            self.campaign()

    def reset_timer(self):
        self.deadline = time.monotonic() + self.timeout * (1 + random.random())

    def become(self, role):
        self.role = role
        print(f"became {role} in term {self.term}", flush=True)

    def follow(self):
        # The deadline of a leader is that of its next heartbeat.
        if self.role == "leader":
            self.reset_timer()

        if self.role != "follower":
            self.become("follower")

        while self.waiting:
            self.waiting.popitem()[1]("unknown")

    def is_majority(self, count):
        return 2 * count > len(self.peers) + 1

    # Elections

    def campaign(self):
        self.term, self.vote, self.votes = self.term + 1, self.name, {self.name}
        self.save()
        self.become("candidate")
        self.reset_timer()

        self.ask_for_votes()
        self.count_votes()

    def ask_for_votes(self, **fields):
        for peer in self.peers:
            self.send(peer, "request_vote", last_log_index=self.last_index(),
                      last_log_term=self.log[-1]["term"], **fields)

    def is_up_to_date(self, request):
        theirs = request["last_log_term"], request["last_log_index"]
        return theirs >= (self.log[-1]["term"], self.last_index())

    def on_request_vote(self, peer, message):
        is_free = message["term"] == self.term and self.vote in (None, peer)
        is_granted = is_free and self.is_up_to_date(message)
        if is_granted:
            self.vote = peer
            self.save()
            self.reset_timer()

        self.send(peer, "request_vote_reply", vote_granted=is_granted)

    def on_request_vote_reply(self, peer, message):
        if self.role == "candidate" and message["term"] == self.term and message["vote_granted"]:
            self.votes.add(peer)
            self.count_votes()

    def count_votes(self):
        if self.is_majority(len(self.votes)):
            self.next = dict.fromkeys(self.peers, self.last_index() + 1)
            self.match = dict.fromkeys(self.peers, 0)
            self.become("leader")
            self.begin_term()

    def begin_term(self):
        self.replicate()

    # Leaders

    def append(self, command):
        self.log.append({"term": self.term, "command": command})
        self.save(self.last_index())
        self.replicate()
        self.count_copies()

    def replicate(self):
        self.deadline = time.monotonic() + self.timeout / 4
        for peer in self.peers:
            self.send_entries(peer)

    def send_entries(self, peer):
        prev = self.next[peer] - 1
        start = prev + 1 - self.base
        self.send(peer, "append_entries", prev_log_index=prev, prev_log_term=self.term_at(prev),
                  entries=self.log[start:start + BATCH], leader_commit=self.commit)

    def on_append_entries_reply(self, peer, message):
        if self.role != "leader" or message["term"] != self.term:
            return

        # A late or repeated refusal is about another index than that of the newest append.
        if message["success"]:
            self.note_match(peer, message["match_index"])
        elif message["rejected_index"] == self.next[peer] - 1 > self.match[peer]:
            self.next[peer] -= 1
            self.send_entries(peer)

    def note_match(self, peer, index):
        if index <= self.match[peer]:
            return

        self.match[peer], self.next[peer] = index, index + 1
        self.count_copies()
        if index < self.last_index():
            self.send_entries(peer)

    def count_copies(self):
        indexes = sorted([self.last_index(), *self.match.values()], reverse=True)
        index = indexes[len(indexes) // 2]
        if index > self.commit and self.term_at(index) == self.term:
            self.apply(index)

    # Followers

    def hear_leader(self):
        self.follow()
        self.reset_timer()

    def on_append_entries(self, peer, message):
        prev, entries = message["prev_log_index"], message["entries"]
        if message["term"] == self.term:
            self.hear_leader()

        if message["term"] < self.term or not self.has_entry(prev, message["prev_log_term"]):
            self.send(peer, "append_entries_reply", success=False, rejected_index=prev)
            return

        # Only a conflict cuts the log: a late append must not remove newer entries.
        for index, entry in enumerate(entries, prev + 1):
            if not self.has_entry(index, entry["term"]):
                self.log[index - self.base:] = entries[index - prev - 1:]
                self.save(index)
                break

        last = prev + len(entries)
        self.apply(min(message["leader_commit"], last))
        self.send(peer, "append_entries_reply", success=True, match_index=last)

    # The store and its clients

    def apply(self, commit):
        while self.commit < commit:
            self.commit += 1
            result = self.execute(self.log[self.commit - self.base]["command"])
            if self.commit in self.waiting:
                self.waiting.pop(self.commit)(result)

    def execute(self, command):
        if not command:
            return "done"

        verb, key, *values = command
        if verb != "put" and key not in self.store:
            return "missing"
        if verb == "get":
            return "value " + self.store[key]
        if verb == "cas" and self.store[key] != values[0]:
            return "differs"

        self.store[key] = values[-1]
        return "done"

    def on_request(self, command, answer):
        if self.role != "leader":
            answer("follower")
            return

        if len(self.waiting) == WAITING_MAX:
            self.waiting.pop(min(self.waiting))("unknown")

        self.waiting[self.last_index() + 1] = answer
        self.append(command)
