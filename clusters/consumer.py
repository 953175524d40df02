#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""consumer.py NODES TOPIC: prints the messages of a topic, and loses none if it crashes.

NODES is what `raftctl port` prints. If the cluster has an http_token, pass it in the environment
variable TOKEN. If several consumers read one topic, run each in its own directory.

The consumer saves its three X-Raft- headers before each dequeue, and advances them only after its
work is done. After a crash, it therefore repeats the same request and receives the same message.

If it crashes between the work and store(), it processes that message twice. Either make the work
idempotent, or save its result and the consumer's state in one transaction. A message can still be
lost if the cluster forgets the client while the consumer is down; see raftctl-rest(7).
"""
import base64
import fcntl
import json
import os
import sys
import time
import urllib.error
import urllib.parse
import urllib.request
import uuid
from typing import Any

NODES = sys.argv[1].split(",")
TOPIC = urllib.parse.quote(sys.argv[2], safe="")
ACCESS = {"Authorization": f"Bearer {os.environ['TOKEN']}"} if "TOKEN" in os.environ else {}
STATE_FILE = f"{TOPIC}.state"


def work(message: bytes) -> None:
    """Replace this with your own work."""
    sys.stdout.buffer.write(message + b"\n")
    sys.stdout.flush()


def store(state: dict[str, Any]) -> None:
    """Replaces the state file atomically, and waits until it is on disk."""
    with open(f"{STATE_FILE}.new", "w") as file:
        json.dump(state, file)
        file.flush()
        os.fsync(file.fileno())
    os.rename(f"{STATE_FILE}.new", STATE_FILE)

    directory = os.open(".", os.O_RDONLY)
    os.fsync(directory)
    os.close(directory)


def send(method: str, path: str, headers: dict[str, Any]) -> Any:
    """Tries all nodes until the outcome is known, and returns that response."""
    while True:
        for node in NODES:
            url = f"http://{node}{path}"
            request = urllib.request.Request(url, headers=headers | ACCESS, method=method)
            try:
                return urllib.request.urlopen(request, timeout=5)
            except urllib.error.HTTPError as error:
                if error.code in (401, 403, 409):
                    sys.exit(f"request to {node} denied: {error.headers['X-Raft-Reason']}")
                if error.code == 404 or "X-Raft-Known" in error.headers:
                    return error
            except OSError:
                pass
        time.sleep(0.1)


def load() -> dict[str, Any]:
    if not os.path.exists(STATE_FILE):
        known = json.load(send("GET", "/status", {}))["commit"]
        store({"X-Raft-Client": uuid.uuid4().hex, "X-Raft-Seq": 1, "X-Raft-Known": known})

    with open(STATE_FILE) as file:
        return dict(json.load(file))


def decode(body: dict[str, str]) -> bytes:
    if "message" in body:
        return body["message"].encode()
    return base64.b64decode(body["message_base64"])


def main() -> None:
    # Two consumers must never share a state.
    lock = open(f"{STATE_FILE}.lock", "w")
    fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)

    state = load()
    while True:
        response = send("POST", f"/message/{TOPIC}", state)
        if response.status == 200:
            work(decode(json.load(response)))
        elif response.status == 404:
            time.sleep(0.1)
        else:
            print("the session has expired: one message may be lost", file=sys.stderr)
            state["X-Raft-Known"] = response.headers["X-Raft-Known"]

        state["X-Raft-Seq"] += 1
        store(state)


if __name__ == "__main__":
    main()
