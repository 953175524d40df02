/* SPDX-License-Identifier: MIT
 *
 * Runs a user's command as a named client (named_client.h), for `exec` and `test`. This process is
 * the command's relay (relay/relay.h): it carries the connections to the nodes, and applies their
 * faults.
 */
#ifndef RAFTCTL_INJECT_CLIENT_COMMAND_H
#define RAFTCTL_INJECT_CLIENT_COMMAND_H

#include "command/command.h"
#include "process/foreground.h"

enum client_mode {
    CLIENT_PLAIN,        /* raftctl's commands in it belong to the client too */
    CLIENT_RUNNER,       /* they belong to no client, and can start other clients */
    CLIENT_UNINTERCEPTED /* it is no client at all */
};

struct client_command {
    enum client_mode mode;
    const char *name;
    uint32_t slot;           /* from named_client_register() */
    const char *const *argv; /* ends with nullptr */
    bool drops_packets;
    bool *has_connected; /* is set if any client has tried to connect to a node; may be nullptr */
    void (*before_start)(const struct call *call); /* sees the final environment; may be nullptr */
    void (*before_kill)(void);                     /* see raft_foreground_start() */
    const int *starter; /* of children/starter.h, which is served meanwhile; nullptr = none */
};

#define DROP_OPTION                                                                                \
    {.kind = OPTION_FLAG,                                                                          \
     .name = "drop",                                                                               \
     .help = "drop packets during a partition, so that keepalives and TCP timeouts fire"}

/* Looks for the program without running it. If it is missing or not executable, complains and
 * returns the exit code that client_command_code() would. */
int client_command_check(const struct call *call, const struct client_command *client);

/* Runs the command until it has ended, and leaves the signals blocked. Returns an exit code after a
 * complaint if no process could be started; *end is not set then. */
int client_command_run(struct call *call, const struct client_command *client,
                       struct raft_foreground_end *end);

/* Returns the exit code that a shell would report. Complains if the command could not be run. */
int client_command_code(const struct call *call, const struct client_command *client,
                        const struct raft_foreground_end *end);

#endif
