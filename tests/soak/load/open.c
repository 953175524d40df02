/* SPDX-License-Identifier: MIT */
#include "open.h"

#include <stdio.h>
#include <string.h>

#include "base/random.h"
#include "comms/key.h"
#include "spec/spec.h"

struct raft_client *load_open_client(const char *path)
{
    static struct raft_spec spec;
    static struct raft_endpoint endpoints[RAFT_NODES_MAX];
    struct raft_client_options options = {
        .endpoints = endpoints, .seq = 1, .serializer = raft_serializer_msgpack()};
    struct raft_client *client = nullptr;
    char message[256] = "";
    char file[512];
    struct raft_keys keys;
    (void)snprintf(file, sizeof file, "%.*s/key", (int)(strrchr(path, '/') - path), path);
    enum raft_error error = raft_spec_read(path, &spec, message, sizeof message);
    if (error == RAFT_OK) {
        error = raft_key_read(file, &keys, message, sizeof message);
    }
    options.keys = &keys;
    uint64_t identity = raft_random_system();
    memcpy(options.client, &identity, sizeof identity);
    options.cluster = spec.cluster;
    options.transport = spec.transport;
    options.endpoints_count = spec.nodes_count;
    for (uint32_t i = 0; i < spec.nodes_count; i++) {
        endpoints[i] = spec.nodes[i].endpoint;
    }
    if (error == RAFT_OK) {
        error = raft_client_open(&options, &client, message, sizeof message);
    }
    if (error != RAFT_OK) {
        (void)fprintf(stderr, "cannot open a client: %s\n", message);
    }
    return client;
}
