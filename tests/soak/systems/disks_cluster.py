# SPDX-License-Identifier: MIT
"""Nodes from exported units, each in a network namespace, and an engine that restarts them."""
import http.client
import json
import os
import re
import shlex
import shutil
import signal
import subprocess
import time

WORK = '/var/lib'  # a private tmpfs; the units keep their data below it
FILES = f'{WORK}/shop'
HOSTS = range(1, 9)  # for at most six members, and removed nodes
FOUNDERS = {1, 2, 3}
PORT = 9100
TOKEN = 'SECRET'
ELECTION = 0.25  # seconds
SNAPSHOT_EVERY = 30
LIMIT = 90  # seconds for whatever the cluster has to do
BEGIN = time.monotonic()


class Wrong(Exception):
    """The cluster did something that no user may see."""


def say(text):
    print(f'{time.monotonic() - BEGIN:8.2f}  {text}', flush=True)


def address(host):
    return f'10.9.0.{host}'


def connect(host):
    return http.client.HTTPConnection(address(host), PORT, timeout=5)


def exchange(connection, method, path, body=None, headers=None):
    """Returns the status, the body and the headers of the answer; the status is 0 if there is none."""
    try:
        connection.request(method, path, body, {'Authorization': f'Bearer {TOKEN}', **(headers or {})})
        answer = connection.getresponse()
        return answer.status, answer.read().decode(), answer.headers
    except (OSError, http.client.HTTPException):
        connection.close()
        return 0, '', {}


class Network:
    """Hosts on a bridge. This process has the bridge, so clients reach every host at all times."""

    def __init__(self):
        self.holders, self.cuts = {}, set()
        self.ip(None, 'link set lo up', 'link add br0 address 02:00:00:00:01:00 type bridge',
                f'addr add {address(100)}/24 dev br0', 'link set br0 up')
        for host in HOSTS:
            holder = subprocess.Popen(['unshare', '-n', 'sh', '-c', 'echo; exec sleep infinity'], stdout=subprocess.PIPE)
            holder.stdout.readline()
            self.holders[host] = holder
            self.ip(None, f'link add v{host} type veth peer name eth0 netns {holder.pid}', f'link set v{host} master br0 up')
            self.ip(host, 'link set lo up', f'addr add {address(host)}/24 dev eth0', 'link set eth0 up')

    def enter(self, host):
        return ['nsenter', '-t', str(self.holders[host].pid), '-n'] if host else []

    def ip(self, host, *commands):
        subprocess.run([*self.enter(host), 'ip', '-batch', '-'], input='\n'.join(commands) + '\n', text=True, check=True)

    def cut(self, sources, targets):
        """Drops packets in one direction without an error: they go to a hardware address that no host has."""
        for source in sources:
            self.ip(source, *(f'neigh replace {address(target)} lladdr 02:00:00:00:00:01 dev eth0 nud permanent'
                              for target in targets))
        self.cuts |= set(sources)

    def heal(self):
        while self.cuts:
            self.ip(self.cuts.pop(), 'neigh flush dev eth0 nud all')


class Node:
    def __init__(self, number, host, command):
        self.id, self.name, self.host, self.command = number, f'n{number}', host, command
        self.data = command[command.index('--data') + 1]
        self.process = None
        self.start_at = 0  # when the engine starts it

    def ask(self, method, path, body=None):
        connection = connect(self.host)
        try:
            return exchange(connection, method, path, body)[:2]
        finally:
            connection.close()

    def look(self, path):
        code, body = self.ask('GET', path) if self.process else (0, '')
        return json.loads(body) if code == 200 else {}


def read_kinds(config):
    return {int(member['id'][1:]): member['as'] for member in config.get('members', [])}


def is_final(config):
    return bool(config) and config['committed'] and not config['joint']


class Cluster:
    """members are the ids that a configuration may have. weak are those whose disk does not count: emptied and new nodes
    until they vote, and nodes that are being removed. The others are voters in every configuration, also in both halves of a
    joint one. So if they are a majority of members, they are a majority of the voters."""

    def __init__(self, programs, is_former):
        self.is_former, self.may_found = is_former, True
        self.network, self.heal_at = Network(), 0
        self.nodes, self.members, self.weak = {}, set(FOUNDERS), set(FOUNDERS)
        self.next_id, self.index = len(FOUNDERS) + 1, 0  # index: of the newest configuration that was seen committed
        self.errors = []  # of other threads
        description = {'name': 'shop', 'app': 'kv', 'http_token': TOKEN,
                       'snapshot_every': SNAPSHOT_EVERY, 'election_timeout_ms': int(ELECTION * 1000), 'heartbeat_ms': 50,
                       'nodes': [{'host': address(host), 'port': PORT} for host in sorted(FOUNDERS)]}
        if not is_former:
            description['founding'] = 'all'
        with open(f'{WORK}/shop.json', 'w', encoding='utf-8') as file:
            json.dump(description, file)
        options = [] if is_former else ['--raftnode', f'{programs}/raftnode']
        subprocess.run([f'{programs}/raftctl', 'export', 'systemd', '-f', f'{WORK}/shop.json', '-o', FILES, *options],
                       check=True, stdout=subprocess.DEVNULL)
        os.makedirs(f'{WORK}/raftctl/shop', 0o700)
        os.makedirs(f'{WORK}/logs')
        for number in FOUNDERS:
            self.nodes[number] = Node(number, number, self.read_unit(number))

    @staticmethod
    def read_unit(number):
        with open(f'{FILES}/shop-n{number}.service', encoding='utf-8') as file:
            return shlex.split(re.search(r'^ExecStart=(.*)', file.read(), re.M)[1].replace('/etc/raftctl/shop', FILES))

    def make_node(self):
        """Makes a node with a new id. If no host is free, it takes that of the oldest removed node."""
        if len(self.nodes) == len(HOSTS):
            oldest = self.nodes[min(set(self.nodes) - self.members)]
            self.stop(oldest, signal.SIGKILL)
            shutil.rmtree(oldest.data, ignore_errors=True)
            del self.nodes[oldest.id]
        host = min(set(HOSTS) - {node.host for node in self.nodes.values()})
        number, command = self.next_id, self.read_unit(1)
        self.next_id += 1
        command[command.index('--id') + 1] = str(number)
        command[command.index('--data') + 1] = f'{WORK}/raftctl/shop/n{number}'
        self.nodes[number] = Node(number, host, [*command, '--endpoint', f'{address(host)}:{PORT}'])
        return self.nodes[number]

    def forbid_founding(self):
        with open(f'{FILES}/cluster.json', encoding='utf-8') as file:
            description = json.load(file)
        with open(f'{FILES}/new.json', 'w', encoding='utf-8') as file:
            json.dump({**description, 'founding': 'never'}, file)
        shutil.copymode(f'{FILES}/cluster.json', f'{FILES}/new.json')
        os.rename(f'{FILES}/new.json', f'{FILES}/cluster.json')
        for number in FOUNDERS & set(self.nodes):
            self.stop(self.nodes[number], signal.SIGTERM)
        self.may_found = False

    # -- the engine

    def note(self, node, text):
        with open(f'{WORK}/logs/{node.name}.log', 'a', encoding='utf-8') as log:
            log.write(f'-- {time.monotonic() - BEGIN:.2f} {text}\n')

    def tick(self):
        """Starts nodes and heals links when it is time. A node may end only within await_end()."""
        if self.errors:
            raise self.errors[0]
        if time.monotonic() >= self.heal_at:
            self.network.heal()
        for node in self.nodes.values():
            if node.process and node.process.poll() is not None:
                raise Wrong(f'{node.name} has ended by itself with {node.process.returncode}')
            if not node.process and time.monotonic() >= node.start_at:
                self.note(node, 'starts' if os.path.exists(node.data) else 'starts empty')
                with open(f'{WORK}/logs/{node.name}.log', 'a', encoding='utf-8') as log:
                    node.process = subprocess.Popen([*self.network.enter(node.host), *node.command], stdin=subprocess.DEVNULL,
                                                    stdout=log, stderr=log, start_new_session=True)

    def await_end(self, node, codes):
        try:
            code = node.process.wait(LIMIT)
        except subprocess.TimeoutExpired:
            raise Wrong(f'{node.name} does not end in {LIMIT} s') from None
        node.process = None
        self.note(node, f'has ended with {code}')
        if code not in codes:
            raise Wrong(f'{node.name} has ended with {code}, not with one of {codes}')

    def stop(self, node, number):
        """SIGTERM ends a process that has not set its handler yet."""
        if node.process:
            node.process.send_signal(number)
            self.await_end(node, (0, -number) if number == signal.SIGTERM else (-number,))

    def wait(self, what, condition, step=0.1):
        """Runs the engine until the condition returns something, and returns that."""
        until = time.monotonic() + LIMIT
        while True:
            self.tick()
            result = condition()
            if result:
                return result
            if time.monotonic() > until:
                raise Wrong(f'{what}: not in {LIMIT} s')
            time.sleep(step)

    def pause(self, seconds):
        until = time.monotonic() + seconds
        self.wait('a pause', lambda: time.monotonic() >= until, min(seconds, 0.05))

    # -- members

    def find_leader(self):
        states = [(node.look('/status'), node) for node in self.nodes.values() if node.id in self.members]
        leaders = {status['term']: node for status, node in states if status.get('role') == 'Leader'}
        return leaders[max(leaders)] if leaders else None

    def await_leader(self):
        return self.wait('a leader', self.find_leader)

    def read_config(self, leader):
        """Returns the leader's configuration if it is committed, not joint, and not older than one that was seen."""
        config = leader.look('/members') if leader else {}
        if not is_final(config) or config['index'] < self.index:
            return {}
        self.index = config['index']
        return config

    def has_vote(self, node, config, commit):
        """The leader may still list the former folder of an emptied node. So the node must have the same configuration and
        be healthy: it is not while that names another folder. A former version never takes its warning back."""
        if read_kinds(config).get(node.id) != 'voter':
            return False
        own = node.look('/members')
        if not is_final(own) or own['index'] != config['index']:
            return False
        status = node.look('/status')
        if status.get('applied', -1) < commit:
            return False
        return self.is_former or (node.name not in status['data_lost'] and not status['state_differs']
                                  and bool(node.look('/health')) and node.look('/members').get('index') == config['index'])

    def find_voters(self, numbers):
        """Returns those of these nodes that certainly vote, and the configuration."""
        leader = self.find_leader()
        commit = leader.look('/status').get('commit') if leader else None
        config = self.read_config(leader) if commit else {}
        return {number for number in numbers if self.has_vote(self.nodes[number], config, commit)}, config

    def is_whole(self):
        voters, config = self.find_voters(self.members)
        self.weak -= voters
        return voters == self.members == set(read_kinds(config))

    def may_lose(self, numbers, more=0):
        """Whether the promise holds without these disks, and with so many new members."""
        intact = self.members - self.weak - set(numbers)
        return 2 * len(intact) > len(self.members) + more and (not self.may_found or bool(intact & FOUNDERS))

    def weaken(self, choose, more=0):
        """Waits until choose() returns nodes whose disks may be lost, and counts them as lost."""
        def find():
            if self.weak:
                self.weak -= self.find_voters(self.weak)[0]
            choices = (choose() for _ in range(20))
            return next(([nodes] for nodes in choices if self.may_lose({node.id for node in nodes}, more)), None)
        nodes, = self.wait('nodes get their vote', find)
        self.weak |= {node.id for node in nodes}
        return nodes

    def change(self, added, removed):
        """Repeats the request until the change is committed. A new node need not vote by then."""
        self.members |= {node.id for node in added}
        self.weak |= {node.id for node in added}
        body = [{'id': node.id, 'as': 'joining', 'endpoint': f'{address(node.host)}:{PORT}'} for node in added]
        body += [{'id': node.id, 'as': 'none'} for node in removed]

        def is_done():
            leader = self.find_leader()
            kinds = read_kinds(self.read_config(leader))
            if not kinds:
                return False
            if all(node.id in kinds for node in added) and not any(node.id in kinds for node in removed):
                return True
            code, answer = leader.ask('PUT', '/members', json.dumps({'members': body}))
            if code not in (0, 200, 307, 409, 503):
                raise Wrong(f'PUT /members {body}: {code} {answer}')
            self.note(leader, f'PUT /members {body}: {code} {answer.strip()}')
            return False
        self.wait(f'the change {body}', is_done)
        self.members -= {node.id for node in removed}
        self.weak &= self.members

    def explain(self):
        print(f'members {sorted(self.members)}, not counted {sorted(self.weak)}')
        for node in self.nodes.values():
            config = node.look('/members')
            print(f'{node.name} on {address(node.host)}: {json.dumps(node.look("/status"))}')
            print(f'  members at {config.get("index")}, committed {config.get("committed")}: {read_kinds(config)}')
            if os.path.exists(f'{WORK}/logs/{node.name}.log'):
                with open(f'{WORK}/logs/{node.name}.log', encoding='utf-8', errors='replace') as log:
                    print(''.join(f'  {line}' for line in log.readlines()[-8:]), end='')
