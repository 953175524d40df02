#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""A family of correct Rafts, none of which `raftctl chaos` may accuse.

    node.py recipe VARIANT > FILE     prints the recipe for `raftctl up 3 -f FILE`
    node.py list                      prints the variants

Each variant differs from figure2.py in one way. A + combines them: empty-entry+stale-reads.
A client connects by TCP, and sends one line: `get KEY`, `put KEY VALUE` or `cas KEY OLD VALUE`.
"""
import contextlib
import functools
import json
import os
import select
import socket
import sys
import threading
import time

sys.dont_write_bytecode = True
import links  # noqa: E402
from figure2 import Node  # noqa: E402
from links import parse_address  # noqa: E402

REQUEST_BYTES_MAX = 1000
WORDS = {"get": 2, "put": 3, "cas": 4}


class EmptyEntry(Node):
    """A new leader commits the entries of older terms at once (section 8 of the paper)."""

    def begin_term(self):
        self.append([])


class PreVote(Node):
    """A node raises its term only if a majority would vote for it (section 9.6 of the thesis)."""
    heard = float("-inf")  # when the last message of a leader arrived
    supporters = None  # a set while the node asks for pre-votes

    def campaign(self):
        self.follow()
        self.reset_timer()
        self.supporters = {self.name}
        self.ask_for_votes(term=self.term + 1, pre_vote=True)
        self.count_supporters()

    def count_supporters(self):
        if self.is_majority(len(self.supporters)):
            self.supporters = None
            super().campaign()

    def follow(self):
        super().follow()
        self.supporters = None

    def hear_leader(self):
        super().hear_leader()
        self.heard = time.monotonic()

    def receive(self, message):
        # A pre-vote and its grant name a term that has not begun. A refusal has the voter's term.
        if not message.get("pre_vote"):
            super().receive(message)
        elif message["type"] == "request_vote":
            self.answer_pre_vote(message["from"], message)
        elif not message["vote_granted"]:
            super().receive(message)
        elif self.supporters and message["term"] == self.term + 1:
            self.supporters.add(message["from"])
            self.count_supporters()

    def answer_pre_vote(self, peer, message):
        has_leader = self.role == "leader" or time.monotonic() < self.heard + self.timeout
        is_granted = not has_leader and message["term"] > self.term and self.is_up_to_date(message)
        self.send(peer, "request_vote_reply", term=message["term"] if is_granted else self.term,
                  pre_vote=True, vote_granted=is_granted)


class LeaderReads(Node):
    """Only a leader answers reads, from its own store. A new or deposed one gives old values."""
    reads = "stale"

    def on_request(self, command, answer):
        if command[0] == "get" and self.role == "leader":
            answer(self.execute(command))
        else:
            super().on_request(command, answer)


class StaleReads(Node):
    """Each node answers reads from its own store."""
    reads = "stale"

    def on_request(self, command, answer):
        if command[0] == "get":
            answer(self.execute(command))
        else:
            super().on_request(command, answer)


class Snapshots(Node):
    """The store replaces the applied entries, and is sent in chunks (Figure 13 of the paper)."""
    ENTRIES, CHUNK = 16, 8000
    snapshot = "{}"  # the store at the index base, as JSON
    incoming, received = None, ""  # term and index of the snapshot that arrives; its text so far

    def whole_state(self):
        return {**super().whole_state(), "snapshot": [self.base, self.log[0], self.snapshot]}

    def load(self, record):
        if "snapshot" in record:
            self.base, self.log[0], self.snapshot = record["snapshot"]
            self.commit, self.store = self.base, json.loads(self.snapshot)

        super().load(record)

    def has_entry(self, index, term):
        # Committed entries are the same in each log.
        return index < self.base or super().has_entry(index, term)

    def apply(self, commit):
        super().apply(commit)
        if self.commit >= self.base + self.ENTRIES:
            self.compact(self.term_at(self.commit))

    def compact(self, term):
        """Stores the state at the commit index, whose entry has this term."""
        kept = self.log[self.commit + 1 - self.base:] if self.has_entry(self.commit, term) else []
        self.base, self.log = self.commit, [{"term": term}, *kept]
        self.snapshot = json.dumps(self.store)
        self.journal.replace(self.whole_state())

    def begin_term(self):
        self.transfers = {}  # A transfer keeps its snapshot, so that newer ones cannot starve it.
        super().begin_term()

    def send_entries(self, peer):
        if self.next[peer] > self.base:
            self.transfers.pop(peer, None)
            super().send_entries(peer)
            return

        transfer = self.transfers.setdefault(
            peer, {"index": self.base, "term": self.log[0]["term"], "text": self.snapshot, "at": 0})
        at, text = transfer["at"], transfer["text"]
        self.send(peer, "install_snapshot", last_included_index=transfer["index"],
                  last_included_term=transfer["term"], offset=at, data=text[at:at + self.CHUNK],
                  done=at + self.CHUNK >= len(text))

    def on_install_snapshot(self, peer, message):
        index = message["last_included_index"]
        if message["term"] == self.term:
            self.hear_leader()
            if index > self.commit:
                self.take_chunk(message)

        is_stored = message["term"] == self.term and index <= self.commit
        self.send(peer, "install_snapshot_reply", success=is_stored, last_included_index=index,
                  offset=len(self.received))

    def take_chunk(self, message):
        index = message["last_included_index"]
        if self.incoming != (self.term, index):
            self.incoming, self.received = (self.term, index), ""
        if message["offset"] != len(self.received):
            return

        self.received += message["data"]
        if message["done"]:
            self.commit, self.store = index, json.loads(self.received)
            self.compact(message["last_included_term"])

    def on_install_snapshot_reply(self, peer, message):
        if self.role != "leader" or message["term"] != self.term:
            return

        transfer = self.transfers.get(peer)
        if not transfer or transfer["index"] != message["last_included_index"]:
            return

        if message["success"]:
            del self.transfers[peer]
            self.note_match(peer, transfer["index"])
        elif message["offset"] != transfer["at"]:
            transfer["at"] = message["offset"]
            self.send_entries(peer)


class Threads(Node):
    """Many threads wake at the same moment, and so wait for a processor together."""
    COUNT, PERIOD = 64, 0.05

    def __init__(self, *arguments):
        super().__init__(*arguments)
        for _ in range(self.COUNT):
            threading.Thread(target=self.tick, daemon=True).start()

    def tick(self):
        while True:
            time.sleep(self.PERIOD - time.monotonic() % self.PERIOD)


class OldHeartbeats(Node):
    """A deposed leader keeps sending heartbeats of its old term, as hashicorp/raft can."""
    led = 0  # the last term that this process led

    def begin_term(self):
        self.led = self.term
        super().begin_term()

    def on_append_entries(self, peer, message):
        super().on_append_entries(peer, message)
        if 0 < self.led < self.term == message["term"]:
            self.send(peer, "append_entries", term=self.led, prev_log_index=0, prev_log_term=0,
                      entries=[], leader_commit=0)


class Fast(Node):
    timeout = 0.15


class Slow(Node):
    timeout = 1.5


class SameType(Node):
    """A reply has the type of its request."""
    reply_type = "same"


class Untyped(Node):
    """A reply has no type."""
    reply_type = "none"


class OddNames(Node):
    """The results of replies have names that raftctl does not know."""
    names = {"vote_granted": "backs_you", "success": "fits"}


class Tcp(Node):
    link = links.Connections


class Duplex(Node):
    link = links.SharedConnections


class Pairs(Node):
    link = links.PairConnections


class OneStruct(Node):
    """The reply to an append also has the fields of a request, with zero values."""

    def send(self, peer, kind, **fields):
        if kind == "append_entries_reply":
            fields.update(prev_log_index=0, prev_log_term=0, entries=[], leader_commit=0)
        super().send(peer, kind, **fields)


class TimerFirst(Node):
    """After a pause, a node sends what is due before it reads what has arrived."""
    is_timer_first = True


class Learners(Node):
    """Only the three lowest addresses vote. The other nodes merely get the log."""

    def __init__(self, name, peers, post):
        self.voters = sorted([name, *peers])[:3]
        print("voters", *self.voters, flush=True)
        super().__init__(name, peers, post)
        self.become("follower")

    def is_majority(self, count):
        return 2 * count > len(self.voters)

    def campaign(self):
        if self.name in self.voters:
            super().campaign()
        else:
            self.reset_timer()

    def send(self, peer, kind, **fields):
        if kind != "request_vote" or peer in self.voters:
            super().send(peer, kind, **fields)

    def count_copies(self):
        indexes = sorted(self.match.get(voter, self.last_index()) for voter in self.voters)
        index = indexes[(len(indexes) - 1) // 2]
        if index > self.commit and self.term_at(index) == self.term:
            self.apply(index)


class NoGet(Node):
    """The recipe can only write, as for a plain replicated log."""


VARIANTS = {"figure2": Node, "empty-entry": EmptyEntry, "pre-vote": PreVote,
            "leader-reads": LeaderReads, "stale-reads": StaleReads, "snapshots": Snapshots,
            "threads": Threads, "old-heartbeats": OldHeartbeats, "150ms": Fast, "1500ms": Slow,
            "same-type": SameType, "untyped": Untyped, "odd-names": OddNames, "tcp": Tcp,
            "duplex": Duplex}
# The planned situations of chaos are not run on these.
UNUSUAL = {"pairs": Pairs, "one-struct": OneStruct, "timer-first": TimerFirst, "learners": Learners,
           "no-get": NoGet}


def combine(names):
    """Snapshots comes first, since it must prepare a term before another variant sends."""
    parts = {{**VARIANTS, **UNUSUAL}[name] for name in names.split("+")} - {Node}
    order = sorted(parts, key=lambda part: (part is not Snapshots, part.__name__))
    return type("Variant", (*order, Node), {})


def make_recipe(names):
    variant = combine(names)
    recipe = rf"""run: {sys.executable} -S {os.path.abspath(__file__)} run {names}
  {{host}}:{{port}} {{peers}} {{port2}}
udp: {str(not hasattr(variant, "link")).lower()}
election_timeout_ms: {round(variant.timeout * 1000)}
put: {{tcp: '{{port2}}', send: "put {{key}} {{value}}\n", ok: ^done, refused: ^follower}}
"""
    if issubclass(variant, Learners):
        recipe += r"""probe: [{file: log, role: 'became (\w+)', term: 'in term (\d+)'},
  {file: log, voters: '(127\.[\d.]+:\d+)'}]
"""
    if issubclass(variant, NoGet):
        return recipe

    return recipe + rf"""get: {{tcp: '{{port2}}', send: "get {{key}}\n", value: '^value (\S+)\n', missing: ^missing,
  refused: ^follower}}
cas: {{tcp: '{{port2}}', send: "cas {{key}} {{old}} {{value}}\n", ok: ^done, missing: ^missing,
  differs: ^differs, refused: ^follower}}
reads: {getattr(variant, "reads", "linearizable")}
"""


def encode(variant, message):
    """Names a message as this variant does."""
    names = getattr(variant, "names", {})
    named = {names.get(key, key): value for key, value in message.items()}

    reply_type = getattr(variant, "reply_type", "own")
    if reply_type == "same":
        named["type"] = message["type"].removesuffix("_reply")
    elif reply_type == "none" and message["type"].endswith("_reply"):
        del named["type"]
    return named


def decode(variant, named):
    """Each reply has a result, and its other keys show what it answers."""
    keys = {name: key for key, name in getattr(variant, "names", {}).items()}
    message = {keys.get(name, name): value for name, value in named.items()}

    if "vote_granted" in message:
        message["type"] = "request_vote_reply"
    elif "success" in message:
        message["type"] = "install_snapshot_reply" if "offset" in message else "append_entries_reply"
    return message


def answer_client(client, text):
    with client, contextlib.suppress(OSError):
        client.sendall(text.encode() + b"\n")


class Host:
    """The sockets and the loop of one node."""

    def __init__(self, names, address, peers, client_port):
        self.variant = combine(names)
        self.links = getattr(self.variant, "link", links.Datagrams)(address)

        self.listener = socket.create_server((parse_address(address)[0], int(client_port)))
        self.listener.setblocking(False)
        self.requests = {}  # by client, the start of its line

        self.node = self.variant(address, peers.split(",") if peers else [], self.post)
        self.links.peers = self.node.peers

    def post(self, peer, message):
        self.links.send(peer, encode(self.variant, message), message["type"].endswith("_reply"))

    def run(self):
        while True:
            wait = max(0, self.node.deadline - time.monotonic())
            sockets = [*self.links.sockets(), self.listener, *self.requests]
            found = select.select(sockets, [], [], min(wait, getattr(self.links, "RETRY", wait)))[0]
            if getattr(self.variant, "is_timer_first", False):
                self.run_timer()

            for ready in found:
                if ready is self.listener:
                    with contextlib.suppress(OSError):
                        self.requests[self.listener.accept()[0]] = b""
                elif ready in self.requests:
                    self.read_request(ready)
                else:
                    for message in self.links.read(ready):
                        self.node.receive(decode(self.variant, message))

            self.run_timer()

    def run_timer(self):
        if time.monotonic() >= self.node.deadline:
            self.node.on_timer()

    def read_request(self, client):
        try:
            data = client.recv(REQUEST_BYTES_MAX)
        except OSError:
            data = b""

        line = self.requests.pop(client) + data
        if not data or len(line) > REQUEST_BYTES_MAX:
            client.close()
            return
        if not line.endswith(b"\n"):
            self.requests[client] = line
            return

        words = line.decode(errors="replace").split()
        if words and len(words) == WORDS.get(words[0]):
            self.node.on_request(words, functools.partial(answer_client, client))
        else:
            answer_client(client, "bad request")


if __name__ == "__main__":
    if sys.argv[1:] == ["list"]:
        print(*VARIANTS, *UNUSUAL, sep="\n")
    elif sys.argv[1:2] == ["recipe"] and len(sys.argv) == 3:
        print(make_recipe(sys.argv[2]), end="")
    elif sys.argv[1:2] == ["run"] and len(sys.argv) == 6:
        Host(*sys.argv[2:]).run()
    else:
        sys.exit(__doc__)
