# SPDX-License-Identifier: MIT
"""A store on socket_raft.py with digests, snapshots and transfers: replicas.py ADDRESS PORT PEERS [FLAW]

A client sends one line to PORT. The flaws are:
    stuck      after a restart, a follower applies nothing
    forgetful  a snapshot omits the values
    drifting   each node stores a value of its own for the key "drift"
    torn       every third status has the digest of an earlier state (a flaw of the probe only)
    gullible   a candidate counts refusals as votes
    hasty      a candidate that has applied the key "hurry" waits for no vote
    fragile    a snapshot shuts down the node's Raft, but the node still answers its clients
    halfmade   a node whose first start was interrupted neither campaigns nor votes
    greeting   the same, but it sends each peer an empty datagram before its bootstrap
    founder    the first node is the only voter, which is correct Raft
"""
import json
import os
import select
import socket
import sys
import time
import zlib

import socket_raft as raft

FLAW = sys.argv[4] if len(sys.argv) > 4 else ""


class Store(raft.Node):
    def __init__(self, udp, peers):
        self.has_restarted = os.path.exists("state.json")
        if FLAW == "greeting":
            for peer in peers:
                udp.sendto(b"", raft.parse_address(peer))
        self.is_member = FLAW not in ("halfmade", "greeting") or bootstrap()
        super().__init__(udp, peers)
        self.applied, self.values, self.clients, self.statuses = 0, {}, {}, 0
        if os.path.exists("snapshot.json"):
            with open("snapshot.json") as file:
                self.applied, self.values = json.load(file)

    def receive(self, message):
        if self.role != "unavailable":
            super().receive(message)

    def on_timer(self):
        if self.role != "unavailable" and self.is_member:
            super().on_timer()
        else:
            self.deadline = time.monotonic() + 60

    def is_majority(self, count):
        is_hasty = FLAW == "hasty" and self.role == "candidate" and "hurry" in self.values
        return FLAW == "founder" or is_hasty or super().is_majority(count)

    def campaign(self):
        if FLAW != "founder":
            super().campaign()
        elif self.name < min(self.peers):
            self.term += 1
            self.count_votes()
        else:
            self.become("follower")

    def on_request_vote(self, peer, message):
        if self.is_member:
            super().on_request_vote(peer, message)
        else:
            self.send(peer, "request_vote_reply", vote_granted=False)

    def on_request_vote_reply(self, peer, message):
        message["vote_granted"] |= FLAW == "gullible"
        super().on_request_vote_reply(peer, message)

    def on_timeout_now(self, peer, message):
        self.campaign()

    def apply(self):
        if FLAW == "stuck" and self.has_restarted and self.role != "leader":
            return
        while self.applied < self.commit:
            self.applied += 1
            entry = self.log[self.applied]
            key = entry.get("key")
            if "value" in entry:
                is_drift = FLAW == "drifting" and key == "drift"
                self.values[key] = self.name if is_drift else entry["value"]
            client = self.clients.pop((self.applied, entry["term"]), None)
            if client:
                respond(client, f"ok {self.values[key]}" if key in self.values else "missing")

    def status(self):
        self.statuses += 1
        values = {} if FLAW == "torn" and self.statuses % 3 == 0 else self.values
        digest = zlib.crc32(repr(sorted(values.items())).encode())
        return json.dumps({"role": self.role, "term": self.term, "applied": self.applied,
                           "digest": f"{digest:08x}"})

    def snapshot(self):
        if FLAW == "fragile":
            self.role = "unavailable"
        with open("snapshot.new", "w") as file:
            json.dump([self.applied, {} if FLAW == "forgetful" else self.values], file)
        os.replace("snapshot.new", "snapshot.json")
        return "ok"

    def serve(self, client):
        verb, *words = client.recv(300).decode().split() or ["status"]
        if verb in ("status", "snapshot"):
            respond(client, getattr(self, verb)())
        elif self.role != "leader":
            respond(client, "refused")
        elif verb == "transfer":
            self.replicate()
            self.send(words[0], "timeout_now")
            respond(client, "ok")
        else:
            self.clients[len(self.log), self.term] = client
            self.log.append({"term": self.term, **dict(zip(("key", "value"), words))})
            self.save()


def bootstrap():
    """Writes two files, but takes the first as the sign of both. Returns whether the second exists."""
    if not os.path.exists("term"):
        for name in ("term", "members"):
            with open(name, "wb", buffering=0) as file:
                file.write(b"1")
                os.fsync(file.fileno())
    return os.path.exists("members")


def respond(client, text):
    with client:
        try:
            client.sendall(text.encode() + b"\n")
        except OSError:
            pass


def main():
    udp = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    udp.bind(raft.parse_address(sys.argv[1]))
    listener = socket.create_server(("127.0.0.1", int(sys.argv[2])), backlog=256)
    node = Store(udp, sys.argv[3].split(","))
    while True:
        ready = select.select([udp, listener], [], [], max(0, node.deadline - time.monotonic()))[0]
        if udp in ready and (datagram := udp.recv(65536)):
            node.receive(json.loads(datagram))
        if listener in ready:
            node.serve(listener.accept()[0])
        if time.monotonic() >= node.deadline:
            node.on_timer()
        node.apply()


main()
