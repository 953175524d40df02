/* SPDX-License-Identifier: MIT
 *
 * Shows the advice of a waiting node (node/advice.h) in its log, over HTTP and in the status table.
 * Also handles the file trust_once, with which an operator ends the wait of a moved data folder.
 */
#ifndef RAFT_SERVER_WAITS_H
#define RAFT_SERVER_WAITS_H

#include <limits.h>

#include "node/advice.h"

struct raft_server;
struct raft_server_parts;

struct raft_server_waits {
    enum raft_advice_host host;
    char folder[PATH_MAX];           /* absolute; "" = none */
    char spec[PATH_MAX];             /* absolute; "" = none */
    char endpoint[96];               /* "" = not known */
    struct raft_node_wait published; /* the one in the status table */
    uint32_t published_missing;      /* the number of nodes that it names */
    struct raft_node_wait checked;   /* the one at the last check */
    struct raft_node_wait logged;    /* the last one in the log */
    raft_time check_at;              /* the next check */
    bool has_unused_trust;           /* the last check has found a needless trust_once */
};

/* Call it before the server is made. Returns whether the operator has vouched for the folder. */
bool raft_waits_take_trust(const char *error_file);
void raft_waits_remove_trust(const struct raft_server *server);

void raft_waits_init(struct raft_server *server, const struct raft_server_parts *parts);
/* Call it at the end of each turn, after the node's record was published. */
void raft_waits_turn(struct raft_server *server);

/* As raft_node_wait(), with the waits that only the node's record shows. */
struct raft_node_wait raft_waits_find(const struct raft_server *server);
void raft_waits_advise(const struct raft_server *server, const struct raft_node_wait *wait,
                       char text[RAFT_ADVICE_TEXT]);
void raft_waits_log(struct raft_server *server, const struct raft_node_wait *wait);

#endif
