/* SPDX-License-Identifier: MIT */
/* Encodes and decodes a list of node addresses. */
#include "comms/address_list.h"

#include <string.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "base/reader.h"

enum { ID_BYTES = 4, V4_BYTES = 4, V6_BYTES = 16, PORT_BYTES = 2 };

size_t raft_address_list_write(const struct raft_node_address *list, uint32_t count,
                               uint8_t *buffer)
{
    uint8_t *at = buffer;
    ASSERT(count <= RAFT_NODES_MAX);

    for (uint32_t i = 0; i < count; i++) {
        const union raft_socket_address *address = &list[i].address;
        bool is_v4 = address->any.sa_family == AF_INET;
        unsigned bytes = is_v4 ? V4_BYTES : V6_BYTES;

        at = raft_bytes_put(at, list[i].id, ID_BYTES);
        at = raft_bytes_put(at, bytes, 1);
        memcpy(at, is_v4 ? (const void *)&address->v4.sin_addr : &address->v6.sin6_addr, bytes);
        at += bytes;
        at = raft_bytes_put(at, ntohs(is_v4 ? address->v4.sin_port : address->v6.sin6_port),
                            PORT_BYTES);
    }

    return (size_t)(at - buffer);
}

uint32_t raft_address_list_read(struct raft_span bytes, struct raft_node_address *list)
{
    struct raft_reader reader;
    uint32_t count = 0;
    raft_reader_init(&reader, bytes);

    /* An item is id, size, address and port. In hex, n1 at 127.0.0.1:9101 is 00000001 04 7f000001
     * 238d. */
    for (; reader.left > 0 && count < RAFT_NODES_MAX; count++) {
        raft_id id = (raft_id)raft_reader_number(&reader, ID_BYTES);
        struct raft_span host = raft_reader_span(&reader, raft_reader_number(&reader, 1));
        uint16_t port = htons((uint16_t)raft_reader_number(&reader, PORT_BYTES));
        if (reader.bad || id == 0 || port == 0 ||
            (host.bytes != V4_BYTES && host.bytes != V6_BYTES)) {
            return 0;
        }

        union raft_socket_address *address = &list[count].address;
        list[count] = (struct raft_node_address){.id = id};
        if (host.bytes == V4_BYTES) {
            address->v4 = (struct sockaddr_in){.sin_family = AF_INET, .sin_port = port};
            memcpy(&address->v4.sin_addr, host.data, V4_BYTES);
        } else {
            address->v6 = (struct sockaddr_in6){.sin6_family = AF_INET6, .sin6_port = port};
            memcpy(&address->v6.sin6_addr, host.data, V6_BYTES);
        }
    }

    return reader.left == 0 ? count : 0;
}
