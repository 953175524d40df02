# SPDX-License-Identifier: MIT
"""puts.py RUNS CONNECTIONS NAME BASELINE_URL URL: compares the puts per second at two addresses of etcd.

The two alternate, RUNS times for 2 s each. CONNECTIONS is a list, such as 1,32. NAME says how the second address differs.
"""
import select
import socket
import statistics
import sys
import time

BODY = b'{"key":"aw==","value":"dg=="}'
PUT = b"POST /v3/kv/put HTTP/1.1\r\nHost: localhost\r\nContent-Length: %d\r\n\r\n%s" % (len(BODY), BODY)


def measure(url, count):
    clients = [socket.create_connection(url.removeprefix("http://").split(":")) for _ in range(count)]
    for client in clients:
        client.sendall(PUT)

    puts, start = 0, time.monotonic()
    while clients:
        for client in select.select(clients, [], [])[0]:
            response = client.recv(65536)
            assert response.startswith(b"HTTP/1.1 200") and b"revision" in response, response
            puts += 1
            if time.monotonic() < start + 2:
                client.sendall(PUT)
            else:
                clients.remove(client)
                client.close()
    return puts / (time.monotonic() - start)


runs, counts, name, *urls = sys.argv[1:]
for count in map(int, counts.split(",")):
    pairs = [[measure(url, count) for url in urls] for _ in range(int(runs))]
    baseline, rate = map(statistics.median, zip(*pairs))
    shares = [100 * second / first for first, second in pairs]
    print(f"etcd, {count:2} connections: {baseline:5.0f} puts/s direct, {rate:5.0f} {name}: "
          f"{statistics.median(shares):.0f} % ({min(shares):.0f} .. {max(shares):.0f}, {len(pairs)} runs)")
