/* SPDX-License-Identifier: MIT
 *
 * The commands and results of the three apps, for all test clients: those of `load`, `bench`,
 * `bench failover` and `chaos`.
 *
 *     verb     kv        queue                       bank
 *     PUT      put       put a message               credit of 1
 *     GET      get       take the oldest message     query
 *     LOOK     get       list the topics             query
 *     CAS      cas
 *     CREATE             create the topic
 */
#ifndef RAFTCTL_APPS_H
#define RAFTCTL_APPS_H

#include "app/kv.h"

enum app_kind { APP_KV, APP_QUEUE, APP_BANK };
enum app_verb { APP_PUT, APP_GET, APP_LOOK, APP_CAS, APP_CREATE };

struct app_command {
    enum app_verb verb;
    struct raft_span name; /* of the key or topic */
    struct raft_span value;
    struct raft_span expected; /* by a cas */
};

/* Returns false if test clients have no commands for the app with this name. *app is APP_KV then.
 */
bool app_find(const char *name, enum app_kind *app);

/* The buffer must have room for the parts of the command and 1,000 bytes more. */
struct raft_span app_encode(enum app_kind app, const struct app_command *command, void *buffer,
                            size_t bytes);

/* Whether this verb changes nothing, so that it needs no log entry. */
bool app_only_reads(enum app_kind app, enum app_verb verb);

/* Decodes a result as one of the key-value store: an empty or missing topic is NOT_FOUND. That of a
 * bank has no value. Returns false if it is malformed. */
[[nodiscard]] bool app_decode(enum app_kind app, struct raft_span bytes,
                              struct raft_kv_result *result);

/* Returns whether the app has answered with an error, and sets *why then. A missing key or an empty
 * topic is no error of a read. */
bool app_has_refused(enum app_kind app, enum app_verb verb, struct raft_span bytes,
                     struct raft_span *why);

#endif
