/* SPDX-License-Identifier: MIT */
/* Collects the events SIGNALLED, and lists them as JSON. */
#include "record/client_acts.h"

#include "base/array.h"
#include "base/text.h"
#include "output/print.h"
#include "shm/clients.h"

void client_acts_add(struct client_acts *acts, const struct raft_archive_item *item)
{
    const struct raft_shm_event *event = &item->event;
    if (item->kind != RAFT_ARCHIVE_EVENT || event->data.change != RAFT_SHM_CHANGE_SIGNALLED) {
        return;
    }

    acts->list = raft_array_reserve(acts->list, &acts->room, acts->count + 1, sizeof *acts->list);
    struct client_act *act = &acts->list[acts->count++];
    *act = (struct client_act){item->real, raft_shm_client_act_name(event->signalled.act), ""};
    raft_text_format(act->name, sizeof act->name, "%s", event->data.kind);
}

static size_t find_first(const struct client_acts *acts, uint64_t from)
{
    size_t first = 0;
    while (first < acts->count && acts->list[first].at < from) {
        first++;
    }
    return first;
}

void client_acts_add_json(const struct client_acts *acts, uint64_t from, struct raft_json *json)
{
    struct raft_json *rows = raft_json_add_array(json, "clients");
    for (size_t i = find_first(acts, from); i < acts->count; i++) {
        char at[48];
        struct raft_json *row = raft_json_add_object(rows, nullptr);
        print_timestamp(acts->list[i].at, at, sizeof at);
        raft_json_add_string(row, "name", acts->list[i].name);
        raft_json_add_string(row, "action", acts->list[i].action);
        raft_json_add_string(row, "at", at);
    }
}
