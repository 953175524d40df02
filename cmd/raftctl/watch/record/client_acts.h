/* SPDX-License-Identifier: MIT
 *
 * What kill, stop, pause and resume have done to named clients, for `timeline --json`.
 */
#ifndef RAFTCTL_RECORD_CLIENT_ACTS_H
#define RAFTCTL_RECORD_CLIENT_ACTS_H

#include "archive/archive.h"
#include "command/command.h"

/* It is all 0 at first. The owner frees `list`. */
struct client_acts {
    size_t count;
    size_t room;
    struct client_act {
        uint64_t at; /* real time */
        const char *action;
        char name[RAFT_FAULT_KIND];
    } *list;
};

void client_acts_add(struct client_acts *acts, const struct raft_archive_item *item);

/* Adds the acts from this time on. */
void client_acts_add_json(const struct client_acts *acts, uint64_t from, struct raft_json *json);

#endif
