# SPDX-License-Identifier: MIT
"""A real cluster with default settings, its clients, and the checks after each phase."""
import json
import mmap
import os
import re
import select
import shutil
import signal
import struct
import subprocess
import time
import urllib.request
from contextlib import contextmanager

BLOCK = 4096
LIMIT = 120  # seconds for whatever the cluster has to do; a busy machine needs a tenth of it

# What a node may use. Its state has at most 20 MB here. The memory has it once more while a snapshot is
# written or read, and the newest entries (16 MiB). The store keeps a snapshot, the next one, and the log, which is
# as large as the state or 16 MiB before the next snapshot begins.
MEMORY_MB = 200
STORE_MB = 300
FILES = 200  # open files; over TCP each client has a connection


class Wrong(Exception):
    """The cluster did something that no user may see."""


class Cluster:
    def __init__(self, folder, programs, app, seed):
        self.folder, self.programs, self.app, self.seed = folder, programs, app, seed
        self.home = os.path.join(folder, 'home')
        with open(os.path.join(folder, 'machine'), 'w+b') as file:
            file.write(bytes(24))
            file.flush()
            self.machine = mmap.mmap(file.fileno(), 24)
        self.environment = {name: value for name, value in os.environ.items() if not name.startswith('RAFTCTL_')}
        self.environment.update(
            RAFTCTL_HOME=self.home, RAFTCTL_SEED=str(seed), EVERYDAY_MACHINE=os.path.join(folder, 'machine'),
            LD_PRELOAD=os.path.join(programs, 'everyday_machine.so'),
            ASAN_OPTIONS=os.environ.get('ASAN_OPTIONS', '') + ':verify_asan_link_order=0:quarantine_size_mb=8')
        self.clients = None

    def start(self, nodes, transport):
        """The cluster and its clients start."""
        self.raftctl('up', str(nodes), '-d', '--app', self.app, '--transport', transport)
        if self.app == 'queue':
            self.raftctl('queue', 'create', 'mine')  # for use()
        self.seen = 0  # the newest event that was checked
        self.pids = self.read_pids()
        self.clients = subprocess.Popen(
            [os.path.join(self.programs, 'everyday'), self.path('cluster.json'), self.app, str(self.seed)],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0, env=self.environment)
        self.await_clients()

    def path(self, *names):
        return os.path.join(self.home, 'data', 'default', *names)

    # -- commands

    def try_raftctl(self, *words, home=None):
        """Runs a command that may fail."""
        environment = dict(self.environment, RAFTCTL_HOME=home or self.home)
        return subprocess.run([os.path.join(self.programs, 'raftctl'), *words], env=environment, text=True,
                              stdin=subprocess.DEVNULL, capture_output=True, timeout=2 * LIMIT)

    def raftctl(self, *words):
        done = self.try_raftctl(*words)
        if done.returncode != 0:
            raise Wrong(f'raftctl {" ".join(words)}: exit {done.returncode}: {(done.stderr or done.stdout).strip()}')
        return done.stdout.strip()

    def wait(self, *condition, limit=LIMIT):
        self.raftctl('wait', *condition, '-t', str(limit))

    def pick(self, target):
        """Returns the id of the first node of a target."""
        self.wait('leader')
        return self.raftctl('status', target, '-o', 'id').split()[0]

    def end(self, *nodes):
        """Kills nodes with kill -9."""
        self.raftctl('kill', *nodes)

    def kill_supervisor(self):
        for name in os.listdir('/proc'):
            if name.isdigit() and self.is_supervisor(name):
                os.kill(int(name), signal.SIGKILL)

    def is_supervisor(self, pid):
        try:
            with open(f'/proc/{pid}/cmdline', 'rb') as words, open(f'/proc/{pid}/environ', 'rb') as environment:
                return b'\0supervise\0' in words.read() and f'RAFTCTL_HOME={self.home}\0'.encode() in environment.read()
        except OSError:  # It has ended, or belongs to somebody else.
            return False

    def commit_of(self, node):
        return int(self.raftctl('status', node, '-o', 'commit'))

    def use(self):
        """Uses the data as a person does, and leaves that of the clients as it was."""
        for words in {'kv': (['put', 'mine', 'x'], ['get', 'mine'], ['del', 'mine']),
                      'queue': (['queue', 'put', 'mine', 'x'], ['queue', 'get', 'mine']),
                      'bank': (['bank', 'credit', '7'], ['bank', 'debit', '7'])}[self.app]:
            self.raftctl(*words)
        for method, path, body in {'kv': (('PUT', '/kv/mine', b'x'), ('GET', '/kv/mine', None)),
                                   'queue': (('PUT', '/message', b'{"topic": "mine", "message": "x"}'),
                                             ('GET', '/topic', None)),
                                   'bank': (('GET', '/bank', None),)}[self.app]:
            self.request(method, path, body)

    def request(self, method, path, body):
        """Asks the leader over HTTP until it succeeds."""
        end, refusal = time.monotonic() + LIMIT, ''
        while time.monotonic() < end:
            self.wait('leader')
            place = self.try_raftctl('status', 'leader', '-o', 'http').stdout.strip()  # "" if there is none again
            request = urllib.request.Request(f'http://{place}{path}', body, method=method)
            try:
                with urllib.request.urlopen(request, timeout=LIMIT):
                    return
            except OSError as error:
                refusal = error
        raise Wrong(f'{method} {path} still fails after {LIMIT} s: {refusal}')

    # -- the machine

    def set_clock(self, seconds):
        """Moves the wall clock of all programs away from the real one."""
        self.machine[0:8] = struct.pack('q', seconds)

    def set_disk(self, node, sync_ms):
        """Gives the process of a node a disk whose syncs take so long."""
        pid = int(self.raftctl('status', node, '-o', 'pid')) if sync_ms else 0
        self.machine[8:24] = struct.pack('qq', pid, sync_ms)

    def find_frames(self, node):
        """Returns the places of the frames in a node's journal, oldest first. journal.c explains them."""
        frames = []
        if os.path.exists(self.path(node, 'journal')):  # A node makes it when it has more to write.
            with open(self.path(node, 'journal'), 'rb') as file:
                data = file.read()
            for place in range(0, len(data), BLOCK):
                _, seq, position, _ = struct.unpack_from('=4Q', data, place)
                if seq and position % len(data) == place:
                    frames.append((seq, place))
        return [place for _, place in sorted(frames)]

    def damage(self, node):
        """Zeroes a block in the journal of a node that is down."""
        place = self.find_frames(node)[-3]
        with open(self.path(node, 'journal'), 'r+b') as file:
            file.seek(place)
            file.write(bytes(BLOCK))

    def try_copies(self):
        """Copies the data of the running cluster, and then the whole home. What is done to them must not change it."""
        before, home = self.read_pids(), self.home + '-copy'
        for source, copy in (self.path(), self.path('..', 'copy')), (self.home, home):
            # cp fails if the cluster has removed a file meanwhile, but copies the others.
            subprocess.run(['cp', '-r', source, copy], stderr=subprocess.DEVNULL)
        write = {'kv': ['put', 'everyday-1', 'x'], 'queue': ['queue', 'put', 'everyday-1', 'x'],
                 'bank': ['bank', 'credit', '1']}[self.app]
        for place, name in (self.home, 'copy'), (home, 'default'):
            for words in write, ['kill', 'n1'], ['down', '--wipe', '--yes']:
                self.try_raftctl('-c', name, *words, '-t', '3', home=place)
                if self.read_pids() != before:
                    raise Wrong(f'raftctl {" ".join(words)} on a copy has changed the original')
        shutil.rmtree(home)
        shutil.rmtree(self.path('..', 'copy'), ignore_errors=True)

    # -- clients

    def ask_clients(self, order):
        self.clients.stdin.write(order.encode() + b'\n')

    def await_clients(self, limit=LIMIT):
        end, line = time.monotonic() + limit, b''
        while not line.endswith(b'\n'):
            if not select.select([self.clients.stdout], [], [], max(0, end - time.monotonic()))[0]:
                raise Wrong(f'the clients still wait after {limit} s')
            part = self.clients.stdout.read(4096)
            if not part:
                raise Wrong('the program of the clients has ended')
            line += part
        if not line.startswith(b'ok'):
            raise Wrong(line.decode().strip())

    @contextmanager
    def writing(self, count, size=100, add=60):
        """Lets the clients make so many changes meanwhile, and waits until they are done."""
        self.ask_clients(f'write {count} {size} {add}')
        yield
        self.await_clients()

    def write(self, count, size=100, add=60):
        with self.writing(count, size, add):
            pass

    # -- checks

    def read_pids(self):
        return dict(line.split('\t') for line in self.raftctl('status', '-o', 'id,pid').splitlines())

    def check(self):
        """Heals the cluster and checks all that must hold then. Returns what the largest node uses."""
        self.raftctl('heal')
        self.raftctl('start', 'all')
        self.raftctl('resume', 'all')
        self.wait('up all & healed & converged')
        self.ask_clients('check')
        self.await_clients()
        self.wait('converged')
        self.check_replicas()
        self.check_processes()
        return self.check_sizes()

    def check_replicas(self):
        status = json.loads(self.raftctl('status', '--json'))
        digests = set(self.raftctl('status', 'up', '-o', 'digest').split())
        failed = [check['name'] + ': ' + str(check['text']) for check in status['checks'] if check['state'] == 'failed']
        if failed or len(digests) != 1:
            raise Wrong(f'the replicas differ: digests {digests}, failed checks {failed}')
        if status['health'] != 'healthy':
            raise Wrong(f'status says {status["health"]}')

    def check_processes(self):
        """No process may end unless it was told to, and no node may find another state or lost data."""
        ended = []
        for line in self.raftctl('events', '--json', '--since', str(self.seen + 1)).splitlines():
            event = json.loads(line)
            self.seen = event['seq']
            if event['type'] == 'process' and '(unexpected)' in event['text']:
                ended.append(f'{event["node"]} ended: {event["text"]}')
            if 'state differs from' in event['text'] or 'came back without its data' in event['text']:
                ended.append(event['text'])
        if ended:
            raise Wrong('; '.join(ended))

    def check_sizes(self):
        memory, store, files = 0, 0, 0
        for node, pid in self.read_pids().items():
            with open(f'/proc/{pid}/status', encoding='ascii') as file:
                memory = max(memory, int(re.search(r'RssAnon:\s+(\d+)', file.read())[1]) // 1024)
            store = max(store, sum(entry.stat().st_blocks for entry in os.scandir(self.path(node))) // 2048)
            files = max(files, len(os.listdir(f'/proc/{pid}/fd')))
        sizes = f'{memory:3} MB of memory, {store:3} MB of disk, {files:3} open files'
        if memory > MEMORY_MB or store > STORE_MB or files > FILES:
            raise Wrong(f'a node uses {sizes}; {MEMORY_MB}, {STORE_MB} and {FILES} are allowed')
        return sizes

    # -- the end

    def explain(self):
        """Returns more about a failure: the health of the cluster, and processes that ended by themselves."""
        try:
            self.check_processes()
        except Wrong as error:
            return str(error)
        return self.try_raftctl('status').stdout.partition('\n')[0]

    def save(self, folder):
        """Saves what is needed to understand a failure."""
        shutil.copytree(self.path(), folder, ignore=lambda _, names: [name for name in names if '.log' not in name])
        for words in (['status'], ['status', '--json'], ['events'], ['check'], ['faults']):
            with open(os.path.join(folder, '-'.join(words).replace('---', '-')), 'w', encoding='utf-8') as file:
                done = self.try_raftctl(*words)
                file.write(done.stdout + done.stderr)

    def close(self):
        self.set_disk('', 0)
        if self.clients:
            self.clients.kill()
            self.clients.wait()
        self.try_raftctl('down', '--all', '--wipe', '--yes')
