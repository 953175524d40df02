# SPDX-License-Identifier: MIT
"""Asks each bundled server, through its own interface, for its voters, its data and its settings.

raftctl only supplies the addresses.
"""
import base64
import json
import re
import shlex
import socket
import subprocess
import urllib.request

OPENER = urllib.request.build_opener(urllib.request.ProxyHandler({}))


class Witness:
    nodes = 3
    flags = ()  # Production's usual flags for logs, where the recipe might depend on them.

    def __init__(self, ctl):
        self.ctl = ctl

    def fill(self, text, node="leader"):
        return self.ctl("port", node, "--format", text)

    def http(self, port, path, body=None, method=None, node="leader", **headers):
        request = urllib.request.Request(self.fill("http://{host}:{%s}" % port, node) + path, method=method, headers=headers,
                                         data=None if body is None else json.dumps(body).encode())
        with OPENER.open(request, timeout=20) as response:
            return json.loads(response.read() or "null")

    def connect(self, port):
        return socket.create_connection(("127.0.0.1", int(self.fill("{%s}" % port))), timeout=20)

    def shell(self, line):
        return subprocess.run(["sh", "-c", line], check=True, capture_output=True, text=True, timeout=60).stdout

    def name_nodes(self, addresses):
        names = dict(pair.split("=") for pair in self.ctl("port", "--format", "{port}=n{id}").split(","))
        return {names.get(address.rpartition(":")[2], address) for address in addresses}

    def customize(self):
        """Changes a setting, which no later operation may undo."""

    def settings(self):
        return None

    def has_usurped(self, resumed):
        return False


class Etcd(Witness):
    flags = ("--logger", "zap", "--log-level", "warn", "--log-outputs", "server.log")

    def variables(self):
        return f"export ETCDCTL_API=3 ETCDCTL_ENDPOINTS={self.ctl('port', 'leader')}"

    def etcdctl(self, words):
        return json.loads(self.shell(f"{self.variables()}\netcdctl --command-timeout 20s -w json {words}"))

    def voters(self):
        members = self.etcdctl("member list")["members"]
        return self.name_nodes(member["peerURLs"][0] for member in members if not member.get("isLearner"))

    def values(self):
        return {base64.b64decode(pair["value"]).decode() for pair in self.etcdctl("get --prefix k")["kvs"]}

    def customize(self):
        self.etcdctl("role add reader")

    def settings(self):
        return self.etcdctl("role list")["roles"]


class EtcdTls(Etcd):
    def variables(self):
        return self.ctl("port", "leader", "--env")


class Nats(Witness):
    flags = ("--log", "server.log")

    def request(self, subject, body=None):
        text = "" if body is None else json.dumps(body)
        with self.connect("port2") as server:
            server.sendall(f"CONNECT {{}}\r\nSUB witness 1\r\nPUB $JS.API.{subject} witness {len(text)}\r\n{text}\r\n".encode())
            response = json.loads(next(line for line in server.makefile() if line.startswith("{")))
        assert "error" not in response, response
        return response

    def voters(self):
        group = self.request("STREAM.INFO.kv")["cluster"]
        names = {group["leader"], *(replica["name"] for replica in group["replicas"])}
        size = self.http("port3", "/jsz")["meta_cluster"]["cluster_size"]
        assert size == len(names), f"the stream has {names}, and the metadata has {size} voters"
        return names

    def values(self):
        last = self.request("STREAM.INFO.kv")["state"]["last_seq"]
        messages = (self.request("STREAM.MSG.GET.kv", {"seq": number})["message"] for number in range(1, last + 1))
        return {base64.b64decode(message["data"]).decode() for message in messages}

    def customize(self):
        config = self.request("STREAM.INFO.kv")["config"]
        self.request("STREAM.UPDATE.kv", config | {"subjects": ["kv.>", "orders.>"], "max_msgs": 7777})

    def settings(self):
        return self.request("STREAM.INFO.kv")["config"] | {"num_replicas": None}


class Consul(Witness):
    flags = ("-log-level", "warn", "-log-file", "server.log")

    def voters(self):
        return {server["Node"] for server in self.http("port2", "/v1/operator/raft/configuration")["Servers"] if server["Voter"]}

    def values(self):
        return {base64.b64decode(pair["Value"]).decode() for pair in self.http("port2", "/v1/kv/k?recurse&consistent")}

    def settings(self):
        return self.http("port2", "/v1/operator/autopilot/configuration")["CleanupDeadServers"]


class Nomad(Witness):
    flags = ("-log-level", "warn")

    def voters(self):
        servers = self.http("port2", "/v1/operator/raft/configuration")["Servers"]
        return {server["Node"].removesuffix(".global") for server in servers if server["Voter"]}

    def values(self):
        return {self.http("port2", f"/v1/var/{one['Path']}")["Items"]["value"] for one in self.http("port2", "/v1/vars?prefix=k")}


class Vault(Witness):
    flags = ("-log-level=warn", "-log-file=server.log")

    def data(self, path):
        return self.http("port2", f"/v1/{path}", **{"X-Vault-Token": self.fill("{setup.token}")})["data"]

    def voters(self):
        servers = self.data("sys/storage/raft/configuration")["config"]["servers"]
        return {server["node_id"] for server in servers if server["voter"]}

    def values(self):
        return {self.data(f"kv/{key}")["value"] for key in self.data("kv?list=true")["keys"]}

    def settings(self):
        return self.data("sys/storage/raft/autopilot/configuration")


class Zookeeper(Witness):
    flags = ("-Dorg.slf4j.simpleLogger.defaultLogLevel=warn", "-Dorg.slf4j.simpleLogger.logFile=server.log")

    def voters(self):
        with self.connect("port") as server:
            server.sendall(b"conf")
            return {f"n{number}" for number in re.findall(r"(?m)^server\.(\d+)=\S+:participant", server.makefile().read())}

    def values(self):
        gets = "".join(f"get /k{number}\n" for number in range(1, 30))
        client = "java -XX:TieredStopAtLevel=1 -cp /usr/share/java/zookeeper.jar:/usr/share/java/slf4j-nop.jar"
        return set(re.findall(r"(?m)^\d+$", self.shell(
            f"printf %s {shlex.quote(gets)} | {client} org.apache.zookeeper.ZooKeeperMain -waitforconnection "
            f"-server {self.ctl('port', 'leader')} || true")))


class Mongodb(Witness):
    flags = ("--logpath", "server.log", "--logappend")

    def client(self):
        import pymongo  # The other servers do not need it.
        return pymongo.MongoClient(self.ctl("port", "leader"), directConnection=True, timeoutMS=20000)

    def voters(self):
        with self.client() as client:
            return self.name_nodes(member["host"] for member in client.admin.command("replSetGetConfig")["config"]["members"])

    def values(self):
        with self.client() as client:
            return {document["value"] for document in client.test.kv.find()}

    def customize(self):
        with self.client() as client:
            client.test.kv.update_one({"_id": "k1"}, {"$set": {"owner": "witness"}})
        self.ctl("put", "k1", "1")

    def settings(self):
        with self.client() as client:
            return client.test.kv.find_one({"_id": "k1"})["owner"]


class Rabbitmq(Witness):
    def queue(self, path="", body=None):
        return self.http("port3", f"/api/queues/%2F/jobs{path}", body, Authorization="Basic Z3Vlc3Q6Z3Vlc3Q=")

    def voters(self):
        return {member.removesuffix("@localhost") for member in self.queue()["members"]}

    def values(self):
        messages = self.queue("/get", {"count": 99, "ackmode": "ack_requeue_true", "encoding": "auto"})
        return {message["payload"] for message in messages}

    def settings(self):
        return self.queue()["arguments"]


class Patroni(Witness):
    nodes = 2
    flags = ("--synchronous",)

    def voters(self):
        return {member["name"] for member in self.http("port2", "/cluster")["members"]}

    def values(self):
        return set(self.shell(f"{self.ctl('port', '--env')}\npsql -XAtc 'select value from raftctl'").split())

    def customize(self):
        self.http("port2", "/config", {"maximum_lag_on_failover": 7777777}, "PATCH")

    def settings(self):
        config = self.http("port2", "/config")
        return config["maximum_lag_on_failover"], config["ttl"]

    def has_usurped(self, resumed):
        """When it resumes, Patroni 3.0.2 may overwrite the leader key of its successor, which can then never follow it."""
        own = self.http("port2", "/patroni", node=resumed)
        if own["patroni"]["version"] != "3.0.2" or own["role"] == "replica":
            return False

        # Patroni's own list may be from before the pause, so patronictl asks etcd.
        members = json.loads(self.shell(f"{self.ctl('port', '--env')}\npatronictl list -f json"))
        leaders = [member["Member"] for member in members if member["Role"] == "Leader"]
        assert leaders == [resumed], f"{resumed} has neither stepped down nor taken the key of {leaders}"
        return True


WITNESSES = {"consul": Consul, "etcd": Etcd, "etcd-tls": EtcdTls, "mongodb": Mongodb, "nats": Nats, "nomad": Nomad,
             "patroni": Patroni, "rabbitmq": Rabbitmq, "vault": Vault, "zookeeper": Zookeeper}
