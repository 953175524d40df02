/* SPDX-License-Identifier: MIT
 *
 * One request of a test client that judges its answers: how it is sent, and what its answer proves.
 * Keys and values are numbers, because some nodes know no others.
 *
 * A request ends in one of three ways. It was executed; it was refused, and certainly had no
 * effect; or its outcome is unknown. Only an executed request can be a wrong answer.
 */
#ifndef RAFTCTL_CLIENT_REQUEST_H
#define RAFTCTL_CLIENT_REQUEST_H

#include "client/client.h"
#include "data/apps.h"
#include "history/history.h"

enum { CLIENT_SAID_BYTES = 200 };

/* The caller sets the first four fields. */
struct client_request {
    struct raft_history_operation facts; /* object is the key; for a queue the topic chaos-KEY */
    enum app_kind app;
    bool doubts_errors; /* A server may answer HTTP 400 to a write that it applies later. */
    bool doubts_text;   /* The get of a recipe may return an error text as the value. */
    raft_id node;       /* that was asked */
    bool is_refused;
    bool is_doubted;         /* a get has returned such a text; it counts as refused */
    bool is_wrongly_refused; /* a cas, while the key must have the expected value */
    uint64_t least_balance;  /* of a bank, at the call */
    uint64_t begin_ms;
    uint64_t end_ms;
    char result[48]; /* for people */
};

/* Sends a put, get or cas. A put creates the topic of a queue if it is missing. */
void client_request_send(enum app_kind app, struct raft_client *client,
                         const struct raft_history_operation *operation,
                         const struct raft_client_target *target,
                         struct raft_client_answer *answer);

/* Puts the outcome into the request. Returns whether it was executed. */
[[nodiscard]] bool client_request_read(struct client_request *request,
                                       const struct raft_client_answer *answer);

/* Does both for request->node alone, and notes the times by raft_clock_ms(). `said` gets the text
 * of client_request_describe(), unless it is nullptr. */
[[nodiscard]] bool client_request_run(struct client_request *request, struct raft_client *client,
                                      uint32_t timeout_ms, char *said);

/* Appends "put 101" or "cas 101 102", with the key after the verb if with_key. */
void client_request_name(const struct raft_history_operation *operation, bool with_key, char *text,
                         size_t bytes);

/* Appends a line end and "1.200 s to 1.250 s  put 101 at n1: ok". */
void client_request_print(const struct client_request *request, char *text, size_t bytes);

/* Writes "ok", or why a request was not executed. */
void client_request_describe(char text[CLIENT_SAID_BYTES], bool is_done,
                             const struct raft_client_answer *answer);

#endif
