/* SPDX-License-Identifier: MIT
 *
 * One keep-alive HTTP connection to a node: a blocking socket, as in the simplest client. The first
 * request opens it, and so does the next request after an error. It never repeats an unanswered
 * request; the caller must decide that.
 */
#ifndef LOAD_LINK_H
#define LOAD_LINK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct link {
    int fd;        /* -1 = closed */
    uint32_t host; /* as in sin_addr */
    uint16_t port;
    size_t bytes; /* in buffer, terminated */
    char buffer[8192];
};

struct link_answer {
    int code;
    uint64_t index;     /* X-Raft-Index; 0 = none */
    uint16_t leader;    /* the port in X-Raft-Leader; 0 = none */
    const char *reason; /* X-Raft-Reason, or "" */
    const char *body;   /* valid until the next request, like reason */
};

enum link_result {
    LINK_ANSWERED,
    LINK_UNSENT, /* the port refused the connection: nothing happened */
    LINK_BROKEN  /* perhaps sent, but not answered */
};

/* Sends a whole request, head and body. */
enum link_result link_ask(struct link *link, const char *request, size_t bytes,
                          struct link_answer *answer);

/* Connects to this node at the next request. */
void link_turn(struct link *link, uint16_t port);
void link_close(struct link *link);

#endif
