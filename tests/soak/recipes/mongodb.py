# SPDX-License-Identifier: MIT
"""mongodb.py NAME ARGUMENT: clients of a MongoDB replica set that share no code with its recipe.

  write ADDRESSES   writes to each member every 20 ms, and prints a line for each acknowledgement by a majority
  isolate RAFTCTL   under raftctl test: a driver that has discovered the members cannot write while it is isolated
"""
import contextlib
import os
import subprocess
import sys
import threading
import time

import pymongo


def write_to(address):
    """After an error the driver would wait 500 ms before it tries the member again, so it asks for the role first."""
    client = pymongo.MongoClient(address, directConnection=True, retryWrites=False, w="majority", timeoutMS=5000)
    while True:
        with contextlib.suppress(pymongo.errors.PyMongoError):
            if client.admin.command("hello")["isWritablePrimary"]:
                client.soak.writes.insert_one({})
                os.write(1, b"\n")
        time.sleep(0.02)


def write(addresses):
    for address in addresses.split(","):
        threading.Thread(target=write_to, args=[address]).start()


def isolate(raftctl):
    first = os.environ["RAFTCTL_ADDRESSES"].split(",")[0]
    client = pymongo.MongoClient(f"mongodb://{first}/?replicaSet=rs", w=3)
    while len(client.nodes) < 3:
        client.soak.writes.insert_one({})

    subprocess.run([raftctl, "partition", "isolate", "app"], check=True)
    try:
        with pymongo.timeout(3):
            client.soak.writes.insert_one({})
        sys.exit("the driver has written during its isolation")
    except pymongo.errors.PyMongoError:
        subprocess.run([raftctl, "heal"], check=True)
    client.soak.writes.insert_one({})


{"write": write, "isolate": isolate}[sys.argv[1]](sys.argv[2])
