# SPDX-License-Identifier: MIT
"""measure.py NAME [ARGUMENT..]: measures faults on real servers, and fails if they miss their limits.

  silence [SERVER..]  tcpdump sees no byte reach a server while all links are cut. Needs root, for a network namespace.
  freezes [N]         N freezes of Consul (100) cause no election; SIGSTOP is the control.
  leases              etcd keeps its leases in a freeze; SIGSTOP is the control.
  cost [ROUNDS]       CPU and rate of etcd: by hand, with the relay, with the clock too, and with its whole recipe.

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

RECIPES = pathlib.Path(__file__).resolve().parents[3] / "clusters/recipes"
WORK = pathlib.Path(tempfile.mkdtemp(prefix="raftctl-measure."))
os.environ["RAFTCTL_HOME"] = str(WORK / "home")
ASKING = ("probe", "put", "get", "cas", "setup", "reads", "roles", "radix",
          "transfer", "add", "add_args", "lookup", "promote", "leave", "remove", "removed", "auto_join", "all_vote",
          "stop_before_remove")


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


def find_processes(home):
    """Returns the processes that were started with this home: whether each is etcd, by its pid."""
    found = {}
    for process in pathlib.Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            if f"RAFTCTL_HOME={home}\0".encode() in (process / "environ").read_bytes():
                found[int(process.name)] = (process / "comm").read_text() == "etcd\n"
    assert sum(found.values()) == 3
    return found


def read_cpu(processes):
    """Returns their CPU seconds, in all and without etcd."""
    seconds = {pid: time.clock_gettime(~pid << 3 | 2) for pid in processes}  # the id from clock_getcpuclockid()
    return sum(seconds.values()), sum(seconds[pid] for pid, is_etcd in processes.items() if not is_etcd)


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


# How each kind starts, and its limit for the CPU time of a put, in % above that by hand. None: the kind has no limits.
KINDS = {"by hand": (etcd_by_hand, None),
         "relay": (lambda: cluster("etcd", (*ASKING, "wire"), "wire: bytes\nprogram_real_time: true\n"), 20),
         "relay, clock": (lambda: cluster("etcd", (*ASKING, "wire"), "wire: bytes\n"), 55),
         "whole recipe": (lambda: cluster("etcd"), None)}
RATE_MIN, IDLE_MAX = 85, 6  # % of the rate by hand, % of a core
STARTS, IDLE_SECONDS, TURN_PUTS = 3, 8, 100


@contextlib.contextmanager
def start_etcd(kind):
    """Gives its processes, and a connection to its leader."""
    home = os.environ["RAFTCTL_HOME"] = str(WORK / str(list(KINDS).index(kind)))
    with KINDS[kind][0]() as urls:
        try:
            urls = urls or raftctl("port").split(",")
            end, leaders = time.monotonic() + 30, []
            while not leaders:
                assert time.monotonic() < end, f"{kind}: no leader"
                time.sleep(0.2)
                with contextlib.suppress(OSError):
                    states = {url: post(connect(url), "/v3/maintenance/status", {}) for url in urls}
                    leaders = [url for url, state in states.items() if state.get("leader") == state["header"]["member_id"]]
            yield find_processes(home), connect(leaders[0])
        finally:
            os.environ["RAFTCTL_HOME"] = home


def measure_idle(kind):
    """Returns % of a core, in all and for raftctl. The cluster runs alone."""
    with start_etcd(kind) as (processes, _):
        time.sleep(3)
        before = read_cpu(processes)
        time.sleep(IDLE_SECONDS)
        return [(b - a) * 100 / IDLE_SECONDS for a, b in zip(before, read_cpu(processes))]


def measure_puts(processes, client):
    """Returns puts a second, and CPU ms for a put, in all and for raftctl."""
    before, began = read_cpu(processes), time.monotonic()
    for _ in range(TURN_PUTS):
        assert "header" in post(client, "/v3/kv/put", {"key": "a2V5", "value": "dmFsdWU="})
    rate = TURN_PUTS / (time.monotonic() - began)
    return [rate, *((b - a) * 1000 / TURN_PUTS for a, b in zip(before, read_cpu(processes)))]


def read_others(clusters):
    """Returns the CPU seconds of this machine without this process and the clusters."""
    user, nice, system, _, _, irq, softirq = map(int, pathlib.Path("/proc/stat").read_text().split()[1:8])
    ticks = user + nice + system + irq + softirq
    return ticks / os.sysconf("SC_CLK_TCK") - time.process_time() - sum(read_cpu(one)[0] for one, _ in clusters.values())


def cost(rounds=20):
    """The speed of a machine changes within seconds. So the clusters take short turns, and are compared within a round."""
    puts, idle, others = collections.defaultdict(list), collections.defaultdict(list), []
    for _ in range(STARTS):
        for kind in KINDS:
            idle[kind].append(measure_idle(kind))
        with contextlib.ExitStack() as stack:
            clusters = {kind: stack.enter_context(start_etcd(kind)) for kind in KINDS}
            before, began = read_others(clusters), time.monotonic()
            for _ in range(int(rounds)):
                for kind in random.sample(list(KINDS), len(KINDS)):
                    puts[kind].append(measure_puts(*clusters[kind]))
            others.append(100 * (read_others(clusters) - before) / (time.monotonic() - began))
    print(f"{'medians':12}  puts/s  of by hand  CPU ms a put  (raftctl)  above by hand  idle, % of a core  (raftctl)")
    missed = []
    for kind, (_, cpu_max) in KINDS.items():
        rate, cpu, own, rest, own_rest = (statistics.median(values) for runs in (puts, idle) for values in zip(*runs[kind]))
        share, ratio = (100 * statistics.median(a[i] / b[i] for a, b in zip(puts[kind], puts["by hand"])) for i in (0, 1))
        print(f"{kind:12}  {rate:6.0f}  {share:8.0f} %  {cpu:12.2f}  {own:9.2f}  {ratio - 100:11.0f} %",
              f" {rest:17.1f}  {own_rest:9.1f}")
        if cpu_max is not None:
            limits = {f"rate at least {RATE_MIN} %": share >= RATE_MIN, f"CPU at most +{cpu_max} %": ratio - 100 <= cpu_max,
                      f"idle at most {IDLE_MAX} %": rest <= IDLE_MAX}
            missed += [f"{kind}: {limit}" for limit, holds in limits.items() if not holds]
    print(f"During the puts, other work took up to {max(0, *others):.0f} % of a core.")
    if missed:
        sys.exit("These limits are missed:\n  " + "\n  ".join(missed))
    print("All limits hold.")


if __name__ == "__main__":
    try:
        {one.__name__: one for one in (silence, freezes, leases, cost)}[sys.argv[1]](*sys.argv[2:])
    finally:
        subprocess.run(["rm", "-rf", WORK], check=True)
