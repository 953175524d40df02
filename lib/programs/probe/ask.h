/* SPDX-License-Identifier: MIT
 *
 * Asks a server by HTTP, gRPC, net/rpc, TCP, a command or a session (session.h), without blocking.
 * The only user of libcurl.
 *
 * Each request gets exactly one answer, in raft_probe_poll() or raft_probe_close(). A write is sent
 * at most once. No proxy is used and no redirect is followed. The time of a request and the size of
 * its answer are bounded. A command ends with its request, and with this process.
 */
#ifndef RAFT_PROBE_ASK_H
#define RAFT_PROBE_ASK_H

#include "probe/field.h"
#include "probe/rpc.h"

enum { RAFT_PROBE_ANSWER_MAX = 2 << 20, RAFT_PROBE_HEADERS = 10 };

struct raft_probe;
struct sockaddr;

/* Its texts are valid until the callback returns. */
struct raft_probe_answer {
    const char *failure; /* why no whole answer came; nullptr = one came */
    bool is_sent;        /* false: the server certainly got nothing */
    bool is_too_large;   /* the answer has exceeded RAFT_PROBE_ANSWER_MAX */
    bool is_success;     /* a whole answer, with 2xx, OK or the exit code 0 if it has a status */
    struct raft_probe_text text;
};

/* Its texts are copied. */
struct raft_probe_request {
    const char *method; /* of HTTP; nullptr = TCP or a command */
    const char *url;    /* http://HOST:PORT.., also for TCP; nullptr = a command */
    const char
        *headers[RAFT_PROBE_HEADERS]; /* NAME: VALUE; nullptr = none. The first of a name counts. */
    const char *ca, *cert, *key;      /* PEM files for https; nullptr = the default */
    struct raft_span body;            /* what is sent by HTTP or TCP */
    bool is_json;                     /* the type of the body */
    bool is_write;                    /* it must not be repeated */
    const struct raft_probe_field
        *until;               /* borrowed; ends an answer over TCP. nullptr = only EOF */
    char *const *argv;        /* the answer is stdout and stderr of this command */
    const char *folder;       /* of the command */
    char *const *environment; /* of the command; nullptr = that of this process */
    bool is_session; /* the command stays alive; the body and the answer are one line each */
    struct raft_probe_rpc rpc; /* replaces the body over TCP; the host closes it */
    uint32_t timeout_ms;
    uint32_t node; /* the id of the server, by which a simulation routes the request */
    /* Gets the answer, and may make another request. It can set `failure` if the wrong server has
     * answered: after a failure, host names are looked up again. */
    void (*done)(void *context, struct raft_probe_answer *answer);
    void *context;
};

struct raft_probe *raft_probe_open(void);         /* nullptr: errno has the reason */
void raft_probe_close(struct raft_probe **probe); /* nullptr is allowed */

/* Sets a function that gets each new TCP socket before it connects to this address. */
typedef void raft_probe_preparer(int fd, const struct sockaddr *address, size_t bytes);
void raft_probe_prepare_sockets(struct raft_probe *probe, raft_probe_preparer *prepare);

void raft_probe_ask(struct raft_probe *probe, const struct raft_probe_request *request);

/* This descriptor is readable when raft_probe_poll() has work. */
int raft_probe_fd(const struct raft_probe *probe);
/* Makes the descriptor readable after `ms` at the latest. raft_probe_poll() may clear this. */
void raft_probe_wake(struct raft_probe *probe, uint32_t ms);
/* Moves all requests on and calls `done` for finished ones. is_frozen restarts their timeouts. */
void raft_probe_poll(struct raft_probe *probe, bool is_frozen);

#endif
