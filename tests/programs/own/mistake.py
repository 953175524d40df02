#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Runs clusters/own/raft.py with one mistake, to test what finds it.

    raftctl up 3 -- python3 mistake.py second_vote
    mistake.py                       lists the mistakes
    mistake.py --print second_vote   prints the source with the mistake

Each mistake is an edit: a text that the source has exactly once, and its replacement.
"""
import os
import sys

SOURCE = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../../clusters/own/raft.py")

MISTAKES = {
    "second_vote": (
        "a second vote in a term",
        ('\n            and self.voted_for in (None, body["candidate_id"])', ""),
    ),
    "older_log": (
        "a vote for an older log",
        ("\n            and candidate_log >= own_log", ""),
    ),
    "forgotten_vote": (
        "a vote forgotten at a restart",
        ('= record["term"], record["vote"]', '= record["term"], None'),
    ),
    "no_step_back": (
        "a leader that hears of a higher term goes on",
        ("> self.current_term:  #", '> self.current_term and self.role != "leader":  #'),
        ("< self.current_term:", '< self.current_term or self.role == "leader":'),
    ),
    "own_vote_twice": (
        "a candidate counts its own vote twice",
        ("self.votes = {self.id}", 'self.votes = {self.id, "itself"}'),
    ),
    "confirmed_cut": (
        "a new leader cuts off entries that were confirmed",
        ("        self.append(None)  #", "        del self.log[self.commit_index + 1:]\n"
         "        self.next_index = {peer: len(self.log) for peer in self.peers}\n"
         "        self.append(None)  #"),
    ),
    "old_term_counted": (
        "an entry of an old term is committed by counting copies",
        (' and self.log[index]["term"] == self.current_term', ""),
        ("        self.append(None)  #", "        self.send_entries()  #"),
    ),
    "always_cut": (
        "a follower cuts its log at each append, also at one that comes late",
        ("        for index, entry in enumerate(body[\"entries\"], prev + 1):\n",
         "        del self.log[prev + 1:]\n"
         "        for index, entry in enumerate(body[\"entries\"], prev + 1):\n"),
    ),
    "early_answer": (
        "a write is answered before it is committed",
        ("        self.waiting[len(self.log)] = message\n",
         '        if body["type"] == "write":\n'
         '            self.reply(message, {"type": "write_ok"})\n'
         "        else:\n"
         "            self.waiting[len(self.log)] = message\n"),
    ),
    "stale_read": (
        "each node answers reads from its own copy",
        ('        if self.role != "leader":\n            who =',
         '        if body["type"] == "read":\n'
         "            self.reply(message, self.apply(body))\n"
         "            return\n"
         '        if self.role != "leader":\n            who ='),
    ),
    "applied_twice": (
        "a command is applied a second time, later",
        ("        self.waiting[len(self.log)] = message\n",
         '        again = self.log[max(0, len(self.log) - 3)]["command"]\n'
         '        if again and again["type"] == "write":\n'
         "            self.append(again)\n"
         "        self.waiting[len(self.log)] = message\n"),
    ),
    "uncompared_commit": (
        "a follower commits entries that it has not compared",
        ('min(body["leader_commit"], match)', 'min(body["leader_commit"], len(self.log) - 1)'),
    ),
    "passed_on_twice": (
        "a request that is passed on to the leader and arrives twice is applied twice",
        ("        self.next_id = 1\n", "        self.next_id = 1\n        self.passed_on = {}\n"),
        ('        if body["type"] not in handlers:\n',
         '        if body["type"] not in handlers and body.get("in_reply_to") in self.passed_on:\n'
         '            self.reply(self.passed_on.pop(body["in_reply_to"]), body)\n'
         '        if body["type"] not in handlers:\n'),
        ('        if self.role != "leader":\n            who =',
         '        if self.leader in self.peers and message["src"] not in self.peers:\n'
         "            self.passed_on[self.next_id] = message\n"
         "            self.send(self.leader, dict(body))\n"
         "            return\n"
         '        if self.role != "leader":\n            who ='),
    ),
    "equal_timeouts": (
        "all nodes have the same election timeout",
        (" * random.uniform(1, 2)", ""),
    ),
    "sent_before_saved": (
        "messages are sent before the disk has what they promise",
        ("        if self.unsaved:\n",
         "        for message in self.outbox:\n"
         "            print(json.dumps(message), flush=True)\n"
         "        self.outbox.clear()\n"
         "        if self.unsaved:\n"),
    ),
    "late_refusal": (
        "a leader crashes when its message of an older term is refused",
        ('elif "go_on_at" in body:', "else:"),
    ),
    # clusters/own/find_the_mistake.py is what --print prints of this one.
    "find_the_mistake": (
        "a candidate counts each answer as a vote",
        (' and body["vote_granted"]:', ":"),
        ('"""A Raft node in one file: elections, a replicated log, restarts, and a key-value store '
         "on top.\n\n    raftctl up 3 -- python3 raft.py\n",
         '"""A Raft node with one mistake. Which line is wrong?\n\n'
         "    raftctl up 3 -d -- python3 find_the_mistake.py\n"
         "    raftctl chaos\n\n"
         "The manual page raftctl-own-nodes(7) has the solution, at its end. raft.py is this file "
         "without\nthe mistake.\n"),
    ),
}


def source_with(name):
    with open(SOURCE, encoding="utf-8") as file:
        source = file.read()
    for old, new in MISTAKES[name][1:]:
        if source.count(old) != 1:
            sys.exit(f"{name}: the source has this text {source.count(old)} times, not once: {old}")
        source = source.replace(old, new)
    return source


def main():
    arguments = sys.argv[1:]
    name = arguments[-1] if arguments else None
    if name not in MISTAKES:
        for name, (title, *_) in MISTAKES.items():
            print(f"{name:18}{title}")
        sys.exit(2 if arguments else 0)
    source = source_with(name)
    if arguments[0] == "--print":
        print(source, end="")
    else:
        exec(compile(source, SOURCE, "exec"), {"__name__": "__main__"})


if __name__ == "__main__":
    main()
