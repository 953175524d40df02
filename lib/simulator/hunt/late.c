/* SPDX-License-Identifier: MIT
 *
 * Two generators of stories: messages that arrive terms late, and nodes that fall behind a
 * snapshot.
 *
 * No node restarts while messages are held. A restarted program may use a msg_id again, and could
 * not tell a late answer from a new one.
 */
#include <inttypes.h>
#include <sys/param.h>

#include "hunt/steps.h"

enum { LATE_ROUNDS = 4, LAG_ROUNDS = 4 };
enum {
    INTERVAL_DEFAULT = 10,
    INTERVAL_MAX = 30
}; /* of snapshots; the first is that of MIT's lab */

static void write_burst(struct story_writer *writer, const char *who, uint32_t count)
{
    raft_hunt_step(writer, "ask %s write key=%d count=%u", who, BURST_KEY, count);
}

/* A node leads twice. In its second term it gets the answers to entries of its first term, which
 * another leader may have replaced. It lacks one answer for a majority then. */
static void write_late_acks(struct story_writer *writer)
{
    uint32_t nodes = writer->plan->nodes;
    raft_id first = writer->order[0];
    raft_id late = writer->order[1];
    uint32_t rest = nodes >= 5 ? 2 : 1; /* The nodes from this place on are a majority. */

    raft_hunt_step(writer, "elect n%u", first);
    raft_hunt_run(writer, 10);

    raft_hunt_step(writer, "partition n%u,n%u", first, late);
    if (raft_hunt_below(writer, 3) != 0) { /* Else they come in time, and it must forget them. */
        raft_hunt_step(writer, "hold n%u>n%u append_reply", late, first);
    }
    write_burst(writer, raft_hunt_names(writer, 0, 1).text, 4);
    raft_hunt_run(writer, writer->beat_ms + 10);

    raft_hunt_step(writer, "elect n%u voters=%s\nheal\nask leader? write", writer->order[rest],
                   raft_hunt_names(writer, rest + 1, nodes).text);
    raft_hunt_run(writer, 2 * writer->beat_ms + 10);

    raft_hunt_step(writer, "elect n%u\npartition %s\ncut n%u>n%u", first,
                   raft_hunt_names(writer, 0, nodes / 2 + 1).text, first, late);
    raft_hunt_put(writer, "leader?");
}

/* A candidate gets its votes in its next election, or gets one vote twice. */
static void write_late_votes(struct story_writer *writer)
{
    raft_id id = writer->order[0];
    if (raft_hunt_allows(writer, RAFT_SIM_FAULT_DUPLICATE) && raft_hunt_chance(writer, 33)) {
        raft_hunt_step(writer, "partition n%u,n%u\nlink n%u dup=100%%", id, writer->order[1], id);
    } else {
        raft_hunt_step(writer, "hold *>n%u\nclock n%u +%" PRIu64 "ms", id, id,
                       3 * writer->timeout_ms);
        raft_hunt_run(writer, 10);
        raft_hunt_step(writer, "cut n%u>*", id);
    }

    raft_hunt_step(writer, "clock n%u +%" PRIu64 "ms", id, 3 * writer->timeout_ms);
}

/* All messages of one link wait while leaders change. */
static void write_late_link(struct story_writer *writer)
{
    uint32_t from = raft_hunt_below(writer, 2);
    raft_hunt_step(writer, "hold n%u>n%u", writer->order[from], writer->order[1 - from]);

    for (uint32_t i = 0, terms = 2 + raft_hunt_below(writer, 2); i < terms; i++) {
        raft_hunt_step(writer, "elect n%u", writer->order[i % 2 * 2]);
        raft_hunt_put(writer, "leader?");
        raft_hunt_run(writer, writer->beat_ms + 10);
    }
}

void raft_hunt_late_messages(struct story_writer *writer)
{
    static void (*const kinds[])(struct story_writer *) = {write_late_acks, write_late_votes,
                                                           write_late_link};
    for (unsigned round = 0; round < LATE_ROUNDS; round++) {
        raft_hunt_shuffle(writer);
        kinds[raft_hunt_below(writer, sizeof kinds / sizeof kinds[0])](writer);

        raft_hunt_run(writer, 5);
        raft_hunt_step(writer, "release *>*");
        raft_hunt_run(writer, 2 * writer->beat_ms + 10);

        raft_hunt_heal(writer);
        raft_hunt_run(writer, 2 * writer->beat_ms + 10);
    }
}

/* Lets a node that was cut off come back. The first messages for it may arrive after later ones. */
static void write_return(struct story_writer *writer, const char *who)
{
    raft_hunt_heal(writer);

    if (writer->plan->nodes > 1 && raft_hunt_allows(writer, RAFT_SIM_FAULT_REORDER) &&
        raft_hunt_chance(writer, 50)) {
        raft_hunt_step(writer, "link *>%s delay=%" PRIu64 "ms", who, 4 * writer->beat_ms);
        raft_hunt_step(writer, "until snapshot within=%" PRIu64 "ms", 2 * writer->beat_ms);
        raft_hunt_heal(writer);
        write_burst(writer, "leader?", 2);
        raft_hunt_run(writer, 5 * writer->beat_ms);
    } else {
        raft_hunt_step(writer, "until snapshot within=%" PRIu64 "ms", 3 * writer->beat_ms);
        raft_hunt_run(writer, 1 + raft_hunt_below(writer, 3));
    }
}

/* The first writes of a run fill just two intervals, so the logs may end with a snapshot. Then a
 * node asks for votes: one of those, or one that lacks the entries. */
static void write_empty_logs(struct story_writer *writer, uint32_t interval)
{
    raft_hunt_shuffle(writer);

    raft_hunt_step(writer, "elect n%u", writer->order[1]);
    raft_hunt_put(writer, "leader?");
    raft_hunt_run(writer, writer->beat_ms + 10);

    raft_hunt_cut_off(writer, raft_hunt_names(writer, 0, 1).text);
    write_burst(writer, "leader?", 2 * interval - (raft_hunt_chance(writer, 75) ? 2 : 1));
    raft_hunt_run(writer, 2 * writer->beat_ms + 10);

    if (raft_hunt_chance(writer, 33)) {
        raft_hunt_restart(writer, "all");
    }

    raft_hunt_step(writer, "elect n%u", writer->order[raft_hunt_chance(writer, 66) ? 0 : 2]);
}

/* The answers of a node are lost, so it gets a snapshot of entries that it has. Its next request
 * for votes shows what is left of its log. */
static void write_needless_snapshot(struct story_writer *writer, uint32_t interval)
{
    raft_hunt_step(writer, "elect n%u", writer->order[1]);
    raft_hunt_run(writer, 3 * writer->beat_ms);

    raft_hunt_step(writer, "cut n%u>*", writer->order[0]);
    write_burst(writer, "leader?", interval + raft_hunt_below(writer, interval));
    raft_hunt_run(writer, 2 * writer->beat_ms + 10);

    raft_hunt_step(writer, "elect n%u", writer->order[0]);
}

/* A node misses about one interval of entries, and may have some that were never committed. Faults
 * follow the snapshots of the others, or the one that it gets. */
void raft_hunt_lagging_nodes(struct story_writer *writer)
{
    uint32_t every = writer->plan->snapshot_every;
    uint32_t interval = every == 0 ? INTERVAL_DEFAULT : MIN(every, INTERVAL_MAX);

    if (writer->can_elect && raft_hunt_chance(writer, 66)) {
        write_empty_logs(writer, interval);
    }

    if (raft_hunt_chance(writer, 30)) {
        raft_hunt_bad_links(writer);
    }

    for (unsigned round = 0; round < LAG_ROUNDS; round++) {
        raft_hunt_shuffle(writer);
        if (writer->can_elect && raft_hunt_chance(writer, 25)) {
            write_needless_snapshot(writer, interval);
            continue;
        }

        const struct story_word behind = raft_hunt_names(writer, 0, 1);
        raft_hunt_cut_off(writer, behind.text);
        write_burst(writer, behind.text, 1 + raft_hunt_below(writer, 2 * interval));

        if (writer->can_elect) {
            raft_hunt_step(writer, "elect n%u voters=!%s", writer->order[1], behind.text);
        } else {
            raft_hunt_step(writer, "until lead");
        }

        raft_hunt_put(writer, "leader?");
        write_burst(writer, "leader?", 1 + interval / 2 + raft_hunt_below(writer, interval));
        raft_hunt_run(writer, 2 * writer->beat_ms + 10);

        if (raft_hunt_chance(writer, 75)) {
            write_return(writer, behind.text);
        }

        if (raft_hunt_chance(writer, 50)) {
            raft_hunt_restart(writer, raft_hunt_chance(writer, 50) ? behind.text : "all");
        }

        if (writer->can_elect && raft_hunt_chance(writer, 50)) {
            raft_hunt_step(writer, "elect %s", behind.text);
        }

        raft_hunt_ask(writer, "leader?");
        raft_hunt_run(writer, writer->beat_ms + 10);
    }
}
