#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""store.py ID PORT FOLDER: a server whose nodes share their data in FOLDER/data, and in which n1 leads term 1.

While FOLDER/rival exists, n2 leads too, and both lead the term that it contains, if any. FOLDER/claimed appears once
both have told three probes so.
"""
import collections
import http.server
import json
import os
import sys
from pathlib import Path

node, port, folder = int(sys.argv[1]), int(sys.argv[2]), Path(sys.argv[3])
claims = collections.Counter()  # by term


class Store(http.server.BaseHTTPRequestHandler):
    def answer(self, code, body=b""):
        self.send_response(code)
        self.end_headers()
        self.wfile.write(body)

    def tell_status(self):
        try:
            term, has_rival = int((folder / "rival").read_text() or max(claims, default=1)), True
        except FileNotFoundError:
            term, has_rival = 1, False
        leads = node == 1 or (node == 2 and has_rival)
        self.answer(200, json.dumps({"role": "leader" if leads else "follower", "term": term}).encode())

        if leads:
            claims[term] += 1
        if leads and claims[term] >= 3:
            (folder / f"led-{term}-{node}").touch()
        if node == 2 and has_rival and all((folder / f"led-{term}-{leader}").exists() for leader in (1, 2)):
            (folder / "claimed").touch()

    def do_GET(self):
        if self.path == "/status":
            self.tell_status()
            return
        try:
            self.answer(200, (folder / "data" / self.path.encode().hex()).read_bytes())
        except FileNotFoundError:
            self.answer(404)

    def do_PUT(self):
        new = folder / f"new-{node}-{self.client_address[1]}"
        new.write_bytes(self.rfile.read(int(self.headers["Content-Length"])))
        os.replace(new, folder / "data" / self.path.encode().hex())
        self.answer(200)

    def log_message(self, *_):
        pass


http.server.ThreadingHTTPServer(("127.0.0.1", port), Store).serve_forever()
