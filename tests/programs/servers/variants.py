# SPDX-License-Identifier: MIT
"""variants.py VARIANT ADDRESS PEERS: clusters/own/socket_raft.py with one change.

  pre-vote     correct: it asks for pre-votes, in requests for votes with a flag
  groups=KEY   correct: two Raft groups share the socket, and KEY tells them apart
  round        correct: its term is called "round"
  two-leaders  wrong: each candidate leads, without asking for votes
  routed       wrong: the same, but each message has its sender's port in an unknown key
  refusals     wrong: all votes are refused, and each refusal counts as a vote
  needs-all    wrong: a candidate needs the votes of all nodes
  alone        wrong: a candidate that gets no answer leads
  mute         wrong: after a restart it neither sends nor reads
  forgets-term wrong: it starts again in term 0
  forgets-log  wrong: it starts again with an empty log
"""
import json
import os
import select
import socket
import sys
import time

sys.dont_write_bytecode = True
sys.path.append(os.path.join(os.path.dirname(os.path.realpath(__file__)), "../../../clusters/own"))
from socket_raft import TIMEOUT, Node, parse_address  # noqa: E402

VARIANT, _, KEY = sys.argv[1].partition("=")


class PreVote(Node):
    heard, supporters = 0, None

    def campaign(self):
        self.become("follower")
        self.supporters = {self.name}
        for peer in self.peers:
            self.send(peer, "request_vote", term=self.term + 1, pre_vote=True,
                      last_log_index=len(self.log) - 1, last_log_term=self.log[-1]["term"])

    def receive(self, message):
        if not message.get("pre_vote"):
            super().receive(message)
            if message["type"] == "append_entries" and message["term"] == self.term:
                self.heard, self.supporters = time.monotonic(), None
        elif message["type"] == "request_vote":
            theirs = message["last_log_term"], message["last_log_index"]
            is_granted = (self.role != "leader" and time.monotonic() > self.heard + TIMEOUT
                          and theirs >= (self.log[-1]["term"], len(self.log) - 1))
            self.send(message["from"], "request_vote_reply", term=message["term"], pre_vote=True,
                      vote_granted=is_granted)
        elif self.supporters and message["vote_granted"] and message["term"] == self.term + 1:
            self.supporters.add(message["from"])
            if self.is_majority(len(self.supporters)):
                self.supporters = None
                super().campaign()


class Grouped(Node):
    def send(self, peer, kind, **fields):
        super().send(peer, kind, **fields, **{KEY: nodes.index(self)})


class Round(Node):
    def send(self, peer, kind, **fields):
        message = {"type": kind, "from": self.name, "round": self.term, **fields}
        udp.sendto(json.dumps(message).encode(), parse_address(peer))

    def receive(self, message):
        super().receive({**message, "term": message["round"]})


class Refusals(Node):
    def on_request_vote(self, peer, message):
        self.send(peer, "request_vote_reply", vote_granted=False)

    def on_request_vote_reply(self, peer, message):
        super().on_request_vote_reply(peer, {**message, "vote_granted": True})


class ForgetsLog(Node):
    def __init__(self, *arguments):
        super().__init__(*arguments)
        del self.log[1:]

    def count_votes(self):
        if self.is_majority(len(self.votes)):
            self.log += [{"term": self.term}] * 3
        super().count_votes()


class NeedsAll(Node):
    def is_majority(self, count):
        return count == len(self.peers) + 1


class Alone(Node):
    is_heard = True

    def campaign(self):
        was_heard, self.is_heard = self.is_heard, False
        super().campaign()
        if not was_heard and len(self.log) > 1:
            self.votes = {self.name, *self.peers}
            self.count_votes()

    def receive(self, message):
        self.is_heard = True
        super().receive(message)


class Mute(Node):
    def __init__(self, *arguments):
        super().__init__(*arguments)
        if self.term > 0:
            self.receive = self.send = lambda *_, **__: None


class ForgetsTerm(Node):
    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.term, self.vote = 0, ""


class TwoLeaders(Node):
    def send(self, peer, kind, **fields):
        if kind != "request_vote":
            super().send(peer, kind, **fields)

    def is_majority(self, count):
        return True


class Routed(TwoLeaders):
    def send(self, peer, kind, **fields):
        super().send(peer, kind, route=self.name[-5:], **fields)


udp = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
udp.bind(parse_address(sys.argv[2]))
kind = {"pre-vote": PreVote, "groups": Grouped, "round": Round, "two-leaders": TwoLeaders, "refusals": Refusals,
        "forgets-log": ForgetsLog, "needs-all": NeedsAll, "alone": Alone, "mute": Mute,
        "forgets-term": ForgetsTerm, "routed": Routed}[VARIANT]
nodes = [kind(udp, sys.argv[3].split(","), f"state{i}.json") for i in range(2 if KEY else 1)]
while True:
    due = min(nodes, key=lambda node: node.deadline)
    if select.select([udp], [], [], max(0, due.deadline - time.monotonic()))[0]:
        received = json.loads(udp.recv(65536))
        nodes[received.get(KEY, 0)].receive(received)
    if time.monotonic() >= due.deadline:
        due.on_timer()
