# SPDX-License-Identifier: MIT
"""rabbitmq.py NAME ARGUMENT: AMQP clients of the queue jobs that share no code with its recipe.

  write ADDRESSES   publishes through each node every 20 ms, and prints a line for each confirmation
  isolate RAFTCTL   under raftctl test: the driver can publish through every address, but not while it is isolated
"""
import contextlib
import os
import subprocess
import sys
import threading
import time

import pika


@contextlib.contextmanager
def open_channel(address):
    with pika.BlockingConnection(pika.URLParameters(f"amqp://guest:guest@{address}/?stack_timeout=5")) as connection:
        channel = connection.channel()
        channel.confirm_delivery()
        yield channel


def publish(channel):
    channel.basic_publish("", "jobs", "job", pika.BasicProperties(delivery_mode=2), mandatory=True)


def write_to(address):
    while True:
        with contextlib.suppress(pika.exceptions.AMQPError, OSError), open_channel(address) as channel:
            while True:
                publish(channel)
                os.write(1, b"\n")
                time.sleep(0.02)
        time.sleep(0.2)


def write(addresses):
    for address in addresses.split(","):
        threading.Thread(target=write_to, args=[address]).start()


def isolate(raftctl):
    addresses = os.environ["RAFTCTL_ADDRESSES"].split(",")
    for address in addresses:
        with open_channel(address) as channel:
            publish(channel)

    subprocess.run([raftctl, "partition", "isolate", "app"], check=True)
    try:
        with open_channel(addresses[0]):
            sys.exit("the driver has connected during its isolation")
    except (pika.exceptions.AMQPError, pika.adapters.utils.connection_workflow.AMQPConnectorException):
        subprocess.run([raftctl, "heal"], check=True)

    with open_channel(addresses[0]) as channel:
        publish(channel)


{"write": write, "isolate": isolate}[sys.argv[1]](sys.argv[2])
