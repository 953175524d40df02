# SPDX-License-Identifier: MIT
"""drops.py FOLDER [ROUNDS [PATTERN]]: compares `raftctl exec --drop` with real packet loss.

The same clients use etcd twice. Once raftctl runs etcd and makes the fault. Once etcd runs in a
second network namespace, behind a veth pair. There a wrong MAC address makes the receiver drop all
packets of one direction, and the sender's kernel learns nothing of it. The MAC addresses are
static, so no failed ARP request reports a dead host.

Each client must end in the same way both times, and at the same time within a fifth or half a
second. Start it in a new network namespace, as `bin/soak drops` does. The faults take real time, so
it sleeps.
"""
import base64
import json
import os
import re
import subprocess
import sys
import tempfile
import threading
import time

QUIET_S = 1.5  # between the last connect and the fault
HEAL_S = 5.5  # between two retransmissions of data (3.2 and 6.4 s) and of a SYN (5 and 7 s)
LIMIT_S = 14  # a client that runs longer hangs
ENDS_WITH_US = ["setpriv", "--pdeathsig", "KILL"]

SOCKET = r"""
import errno, socket, sys
mode, address = sys.argv[1], (sys.argv[2], int(sys.argv[3]))
line = None if "connect" in mode else socket.create_connection(address)
print("ready", flush=True)
body = input()
try:
    line = line or socket.create_connection(address, 4 if mode == "connect-timeout" else None)
    if mode == "keepalive":
        line.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
        line.setsockopt(socket.IPPROTO_TCP, socket.TCP_KEEPCNT, 3)
        line.setsockopt(socket.IPPROTO_TCP, socket.TCP_KEEPINTVL, 1)
        line.setsockopt(socket.IPPROTO_TCP, socket.TCP_KEEPIDLE, 1)
    if mode == "user-timeout":
        line.setsockopt(socket.IPPROTO_TCP, socket.TCP_USER_TIMEOUT, 3000)
    if mode not in ("keepalive", "idle"):
        head = f"POST /v3/kv/put HTTP/1.1\r\nHost: etcd\r\nContent-Length: {len(body)}\r\n\r\n"
        line.sendall((head + body).encode())
    print("result:", line.recv(12))
except OSError as error:
    print("result:", errno.errorcode.get(error.errno, error))
"""


def run(*words):
    return subprocess.check_output(list(map(str, words)), text=True).strip()


class Simulated:
    """etcd and the faults of raftctl."""

    def __init__(self, _folder):
        self.raftctl = [os.environ["RAFTCTL_BIN"], "-q"]
        self.client_prefix = [*self.raftctl, "exec", "--drop", "app", "--"]
        self.server_prefix = []
        run(*self.raftctl, "up", 1, "-d", "-t", 120, "--like", "etcd", "--disk-faults")
        self.url = run(self.raftctl[0], "port")

    def begin(self, fault):
        words = {"cut": "partition isolate app", "lost reply": "partition one-way n1:app",
                 "power cut": "kill --power n1"}
        run(*self.raftctl, *words[fault].split())

    def end(self, fault):
        run(*self.raftctl, *(["start", "n1"] if fault == "power cut" else ["heal"]))

    def close(self):
        run(*self.raftctl, "down", "--wipe", "--yes")


class Real:
    """etcd in another network namespace. The clients run in ours."""
    CLIENT = ("client", "192.0.2.1", "02:00:00:00:00:01")
    SERVER = ("server", "192.0.2.2", "02:00:00:00:00:02")
    NOBODY = "02:00:00:00:00:99"

    def __init__(self, folder):
        self.data = tempfile.mkdtemp(dir=folder)
        self.client_prefix, self.server_prefix = [], []
        self.url = f"http://{self.SERVER[1]}:2379"
        self.machine = None
        run("ip", "link", "add", "client", "address", self.CLIENT[2], "type", "veth",
            "peer", "name", "server", "address", self.SERVER[2])
        self.configure([], self.CLIENT)
        self.boot()
        self.set_loss(to_server=False, to_client=False)
        self.start_etcd()

    def configure(self, prefix, end):
        run(*prefix, "ip", "address", "add", f"{end[1]}/24", "dev", end[0])
        run(*prefix, "ip", "link", "set", end[0], "up")

    def boot(self):
        """Gives the server's end to a new namespace, which knows no connection."""
        former = self.machine
        self.machine = subprocess.Popen(["unshare", "--net", "sh", "-c", "echo; exec cat"],
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.machine.stdout.readline()
        run(*self.server_prefix, "ip", "link", "set", "server", "netns", self.machine.pid)
        if former:
            former.communicate()
        self.server_prefix = ["nsenter", "--net", "--target", str(self.machine.pid)]
        run(*self.server_prefix, "ip", "link", "set", "lo", "up")
        self.configure(self.server_prefix, self.SERVER)

    def start_etcd(self):
        self.etcd = subprocess.Popen(
            [*self.server_prefix, *ENDS_WITH_US, "etcd", "--data-dir", self.data,
             "--listen-client-urls", self.url, "--advertise-client-urls", self.url,
             "--listen-peer-urls", "http://127.0.0.1:2380"], stderr=subprocess.DEVNULL)
        list_keys(self)

    def set_loss(self, to_server, to_client):
        for prefix, own, other, is_lost in (
                ([], self.CLIENT, self.SERVER, to_server),
                (self.server_prefix, self.SERVER, self.CLIENT, to_client)):
            run(*prefix, "ip", "neighbour", "replace", other[1], "dev", own[0], "nud", "permanent",
                "lladdr", self.NOBODY if is_lost else other[2])

    def begin(self, fault):
        self.set_loss(to_server=fault != "lost reply", to_client=True)
        if fault == "power cut":
            self.etcd.kill()
            self.etcd.wait()
            self.boot()
            self.set_loss(to_server=True, to_client=True)

    def end(self, fault):
        self.set_loss(to_server=False, to_client=False)
        if fault == "power cut":
            self.start_etcd()

    def close(self):
        self.etcd.kill()
        self.etcd.wait()
        run("ip", "link", "delete", "client")
        self.machine.communicate()


def list_keys(network):
    return run(*network.server_prefix, "etcdctl", "--endpoints", network.url,
               "--command-timeout", "60s", "get", "--prefix", "--keys-only", "").split()


def list_clients(url):
    """Returns for each name: its command, its output when ready, and its input after the fault."""
    def put(key):
        return json.dumps({"key": base64.b64encode(key.encode()).decode()}) + "\n"

    later = ["sh", "-c", 'echo ready; read -r _; exec "$@"', "-"]
    curl = ["curl", "-q", "-sSN"]
    watch = ["-d", '{"create_request": {"key": "aw=="}}', f"{url}/v3/watch"]
    etcdctl = ["etcdctl", "--endpoints", url]
    clients = {
        "curl-connect-timeout": (
            [*later, *curl, "--connect-timeout", "4", f"{url}/version"], "ready", "\n"),
        "curl-keepalive": ([*curl, "--keepalive-time", "1", *watch], "created", ""),
        "curl-idle": ([*curl, "--no-keepalive", *watch], "created", ""),
        "curl-request": (
            [*curl, "-v", "-XPOST", "-HExpect:", "-T-", f"{url}/v3/kv/put"], "chunked",
            put("curl-request")),
        "etcdctl-connect-timeout": (
            [*later, *etcdctl, "--command-timeout", "4s", "put", "etcdctl-connect-timeout", "1"],
            "ready", "\n"),
        "etcdctl-user-timeout": (  # gRPC sets TCP_USER_TIMEOUT to the timeout of its keepalive.
            [*etcdctl, "--keepalive-timeout", "4s", "txn", "-i"], "compares",
            "\nput etcdctl-user-timeout 1\n\n\n"),
        "etcdctl-request": (
            [*etcdctl, "--keepalive-time", "0", "txn", "-i"], "compares",
            "\nput etcdctl-request 1\n\n\n"),
    }
    for mode in "connect-timeout", "connect", "keepalive", "user-timeout", "idle", "request":
        command = [sys.executable, "-uc", SOCKET, mode, *url.removeprefix("http://").split(":")]
        clients[f"python-{mode}"] = (command, "ready", put(f"python-{mode}"))
    return clients


class Client:
    def __init__(self, prefix, command, ready, request):
        self.process = subprocess.Popen(
            [*ENDS_WITH_US, *prefix, *command], text=True,
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.request, self.output, self.ended = request, "", None
        while ready not in (line := self.process.stdout.readline()):
            assert line, f"{command[0]} has ended before the fault"
        self.reader = threading.Thread(target=self.read)
        self.reader.start()

    def read(self):
        self.output = self.process.stdout.read()
        self.ended = time.monotonic()

    def send(self):
        self.process.stdin.write(self.request)
        self.process.stdin.close()

    def describe(self, began):
        """Returns how it has ended, without addresses and times, and after how many seconds."""
        if self.ended is None:
            return "hangs", LIMIT_S
        said = re.findall(r"^(?:result: |curl: |Error: |SUCCESS).*", self.output, re.MULTILINE)
        text = re.sub(r"[\d.]+(:| port )\d+|\d+ m(illisecond)?s", "_", " ".join(said))
        return f"exit {self.process.wait()} {text}".strip(), self.ended - began

    def close(self):
        self.process.kill()
        self.process.wait()
        self.reader.join()


def play(kind, folder, fault, heals):
    """Returns the result of each client."""
    network, clients = kind(folder), {}
    try:
        for name, client in list_clients(network.url).items():
            clients[name] = Client(network.client_prefix, *client)
        time.sleep(QUIET_S)

        network.begin(fault)
        began = time.monotonic()
        for client in clients.values():
            client.send()
        time.sleep(HEAL_S)
        if heals:
            network.end(fault)
        time.sleep(max(0, began + LIMIT_S - time.monotonic()))

        results = {name: client.describe(began) for name, client in clients.items()}
        stored = list_keys(network) if heals or fault != "power cut" else []
        return {name: (text + ("; stored" if name in stored else ""), seconds)
                for name, (text, seconds) in results.items()}
    finally:
        for client in clients.values():
            client.close()
        network.close()


def compare(folder, fault, heals):
    """Prints a row for each client. Returns for each whether it agrees."""
    real, simulated = play(Real, folder, fault, heals), play(Simulated, folder, fault, heals)
    agreements = []
    for name, (text, seconds) in real.items():
        own_text, own_seconds = simulated[name]
        agreements.append(text == own_text and abs(seconds - own_seconds) <= max(0.5, seconds / 5))
        print(f"  {'ok' if agreements[-1] else 'DIFFERS':7} {name:24}",
              f"{seconds:5.2f} s real, {own_seconds:5.2f} s --drop:",
              text if text == own_text else f"{text} | {own_text}", flush=True)
    return agreements


def main(folder, rounds="1", pattern=""):
    assert run("ip", "-brief", "address", "show", "up") == "", "this is no new network namespace"
    run("ip", "link", "set", "lo", "up")
    for name in [name for name in os.environ if re.search(r"(?i)_proxy$|^ETCD", name)]:
        del os.environ[name]

    agreements = []
    for _ in range(int(rounds)):
        for fault in "cut", "lost reply", "power cut":
            for heals in False, True:
                title = f"{fault}, {f'ends after {HEAL_S} s' if heals else 'stays'}"
                if re.search(pattern, title):
                    print(title, flush=True)
                    agreements += compare(folder, fault, heals)
    print(f"drops: {sum(agreements)} of {len(agreements)} results agree")
    return 0 if agreements and all(agreements) else 1


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
