# SPDX-License-Identifier: MIT
"""Three nodes without a supervisor, as on three hosts, and clients that remember what was acknowledged."""
import http.client
import itertools
import json
import os
import socket
import subprocess
import threading
import time
import urllib.parse

LIMIT = 60  # seconds for whatever the cluster has to do
CLIENTS = 4
SNAPSHOT_EVERY = 200


class Wrong(Exception):
    """The cluster did something that no user may see."""


def free_ports(count):
    held = [socket.create_server(('127.0.0.1', 0)) for _ in range(count)]
    return [one.getsockname()[1] for one in held]


class Node:
    def __init__(self, folder, number, port):
        self.folder, self.id, self.port, self.process = folder, number, port, None

    def start(self, program, *options):
        """Returns when the node is ready."""
        self.program = program
        if '--key' not in options:
            options += ('--key', 'none')
        reader, writer = os.pipe()
        with open(f'{self.folder}/n{self.id}.log', 'a', encoding='utf-8') as log:
            self.process = subprocess.Popen(
                [program, '--spec', f'{self.folder}/cluster.json', '--id', str(self.id), '--data', f'{self.folder}/n{self.id}',
                 '--ready-fd', str(writer), '--snapshot-every', str(SNAPSHOT_EVERY), '--snapshot-keep', '20', *options],
                pass_fds=[writer], stdout=log, stderr=log)
        os.close(writer)
        with os.fdopen(reader, encoding='utf-8') as ready:
            line = ready.readline().strip()
        if line != 'ok':
            raise Wrong(f'n{self.id} does not start with {program}: {line}')

    def end(self, is_kind=True):
        (self.process.terminate if is_kind else self.process.kill)()
        code = self.process.wait()
        if is_kind and code != 0:
            raise Wrong(f'n{self.id} ended with {code}, not 0')

    def ask(self, method, path, body=None, headers=None):
        """Returns the status, the body and the headers of an answer; the status is 0 if there is none."""
        connection = http.client.HTTPConnection('127.0.0.1', self.port, timeout=5)
        try:
            connection.request(method, path, body, headers or {})
            answer = connection.getresponse()
            return answer.status, answer.read(), answer.headers
        except (OSError, http.client.HTTPException):
            return 0, b'', {}
        finally:
            connection.close()

    def read(self, key):
        """Returns the status and the value of a key. A node that has no leader at the moment is asked again."""
        until, code = time.monotonic() + LIMIT, 503
        while code in (0, 503) and time.monotonic() < until:
            code, body, _ = self.ask('GET', f'/kv/{key}')
        return code, body

    def status(self):
        code, body, _ = self.ask('GET', '/status')
        return json.loads(body) if code == 200 else {}


class Writer(threading.Thread):
    """Writes one key after the other. Each write has a number, so that it runs once however often it is sent."""

    def __init__(self, cluster, number):
        super().__init__(daemon=True)
        self.cluster, self.number = cluster, number
        self.acknowledged, self.longest, self.fault = {}, 0, None

    def write(self, key, value, seq):
        headers = {'X-Raft-Client': f'{self.number + 1:032x}', 'X-Raft-Seq': str(seq), 'X-Raft-Known': str(self.known)}
        until, at = time.monotonic() + LIMIT, seq
        while time.monotonic() < until:
            code, body, answer = self.cluster.nodes[at % 3].ask('PUT', f'/kv/{key}', value, headers)
            if code == 204:
                self.known = int(answer['X-Raft-Index'])
                return
            if code == 307:
                port = urllib.parse.urlsplit(answer['Location']).port
                at = [node.port for node in self.cluster.nodes].index(port)
            elif code in (0, 503):
                at += 1
                time.sleep(0.01)
            else:
                raise Wrong(f'PUT {key}: {code} {body}')
        raise Wrong(f'PUT {key}: no answer in {LIMIT} s')

    def run(self):
        seq, self.known = 0, 0
        try:
            while not self.cluster.is_over:
                seq += 1
                value = f'{self.number}-{seq} ' + 'x' * (100000 if seq % 200 == 0 else 10)
                begin = time.monotonic()
                self.write(f'{self.number}-{seq % 400}', value, seq)
                self.longest = max(self.longest, time.monotonic() - begin)
                self.acknowledged[f'{self.number}-{seq % 400}'] = value
                self.count = seq
        except Exception as fault:  # the main thread raises it
            self.fault = fault


class Reply:
    """The only write of a client, which retries it much later. Its key is overwritten, so that a second run would show."""

    def __init__(self, cluster, number):
        self.cluster, self.key = cluster, f'once-{number}'
        self.value = 'v' * (20000 if number % 2 else 5)
        known = max(node.status().get('commit', 0) for node in cluster.nodes)
        self.headers = {'X-Raft-Client': f'f{number:031x}', 'X-Raft-Seq': '1', 'X-Raft-Known': str(known)}
        self.index = self.put(cluster.nodes, self.value, self.headers)[1]['X-Raft-Index']
        self.put(cluster.nodes, 'later', {})

    def put(self, nodes, value, headers):
        """Returns the status and the headers of the first of these nodes that knows the outcome."""
        until = time.monotonic() + LIMIT
        while time.monotonic() < until:
            for node in nodes:
                code, _, answer = node.ask('PUT', f'/kv/{self.key}', value, headers)
                if code not in (0, 307, 503):
                    return code, answer
            time.sleep(0.01)
        raise Wrong(f'PUT {self.key}: no answer in {LIMIT} s')

    def check(self):
        """Each node answers a retry as the first attempt was answered, and applies no other write with that name."""
        for node in self.cluster.nodes:
            code, answer = self.put([node], self.value, self.headers)
            if (code, answer['X-Raft-Index']) != (204, self.index):
                raise Wrong(f'n{node.id} answers the retry of {self.key} with {code}: {answer}')
            code, answer = self.put([node], 'other', self.headers)
            if code != 409:
                raise Wrong(f'n{node.id} answers another write with the name of {self.key} with {code}: {answer}')
            if node.read(self.key) != (200, b'later'):
                raise Wrong(f'the name of {self.key} has run twice')


class Cluster:
    def __init__(self, folder, transport, options=()):
        self.options = options
        ports = free_ports(6)
        self.nodes = [Node(folder, i + 1, ports[i]) for i in range(3)]
        with open(f'{folder}/cluster.json', 'w', encoding='utf-8') as file:
            json.dump({'schema': 'raftctl.cluster/1', 'name': 'rolling', 'cluster': '00000000000000aa', 'seed': '1', 'app': 'kv',
                       'timing': 'fast', 'election_timeout_ms': 150, 'heartbeat_ms': 15, 'transport': transport, 'next_id': 4,
                       'nodes': [{'id': i + 1, 'slot': i, 'host': '127.0.0.1', 'port': ports[i + 3], 'http_host': '127.0.0.1',
                                  'http_port': ports[i]} for i in range(3)]}, file)
        self.is_over = False
        self.replies, self.numbers = [], itertools.count()
        self.writers = [Writer(self, i) for i in range(CLIENTS)]

    def start(self, program):
        for node in self.nodes:
            node.start(program, *self.options)

    def end(self):
        self.is_over = True
        for node in self.nodes:
            if node.process and node.process.poll() is None:
                node.end(is_kind=False)

    def wait(self, what, condition):
        until = time.monotonic() + LIMIT
        while not condition():
            for writer in self.writers:
                if writer.fault:
                    raise writer.fault
            if time.monotonic() > until:
                raise Wrong(f'{what}: not in {LIMIT} s; {[node.status() for node in self.nodes]}')
            time.sleep(0.02)

    def find_leader(self):
        """Returns the node that leads, or None."""
        return next((node for node in self.nodes if node.status().get('role') == 'Leader'), None)

    def settle(self, more=2 * SNAPSHOT_EVERY):
        """Waits until there is a leader, and every node has applied what is committed now and so many entries more."""
        self.wait('a leader', self.find_leader)
        goal = max(node.status().get('commit', 0) for node in self.nodes) + more
        self.wait('all nodes follow', lambda: all(node.status().get('applied', 0) >= goal for node in self.nodes))

    def outrun(self, absent):
        """The others write on, until the node that is down needs a snapshot."""
        others = [node for node in self.nodes if node is not absent]
        goal = max(node.status().get('commit', 0) for node in others) + 2 * SNAPSHOT_EVERY
        self.wait('the others write on', lambda: min(node.status().get('first', 0) for node in others) > goal)

    def kill_leader(self):
        """The others elect a new one, and the old one gets a snapshot."""
        self.wait('a leader', self.find_leader)
        former = self.find_leader() or self.nodes[0]
        former.end(is_kind=False)
        self.outrun(former)
        former.start(former.program, *self.options)
        self.settle()

    def restart_without(self, absent):
        """The others restart and take snapshots while this node is down. It then gets one of them."""
        absent.end()
        for node in self.nodes:
            if node is not absent:
                node.end()
                node.start(node.program, *self.options)
        self.outrun(absent)
        absent.start(absent.program, *self.options)
        self.settle()

    def replace(self, program, nodes):
        """Each node comes back with this program and gets a snapshot. Retries follow, also of all earlier calls."""
        rest = list(nodes)
        while rest:
            self.replies.append(Reply(self, next(self.numbers)))
            leader = self.find_leader()
            node = next((node for node in rest if node is not leader), rest[0])
            rest.remove(node)
            node.end()
            self.outrun(node)
            node.start(program, *self.options)
            self.settle()
            self.kill_leader()
            for reply in self.replies:
                reply.check()

    def check(self):
        """Every acknowledged write is on every node, and no node has found another state or lost data."""
        self.is_over = True
        for writer in self.writers:
            writer.join()
            if writer.fault:
                raise writer.fault
        for writer in self.writers:
            for key, value in writer.acknowledged.items():
                for node in self.nodes:
                    code, body = node.read(key)
                    if (code, body.decode()) != (200, value):
                        raise Wrong(f'n{node.id} has lost {key}: {code} {body[:40]}, not {value[:40]}')
        for node in self.nodes:
            with open(f'{node.folder}/n{node.id}.log', encoding='utf-8') as log:
                for line in log:
                    if 'state differs from' in line or 'came back without its data' in line:
                        raise Wrong(line.strip())
