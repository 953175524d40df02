/* SPDX-License-Identifier: MIT
 *
 * Finds nodes that flood each other. A leader that answers each refusal with the same message
 * begins one more endless exchange at each heartbeat, and the run would never reach its checks.
 *
 * A flood is a number of messages within one virtual second, without progress between them.
 * Progress is a new term, commit or entry. It is also an append after another entry than before,
 * because a correct leader may search for the end of a log one entry at a time.
 *
 * A leader that waits for each reply sends too few messages for that. Its loop shows as a long row
 * of refusals by one follower. Some libraries send "blank" heartbeats beside their appends, without
 * entries or a previous entry. A follower accepts those whatever its log holds, so they end no row.
 */
#include <string.h>
#include <sys/param.h>

#include "base/units.h"
#include "check/check.h"
#include "guest/internal.h"

enum { REFUSALS_US = 8 * US_PER_S }; /* Heartbeats alone cause far too few refusals in this time. */
enum { BACKLOG_US = US_PER_S };
enum { FLOOD_PER_PEER = 5000 }; /* the default; heartbeats each millisecond make 2000 */

void raft_guest_note_progress(struct raft_guest *guest)
{
    guest->sim->storm_packets = guest->sim->counts.packets;
    guest->flood.since = guest->sim->now;
    guest->flood.count = 0;
    guest->flood.refusing = 0;
    guest->flood.accepting = 0;
    memset(guest->flood.requests, 0, sizeof guest->flood.requests);
}

void raft_guest_excuse_backlog(struct raft_guest *guest)
{
    guest->flood.excused_until = guest->sim->now + BACKLOG_US;
}

/* Returns whether the message has anything new, and remembers that. */
static bool note_news(struct raft_guest_flood *flood, raft_id to,
                      const struct raft_message *message)
{
    bool is_new = message->term > flood->term;
    flood->term = MAX(flood->term, message->term);

    if (message->type == RAFT_MESSAGE_APPEND) {
        bool *has_place = &flood->has_place[to - 1][message->append.prev_index % RAFT_GUEST_PLACES];
        is_new |= message->append.commit > flood->commit || !*has_place;
        flood->commit = MAX(flood->commit, message->append.commit);
        *has_place = true;
    }

    return is_new;
}

/* A node may refuse or repeat everything after a disk error. The flood must then end with it. */
static bool is_excused(struct raft_guest *guest)
{
    if (!raft_sim_kill_failed(guest->sim)) {
        return false;
    }

    raft_guest_excuse_backlog(guest);
    return true;
}

static void report_flood(struct raft_guest *guest)
{
    if (is_excused(guest)) {
        return;
    }

    struct raft_guest_flood *flood = &guest->flood;
    struct raft_sim *sim = guest->sim;
    raft_id most = 1;
    for (raft_id id = 2; id <= raft_sim_nodes(sim); id++) {
        if (flood->requests[id - 1] > flood->requests[most - 1]) {
            most = id;
        }
    }

    flood->is_found = true;
    sim->clues.suspect = most;
    raft_sim_fail(sim, &raft_check_liveness,
                  "the nodes flood each other: %u messages in %.0f ms without a new commit or "
                  "term; n%u got %u appends or snapshots",
                  flood->count, (double)(sim->now - flood->since) / 1000, most,
                  flood->requests[most - 1]);
}

static void note_place(struct raft_guest_refusals *refusals, const struct raft_message *append)
{
    raft_index prev = append->append.prev_index;
    if (append->term != refusals->term) {
        *refusals = (struct raft_guest_refusals){.term = append->term, .lowest = UINT64_MAX};
    }

    if (prev == 0 && append->append.count == 0) {
        refusals->blanks++;
    } else if (prev < refusals->lowest) {
        /* The leader is not in a loop, so the row begins again. */
        *refusals =
            (struct raft_guest_refusals){.term = append->term, .lowest = prev, .newest = prev};
    } else {
        refusals->has_circled |= prev > refusals->newest && refusals->count > 0;
        refusals->newest = prev;
    }
}

static void note_acceptance(struct raft_guest_refusals *refusals, const struct raft_message *reply)
{
    if (refusals->blanks > 0 && reply->append_reply.index == 0) {
        refusals->blanks--;
    } else {
        *refusals = (struct raft_guest_refusals){.term = 0};
    }
}

static void count_reply(struct raft_guest *guest, const struct raft_message *reply, uint32_t limit)
{
    struct raft_guest_flood *flood = &guest->flood;
    struct raft_guest_refusals *refusals = &flood->refusals[reply->from - 1];
    struct raft_sim *sim = guest->sim;
    if (reply->append_reply.ok) {
        flood->has_acceptance = true;
        flood->accepting |= UINT64_C(1) << (reply->from - 1);
        note_acceptance(refusals, reply);
        return;
    }

    flood->refusing |= UINT64_C(1) << (reply->from - 1);
    if (refusals->count == 0 || sim->now - refusals->since > REFUSALS_US) {
        refusals->count = 0;
        refusals->since = sim->now;
    }

    /* A burst of requests may cause many refusals, but not for a second. If no reply was ever read
     * as an acceptance, the results may be unread and only look like refusals. */
    if (++refusals->count >= limit && sim->now - refusals->since >= US_PER_S &&
        flood->has_acceptance && !is_excused(guest)) {
        flood->is_found = true;
        sim->clues.suspect = reply->from;
        raft_sim_fail(sim, &raft_check_liveness,
                      "the nodes flood each other: n%u has refused %u appends in a row in %.1f s, "
                      "and n%u %s",
                      reply->from, refusals->count, (double)(sim->now - refusals->since) / US_PER_S,
                      reply->to,
                      refusals->has_circled ? "tries the same indexes again and again"
                                            : "does not retry with a lower index");
    }
}

void raft_guest_count_arrival(struct raft_guest_node *node, const struct raft_message *message)
{
    struct raft_guest *guest = node->guest;
    struct raft_guest_flood *flood = &guest->flood;
    struct raft_sim *sim = guest->sim;
    uint32_t limit = sim->guest_options.flood;
    if (limit == 0) {
        limit = FLOOD_PER_PEER * (raft_sim_nodes(sim) - 1);
    }

    if (sim->now - flood->second >= US_PER_S) {
        flood->second = sim->now;
        memset(flood->has_place, 0, raft_sim_nodes(sim) * sizeof flood->has_place[0]);
        raft_guest_note_progress(guest);
    }

    if (note_news(flood, node->adapter.id, message)) {
        raft_guest_note_progress(guest);
    }

    if (sim->now < flood->excused_until) {
        raft_guest_note_progress(guest);
        memset(flood->refusals, 0, raft_sim_nodes(sim) * sizeof flood->refusals[0]);
    }

    flood->count++;
    if (message->type == RAFT_MESSAGE_APPEND || message->type == RAFT_MESSAGE_SNAPSHOT) {
        flood->requests[node->adapter.id - 1]++;
    }
    if (message->type == RAFT_MESSAGE_SNAPSHOT) {
        flood->accepting |= UINT64_C(1) << (node->adapter.id - 1);
    }
    guest->report.idle_messages = MAX(guest->report.idle_messages, flood->count);

    if (!guest->report.has_entry || raft_sim_failure(sim) != nullptr) {
        return; /* Without a known entry, progress cannot be seen. */
    }

    /* The sender comes from the program's own text, and count_reply() uses it as an index. */
    bool is_from_peer = message->from != node->adapter.id && message->from >= 1 &&
                        message->from <= raft_sim_nodes(sim);
    if (flood->count >= limit) {
        report_flood(guest);
    } else if (message->type == RAFT_MESSAGE_APPEND) {
        note_place(&flood->refusals[node->adapter.id - 1], message);
    } else if (message->type == RAFT_MESSAGE_APPEND_REPLY && is_from_peer) {
        count_reply(guest, message, limit / (raft_sim_nodes(sim) - 1));
    }
}
