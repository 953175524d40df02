# SPDX-License-Identifier: MIT
"""Partitions an application and its cluster, whose nodes are talker.py. The receivers are the witnesses.

A word that is sent after `partition` has returned must not be heard across a cut before `heal` is started. It must be
heard on all other links, and after `heal` on the cut connections too, which shows that the witnesses work.
"""
import itertools
import json
import os
import random
import select
import socket
import time

from common import HERE, application, raftctl, wait_until

NODES = ["n1", "n2", "store/n1", "store/n2", "store/n3"]
LINKS = set(itertools.permutations(NODES, 2))
LASTING = ["kept", "accepted"]
WAYS = LASTING + ["new"]
LINGER_S = 0.02  # A leak may be slower than the open links.


def find_port(node, placeholder):
    return int(raftctl(f"port {node} --format {placeholder}"))


class Talkers:
    def __init__(self):
        self.heard = {}  # the time, by sender, receiver, way and word
        self.rest = dict.fromkeys(NODES, b"")
        self.controls = {}
        ports = {node: find_port(node, "{port}") for node in NODES}

        for node in NODES:
            address = ("127.0.0.1", find_port(node, "{port2}"))
            wait_until(lambda: self.connect(node, address), node)
        for node, control in self.controls.items():
            control.sendall(json.dumps([node, ports]).encode() + b"\n")
        self.expect("hello", LINKS, ["kept"])

    def connect(self, node, address):
        self.controls[node] = socket.socket()
        return self.controls[node].connect_ex(address) == 0

    def say(self, word):
        for control in self.controls.values():
            control.sendall(f"{word}\n".encode())

    def expect(self, word, links, ways):
        while missing := [(*link, way) for link in links for way in ways if (*link, way, word) not in self.heard]:
            ready = select.select(self.controls.values(), [], [], 60)[0]
            assert ready, f"word {word} was not heard: {missing}"
            for node, control in self.controls.items():
                if control in ready:
                    self.read(node, control.recv(1 << 20))

    def read(self, node, data):
        assert data, f"{node} has ended"
        *lines, self.rest[node] = (self.rest[node] + data).split(b"\n")
        for line in lines:
            sender, way, word, ns = line.decode().split()
            self.heard[sender, node, way, word] = int(ns)


def draw(dice):
    """Returns the arguments of `partition`, and the links that it cuts."""
    kind = dice.choice(["isolate", "group", "groups", "cut"])
    if kind == "cut":
        pair = (dice.choice(NODES[:2]), dice.choice(NODES[2:]))
        return "cut " + "-".join(pair), {pair, pair[::-1]}

    side = dice.sample(NODES, 1 if kind == "isolate" else dice.randint(1, 4))
    cut = {link for link in LINKS if (link[0] in side) != (link[1] in side)}
    others = ",".join(node for node in NODES if node not in side)
    return {"isolate": f"isolate {side[0]}", "group": ",".join(side), "groups": f"{','.join(side)} {others}"}[kind], cut


def run(count=1000):
    seed = int(os.environ.get("SEED", 1))
    dice = random.Random(seed)
    rounds = []

    with application(f"-f {HERE}/talker.yaml"):
        talkers = Talkers()
        for word in map(str, range(count)):
            arguments, cut = draw(dice)
            raftctl(f"partition {arguments}")
            talkers.say(word)
            talkers.expect(word, LINKS - cut, WAYS)
            time.sleep(LINGER_S)
            rounds.append((word, arguments, cut, time.monotonic_ns()))
            raftctl("heal")
            talkers.expect(word, cut, LASTING)

    blocked = [(arguments, *link, way, talkers.heard.get((*link, way, word), healed) < healed)
               for word, arguments, cut, healed in rounds for link in cut for way in WAYS]
    crossed = [message[:-1] for message in blocked if message[-1]]
    between = sum(("/" in sender) != ("/" in receiver) for _, sender, receiver, *_ in blocked)
    print(f"partitions: {count} (seed {seed}); {len(blocked)} messages were sent into cuts, {between} of them between the "
          f"clusters, and {len(crossed)} crossed", *crossed[:10], sep="\n", flush=True)
    return not crossed
