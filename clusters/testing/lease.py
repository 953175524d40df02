#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""A service whose instances take turns through a lease in etcd.

Usage: lease.py NAME PORT ETCD_HOSTS [--certificates DIR]

GET / shows the role. The active instance serves PUT /KEY and GET /KEY, and keeps the data in etcd.
With --certificates, it uses TLS and logs in, as the recipe etcd-tls requires.
"""
import argparse
import base64
import http.client
import http.server
import json
import os
import ssl
import threading
import time
from typing import Any

TTL = 4
# An instance stays active for so many seconds after a renewal. More than the TTL is a bug.
TRUST = float(os.environ.get("TRUST", TTL - 1))

parser = argparse.ArgumentParser()
parser.add_argument("name")
parser.add_argument("port", type=int)
parser.add_argument("hosts")
parser.add_argument("--certificates")
options = parser.parse_args()
hosts: list[str] = options.hosts.split(",")
active_until = 0.0
headers: dict[str, str] = {}

tls = None
if options.certificates:
    tls = ssl.create_default_context(cafile=f"{options.certificates}/ca.pem")
    tls.load_cert_chain(f"{options.certificates}/client.pem",
                        f"{options.certificates}/client-key.pem")


def encode(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def connect(host: str, timeout: float) -> http.client.HTTPConnection:
    if tls:
        return http.client.HTTPSConnection(host, timeout=timeout, context=tls)
    return http.client.HTTPConnection(host, timeout=timeout)


def ask(path: str, body: dict[str, Any], timeout: float = 0.5) -> dict[str, Any]:
    """Returns {} if the outcome is unknown, and then turns to another member of etcd."""
    global hosts
    known = hosts
    connection = connect(known[0], timeout)
    try:
        connection.request("POST", "/v3/" + path, json.dumps(body), dict(headers))
        response = connection.getresponse()
        if response.status == 200:
            return dict(json.load(response))
        if response.status in (400, 401):  # The token is outdated, so campaign() must log in again.
            headers.clear()
    except (OSError, http.client.HTTPException):
        pass
    finally:
        connection.close()

    hosts = known[1:] + known[:1]
    return {}


def log_in() -> None:
    """etcd's HTTP gateway takes the user from a token, and not from the certificate."""
    answer = ask("auth/authenticate", {"name": "root", "password": "raftctl"}, timeout=10)
    if "token" in answer:
        headers["Authorization"] = answer["token"]


LOCK = encode("lock")
IS_MINE = {"key": LOCK, "target": "VALUE", "value": encode(options.name)}
IS_FREE = {"key": LOCK, "target": "CREATE", "create_revision": 0}


def is_held_by_other() -> bool:
    locks = ask("kv/range", {"key": LOCK}).get("kvs", [])
    return any(lock["value"] != encode(options.name) for lock in locks)


def take_lock() -> None:
    global active_until
    began = time.monotonic()
    lease = ask("lease/grant", {"TTL": TTL}).get("ID")
    take = [{"request_put": {"key": LOCK, "value": encode(options.name), "lease": lease}}]
    attempts = ({"compare": [test], "success": take} for test in (IS_MINE, IS_FREE))
    if lease and any(ask("kv/txn", attempt).get("succeeded") for attempt in attempts):
        active_until = began + TRUST


def campaign() -> None:
    while True:
        if tls and not headers:
            log_in()

        # A standby only reads, which costs etcd no write to its disk.
        if time.monotonic() < active_until or not is_held_by_other():
            take_lock()
        time.sleep(0.2)


class Service(http.server.BaseHTTPRequestHandler):
    def reply(self, body: dict[str, Any]) -> None:
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps(body).encode())

    def run_fenced(self, request: dict[str, Any]) -> dict[str, Any] | None:
        """etcd runs the request only while this instance has the lock. None: it has replied."""
        if time.monotonic() >= active_until:
            self.reply({"refused": "standby"})
            return None

        # A read can be repeated at the other members, but a write may have taken effect.
        for _ in range(len(hosts) if "request_range" in request else 1):
            if answer := ask("kv/txn", {"compare": [IS_MINE], "success": [request]}):
                break

        if not answer.get("succeeded"):
            self.reply({"refused": "fenced"} if answer else {"unknown": "etcd did not answer"})
            return None
        return dict(answer["responses"][0])

    def do_GET(self) -> None:
        if self.path == "/":
            self.reply({"role": "active" if time.monotonic() < active_until else "standby"})
        elif answer := self.run_fenced({"request_range": {"key": encode(self.path)}}):
            found = answer["response_range"].get("kvs")
            self.reply({"value": base64.b64decode(found[0].get("value", "")).decode()}
                       if found else {"missing": True})

    def do_PUT(self) -> None:
        value = self.rfile.read(int(self.headers["Content-Length"])).decode()
        if self.run_fenced({"request_put": {"key": encode(self.path), "value": encode(value)}}):
            self.reply({"stored": True})

    def log_message(self, format: str, *args: Any) -> None:
        pass


threading.Thread(target=campaign, daemon=True).start()
http.server.ThreadingHTTPServer(("127.0.0.1", options.port), Service).serve_forever()
