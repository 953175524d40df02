# SPDX-License-Identifier: MIT
"""The Raft of ../family/figure2.py over gRPC, with the services of raft.proto.

    grpc_raft.py HOST:PORT PEER,PEER,..

figure2.py and the output of `protoc --python_out` must be next to this file. With BUG=minority a
leader commits an entry that only it has stored. With BUG=nosync a node never syncs after its start.
"""
import concurrent.futures
import os
import queue
import sys
import threading
import time

import grpc

import figure2
import raft_pb2

BUG = os.environ.get("BUG")
CALLS = {"request_vote": ("RequestVote", raft_pb2.Vote, raft_pb2.VoteReply),
         "append_entries": ("AppendEntries", raft_pb2.Append, raft_pb2.AppendReply)}
OPTIONS = [("grpc.initial_reconnect_backoff_ms", 100), ("grpc.max_reconnect_backoff_ms", 500),
           ("grpc.enable_http_proxy", 0)]
ERRORS = {"follower": grpc.StatusCode.FAILED_PRECONDITION, "missing": grpc.StatusCode.NOT_FOUND,
          "unknown": grpc.StatusCode.UNAVAILABLE}


class Node(figure2.Node):
    def begin_term(self):
        self.append([])

    def count_copies(self):
        if BUG == "minority":
            self.apply(self.last_index())
        else:
            super().count_copies()


def unpack(kind, message):
    fields = {field.name: getattr(message, field.name) for field in message.DESCRIPTOR.fields}
    if "entries" in fields:
        fields["entries"] = [{"term": e.term, "command": list(e.command)} for e in message.entries]
    return {"type": kind, **fields}


def make_handler(function, request_type):
    return grpc.unary_unary_rpc_method_handler(function, request_type.FromString,
                                               lambda reply: reply.SerializeToString())


class Host:
    """The threads of one node. Each holds the lock while it uses the node."""

    def __init__(self, address, peers):
        self.lock = threading.Condition()
        self.outboxes = {peer: queue.SimpleQueue() for peer in peers.split(",") if peer}
        self.node = Node(address, list(self.outboxes), self.post)

        raft = {CALLS[kind][0]: self.make_raft_handler(kind) for kind in CALLS}
        store = {"Put": make_handler(self.put, raft_pb2.Write),
                 "Get": make_handler(self.get, raft_pb2.Read)}

        # Waiting clients must not occupy all threads.
        self.server = grpc.server(concurrent.futures.ThreadPoolExecutor(figure2.WAITING_MAX + 16),
                                  [grpc.method_handlers_generic_handler("kv.Raft", raft),
                                   grpc.method_handlers_generic_handler("kv.Store", store)])
        self.server.add_insecure_port(address)

    def post(self, peer, message):
        kind = message.pop("type")
        if kind in CALLS:
            self.outboxes[peer].put((kind, message))
        else:
            self.reply = message

    def receive(self, kind, message):
        deadline = self.node.deadline
        self.node.receive(unpack(kind, message))
        if self.node.deadline < deadline:
            self.lock.notify()

    def make_raft_handler(self, kind):
        _, request_type, reply_type = CALLS[kind]

        def handle(request, context):
            with self.lock:
                self.receive(kind, request)
                return reply_type(**self.reply)

        return make_handler(handle, request_type)

    def call_peer(self, peer):
        channel, outbox = grpc.insecure_channel(peer, OPTIONS), self.outboxes[peer]
        while True:
            # A newer message replaces those that still wait.
            kind, message = outbox.get()
            if not outbox.empty():
                continue

            name, request_type, reply_type = CALLS[kind]
            request = request_type(**message).SerializeToString()
            try:
                reply = channel.unary_unary("/kv.Raft/" + name)(request, timeout=1)
            except grpc.RpcError:
                continue

            with self.lock:
                self.receive(kind + "_reply", reply_type.FromString(reply))

    def execute(self, command, context):
        answers = queue.SimpleQueue()
        with self.lock:
            self.node.on_request(command, answers.put)

        answer = answers.get()
        if answer in ERRORS:
            context.abort(ERRORS[answer], answer)
        return answer

    def put(self, request, context):
        self.execute(["put", request.key, request.value], context)
        return raft_pb2.Written(success=True)

    def get(self, request, context):
        answer = self.execute(["get", request.key], context)
        return raft_pb2.Found(value=answer.removeprefix("value "))

    def run(self):
        self.server.start()
        for peer in self.outboxes:
            threading.Thread(target=self.call_peer, args=[peer], daemon=True).start()

        with self.lock:
            while True:
                self.lock.wait(max(0, self.node.deadline - time.monotonic()))
                if time.monotonic() >= self.node.deadline:
                    self.node.on_timer()


if __name__ == "__main__":
    host = Host(*sys.argv[1:])
    if BUG == "nosync":
        os.fdatasync = lambda file: None
    host.run()
