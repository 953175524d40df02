# SPDX-License-Identifier: MIT
"""measure.py NAME [ARGUMENT..]: measures faults on real servers, and fails if they miss their limits.

  silence [SERVER..]  tcpdump sees no byte reach a server while all links are cut. Needs root, for a network namespace.
  freezes [N]         N freezes of Consul (100) cause no election; SIGSTOP is the control.
  leases              etcd keeps its leases in a freeze; SIGSTOP is the control.
  cost [PUTS]         CPU and rate of etcd: by hand, with the relay, with the clock too, and with its whole recipe.

RAFTCTL_BIN names raftctl. These tests take real time, so they sleep.
"""
import collections
import contextlib
import http.client
import json
import os
import pathlib
import random
import re
import signal
import socket
import statistics
import subprocess
import sys
import tempfile
import time

from faults import raftctl

RECIPES = pathlib.Path(__file__).resolve().parents[2] / "clusters/recipes"
WORK = pathlib.Path(tempfile.mkdtemp(prefix="raftctl-measure."))
os.environ["RAFTCTL_HOME"] = str(WORK / "home")
ASKING = ("probe", "put", "get", "cas", "setup", "reads", "roles", "radix")


@contextlib.contextmanager
def cluster(server, without=(), more=""):
    fields = re.split(r"^(?=\w+:)", (RECIPES / f"{server}.yaml").read_text(), flags=re.M)
    (WORK / "cluster.yaml").write_text("".join(f for f in fields if f.split(":")[0] not in without) + more)
    try:
        raftctl("up", 3, "-d", "-t", 120, "-f", WORK / "cluster.yaml")
        yield
    finally:
        raftctl("-q", "down", "--wipe", "--yes")


def capture(seconds):
    """Returns the bytes of TCP and UDP that reach a server from another process."""
    with subprocess.Popen(["tcpdump", "-i", "lo", "-nqtl", "--immediate-mode", "-s", "128", "tcp or udp"], text=True,
                          stdout=(out := tempfile.TemporaryFile("w+")), stderr=subprocess.PIPE) as tcpdump:
        while "listening" not in (line := tcpdump.stderr.readline()):
            assert line, "tcpdump has ended"
        time.sleep(seconds)
        sockets = subprocess.run(["ss", "-Htuanp"], text=True, check=True, stdout=subprocess.PIPE).stdout
        tcpdump.terminate()
        assert "\n0 packets dropped by kernel" in tcpdump.stderr.read()
    rows = re.findall(r"^(tcp|udp) .*:(\d+) +\S+:(\d+|\*) +users:\(\((\S+,pid=\d+)", sockets, re.M)
    ours = {(protocol, port) for protocol, port, _, process in rows if "raftserver" in process}
    ends = {(port, peer): process for protocol, port, peer, process in rows if protocol == "tcp"}
    inner = {("tcp", *end) for end, process in ends.items() if ends.get(end[::-1]) == process}  # Consul talks to itself.
    out.seek(0)
    packets = re.findall(r"\.(\d+) > \S+\.(\d+): (tcp|udp)(?:, length)? (\d+)", out.read().lower())
    return sum(int(size) for source, port, protocol, size in packets
               if (protocol, port) not in ours and (protocol, source, port) not in inner)


def silence(*servers):
    if "IN_NAMESPACE" not in os.environ:
        subprocess.run(["unshare", "--net", sys.executable, *sys.argv], env={**os.environ, "IN_NAMESPACE": "1"}, check=True)
        return
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    for server in servers or ("etcd", "consul", "nats", "zookeeper"):
        with cluster(server, without=ASKING):  # A probe is a client, whose bytes do reach the server.
            opened, cut = [], []
            for _ in range(3):
                time.sleep(6)
                opened.append(capture(4))
                raftctl("partition", "isolate", "all")
                cut.append(capture(4))
                raftctl("heal")
        print(f"{server}: bytes that reached a server in 4 s: {cut} with all links cut, {opened} without", flush=True)
        assert not any(cut) and all(opened)


def read_term():
    raftctl("wait", "leader", "-t", 60)
    return json.loads(raftctl("status", "--json"))["term"]


def count_elections(stop, resume, rounds):
    elections, took = 0, []
    for i in range(rounds):
        before = read_term()
        took += map(float, re.findall(r"parked in ([\d.]+) ms", raftctl(*stop)))
        time.sleep(random.uniform(1, 5))
        raftctl(*resume)
        time.sleep(0.6)
        while subprocess.run([os.environ.get("RAFTCTL_BIN", "raftctl"), "-q", "put", "round", str(i)],
                             stdout=subprocess.DEVNULL).returncode != 0:
            assert stop[0] == "pause", "no put after a freeze"
        elections += read_term() != before
    print(f"{stop[0]}: elections after {elections} of {rounds}", flush=True)
    if took:
        print(f"all nodes stood after {statistics.median(took):.1f} ms (median), at most {max(took):.1f} ms", flush=True)
    return elections


def freezes(rounds=100):
    with cluster("consul"):
        time.sleep(5)
        assert count_elections(["freeze"], ["continue"], int(rounds)) == 0
        assert count_elections(["pause", "all"], ["resume", "all"], int(rounds) // 5) > 0


def post(connection, path, body):
    connection.request("POST", path, json.dumps(body))
    return json.load(connection.getresponse())


def connect(url):
    return http.client.HTTPConnection(url.strip().removeprefix("http://"), timeout=30)


def leases():
    for stop, resume in [(["freeze"], ["continue"]), (["pause", "all"], ["resume", "all"])]:
        with cluster("etcd"):
            client = connect(raftctl("port", "leader"))
            ids = [post(client, "/v3/lease/grant", {"TTL": 8})["ID"] for _ in range(5)]
            raftctl(*stop)
            time.sleep(12)
            raftctl(*resume)
            time.sleep(2)
            alive = sum(int(post(client, "/v3/lease/timetolive", {"ID": i}).get("TTL", 0)) > 0 for i in ids)
        print(f"{stop[0]} for 12 s: {alive} of 5 leases of 8 s are alive", flush=True)
        assert alive == (5 if stop[0] == "freeze" else 0)


def read_cpu():
    """Returns the CPU seconds of all processes of this home but this one, and of those that are not etcd."""
    ticks = collections.Counter()
    for process in pathlib.Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            if f"RAFTCTL_HOME={WORK}/home\0".encode() in (process / "environ").read_bytes():
                name, numbers = (process / "stat").read_text().rsplit(")", 1)
                ticks[name.endswith("(etcd")] += sum(map(int, numbers.split()[11:13]))
    return [count / os.sysconf("SC_CLK_TCK") for count in (ticks[True] + ticks[False], ticks[False])]


@contextlib.contextmanager
def etcd_by_hand():
    with contextlib.ExitStack() as stack:
        free = [stack.enter_context(socket.create_server(("127.0.0.1", 0))) for _ in range(6)]
        urls = [f"http://127.0.0.1:{s.getsockname()[1]}" for s in free]
    members = ",".join(f"n{i}={urls[i]}" for i in range(3))
    with tempfile.TemporaryDirectory(dir=WORK) as folder, contextlib.ExitStack() as stack:
        for i in range(3):
            etcd = subprocess.Popen(["etcd", f"--name=n{i}", f"--initial-cluster={members}", f"--listen-peer-urls={urls[i]}",
                                     f"--initial-advertise-peer-urls={urls[i]}", f"--listen-client-urls={urls[3 + i]}",
                                     f"--advertise-client-urls={urls[3 + i]}"], cwd=folder, stderr=subprocess.DEVNULL)
            stack.enter_context(etcd)
            stack.callback(etcd.send_signal, signal.SIGKILL)
        yield urls[3:]


def measure_etcd(urls, puts):
    """Returns puts a second, CPU ms for a put, and % of a core when it is idle; the last two also for raftctl alone."""
    time.sleep(5)
    clients = [connect(url) for url in urls or raftctl("port").split(",")]
    states = [post(client, "/v3/maintenance/status", {}) for client in clients]
    client, = [c for c, state in zip(clients, states) if state["leader"] == state["header"]["member_id"]]
    began = read_cpu()
    time.sleep(10)
    idle = read_cpu()
    seconds = time.monotonic()
    for _ in range(puts):
        assert "header" in post(client, "/v3/kv/put", {"key": "a2V5", "value": "dmFsdWU="})
    return (puts / (time.monotonic() - seconds), *((b - a) * 1000 / puts for a, b in zip(idle, read_cpu())),
            *((b - a) * 10 for a, b in zip(began, idle)))


def cost(puts=2000):
    kinds = {"by hand": etcd_by_hand,
             "relay": lambda: cluster("etcd", (*ASKING, "wire"), "program_real_time: true\n"),
             "relay, clock": lambda: cluster("etcd", (*ASKING, "wire")),
             "whole recipe": lambda: cluster("etcd")}
    results = {name: [] for name in kinds}
    for _ in range(3):
        for name, start in kinds.items():
            with start() as urls:
                results[name].append(measure_etcd(urls, int(puts)))
    print(f"{'medians of 3':14} puts/s  CPU ms a put  (raftctl)  idle, % of a core  (raftctl)")
    for name, runs in results.items():
        print("{:14} {:6.0f}  {:12.2f}  {:9.2f}  {:17.1f}  {:9.1f}".format(name, *map(statistics.median, zip(*runs))))


if __name__ == "__main__":
    try:
        {one.__name__: one for one in (silence, freezes, leases, cost)}[sys.argv[1]](*sys.argv[2:])
    finally:
        subprocess.run(["rm", "-rf", WORK], check=True)
