/* SPDX-License-Identifier: MIT */
/* Asks for each key until it has a verdict, and stays with a node while that one answers. */
#include "data/read_back.h"

#include <sys/param.h>

#include "base/clock.h"

void read_back_begin(struct read_back *round)
{
    round->begin_ms = raft_clock_ms();
    round->settled_ms = round->begin_ms + (round->is_stale ? round->settle_ms : 0);
    round->progress_ms = round->settled_ms;

    /* With stale reads, a write is lost only if every node misses it. */
    uint64_t all_nodes = UINT64_MAX >> (64 - round->nodes.count);
    raft_acked_begin(round->acked, round->is_stale ? all_nodes : 0);
}

void read_back_note(struct read_back *round, struct raft_acked_write *write, uint64_t node_bit,
                    uint64_t value)
{
    raft_acked_note(round->acked, write, node_bit, value);
    round->progress_ms = MAX(round->progress_ms, raft_clock_ms());
}

/* Only an answer after the limit shows that the cluster is slow rather than hung. */
static bool has_reached_limit(const struct read_back *round)
{
    return round->limit_ms != 0 && round->progress_ms >= round->begin_ms + round->limit_ms;
}

static bool is_time_over(const struct read_back *round)
{
    return has_reached_limit(round) || raft_clock_ms() >= round->progress_ms + round->stall_ms;
}

bool read_back_is_over(const struct read_back *round)
{
    return raft_acked_count(round->acked, RAFT_ACKED_UNREAD) == 0 || is_time_over(round);
}

/* Reads a key at the node with this position. Returns false if the client ends the reads. */
static bool ask_node(struct read_back *round, const struct read_back_client *client,
                     struct raft_acked_write *write, uint32_t position)
{
    struct client_request get = {.facts = {.action = RAFT_HISTORY_GET, .object = write->key},
                                 .node = round->nodes.ids[position]};
    bool is_settled = raft_clock_ms() >= round->settled_ms;
    bool is_answered = client->send(client->context, &get);

    /* An early miss may come from a node that has not applied the write yet. */
    bool counts = is_answered && (get.facts.result == write->value || is_settled);
    if (counts) {
        read_back_note(round, write, UINT64_C(1) << position, get.facts.result);
    }
    return client->goes_on(client->context, &get, counts);
}

/* Asks each node that has not missed the key, from *position on, until the key has a verdict. */
static bool read_key(struct read_back *round, const struct read_back_client *client,
                     struct raft_acked_write *write, uint32_t *position)
{
    for (uint32_t i = 0; i < round->nodes.count && !is_time_over(round); i++) {
        bool has_missed = (write->missing >> *position & 1) != 0;
        if (!has_missed && !ask_node(round, client, write, *position)) {
            return false;
        }

        if (write->state != RAFT_ACKED_UNREAD) {
            break;
        }
        *position = (*position + 1) % round->nodes.count;
    }
    return true;
}

uint32_t read_back_find_leader(const struct read_back *round)
{
    for (uint32_t i = 0; i < round->nodes.count; i++) {
        if (round->nodes.ids[i] == round->leader) {
            return i;
        }
    }
    return 0;
}

void read_back_run(struct read_back *round, const struct read_back_client *client)
{
    uint32_t position = read_back_find_leader(round);
    while (!is_time_over(round)) {
        struct raft_acked_write *write = raft_acked_next(round->acked);
        if (write == nullptr || !read_key(round, client, write, &position)) {
            return;
        }
    }
}

struct read_back_counts read_back_count(const struct raft_acked *acked)
{
    struct read_back_counts counts = {.kept = raft_acked_count(acked, RAFT_ACKED_KEPT),
                                      .lost = raft_acked_count(acked, RAFT_ACKED_LOST),
                                      .unread = raft_acked_count(acked, RAFT_ACKED_UNREAD)};
    for (size_t i = 0; i < acked->count; i++) {
        if (acked->writes[i].state == RAFT_ACKED_UNREAD && acked->writes[i].missing != 0) {
            counts.doubted++;
        }
    }
    return counts;
}

struct read_back_counts read_back_end(const struct read_back *round)
{
    struct read_back_counts counts = read_back_count(round->acked);
    counts.has_stalled = counts.unread > 0 && !has_reached_limit(round);
    return counts;
}
