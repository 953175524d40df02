# SPDX-License-Identifier: MIT
"""A single gRPC server with the Store of raft.proto: answers.py HOST:PORT

A key that is the name of a status gets that status. Each call must have the metadata x-token.
"""
import concurrent.futures
import sys

import grpc

import raft_pb2
from grpc_raft import make_handler

store = {}


def check(request, context):
    token = dict(context.invocation_metadata())["x-token"]
    if request.key in grpc.StatusCode.__members__:
        context.abort(grpc.StatusCode[request.key], f"100% naïve {token} ")


def put(request, context):
    check(request, context)
    store[request.key] = request.value
    return raft_pb2.Written(success=request.key != "unsuccessful")


def get(request, context):
    check(request, context)
    if request.key not in store:
        context.abort(grpc.StatusCode.NOT_FOUND, "")
    return raft_pb2.Found(value=store[request.key])


methods = {"Put": make_handler(put, raft_pb2.Write), "Get": make_handler(get, raft_pb2.Read)}
server = grpc.server(concurrent.futures.ThreadPoolExecutor(4),
                     [grpc.method_handlers_generic_handler("kv.Store", methods)])
server.add_insecure_port(sys.argv[1])
server.start()
server.wait_for_termination()
