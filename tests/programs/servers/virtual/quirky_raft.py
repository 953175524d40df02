# SPDX-License-Identifier: MIT
"""socket_raft.py with a store, and with the habits and bugs of production libraries.

    quirky_raft.py HOST:PORT CLIENT_PORT PEERS [QUIRK..]

A client sends "put KEY VALUE" or "get KEY" in one line. "snapshot" succeeds without an effect, as in a library
that keeps its log. "transfer HOST:PORT" asks for a transfer of the leadership. These quirks are correct Raft:

    loyal       a follower gives no vote until its own timer has expired
    blank       the leader also sends heartbeats that name no previous entry
    slow        a write is acknowledged 200 ms after its commit
    secret      the nodes scramble their messages, and "status" returns the role and the term

These are bugs:

    local       a leader whose log is committed answers reads from its own store
    eager       a new leader answers reads from its own store until it has committed an entry
    hasty       a write is acknowledged before it is replicated
    stuck       a restarted follower refuses all appends until the log has grown by 40 entries
    truncates   after a few commits, a follower deletes all entries after the previous one
    idle        a new leader appends no entry, but refuses reads until it has committed one
    sleepy      a deposed leader never times out again
    blocked     after a transfer has timed out, the leader refuses all requests until it is deposed
    fragile     a node exits if it starts with a stored state
"""
import json
import os
import select
import socket
import sys
import time

sys.dont_write_bytecode = True
sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../../../clusters/own"))
import socket_raft  # noqa: E402

QUIRKS = sys.argv[4:]
HAS_RESTARTED = os.path.exists("state.json")


def respond(client, text):
    with client:
        try:
            client.sendall(text.encode() + b"\n")
        except OSError:
            pass


class SecretSocket(socket.socket):
    def sendto(self, data, address):
        return super().sendto(bytes(byte ^ 0xA5 for byte in data), address)

    def recv(self, size):
        return bytes(byte ^ 0xA5 for byte in super().recv(size))


class Node(socket_raft.Node):
    def __init__(self, udp, peers):
        self.has_leader, self.free_at, self.retry_at = False, None, 0
        self.sent, self.request, self.has_led, self.is_new = 0, None, False, False
        self.values, self.applied, self.waiting, self.responses = {}, 0, {}, []
        self.successor, self.transfer_ends = None, 0
        super().__init__(udp, peers)

    def send(self, peer, kind, **fields):
        self.sent += 1
        ids = {"in_reply_to": self.request} if kind.endswith("reply") else {"msg_id": self.sent}
        super().send(peer, kind, **fields, **ids)

    def receive(self, message):
        self.request = message.get("msg_id")
        if message["type"] == "request_vote" and self.has_leader and "loyal" in QUIRKS:
            self.send(message["from"], "request_vote_reply", vote_granted=False)
        else:
            super().receive(message)

    def campaign(self):
        self.has_leader = False
        if "sleepy" in QUIRKS and self.has_led:
            self.become("follower")
        else:
            super().campaign()

    def count_votes(self):
        length = len(self.log)
        self.is_new = True
        super().count_votes()
        self.is_new = False
        self.has_led |= self.role == "leader"
        if "idle" in QUIRKS:
            del self.log[length:]

    def replicate(self):
        if "idle" in QUIRKS and self.is_new:
            return
        super().replicate()
        if "blank" in QUIRKS:
            for peer in self.peers:
                self.send(peer, "append_entries", prev_log_index=0, prev_log_term=0, entries=[], leader_commit=0)

    def is_stuck(self, end):
        if "stuck" not in QUIRKS or not HAS_RESTARTED or end == 0:
            return False
        self.free_at = self.free_at or end + 40
        return end < self.free_at

    def on_append_entries(self, peer, message):
        prev = message["prev_log_index"]
        if message["term"] == self.term:
            self.has_leader = True
            if self.is_stuck(prev + len(message["entries"])):
                self.become("follower")
                self.send(peer, "append_entries_reply", success=False)
                return
            if "truncates" in QUIRKS and prev < len(self.log) and self.commit > 2:
                del self.log[prev + 1:]
        super().on_append_entries(peer, message)

    def on_append_entries_reply(self, peer, message):
        super().on_append_entries_reply(peer, message)
        if self.role == "leader" and not message["success"] and time.monotonic() > self.retry_at:
            self.retry_at, first = time.monotonic() + 0.001, self.next[peer]
            self.send(peer, "append_entries", prev_log_index=first - 1, prev_log_term=self.log[first - 1]["term"],
                      entries=self.log[first:first + 100], leader_commit=self.commit)

    def on_timeout_now(self, peer, message):
        if message["term"] == self.term and self.role == "follower":
            self.campaign()

    def continue_transfer(self):
        is_late = time.monotonic() > self.transfer_ends
        if self.role != "leader" or is_late and "blocked" not in QUIRKS:
            self.successor = None
        elif self.successor and not is_late and self.match[self.successor] == len(self.log) - 1:
            self.send(self.successor, "timeout_now")

    def look_up(self, key):
        return "value " + self.values[key] if key in self.values else "missing"

    def serve(self, client):
        words = client.recv(200).decode().split()
        if words == ["status"]:
            respond(client, json.dumps({"role": self.role, "term": self.term}))
        elif words == ["snapshot"]:
            respond(client, "ok")
        elif self.role != "leader" or self.successor or not words:
            respond(client, "refused")
        elif words[0] == "transfer":
            self.successor = words[1] if words[1] in self.peers else None
            self.transfer_ends = time.monotonic() + socket_raft.TIMEOUT
            respond(client, "ok")
        elif words[0] == "get" and "idle" in QUIRKS and self.log[self.commit]["term"] != self.term:
            respond(client, "refused")
        elif words[0] == "get" and "local" in QUIRKS:
            respond(client, self.look_up(words[1]) if self.applied == len(self.log) - 1 else "refused")
        elif words[0] == "get" and "eager" in QUIRKS and self.log[self.commit]["term"] != self.term:
            respond(client, self.look_up(words[1]))
        else:
            self.waiting[len(self.log), self.term] = client
            self.log.append({"term": self.term, "words": words})
            self.save()
            if words[0] == "put" and "hasty" in QUIRKS:
                respond(self.waiting.pop((len(self.log) - 1, self.term)), "value " + words[2])

    def apply(self):
        while self.applied < min(self.commit, len(self.log) - 1):
            self.applied += 1
            entry = self.log[self.applied]
            verb, key, *value = entry.get("words", ["none", ""])
            if verb == "put":
                self.values[key] = value[0]
            client = self.waiting.pop((self.applied, entry["term"]), None)
            if client:
                self.responses.append((time.monotonic() + (0.2 if "slow" in QUIRKS else 0), client, self.look_up(key)))

        while self.responses and self.responses[0][0] <= time.monotonic():
            respond(*self.responses.pop(0)[1:])


def main():
    if "fragile" in QUIRKS and HAS_RESTARTED:
        sys.exit("cannot read the stored state")

    udp = (SecretSocket if "secret" in QUIRKS else socket.socket)(socket.AF_INET, socket.SOCK_DGRAM)
    udp.bind(socket_raft.parse_address(sys.argv[1]))
    listener = socket.create_server(("127.0.0.1", int(sys.argv[2])), backlog=512)
    node = Node(udp, sys.argv[3].split(","))

    while True:
        due = min([node.deadline] + [response[0] for response in node.responses])
        ready = select.select([udp, listener], [], [], max(0, due - time.monotonic()))[0]
        if udp in ready:
            node.receive(json.loads(udp.recv(65536)))
        if listener in ready:
            node.serve(listener.accept()[0])
        if time.monotonic() >= node.deadline:
            node.on_timer()
        node.apply()
        node.continue_transfer()


main()
