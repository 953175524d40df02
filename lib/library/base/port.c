/* SPDX-License-Identifier: MIT */
/* Checks the version and the function table of an adapter. A "port" is an interface here, such as
 * that of the log, and not a network port. An "adapter" implements it. */
#include "base/port.h"

#include <string.h>

#include "base/text.h"

typedef void (*function)(void);

enum raft_error raft_port_check(const struct raft_port *port, const void *ops, char *message,
                                size_t message_bytes)
{
    if (ops == nullptr) {
        return raft_text_fail(message, message_bytes, RAFT_INVALID,
                              "%s: the function table is missing", port->name);
    }

    uint32_t version;
    memcpy(&version, ops, sizeof version);
    if (version != port->version) {
        return raft_text_fail(
            message, message_bytes, RAFT_VERSION,
            "%s: built for version %u of the port, but this library uses version %u", port->name,
            version, port->version);
    }

    for (uint32_t i = 0; i < port->ops_count; i++) {
        function op;
        memcpy(&op, (const char *)ops + port->ops[i].offset, sizeof op);
        if (op == nullptr) {
            return raft_text_fail(message, message_bytes, RAFT_INVALID,
                                  "%s: its function %s is missing", port->name, port->ops[i].name);
        }
    }

    return RAFT_OK;
}
