# SPDX-License-Identifier: MIT
"""Tests with a client inside the pytest process. cli/programs/proxy.bats runs them."""
import base64
import http.client
import json
import select
import subprocess
import time

import pytest


def send_put(client, value):
    client.request("POST", "/v3/kv/put", json.dumps({"key": "aw==", "value": base64.b64encode(value).decode()}))


def test_etcd_client_sees_faults(cluster):
    cluster.up(1, "--like", "etcd")
    cluster("put", "k", "first")
    [address] = cluster.proxy("app")
    client = http.client.HTTPConnection(address.removeprefix("http://"))

    cluster("link", "app", "delay=150ms")
    start = time.monotonic()
    client.request("GET", "/version")
    assert b"etcdserver" in client.getresponse().read()
    assert time.monotonic() - start >= 0.3
    cluster("heal")

    cluster("partition", "isolate", "app")
    send_put(client, b"held")
    assert select.select([client.sock], [], [], 0.3)[0] == []
    assert cluster("get", "k") == "first"
    cluster("heal")
    assert b"revision" in client.getresponse().read()

    cluster("partition", "one-way", "leader:app")
    send_put(client, b"lost")
    while cluster("get", "k") != "lost":
        pass
    cluster("heal", "--reset")
    with pytest.raises(ConnectionResetError):
        client.getresponse()


def test_strict_mode_rejects_a_missed_fault(cluster):
    cluster.up(1)
    cluster.proxy("app")
    cluster("partition", "isolate", "app")


def test_start_passes_options_and_proxy_reports_errors(cluster):
    assert b"raftctl" in cluster.start("version", stdout=subprocess.PIPE).communicate()[0]
    with pytest.raises(pytest.fail.Exception, match="exit code 4"):
        cluster.proxy("app")
