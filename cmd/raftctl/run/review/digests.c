/* SPDX-License-Identifier: MIT */
/* A "round" ends when each node that can answer has been probed since the round began. */
#include "review/digests.h"

#include <inttypes.h>
#include <poll.h>
#include <sys/param.h>

#include "base/clock.h"
#include "notes/probed.h"

/* A follower applies the last entry, shows it twice, and then meets the state of another node. */
enum { ROUNDS = 4, LIMIT_MS = 6000, POLL_MS = 20 };

/* By position in the view. */
struct round {
    const char *obstacles[RAFT_NODES_MAX]; /* nullptr = the node has been probed */
    raft_index compared[RAFT_NODES_MAX];   /* as in its note */
    raft_index newest;                     /* the highest applied index of those nodes */
    bool is_over;
};

static struct round read_round(const struct call *call, uint64_t begin_ms)
{
    struct round round = {.is_over = true};
    for (uint32_t i = 0; i < call->view->nodes_count; i++) {
        const struct raft_view_node *node = &call->view->nodes[i];
        round.obstacles[i] = replicas_find_obstacle(node, REPLICAS_QUICKLY);
        if (round.obstacles[i] != nullptr) {
            continue;
        }

        struct raft_note_probed note;
        (void)raft_note_probed_read(call->shm, node->slot, &note); /* Else all zeros. */
        if (note.digest_ms < begin_ms) {
            round.obstacles[i] = "its probe has not answered in time";
            round.is_over = false;
        } else {
            round.compared[i] = note.compared;
            round.newest = MAX(round.newest, MAX(note.compared, node->node.applied));
        }
    }
    return round;
}

static bool is_settled(const struct raft_view *view, const struct round *round)
{
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        if (round->obstacles[i] == nullptr && round->compared[i] != round->newest) {
            return false;
        }
    }
    return true;
}

static struct replicas conclude(const struct raft_view *view, const struct round *round)
{
    struct replicas found = {.result = REPLICAS_UNKNOWN};
    raft_id ids[RAFT_NODES_MAX];
    uint32_t count = 0;
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        const char *why = round->obstacles[i];
        if (why == nullptr && round->compared[i] != round->newest) {
            why = round->compared[i] != 0 ? "it is behind"
                                          : "it showed no digest twice, as while a client writes";
        }

        if (why == nullptr) {
            ids[count++] = view->nodes[i].id;
        } else {
            raft_text_join(found.omitted, sizeof found.omitted, "; ",
                           "the data of n%u was not compared: %s", view->nodes[i].id, why);
        }
    }

    if (round->newest == 0) {
        found.result = REPLICAS_UNSUPPORTED; /* The state before the first entry does not count. */
    } else if (count > 1) {
        found.result = REPLICAS_EQUAL;
        raft_text_format(
            found.text, sizeof found.text, "%s have the same digest at applied index %" PRIu64,
            raft_text_nodes(ids, count, UINT64_MAX, RAFT_NODES_SENTENCE).text, round->newest);
    }
    if (found.omitted[0] != 0) {
        raft_text_join(found.text, sizeof found.text, "; ", "%s", found.omitted);
    }
    return found;
}

struct replicas digests_await(struct call *call)
{
    if (call->view->nodes_count < 2) {
        return (struct replicas){.result = REPLICAS_UNSUPPORTED};
    }

    uint64_t begin_ms = raft_clock_ms();
    const uint64_t end_ms = begin_ms + LIMIT_MS;
    struct round last = read_round(call, begin_ms);

    for (int count = 0; count < ROUNDS && raft_clock_ms() < end_ms;) {
        (void)poll(nullptr, 0, POLL_MS);
        call_refresh(call);

        const struct round round = read_round(call, begin_ms);
        if (round.is_over || count == 0) {
            last = round;
        }
        if (round.is_over) {
            count = is_settled(call->view, &round) ? ROUNDS : count + 1;
            begin_ms = raft_clock_ms();
        }
    }

    return conclude(call->view, &last);
}
