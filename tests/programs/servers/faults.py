#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""faults.py CHECK [NUMBER]: checks the faults on a running cluster of three chatter.py.

The receivers are the witnesses. A check waits for messages, never for a time. RAFTCTL_BIN names raftctl.
"""
import collections
import concurrent.futures
import datetime
import itertools
import json
import os
import random
import select
import socket
import statistics
import subprocess
import sys
import time

NODES = (1, 2, 3)
LINKS = list(itertools.permutations(NODES, 2))
PATIENCE = int(os.environ.get("PATIENCE", 60))  # seconds
CONTROL = "unix"  # No fault reaches this way, so a check that finds no leak there is blind.


def raftctl(*words):
    return subprocess.run([os.environ.get("RAFTCTL_BIN", "raftctl"), *map(str, words)], check=True, text=True,
                          stdout=subprocess.PIPE).stdout


class Cluster:
    def __init__(self, ways=None):
        self.heard = collections.defaultdict(list)  # ms on the way, by sender, receiver, way and word
        self.order = collections.defaultdict(list)  # words, by sender, receiver and way
        self.latest = {}  # the date when the last message was heard, by sender, receiver and way
        self.answers = {}
        self.rest = collections.defaultdict(bytes)
        ports = {n: int(raftctl("port", f"n{n}", "--format", "{port}")) for n in NODES}
        self.sockets = {n: socket.create_connection(("127.0.0.1", ports[n])) for n in NODES}
        addresses = {n: answer["addresses"] for n, answer in self.ask({"own": ports[1]}).items()}
        all_ways = self.ask({"meet": addresses})[1]["ways"]
        self.ways = ways or all_ways
        self.say("hello")
        self.ways = ways or self.ask({})[1]["ways"]

    def wait(self, is_done):
        while not is_done():
            ready = select.select(self.sockets.values(), [], [], PATIENCE)[0]
            assert ready, f"nothing was heard for {PATIENCE} s"
            for node, s in self.sockets.items():
                if s in ready:
                    self.read(node, s.recv(1 << 20))

    def read(self, node, data):
        assert data, f"n{node} has ended"
        *lines, self.rest[node] = (self.rest[node] + data).split(b"\n")
        for value in map(json.loads, lines):
            if isinstance(value, dict):
                self.answers[node] = value
            else:
                sender, way, word, sent, heard, date = value
                self.heard[sender, node, way, word].append((heard - sent) / 1e6)
                self.order[sender, node, way].append(word)
                self.latest[sender, node, way] = date

    def ask(self, command, nodes=NODES):
        self.answers = {}
        for node in nodes:
            self.sockets[node].sendall(json.dumps(command).encode() + b"\n")
        self.wait(lambda: len(self.answers) == len(nodes))
        return self.answers

    def expect(self, word, links, ways):
        missing = {(*link, way, word) for link in links for way in ways}
        try:
            self.wait(lambda: all(self.heard.get(key) for key in missing))
        except AssertionError as error:
            sys.exit(f"{error}; missing: {sorted(key for key in missing if not self.heard.get(key))}")

    def say(self, word, links=LINKS):
        self.ask({"say": word, "ways": self.ways})
        self.expect(word, links, self.ways)

    def send(self, word, ways, **more):
        self.ask({"say": word, "ways": ways, "to": 2, **more}, [1])


def leaks(cluster, rounds=10):
    """Random sets of one-way cuts. Nothing crosses them, all crosses the other links, and a stream loses nothing."""
    seed = int(os.environ.get("SEED", 1))
    dice = random.Random(seed)
    crossed, passed = collections.Counter(), 0
    for word in range(rounds):
        cut = dice.sample(LINKS, dice.randint(1, 4))
        for sender, receiver in cut:
            raftctl("partition", "--add", "one-way", f"n{sender}:n{receiver}")
        cluster.say(word, set(LINKS) - set(cut))
        cluster.expect(word, cut, [CONTROL])
        cluster.ask({})
        crossed.update(way for link in cut for way in cluster.ways if cluster.heard.get((*link, way, word)))
        passed += (len(LINKS) - len(cut)) * len(cluster.ways)
        raftctl("heal")
        cluster.expect(word, cut, ["tcp", "tcp-answer"])
    for link, way in itertools.product(LINKS, ["tcp", "tcp-answer"]):
        assert [word for word in cluster.order[(*link, way)] if word != "hello"] == list(range(rounds))
    control = crossed.pop(CONTROL)
    print(f"{rounds} sets of cuts (seed {seed}), {len(cluster.ways) - 1} ways: {sum(crossed.values())} messages crossed, "
          f"{passed} used open links; the control leaked {control}")
    assert not crossed, crossed


def onset(cluster, rounds=2):
    """How long a cut takes to hold, while n1 sends to n2 without a pause. The time of an event is rounded down to 1 ms."""
    def cut():
        began = time.monotonic()
        answer = raftctl("--json", "partition", "one-way", "n1:n2")
        took.append(time.monotonic() - began)
        return json.loads(answer)["seq"]

    words, late, took = itertools.count(), [], []
    for _ in range(rounds):
        with concurrent.futures.ThreadPoolExecutor() as pool:
            command = pool.submit(cut)
            while not command.done():
                cluster.send(next(words), ["tcp", "udp"])
        cluster.send(word := next(words), ["tcp", "udp", CONTROL])
        cluster.expect(word, [(1, 2)], [CONTROL])
        events = raftctl("events", "--json", "--type", "fault", "--since", command.result())
        made = json.loads(events.splitlines()[-1])["time"]
        made = datetime.datetime.strptime(made, "%Y-%m-%dT%H:%M:%S.%f%z").timestamp()
        cluster.ask({})
        late.append(max(0, *(cluster.latest[1, 2, way] - made for way in ("tcp", "udp"))))
        assert not any(cluster.heard.get((1, 2, way, word)) for way in ("tcp", "udp"))
        raftctl("heal")
        cluster.expect(word, [(1, 2)], ["tcp"])
    for name, times in [("the last message arrives after the fault is set", late), ("raftctl partition takes", took)]:
        print(f"{rounds} cuts, {name}: median {1000 * statistics.median(times):.1f} ms, "
              f"99 %: {1000 * sorted(times)[(len(times) * 99 - 1) // 100]:.1f} ms")


def delay(cluster, rounds=1):
    """A delay of 200 ms from n1 to n2 is never short."""
    raftctl("link", "n1:n2", "delay=200ms")
    for word in range(rounds):
        cluster.say(word)
    slow, back = ([ms for way in cluster.ways if way != CONTROL for word in range(rounds)
                   for ms in cluster.heard[(*link, way, word)]] for link in [(1, 2), (2, 1)])
    print(f"delay 200 ms: least {min(slow):.1f} ms, median excess {statistics.median(slow) - 200:.1f} ms; "
          f"the other direction takes {statistics.median(back):.1f} ms (median)")
    assert min(slow) >= 200


def shares(cluster):
    """Loss and dup apply to UDP, and leave TCP alone."""
    raftctl("link", "n1:n2", "loss=100%")
    cluster.send("lost", ["udp", "tcp"])
    cluster.expect("lost", [(1, 2)], ["tcp"])
    raftctl("heal")
    raftctl("link", "n1:n2", "dup=100%")
    cluster.send("twice", ["udp", "tcp"])
    cluster.wait(lambda: cluster.order[1, 2, "udp"].count("twice") == 2)
    cluster.expect("twice", [(1, 2)], ["tcp"])
    raftctl("heal")
    raftctl("link", "n1:n2", "reorder=100%")
    raftctl("rate", "0.001")
    cluster.send("first", ["udp"])
    raftctl("heal")
    cluster.send("second", ["udp"])
    cluster.expect("first", [(1, 2)], ["udp"])
    assert cluster.order[1, 2, "udp"] == ["hello", "twice", "twice", "second", "first"], cluster.order[1, 2, "udp"]
    assert cluster.order[1, 2, "tcp"] == ["hello", "lost", "twice"]


def held(cluster):
    """A frozen node gets nothing, until a step or `held` passes it. A breakpoint stops before bytes of TCP."""
    def wait_for(count):
        while len(rows := json.loads(raftctl("held", "n2", "--json"))["nodes"][0]["held"]) < count:
            pass
        return [f"n2.{row['id']}" for row in rows]

    raftctl("freeze")
    for count, (word, way) in enumerate([("a", "tcp"), ("b", "tcp"), ("c", "udp"), ("d", "udp"), ("e", "udp")], 1):
        cluster.send(word, [way])
        names = wait_for(count)
    print(raftctl("held", "n2"), end="")
    cluster.ask({})
    assert not any(cluster.heard.get((1, 2, way, word)) for way in ("tcp", "udp") for word in "abcde")
    for wrong in (["drop", names[0]], ["deliver", names[1]]):
        try:
            sys.exit("not refused: " + raftctl("held", *wrong))
        except subprocess.CalledProcessError:
            pass
    raftctl("step", "n2")
    cluster.expect("a", [(1, 2)], ["tcp"])
    raftctl("held", "drop", names[2])
    raftctl("held", "deliver", names[4])
    cluster.expect("e", [(1, 2)], ["udp"])
    assert cluster.order[1, 2, "tcp"] == ["hello", "a"]
    raftctl("continue")
    cluster.say("after")
    assert cluster.order[1, 2, "tcp"] == ["hello", "a", "b", "after"]
    assert cluster.order[1, 2, "udp"] == ["hello", "e", "d", "after"]
    raftctl("break", "add", "before-process", "--node", "n2", "--peer", "n1", "--once")
    cluster.send("hit", ["tcp"])
    raftctl("wait", "break")
    assert '"hit"' in raftctl("held", "n2") and "hit" not in cluster.order[1, 2, "tcp"]
    raftctl("continue")
    cluster.expect("hit", [(1, 2)], ["tcp"])


def backlog(cluster, count=100):
    """Datagrams for a frozen node all arrive, also if their sender cannot read the answers at once."""
    raftctl("freeze", "n2")
    for word in range(count):
        cluster.send(word, ["udp"])
    while (listed := len(json.loads(raftctl("held", "n2", "--json"))["nodes"][0]["held"])) < 64:
        pass
    raftctl("pause", "n1")
    raftctl("continue")
    raftctl("resume", "n1")
    cluster.expect(count - 1, [(1, 2)], ["udp"])
    assert (listed, cluster.order[1, 2, "udp"]) == (64, ["hello", *range(count)])


def large(cluster):
    """More bytes than all buffers hold wait for the end of a cut, and arrive."""
    raftctl("partition", "--for", "500ms", "one-way", "n1:n2")
    cluster.send("large", ["tcp"], pad=32 << 20)
    cluster.expect("large".ljust(20, "."), [(1, 2)], ["tcp"])


def crowd(cluster, count=400):
    """Many connections wait for a paused node, more than the socket between two relays can hand over. All arrive."""
    raftctl("pause", "n2")
    for word in range(count):
        cluster.ask({"say": word, "ways": ["tcp-once"], "to": 2}, [1])
    raftctl("resume", "n2")
    cluster.wait(lambda: len(cluster.order[1, 2, "tcp-once"]) > count)
    assert set(cluster.order[1, 2, "tcp-once"]) == {"hello", *range(count)}


def restart(cluster):
    """What is on its way keeps no port of a killed node open."""
    for stop, resume in [("pause", ["resume", "n2"]), ("freeze", ["continue"])]:
        raftctl(stop, "n2")
        cluster.send("waits", cluster.ways)
        raftctl("kill", "n1")
        raftctl("start", "n1")
        raftctl(*resume)
        cluster = Cluster()


if __name__ == "__main__":
    checks = {check.__name__: check for check in (leaks, onset, delay, shares, held, backlog, large, crowd, restart)}

    # Some ways close a connection after each message. No receiver reports that, and a frozen node would hold it.
    ways = ["tcp", "udp"] if sys.argv[1] == "held" else None
    checks[sys.argv[1]](Cluster(ways), *map(int, sys.argv[2:]))
