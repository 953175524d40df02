#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""A small client of etcd, for the tests in app.bats. With NAIVE=1 it has two common bugs.

app.py SERVERS work        takes a lock, and then does one job for each line of its input
app.py SERVERS order ITEM  stores an order, and retries until that is confirmed
app.py SERVERS orders      prints all orders
"""
import base64
import http.client
import itertools
import json
import os
import sys
import threading
import time
import uuid
from typing import Any

NAIVE = os.environ.get("NAIVE") == "1"
LEASE_SECONDS = 3


def encode(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


class Etcd:
    def __init__(self, servers: str) -> None:
        self.servers = itertools.cycle(url.split("//")[-1] for url in servers.split(","))

    def ask(self, path: str, request: dict[str, Any]) -> Any:
        """Sends a request to the next server. None means that its outcome is unknown."""
        connection = http.client.HTTPConnection(next(self.servers), timeout=5)
        try:
            connection.request("POST", "/v3/" + path, json.dumps(request))
            response = connection.getresponse()
            if response.status == 200:
                return json.load(response)
        except (OSError, http.client.HTTPException):
            pass
        finally:
            connection.close()
        time.sleep(0.1)
        return None


class Lock:
    """A key that etcd deletes when its lease was not renewed for LEASE_SECONDS."""

    def __init__(self, etcd: Etcd) -> None:
        self.etcd = etcd
        self.lease = ""
        self.valid_until = 0.0
        while not self.try_to_take():
            time.sleep(0.2)
        threading.Thread(target=self.renew, daemon=True).start()

    def try_to_take(self) -> bool:
        self.valid_until = time.monotonic() + LEASE_SECONDS
        grant = self.etcd.ask("lease/grant", {"TTL": LEASE_SECONDS})
        if grant is None:
            return False
        self.lease = grant["ID"]
        is_free = {"key": encode("lock"), "target": "CREATE", "create_revision": 0}
        take = {"request_put": {"key": encode("lock"), "lease": self.lease}}
        reply = self.etcd.ask("kv/txn", {"compare": [is_free], "success": [take]})
        return reply is not None and "succeeded" in reply

    def renew(self) -> None:
        while True:
            sent = time.monotonic()
            reply = self.etcd.ask("lease/keepalive", {"ID": self.lease})
            if reply is not None and "result" in reply:
                if "TTL" not in reply["result"]:  # The lease has expired.
                    self.valid_until = 0.0
                    return
                self.valid_until = sent + LEASE_SECONDS
            time.sleep(LEASE_SECONDS / 3)

    def is_held(self) -> bool:
        if NAIVE:
            return self.valid_until != 0.0  # Bug: it waits for etcd to say that the lock is lost.
        return time.monotonic() < self.valid_until


def work(etcd: Etcd) -> None:
    lock = Lock(etcd)
    print("locked", flush=True)
    for job in sys.stdin:
        print(f"did {job.strip()}" if lock.is_held() else "lost the lock", flush=True)


def order(etcd: Etcd, item: str) -> None:
    key = f"orders/{uuid.uuid4()}"
    while etcd.ask("kv/put", {"key": encode(key), "value": encode(item)}) is None:
        if NAIVE:
            key = f"orders/{uuid.uuid4()}"  # Bug: it takes an error for "not stored".


def print_orders(etcd: Etcd) -> None:
    reply = None
    while reply is None:
        reply = etcd.ask("kv/range", {"key": encode("orders/"), "range_end": encode("orders0")})
    for pair in reply.get("kvs", []):
        print(base64.b64decode(pair["value"]).decode())


def main(words: list[str]) -> None:
    if words[1:] == ["work"]:
        work(Etcd(words[0]))
    elif words[1:] == ["orders"]:
        print_orders(Etcd(words[0]))
    elif len(words) == 3 and words[1] == "order":
        order(Etcd(words[0]), words[2])
    else:
        sys.exit(__doc__)


if __name__ == "__main__":
    main(sys.argv[1:])
