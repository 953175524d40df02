#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""A Raft node with one mistake. Which line is wrong?

    raftctl up 3 -d -- python3 find_the_mistake.py
    raftctl chaos

The manual page raftctl-own-nodes(7) has the solution, at its end. raft.py is this file without
the mistake.

The node reads messages from stdin and writes messages to stdout, one JSON object a line. What it
wants to tell people goes to stderr. The names are those of figure 2 in the Raft paper, and the
sections (§) are sections of that paper: https://raft.github.io/raft.pdf
"""
import json
import os
import random
import select
import sys
import time

# raftctl carries messages of up to 1,500,000 bytes.
COMMAND_BYTES_MAX = 1_400_000  # as JSON
BATCH_BYTES = 50_000  # A message with so many bytes of entries gets no further one.
BATCH_ENTRIES = 100


class Node:
    def __init__(self, init):
        self.id = init["node_id"]
        self.peers = [node for node in init["node_ids"] if node != self.id]
        self.majority = len(init["node_ids"]) // 2 + 1
        self.election_timeout = init.get("election_timeout_ms", 500) / 1000
        self.heartbeat = init.get("heartbeat_ms", 100) / 1000

        # These three survive a restart.
        self.current_term = 0
        self.voted_for = None
        self.log = [{"term": 0, "command": None}]  # The first real entry has the index 1.

        # These do not: a restarted node is a follower, and applies its log from the beginning.
        self.role = "follower"
        self.leader = None  # as far as we know
        self.commit_index = 0
        self.last_applied = 0
        self.store = {}

        # A candidate has votes. A leader knows for each node which entry to send next, and up to
        # which entry the node has the same log. It also knows which clients wait for which entry.
        self.votes = set()
        self.next_index = {}
        self.match_index = {}
        self.waiting = {}

        self.next_id = 1
        self.outbox = []  # messages that wait until the disk has what they promise
        self.unsaved = []
        self.open_file(init.get("data_dir", "."))
        self.restart_election_timer()

    # ---- The disk

    def open_file(self, folder):
        """Reads the file. Each line has a term and a vote, or an entry and its index."""
        self.file = open(os.path.join(folder, f"{self.id}.jsonl"), "a+b")
        self.file.seek(0)
        size = 0
        for line in self.file:
            if not line.endswith(b"\n") or b"\0" in line:  # A lost sector reads as zeros.
                break  # The power failed while we wrote this line, so nobody knows of it.
            size += len(line)
            record = json.loads(line)
            if "entry" in record:
                self.log[record["index"]:] = [record["entry"]]
            else:
                self.current_term, self.voted_for = record["term"], record["vote"]
        self.file.truncate(size)
        os.fsync(self.file.fileno())  # The last process may have ended before its fsync.
        directory = os.open(folder, os.O_RDONLY)
        os.fsync(directory)  # The name of a new file must be on the disk, too.
        os.close(directory)

    def set_term(self, term, vote):
        self.current_term, self.voted_for = term, vote
        self.unsaved.append({"term": term, "vote": vote})

    def write_entry(self, index, entry):
        """Puts an entry in the log. Entries from this index on are replaced."""
        self.log[index:] = [entry]
        self.unsaved.append({"index": index, "entry": entry})

    def save_and_send(self):
        """First the disk, then the messages: a node must never forget what it has told others."""
        if self.unsaved:
            lines = "".join(json.dumps(record) + "\n" for record in self.unsaved)
            self.file.write(lines.encode())
            self.file.flush()
            os.fsync(self.file.fileno())
            self.unsaved.clear()
        for message in self.outbox:
            sys.stdout.write(json.dumps(message) + "\n")
        sys.stdout.flush()
        self.outbox.clear()

    # ---- Messages

    def send(self, dest, body):
        body["msg_id"] = self.next_id
        self.next_id += 1
        self.outbox.append({"src": self.id, "dest": dest, "body": body})

    def reply(self, request, body):
        self.send(request["src"], {**body, "in_reply_to": request["body"]["msg_id"]})

    def receive(self, message):
        body = message["body"]
        handlers = {
            "request_vote": self.on_request_vote,
            "request_vote_res": self.on_request_vote_res,
            "append_entries": self.on_append_entries,
            "append_entries_res": self.on_append_entries_res,
            "read": self.on_client_request,
            "write": self.on_client_request,
            "cas": self.on_client_request,
        }
        if body["type"] not in handlers:
            if "msg_id" in body and "in_reply_to" not in body:
                self.reply(message, error(10, f"this node does not know {body['type']}"))
            return
        if body.get("term", 0) > self.current_term:  # All messages between nodes have a term.
            self.set_term(body["term"], None)
            self.become_follower()
        handlers[body["type"]](message, body)

    # ---- Elections (§5.2)

    def restart_election_timer(self):
        self.deadline = time.monotonic() + self.election_timeout * random.uniform(1, 2)

    def on_timer(self):
        if self.role == "leader":
            self.send_entries()  # Without new entries it is a heartbeat.
        else:
            self.become_candidate()

    def become_follower(self):
        if self.role == "leader":
            self.restart_election_timer()
        self.role = "follower"
        self.leader = None
        for request in self.waiting.values():  # The next leader may commit their entries, or not.
            self.reply(request, error(0, f"{self.id} does not lead any more"))
        self.waiting.clear()

    def become_candidate(self):
        self.role = "candidate"
        self.leader = None
        self.set_term(self.current_term + 1, self.id)
        self.votes = {self.id}
        self.restart_election_timer()
        say(f"asks for votes in term {self.current_term}")
        for peer in self.peers:
            self.send(peer, {
                "type": "request_vote",
                "term": self.current_term,
                "candidate_id": self.id,
                "last_log_index": len(self.log) - 1,
                "last_log_term": self.log[-1]["term"],
            })
        self.count_votes()

    def on_request_vote(self, message, body):
        # The candidate's log must be as new as ours, or committed entries could get lost (§5.4.1).
        own_log = (self.log[-1]["term"], len(self.log) - 1)
        candidate_log = (body["last_log_term"], body["last_log_index"])
        granted = (
            body["term"] == self.current_term
            and self.voted_for in (None, body["candidate_id"])
            and candidate_log >= own_log
        )
        if granted:
            self.set_term(self.current_term, body["candidate_id"])
            self.restart_election_timer()
        self.reply(message, {
            "type": "request_vote_res",
            "term": self.current_term,
            "vote_granted": granted,
        })

    def on_request_vote_res(self, message, body):
        if self.role == "candidate" and body["term"] == self.current_term:
            self.votes.add(message["src"])
            self.count_votes()

    def count_votes(self):
        if len(self.votes) < self.majority:
            return
        say(f"leads term {self.current_term}")
        self.role = "leader"
        self.leader = self.id
        self.next_index = {peer: len(self.log) for peer in self.peers}
        self.match_index = {peer: 0 for peer in self.peers}
        self.append(None)  # An entry of our own term: it commits the entries before it (§8).

    # ---- The log (§5.3)

    def append(self, command):
        """The leader adds an entry to its log and sends it."""
        self.write_entry(len(self.log), {"term": self.current_term, "command": command})
        self.send_entries()
        self.commit_entries()  # A cluster of one node needs no answer.

    def send_entries(self):
        for peer in self.peers:
            self.send_entries_to(peer)
        self.deadline = time.monotonic() + self.heartbeat

    def send_entries_to(self, peer):
        first = self.next_index[peer]
        entries, size = [], 0
        for entry in self.log[first:first + BATCH_ENTRIES]:
            if size >= BATCH_BYTES:
                break
            entries.append(entry)
            size += len(json.dumps(entry))
        # The next message goes on after these entries, before the answer is here. If these get
        # lost, the follower refuses the next message, and its answer says where to go on.
        self.next_index[peer] += len(entries)
        self.send(peer, {
            "type": "append_entries",
            "term": self.current_term,
            "leader_id": self.id,
            "prev_log_index": first - 1,
            "prev_log_term": self.log[first - 1]["term"],
            "entries": entries,
            "leader_commit": self.commit_index,
        })

    def on_append_entries(self, message, body):
        answer = {"type": "append_entries_res", "term": self.current_term, "success": False}
        if body["term"] < self.current_term:
            self.reply(message, answer)  # from a leader of the past: our term tells it so
            return
        if self.role == "candidate":
            self.become_follower()
        self.leader = body["leader_id"]
        self.restart_election_timer()

        prev = body["prev_log_index"]
        if prev >= len(self.log):
            self.reply(message, {**answer, "go_on_at": len(self.log)})  # We miss entries.
            return
        if self.log[prev]["term"] != body["prev_log_term"]:
            wrong = self.log[prev]["term"]  # Go back over all entries of the wrong term at once.
            while self.log[prev - 1]["term"] == wrong:
                prev -= 1
            self.reply(message, {**answer, "go_on_at": prev})
            return

        for index, entry in enumerate(body["entries"], prev + 1):
            # An old message can arrive late. So replace an entry only if its term is wrong.
            if index >= len(self.log) or self.log[index]["term"] != entry["term"]:
                self.write_entry(index, entry)
        match = prev + len(body["entries"])  # Entries after it may differ from the leader's.
        self.commit_index = max(self.commit_index, min(body["leader_commit"], match))
        self.apply_entries()
        self.reply(message, {**answer, "success": True, "match_index": match})

    def on_append_entries_res(self, message, body):
        if self.role != "leader" or body["term"] != self.current_term:
            return
        peer = message["src"]
        if body["success"]:
            self.match_index[peer] = max(self.match_index[peer], body["match_index"])
            self.next_index[peer] = max(self.next_index[peer], self.match_index[peer] + 1)
            self.commit_entries()
            if self.match_index[peer] + 1 == self.next_index[peer] < len(self.log):
                self.send_entries_to(peer)  # It has all that was sent, and there is more.
        elif "go_on_at" in body:  # Without it the node has refused our message of an older term.
            # The next heartbeat goes on there. One loss causes many refusals, and a new message
            # for each of them would flood the node.
            self.next_index[peer] = max(self.match_index[peer] + 1, body["go_on_at"])

    def commit_entries(self):
        """The leader commits what a majority has. It counts only copies of entries of its own term;
        the entries before them are committed with them (§5.4.2 and figure 8)."""
        copies = sorted([len(self.log) - 1, *self.match_index.values()], reverse=True)
        index = copies[self.majority - 1]
        if index > self.commit_index and self.log[index]["term"] == self.current_term:
            self.commit_index = index
            self.apply_entries()

    # ---- Clients (§8)

    def on_client_request(self, message, body):
        if self.role != "leader":
            who = f"{self.leader} leads" if self.leader else "there is no leader"
            self.reply(message, error(11, f"{self.id} is not the leader: {who}"))
            return
        if len(json.dumps(body)) > COMMAND_BYTES_MAX:  # Its entry would block all later ones.
            self.reply(message, error(12, f"the request has more than {COMMAND_BYTES_MAX} bytes"))
            return
        # Reads go through the log as well. So they see each write that was confirmed before.
        self.waiting[len(self.log)] = message
        self.append({name: body[name] for name in body if name != "msg_id"})

    def apply_entries(self):
        """All nodes apply the same commands in the same order. The leader answers the clients."""
        while self.last_applied < self.commit_index:
            self.last_applied += 1
            command = self.log[self.last_applied]["command"]
            answer = self.apply(command) if command else None
            if self.last_applied in self.waiting:
                self.reply(self.waiting.pop(self.last_applied), answer)

    def apply(self, command):
        key = json.dumps(command["key"])  # 1 and "1" are two keys.
        if command["type"] == "write":
            self.store[key] = command["value"]
            return {"type": "write_ok"}
        if key not in self.store:
            return error(20, f"the key {key} does not exist")
        if command["type"] == "read":
            return {"type": "read_ok", "value": self.store[key]}
        if self.store[key] != command["from"]:
            return error(22, f"the value is {json.dumps(self.store[key]):.80}")
        self.store[key] = command["to"]
        return {"type": "cas_ok"}


def error(code, text):
    return {"type": "error", "code": code, "text": text}


def say(text):
    print(text, file=sys.stderr, flush=True)


def main():
    node = None
    rest = b""
    while True:
        wait = max(0, node.deadline - time.monotonic()) if node else None
        if select.select([0], [], [], wait)[0]:
            data = os.read(0, 1 << 16)
            if not data:
                return
            *lines, rest = (rest + data).split(b"\n")
            for message in map(json.loads, lines):
                if message["body"]["type"] == "init":
                    node = Node(message["body"])
                    node.reply(message, {"type": "init_ok"})
                else:
                    node.receive(message)
        if node:
            if time.monotonic() >= node.deadline:
                node.on_timer()
            node.save_and_send()


if __name__ == "__main__":
    main()
