#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""A Raft node with its own socket. It knows nothing of raftctl, which reads its traffic.

    raftctl up 3 -- python3 socket_raft.py {host}:{port} {peers}

Each message is one JSON object in a UDP datagram. There are no clients: each new leader appends one
empty entry.
"""
import json
import os
import random
import select
import socket
import sys
import time
from typing import Any

HEARTBEAT, TIMEOUT = 0.05, 0.3  # seconds
Message = dict[str, Any]


def parse_address(text: str) -> tuple[str, int]:
    host, port = text.split(":")
    return host, int(port)


class Node:
    def __init__(self, udp: socket.socket, peers: list[str], file: str = "state.json") -> None:
        self.udp, self.peers, self.file = udp, peers, file
        self.name = "%s:%d" % udp.getsockname()
        self.term, self.vote, self.log = 0, "", [{"term": 0}]
        if os.path.exists(file):
            with open(file) as stored:
                self.term, self.vote, self.log = json.load(stored)
        self.commit, self.role = 0, ""
        self.votes: set[str] = set()
        self.next: dict[str, int] = {}
        self.match: dict[str, int] = {}
        self.become("follower")

    def save(self) -> None:
        with open(self.file + ".new", "w") as new:
            json.dump([self.term, self.vote, self.log], new)
            new.flush()
            os.fsync(new)
        os.replace(self.file + ".new", self.file)
        folder = os.open(".", os.O_RDONLY)
        os.fsync(folder)
        os.close(folder)

    def send(self, peer: str, kind: str, **fields: Any) -> None:
        message = {"type": kind, "from": self.name, "term": self.term, **fields}
        self.udp.sendto(json.dumps(message).encode(), parse_address(peer))

    def become(self, role: str) -> None:
        if role != self.role or role == "candidate":
            print(f"became {role} in term {self.term}", flush=True)
        self.role = role
        self.deadline = time.monotonic() + TIMEOUT * (1 + random.random())

    def is_majority(self, count: int) -> bool:
        return 2 * count > len(self.peers) + 1

    def on_timer(self) -> None:
        if self.role == "leader":
            self.replicate()
        else:
            self.campaign()

    def campaign(self) -> None:
        self.term, self.vote, self.votes = self.term + 1, self.name, {self.name}
        self.save()
        self.become("candidate")
        for peer in self.peers:
            self.send(peer, "request_vote", last_log_index=len(self.log) - 1,
                      last_log_term=self.log[-1]["term"])
        self.count_votes()

    def count_votes(self) -> None:
        if self.is_majority(len(self.votes)):
            self.next = dict.fromkeys(self.peers, len(self.log))
            self.match = dict.fromkeys(self.peers, 0)
            self.log.append({"term": self.term})
            self.save()
            self.become("leader")
            self.replicate()

    def replicate(self) -> None:
        self.deadline = time.monotonic() + HEARTBEAT
        for peer, first in self.next.items():
            self.send(peer, "append_entries", prev_log_index=first - 1,
                      prev_log_term=self.log[first - 1]["term"],
                      entries=self.log[first:first + 100], leader_commit=self.commit)

    def receive(self, message: Message) -> None:
        if message["term"] > self.term:
            self.term, self.vote = message["term"], ""
            self.save()
            if self.role != "follower":
                self.become("follower")
        getattr(self, "on_" + message["type"])(message["from"], message)

    def on_request_vote(self, peer: str, message: Message) -> None:
        theirs = message["last_log_term"], message["last_log_index"]
        is_granted = (message["term"] == self.term and self.vote in ("", peer)
                      and theirs >= (self.log[-1]["term"], len(self.log) - 1))
        if is_granted:
            self.vote = peer
            self.save()
            self.become("follower")
        self.send(peer, "request_vote_reply", vote_granted=is_granted)

    def on_request_vote_reply(self, peer: str, message: Message) -> None:
        if self.role == "candidate" and message["term"] == self.term and message["vote_granted"]:
            self.votes.add(peer)
            self.count_votes()

    def on_append_entries(self, peer: str, message: Message) -> None:
        prev, entries = message["prev_log_index"], message["entries"]
        if message["term"] == self.term:
            self.become("follower")
        if (message["term"] < self.term or prev >= len(self.log)
                or self.log[prev]["term"] != message["prev_log_term"]):
            self.send(peer, "append_entries_reply", success=False)
            return
        last = prev + len(entries)
        if self.log[prev + 1:last + 1] != entries:
            self.log[prev + 1:] = entries
            self.save()
        self.commit = max(self.commit, min(message["leader_commit"], last))
        self.send(peer, "append_entries_reply", success=True, match_index=last)

    def on_append_entries_reply(self, peer: str, message: Message) -> None:
        if self.role != "leader" or message["term"] != self.term:
            return
        index = self.match[peer] = max(self.match[peer], message.get("match_index", 0))
        self.next[peer] = index + 1
        copies = 1 + len([match for match in self.match.values() if match >= index])
        if self.is_majority(copies) and self.log[index]["term"] == self.term:
            self.commit = max(self.commit, index)


def main() -> None:
    udp = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    udp.bind(parse_address(sys.argv[1]))
    node = Node(udp, " ".join(sys.argv[2:]).replace(",", " ").split())
    while True:
        if select.select([udp], [], [], max(0, node.deadline - time.monotonic()))[0]:
            node.receive(json.loads(udp.recv(65536)))
        if time.monotonic() >= node.deadline:
            node.on_timer()


if __name__ == "__main__":
    main()
