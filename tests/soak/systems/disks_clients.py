# SPDX-License-Identifier: MIT
"""HTTP clients of the key-value store, and the checks of what they saw."""
import itertools
import json
import random
import subprocess
import threading
import time
import urllib.parse
from concurrent.futures import ThreadPoolExecutor

from disks_cluster import LIMIT, WORK, Wrong, connect, exchange

WRITERS, READERS = 3, 2
PAUSE = 0.1  # seconds before a request is repeated
SHARED = 2  # keys of a round that all clients use
METHODS = {'put': 'PUT', 'del': 'DELETE', 'get': 'GET'}
OUTCOMES = {200: 'ok', 204: 'ok', 404: 'not_found'}


class Round:
    """Has keys of its own, so its history can be checked alone. A call without an answer counts as unknown."""

    def __init__(self, number):
        self.number, self.lines = number, []
        self.shared = [f'{number}-shared-{i}' for i in range(SHARED)]
        self.keys = list(self.shared)


class Clients:
    def __init__(self, cluster, raftctl, seed, pause):
        self.cluster, self.raftctl = cluster, raftctl
        self.pause = pause  # seconds between two requests of a client, on average
        self.rounds, self.calls = [Round(0)], itertools.count(1)
        self.kept = []  # key and value of the acknowledged writes that nothing overwrites
        self.writes = [0] * WRITERS
        self.is_over = False
        self.threads = [threading.Thread(target=self.run, args=(i, random.Random(f'{seed} {i}')), daemon=True)
                        for i in range(WRITERS + READERS)]
        for thread in self.threads:
            thread.start()

    def pick_host(self, choose):
        """Removed nodes are asked too."""
        return choose.choice(list(self.cluster.nodes.values())).host

    def run(self, number, choose):
        links = {}
        try:
            steps = self.write_on(number, choose, links) if number < WRITERS else self.read_on(choose, links)
            for _ in steps:
                time.sleep(choose.uniform(0, 2 * self.pause))
        except Exception as error:  # the main thread raises it
            self.cluster.errors.append(error)

    def ask(self, links, host, verb, key, value=None, headers=None):
        if host not in links:
            links[host] = connect(host)
        answer = exchange(links[host], METHODS[verb], f'/kv/{key}', value, headers)
        if answer[0] not in (0, 307, 503, *OUTCOMES):
            raise Wrong(f'{verb} {key} on host {host}: {answer[0]} {answer[1]}')
        return answer

    def begin(self, lines, verb, key, value=None):
        name = str(next(self.calls))
        lines.append(json.dumps({'call': name, 'verb': verb, 'key': key, 'value': value}))
        return name

    @staticmethod
    def end(lines, name, answer):
        code, body, headers = answer
        lines.append(json.dumps({'answer': name, 'status': OUTCOMES.get(code, 'failed'), 'value': body if code == 200 else None,
                                 'index': int(headers.get('X-Raft-Index', 0))}))

    def write_on(self, number, choose, links):
        """Repeats each update until it has an answer. Its number makes it run once."""
        known = 0
        for seq in itertools.takewhile(lambda _: not self.is_over, itertools.count(1)):
            present, kind = self.rounds[-1], choose.choices(('keep', 'put', 'del'), (3, 6, 1))[0]
            verb, key = 'del' if kind == 'del' else 'put', choose.choice(present.shared)
            value = None if kind == 'del' else f'{number}-{seq}' + 'x' * (3000 if seq % 50 == 0 else 0)
            if kind == 'keep':
                key = f'{present.number}-{number}-{seq}'
                present.keys.append(key)
            headers = {'X-Raft-Client': f'{number + 1:032x}', 'X-Raft-Seq': str(seq), 'X-Raft-Known': str(known)}
            name, host = self.begin(present.lines, verb, key, value), self.pick_host(choose)
            while (answer := self.ask(links, host, verb, key, value, headers))[0] not in OUTCOMES:
                if answer[0] == 307:
                    host = int(urllib.parse.urlsplit(answer[2]['Location']).hostname.split('.')[-1])
                else:
                    host = self.pick_host(choose)
                time.sleep(0.005 if answer[0] == 307 else PAUSE)
            self.end(present.lines, name, answer)
            known = int(answer[2].get('X-Raft-Index', known))
            if kind == 'keep':
                self.kept.append((key, value))
            self.writes[number] += 1
            yield

    def read_on(self, choose, links):
        """Reads shared keys, and acknowledged writes of any age."""
        while not self.is_over:
            host, present = self.pick_host(choose), self.rounds[-1]
            if self.kept and choose.random() < 0.4:
                key, value = choose.choice(choose.choice((self.kept, self.kept[-10:])))
                code, body, _ = self.ask(links, host, 'get', key)
                if code in OUTCOMES and (code, body) != (200, value):
                    raise Wrong(f'an acknowledged write is lost: host {host} answers {code} for the key {key}')
            else:
                self.read(links, host, present, choose.choice(present.shared))
            yield

    def read(self, links, host, part, key):
        name = self.begin(part.lines, 'get', key)
        answer = self.ask(links, host, 'get', key)
        self.end(part.lines, name, answer)
        return answer[:2]

    def await_writes(self, count):
        goal = sum(self.writes) + count
        self.cluster.wait('clients write', lambda: sum(self.writes) >= goal, 0.05)

    def read_all(self, node, rounds):
        """Returns the values of all keys of these rounds on a node. The reads become part of the history."""
        links, state = {}, {}
        for part in rounds:
            for key in list(part.keys):
                until = time.monotonic() + LIMIT
                while (answer := self.read(links, node.host, part, key))[0] not in OUTCOMES:
                    if time.monotonic() > until:
                        raise Wrong(f'{node.name} does not answer a read in {LIMIT} s: {answer}')
                    time.sleep(PAUSE)
                if answer[0] == 200:
                    state[key] = answer[1]
        links[node.host].close()
        return state

    def judge(self, rounds):
        with open(f'{WORK}/logs/history', 'w', encoding='utf-8') as file:
            for part in rounds:
                file.writelines(line + '\n' for line in list(part.lines))
        done = subprocess.run([self.raftctl, 'check', '--history', f'{WORK}/logs/history'], text=True, capture_output=True)
        if done.returncode != 0:
            raise Wrong(f'raftctl check --history: {done.stdout}{done.stderr}')
        return done.stdout.strip()

    def end_round(self):
        self.rounds.append(Round(len(self.rounds)))
        self.read_all(self.cluster.await_leader(), self.rounds[-2:-1])
        self.judge(self.rounds[-2:-1])

    def check(self):
        """Stops the clients, and reads every key on every member. Returns the verdict on the whole history."""
        self.is_over = True
        self.cluster.wait('each write gets an answer', lambda: not any(thread.is_alive() for thread in self.threads))
        nodes = [self.cluster.nodes[number] for number in sorted(self.cluster.members)]
        with ThreadPoolExecutor(len(nodes)) as pool:
            states = list(pool.map(lambda node: self.read_all(node, self.rounds), nodes))
        for node, state in zip(nodes, states):
            lost = [key for key, value in self.kept if state.get(key) != value]
            if lost:
                raise Wrong(f'{node.name} has lost {len(lost)} acknowledged writes, the first one of the key {lost[0]}')
            if state != states[0]:
                raise Wrong(f'{node.name} has another state than {nodes[0].name}')
        return self.judge(self.rounds)
