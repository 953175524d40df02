# SPDX-License-Identifier: MIT
"""ports.py [CHECK..]: checks cuts and reports when ports change their node, and for unusual sockets.

It starts three servers, each `ports.py --serve PORT`, that run the lines of Python which they get. It uses fixed ports and
raw sockets, so run it with `unshare -rn`. A node makes each kind of report once, so the checks use different nodes.
"""
import ast
import contextlib
import os
import socket
import subprocess
import sys
import threading
import time
from socket import AF_PACKET, AF_UNIX, SOCK_DGRAM, SOCK_STREAM

from faults import NODES, PATIENCE, raftctl

HOST = "127.0.0.1"

# ---- for the servers


def bind(port, kind=SOCK_DGRAM, shares=False):
    s = socket.socket(type=kind)
    s.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEPORT, shares)
    s.bind((HOST, port))
    if kind == SOCK_STREAM:
        s.listen()
    return s


def connect(port, kind=SOCK_DGRAM):
    s = socket.socket(type=kind)
    s.connect((HOST, port))
    return s


def listen_unix(name):
    s = socket.socket(AF_UNIX)
    s.bind(name)
    s.listen()
    return s


def receive(s):
    """Returns the bytes that wait."""
    with contextlib.suppress(BlockingIOError):
        return s.recv(100, socket.MSG_DONTWAIT)
    return b""


def fails(function, *arguments):
    with contextlib.suppress(OSError):
        function(*arguments)
        return False
    return True


def repeat_bind(port):
    """Tries to open a port until the returned event is set."""
    def repeat():
        while not end.is_set() and fails(bind, port):
            pass
    end = threading.Event()
    threading.Thread(target=repeat).start()
    return end


def serve(port):
    with bind(port, SOCK_STREAM).accept()[0].makefile("rw") as client:
        for line in client:
            *statements, last = line.split("; ")
            exec("\n".join(statements), globals())
            print(ascii(eval(last, globals())), file=client, flush=True)
    sys.stdin.read()

# ---- the checks


servers = {}
reported = []


def run(node, line):
    """Returns the value of the last part of the line."""
    print(line, file=servers[node], flush=True)
    answer = servers[node].readline()
    assert answer, raftctl("logs", f"n{node}")
    return ast.literal_eval(answer)


def read_reports():
    return raftctl("events", "--type", "program").splitlines()[len(reported):]


def expect_report(node, text):
    """It is the only new report."""
    end = time.monotonic() + PATIENCE
    while not (new := read_reports()) and time.monotonic() < end:
        pass
    reported.extend(new)
    assert len(new) == 1 and f" n{node}" in new[0] and new[0].endswith(text), (text, new)


def cut(sender, receiver):
    raftctl("partition", "one-way", f"n{sender}:n{receiver}")


def low_port():
    """A connect to a port of the system gets no proxy. A closed socket and that of a client cause no report."""
    with connect(500):
        run(1, "connect(500).close(); s = connect(501); 0")
        run(2, "s = bind(500); s = bind(501); 0")
    expect_report(2, "faults miss datagrams from n1 to n2: n1 had connected to port 501 before n2 opened it")


def own_port():
    """Nor does a connect to a port of the same node."""
    run(1, "s = bind(2000); c = connect(2000); s.close()")
    run(3, "s = bind(2000); 0")
    expect_report(3, "faults miss datagrams from n1 to n3: n1 had connected to port 2000 before n3 opened it")


def shared_port():
    """A port that one node has closed is not shared, even if the next one opens it twice."""
    for node, kind in [(2, "SOCK_DGRAM"), (3, "SOCK_STREAM")]:
        run(1, f"bind(2001, {kind}, True).close(); s = bind(2002, {kind}, True); 0")
        run(node, f"s = [bind(port, {kind}, True) for port in (2001, 2001, 2002)]; 0")
        expect_report(node, "faults miss traffic to port 2002: n1 has opened it on the same address")


def late_answer():
    """A proxy does not pass an answer to another node that has the port of its socket by then."""
    run(3, "s = bind(2003); 0")
    run(1, "c = bind(2004); c.connect((HOST, 2003)); c.send(b'x')")
    run(3, "_, source = s.recvfrom(1); 0")
    cut(3, 2)
    run(1, "c.close()")
    run(2, "s = bind(2004); 0")
    run(3, "s.sendto(b'x', source)")
    run(1, "bind(0); bind(0); 0")  # Its relay has read the answer by then.
    assert run(2, "receive(s)") == b""


def late_connect():
    """A connection that waits for the end of a cut does not reach another node that has the port by then."""
    run(2, "s = bind(2005, SOCK_STREAM); 0")
    raftctl("partition", "isolate", "n1")
    run(1, "c = connect(2005, SOCK_STREAM); c.send(b'x')")
    run(2, "s.close()")
    run(3, "s = bind(2005, SOCK_STREAM); 0")
    cut(1, 3)
    run(1, "c.settimeout(PATIENCE); fails(c.recv, 1)")
    assert run(3, "s.setblocking(False); fails(s.accept)")


def half_closed():
    """A connection that is shut down during a cut waits for its answer. One that is closed does not arrive."""
    run(2, "s = bind(2010, SOCK_STREAM); s.settimeout(PATIENCE)")
    cut(1, 2)
    run(1, "c = connect(2010, SOCK_STREAM); c.send(b'x'); c.shutdown(socket.SHUT_WR)")
    run(1, "connect(2010, SOCK_STREAM).close(); bind(0); bind(0); 0")  # Its relay has seen both ends by then.
    assert run(1, "receive(c)") == b""
    raftctl("heal")
    assert run(2, "c = s.accept()[0]; c.makefile().read()") == "x"
    run(2, "c.send(b'y')")
    assert run(1, "c.settimeout(PATIENCE); c.recv(1)") == b"y"
    assert run(2, "s.setblocking(False); fails(s.accept)")


def refused_bind():
    """A node that tries to open the port of another one does not own it for a moment."""
    run(2, "s = bind(2006); 0")
    cut(3, 2)
    run(1, "end = repeat_bind(2006); 0")
    run(3, "s = bind(0); len([s.sendto(b'x', (HOST, 2006)) for _ in range(200)])")
    run(1, "end.set()")
    assert run(2, "receive(s)") == b""


def unnamed_ports():
    """The kernel chooses a port at a send to another host, and at a listen after a bind without a port."""
    cut(1, 2)
    udp = run(2, "s = socket.socket(type=SOCK_DGRAM); fails(s.sendto, b'x', ('192.0.2.1', 9)); s.getsockname()[1]")
    run(1, f"bind(0).sendto(b'x', (HOST, {udp}))")
    assert run(2, "receive(s)") == b""
    no_port = "s.setsockopt(socket.IPPROTO_IP, 24, 1)"  # IP_BIND_ADDRESS_NO_PORT
    tcp = run(2, f"s = socket.socket(); {no_port}; s.bind((HOST, 0)); s.listen(); s.getsockname()[1]")
    run(1, f"c = connect({tcp}, SOCK_STREAM); 0")
    assert run(2, "s.setblocking(False); fails(s.accept)")


def unix_names():
    """A refused bind does not take the name from its node. The kernel chooses a name for the empty one."""
    for node, owner, name in [(1, 2, "'../socket'"), (2, 3, "b'\\0socket'"), (3, 1, "''")]:
        name = run(owner, f"u = listen_unix({name}); u.getsockname()")
        assert run(node, f"fails(listen_unix, {name!r})")
        run(node, f"socket.socket(AF_UNIX).connect({name!r})")
        shown = name if isinstance(name, str) else "\\x00" + name[1:].decode()
        expect_report(node, f"faults miss its traffic with n{owner}: it uses the Unix socket {shown}")


def other_family():
    """A socket for [::] is opened on 127.0.0.1. A socket without an address reaches it, and one at ::1 does not."""
    ipv6 = "socket.socket(socket.AF_INET6, SOCK_DGRAM)"
    if run(2, f"fails(lambda: {ipv6}.bind(('::1', 0)))"):
        return  # This machine has no IPv6.
    run(2, f"s = {ipv6}; s.bind(('::', 2007)); s.settimeout(PATIENCE)")
    run(1, f"c = {ipv6}; c.bind(('::1', 0)); c.sendto(b'lost', ('::1', 2007))")
    expect_report(1, "datagrams to n2 are lost: bind both UDP sockets to ::1, or use IPv4")
    run(1, f"{ipv6}.sendto(b'passed', ('::1', 2007))")
    assert run(2, "s.recv(100)") == b"passed"


def datagram_in_parts():
    """It reaches a client as a whole. One for a node is reported."""
    with bind(2008) as client:
        client.settimeout(PATIENCE)
        run(1, "c = bind(0); c.sendto(b'a', socket.MSG_MORE, (HOST, 2008)); c.sendto(b'b', (HOST, 2008))")
        assert client.recv(100) == b"ab"
    run(2, "s = bind(2009); 0")
    run(1, "c.sendto(b'a', socket.MSG_MORE, (HOST, 2009))")
    expect_report(1, "its datagrams to n2 may be split: it uses MSG_MORE or UDP_CORK")
    run(3, "c = bind(0); c.setsockopt(socket.IPPROTO_UDP, 1, 1); c.sendto(b'a', (HOST, 2009))")  # UDP_CORK
    expect_report(3, "its datagrams to n2 may be split: it uses MSG_MORE or UDP_CORK")


def raw_sockets():
    run(1, "socket.socket(type=socket.SOCK_RAW, proto=socket.IPPROTO_UDP).sendto(bytes(8), (HOST, 0))")
    expect_report(1, "faults miss the traffic of its raw socket")
    run(2, "socket.socket(AF_PACKET, socket.SOCK_RAW).sendto(bytes(60), ('lo', 0))")
    expect_report(2, f"faults miss its traffic with address family {int(AF_PACKET)}: it is not IP")


def repeat_reports():
    """partition and chaos repeat a report of each kind, also after a restart."""
    raftctl("restart", "all")
    for command, title in [("partition n1", ""), ("chaos --faults none --for 0.1", "not checked: network: ")]:
        said = subprocess.run([os.environ.get("RAFTCTL_BIN", "raftctl"), *command.split()], text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT).stdout
        for report in ["n1: faults miss its traffic with n2: it uses the Unix", "n1: faults miss the traffic of its raw socket",
                       "n2: faults miss datagrams from n1 to n2", "n2: faults miss traffic to port 2002"]:
            assert title + report in said, (report, said)


def check(names):
    checks = (low_port, own_port, shared_port, late_answer, late_connect, half_closed, refused_bind, unnamed_ports,
              unix_names, other_family, datagram_in_parts, raw_sockets)
    assert not subprocess.check_output(["ip", "link", "show", "up"]), "run it in a new network namespace"
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    try:
        raftctl("up", 3, "-d", "--timing", "fast", "--", sys.executable, "-BS", __file__, "--serve", "{port}")
        for node in NODES:
            servers[node] = connect(int(raftctl("port", f"n{node}", "--format", "{port}")), SOCK_STREAM).makefile("rw")
        assert not read_reports(), read_reports()
        for one in checks:
            if one.__name__ in names or not names:
                one()
                raftctl("heal")
        assert not read_reports(), read_reports()
        if not names:
            repeat_reports()
    finally:
        raftctl("down")


if sys.argv[1:2] == ["--serve"]:
    serve(int(sys.argv[2]))
else:
    check(sys.argv[1:])
