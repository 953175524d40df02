#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""A small Raft over HTTP with a key-value store, for the tests of recipes.

    http_raft.py ID PORT,PORT,.. [MISTAKE]

GET /status; GET, PUT /kv/KEY; PUT /kv/KEY?old=VALUE. It prints each change of its role. The mistakes:
  local-read   each node answers a read from its own store
  leader-read  a leader answers a read from its own store
  early-ack    a leader acknowledges a put before a majority has it
  any-log      a candidate gets a vote whatever its log is
  long-log     a voter compares only the lengths of the logs
  two-leaders  each candidate counts its own vote as a majority
"""
import http.client
import http.server
import json
import os
import random
import sys
import threading
import time
import urllib.parse

ID = int(sys.argv[1])
PORTS = dict(enumerate(map(int, sys.argv[2].split(",")), 1))
MISTAKE = sys.argv[3] if len(sys.argv) > 3 else ""
PEERS = [peer for peer in PORTS if peer != ID]
HEARTBEAT, TIMEOUT = 0.1, 0.5


class Node:
    def __init__(self):
        self.changed = threading.Condition()
        self.term, self.vote, self.log = 0, None, [[0, None]]
        if os.path.exists("journal"):
            with open("journal") as journal:
                for line in journal:
                    self.term, self.vote, first, entries = json.loads(line)
                    self.log[first:] = entries
        self.journal = os.open("journal", os.O_WRONLY | os.O_CREAT | os.O_APPEND, 0o600)
        self.role, self.leader, self.commit, self.store, self.results = None, None, 0, {}, {}
        self.become("follower")

    def save(self, first=None):
        first = len(self.log) if first is None else first
        os.write(self.journal, json.dumps([self.term, self.vote, first, self.log[first:]]).encode() + b"\n")

    def become(self, role):
        if role != self.role or role == "candidate":
            print(f"became {role} in term {self.term}", flush=True)
        self.role, self.deadline = role, time.monotonic() + TIMEOUT * (1 + random.random())
        if role != "follower":
            self.changed.notify_all()

    def see(self, term):
        if term > self.term:
            self.term, self.vote, self.leader = term, None, None
            self.save()
            if self.role != "follower":
                self.become("follower")

    def count_votes(self):
        if 2 * len(self.votes) > len(PORTS) or MISTAKE == "two-leaders":
            self.leader, self.match = ID, dict.fromkeys(PEERS, 0)
            self.next = dict.fromkeys(PEERS, len(self.log))
            self.become("leader")
            self.append(["nothing", "", "", ""])

    def append(self, command):
        self.log.append([self.term, command])
        self.save(len(self.log) - 1)
        self.count_matches()
        self.changed.notify_all()

    def count_matches(self):
        index = sorted([*self.match.values(), len(self.log) - 1])[(len(PORTS) - 1) // 2]
        if self.log[index][0] == self.term:
            self.apply(index)

    def apply(self, commit):
        while self.commit < commit:
            self.commit += 1
            term, (verb, key, value, old) = self.log[self.commit]
            present = self.store.get(key)
            if verb == "put" or (verb == "cas" and present == old):
                self.store[key], result = value, (200, "done")
            else:
                result = (404, "") if present is None else (200, present) if verb == "get" else (409, "")
            if (self.commit, term) in self.results:
                self.results[self.commit, term] = result
                self.changed.notify_all()

    def submit(self, command):
        is_local = MISTAKE == "local-read" or (MISTAKE == "leader-read" and self.role == "leader")
        if is_local and command[0] == "get":
            return (200, self.store[command[1]]) if command[1] in self.store else (404, "")
        if self.role != "leader":
            return 421, "not the leader"
        place = len(self.log), self.term
        self.results[place] = None
        self.append(command)
        if MISTAKE == "early-ack" and command[0] == "put":
            return 200, "done"
        self.changed.wait_for(lambda: self.results[place], 2)
        return self.results.pop(place) or (504, "not committed in time")

    def receive(self, message):
        self.see(message["term"])
        index, term = message["last"]
        is_ok = message["term"] == self.term
        if "entries" not in message:
            is_ok &= self.vote in (None, message["from"])
            if MISTAKE == "long-log":
                is_ok &= index >= len(self.log) - 1
            elif MISTAKE != "any-log":
                is_ok &= (term, index) >= (self.log[-1][0], len(self.log) - 1)
            if is_ok:
                self.vote = message["from"]
                self.save()
                self.become("follower")
        elif is_ok:
            self.leader = message["from"]
            self.become("follower")
            is_ok = index < len(self.log) and self.log[index][0] == term
            end = index + 1 + len(message["entries"])
            if is_ok and self.log[index + 1:end] != message["entries"]:
                self.log[index + 1:] = message["entries"]
                self.save(index + 1)
            if is_ok:
                self.apply(min(message["commit"], end - 1))
        return {"term": self.term, "ok": is_ok, "commit": self.commit}

    def make_message(self, peer):
        index = self.next[peer] - 1 if self.role == "leader" else len(self.log) - 1
        message = {"from": ID, "term": self.term, "last": [index, self.log[index][0]]}
        if self.role == "leader":
            message.update(entries=self.log[index + 1:index + 500], commit=self.commit)
        return message

    def take_reply(self, peer, message, reply):
        self.see(reply["term"])
        if message["term"] != self.term:
            return
        if "entries" in message and self.role == "leader":
            self.match[peer] = message["last"][0] + len(message["entries"]) if reply["ok"] else self.match[peer]
            self.next[peer] = 1 + (self.match[peer] if reply["ok"] else min(reply["commit"], message["last"][0] - 1))
            self.count_matches()
        elif reply["ok"] and self.role == "candidate":
            self.votes.add(peer)
            self.count_votes()

    def serve_peer(self, peer):
        connection = http.client.HTTPConnection("127.0.0.1", PORTS[peer], timeout=TIMEOUT)
        while True:
            with self.changed:
                if self.role != "leader" or self.next[peer] == len(self.log):
                    self.changed.wait(HEARTBEAT if self.role != "follower" else None)
                message = self.make_message(peer) if self.role != "follower" else None
            try:
                if message:
                    connection.request("POST", "/raft", json.dumps(message).encode())
                    reply = json.load(connection.getresponse())
                    with self.changed:
                        self.take_reply(peer, message, reply)
            except (OSError, ValueError, http.client.HTTPException):
                connection.close()
                time.sleep(HEARTBEAT)

    def run_timer(self):
        while True:
            time.sleep(max(self.deadline - time.monotonic(), HEARTBEAT))
            with self.changed:
                if self.role != "leader" and time.monotonic() >= self.deadline:
                    self.term, self.vote, self.leader, self.votes = self.term + 1, ID, None, {ID}
                    self.save()
                    self.become("candidate")
                    self.count_votes()


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def do_GET(self):
        url = urllib.parse.urlsplit(self.path)
        length = int(self.headers.get("Content-Length", 0))
        body = self.rfile.read(length).decode()
        old = urllib.parse.parse_qs(url.query).get("old", [None])[0]
        with node.changed:
            if url.path == "/raft":
                status, text = 200, json.dumps(node.receive(json.loads(body)))
            elif url.path == "/status":
                status, text = 200, json.dumps({name: getattr(node, name) for name in ("role", "term", "leader", "commit")})
            else:
                verb = "get" if self.command == "GET" else "put" if old is None else "cas"
                status, text = node.submit([verb, urllib.parse.unquote(url.path[4:]), body, old])
        data = text.encode()
        self.wfile.write(b"HTTP/1.1 %d -\r\nContent-Length: %d\r\n\r\n%s" % (status, len(data), data))

    do_PUT = do_POST = do_GET


class Server(http.server.ThreadingHTTPServer):
    def server_bind(self):  # without a look-up of the host's name
        http.server.socketserver.TCPServer.server_bind(self)

    def handle_error(self, request, address):
        pass  # A peer that has given up closes its connection.


node = Node()
server = Server(("127.0.0.1", PORTS[ID]), Handler)
for target, arguments in [(node.run_timer, ()), *((node.serve_peer, (peer,)) for peer in PEERS)]:
    threading.Thread(target=target, args=arguments, daemon=True).start()
server.serve_forever(poll_interval=None)
