# SPDX-License-Identifier: MIT
"""socket_raft.py with pre-vote, as in hashicorp/raft 1.7: pre_vote_raft.py HOST:PORT PEERS

A node refuses pre-votes from the first append of a leader until its own timer has expired.
"""
import os
import sys

sys.dont_write_bytecode = True
sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../../../clusters/own"))
import socket_raft  # noqa: E402


class Node(socket_raft.Node):
    pre_votes = None  # while it collects them
    has_leader = False

    def campaign(self):
        self.has_leader, self.pre_votes = False, {self.name}
        self.become("follower")
        for peer in self.peers:
            self.send(peer, "request_vote", pre_vote=True, term=self.term + 1, last_log_index=len(self.log) - 1,
                      last_log_term=self.log[-1]["term"])

    def receive(self, message):
        if not message.get("pre_vote"):
            super().receive(message)
        elif message["type"] == "request_vote":
            self.on_pre_vote(message["from"], message)
        elif self.pre_votes and message["vote_granted"] and message["term"] > self.term:
            self.pre_votes.add(message["from"])
            if self.is_majority(len(self.pre_votes)):
                self.pre_votes = None
                super().campaign()

    def on_pre_vote(self, peer, message):
        theirs = message["last_log_term"], message["last_log_index"]
        is_granted = (message["term"] > self.term and not self.has_leader and self.role != "leader"
                      and theirs >= (self.log[-1]["term"], len(self.log) - 1))
        term = message["term"] if is_granted else self.term
        self.send(peer, "request_vote_reply", pre_vote=True, vote_granted=is_granted, term=term)

    def on_append_entries(self, peer, message):
        if message["term"] == self.term:
            self.has_leader, self.pre_votes = True, None
        super().on_append_entries(peer, message)


socket_raft.Node = Node
socket_raft.main()
