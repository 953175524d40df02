/* SPDX-License-Identifier: MIT */
/* Times the waits of a leader, and finds which nodes cause a stall.
 *
 * An entry is "open" until it is committed. A "wait" begins with an open entry, or with a write
 * that is refused for lack of space. A wait that passes a time limit is a "stall". A new leader is
 * "ready" once it has committed an entry, or has none to commit. */
#include "publish/stall.h"

#include <inttypes.h>

#include "base/text.h"
#include "base/units.h"
#include "raft/known.h"
#include "shm/cause.h"

enum { LIMIT_US = US_PER_S };

/* A peer has returned if it responds after a silence of this many heartbeat intervals. */
enum { SILENT_HEARTBEATS = 3 };

/* A shorter wait is ordinary latency, even if a peer returns during it. */
enum { NOTABLE_WAIT_US = 100000 };

static bool shows_commits(const struct raft_node_status *status)
{
    return (status->unknown & (RAFT_KNOWN_COMMIT | RAFT_KNOWN_LOG)) == 0;
}

static bool has_open_entry(const struct raft_status *core)
{
    /* Raft paper 5.4.2: entries of older terms are committed only with one of the present term. A
     * program may append that one only at the next write. Term 0 = unknown. */
    if (core->last_term != 0 && core->last_term < core->term) {
        return false;
    }

    return core->last > core->commit;
}

/* -- which nodes cause it -----------------------------------------------------------------------*/

/* What the leader knows about one voter. */
struct voter {
    raft_index stored;
    bool is_full;
};

static struct voter find_voter(const struct raft_status *core, raft_id id)
{
    if (id == core->id) {
        return (struct voter){.stored = core->durable, .is_full = core->disk_full};
    }

    for (uint32_t i = 0; i < core->peers_count; i++) {
        if (core->peers[i].id == id) {
            return (struct voter){.stored = core->peers[i].match, .is_full = core->peers[i].full};
        }
    }
    return (struct voter){.stored = 0};
}

static bool causes_stall(const struct raft_stall_sample *sample, raft_id id,
                         enum raft_shm_stall_reason reason)
{
    const struct raft_status *core = &sample->status->core;
    const struct voter voter = find_voter(core, id);
    bool is_behind = voter.stored <= core->commit;

    switch (reason) {
    case RAFT_SHM_STALL_FULL:
        return voter.is_full;
    case RAFT_SHM_STALL_DISKS:
        return is_behind && sample->disk_hangs(sample->context, id);
    case RAFT_SHM_STALL_UNSTORED:
        break;
    }
    return is_behind;
}

/* Gives the event this reason, and the voters to which it applies. Returns whether there is one. */
static bool name_voters(const struct raft_stall_sample *sample, enum raft_shm_stall_reason reason,
                        struct raft_shm_event *event)
{
    const struct raft_config *config = &sample->status->core.config;
    struct raft_sides *nodes = &event->data.nodes;
    event->stall.reason = reason;

    for (uint32_t i = 0; i < config->count; i++) {
        const struct raft_member *member = &config->members[i];
        bool votes = (member->flags & (RAFT_MEMBER_VOTER | RAFT_MEMBER_OLD_VOTER)) != 0;
        if (votes && causes_stall(sample, member->id, reason)) {
            nodes->ids[nodes->nodes_count++] = member->id;
        }
    }
    return nodes->nodes_count > 0;
}

static void add_reason(const struct raft_stall_sample *sample, struct raft_shm_event *event)
{
    /* The messages of a program do not show what each of its nodes has stored. */
    if ((sample->status->unknown & (RAFT_KNOWN_MATCH | RAFT_KNOWN_STORE)) != 0) {
        event->stall.reason = RAFT_SHM_STALL_UNSTORED;
        return;
    }

    /* The most exact reason comes first: full disks, then disks that hang, then voters that lag. */
    if (sample->status->core.lacks_space) {
        (void)name_voters(sample, RAFT_SHM_STALL_FULL, event); /* The reason holds without names. */
    } else if (!name_voters(sample, RAFT_SHM_STALL_DISKS, event)) {
        (void)name_voters(sample, RAFT_SHM_STALL_UNSTORED, event); /* the same */
    }
}

/* -- events -------------------------------------------------------------------------------------*/

static uint64_t measure_wait_us(const struct raft_stall *stall, raft_time now)
{
    return stall->is_waiting && now > stall->since ? now - stall->since : 0;
}

static void begin_stall(struct raft_stall *stall, const struct raft_stall_sample *sample,
                        struct raft_shm_event *event)
{
    uint64_t waited_us = measure_wait_us(stall, sample->now);
    *event = (struct raft_shm_event){
        .type = RAFT_SHM_EVENT_CAUSE,
        .stall = {.kind = RAFT_SHM_CAUSE_WAITS, .waited_us = waited_us, .term = stall->term},
        .data.change = RAFT_SHM_CHANGE_STALLED};
    raft_text_format(event->text, sizeof event->text,
                     "unable to commit new entries for %" PRIu64 " s", waited_us / US_PER_S);
    add_reason(sample, event);

    stall->is_stalled = true;
}

static void end_stall(struct raft_stall *stall, raft_time now, enum raft_shm_stall_end end,
                      struct raft_shm_event *event)
{
    static const char *const texts[] = {[RAFT_SHM_STALL_COMMITS] = "it commits again",
                                        [RAFT_SHM_STALL_IDLE] = "it accepts writes again",
                                        [RAFT_SHM_STALL_UNSEEN] = "its commits cannot be seen",
                                        [RAFT_SHM_STALL_LEFT] = "it leads no more"};
    *event = (struct raft_shm_event){
        .type = RAFT_SHM_EVENT_CAUSE,
        .stall = {.waited_us = measure_wait_us(stall, now), .end = end, .term = stall->term},
        .data.change = RAFT_SHM_CHANGE_UNSTALLED};
    raft_text_format(event->text, sizeof event->text, "%s", texts[end]);

    stall->is_stalled = false;
    stall->is_ready = true;
}

static void report_ready(struct raft_stall *stall, enum raft_shm_stall_end end,
                         struct raft_shm_event *event)
{
    static const char *const texts[] = {[RAFT_SHM_STALL_COMMITS] = "commits as the new leader",
                                        [RAFT_SHM_STALL_IDLE] = "leads, and no entry waits",
                                        [RAFT_SHM_STALL_UNSEEN] =
                                            "leads, but its commits cannot be seen"};
    *event = (struct raft_shm_event){.type = RAFT_SHM_EVENT_CLUSTER,
                                     .stall = {.end = end, .term = stall->term},
                                     .data.change = RAFT_SHM_CHANGE_READY};
    raft_text_format(event->text, sizeof event->text, "%s", texts[end]);

    stall->is_ready = true;
}

static void report_late_commit(const struct raft_stall *stall, uint64_t waited_us,
                               struct raft_shm_event *event)
{
    *event = (struct raft_shm_event){
        .type = RAFT_SHM_EVENT_CLUSTER,
        .stall = {.waited_us = waited_us, .end = RAFT_SHM_STALL_COMMITS, .term = stall->term},
        .data.change = RAFT_SHM_CHANGE_READY};
    raft_text_format(event->text, sizeof event->text, "commits after waiting for %" PRIu64 " ms",
                     waited_us / 1000);
}

/* -- waits --------------------------------------------------------------------------------------*/

static bool passes_limit(const struct raft_stall *stall, const struct raft_stall_sample *sample)
{
    return !stall->is_stalled && measure_wait_us(stall, sample->now) >= LIMIT_US;
}

static void note_peers(struct raft_stall *stall, const struct raft_stall_sample *sample)
{
    const struct raft_status *core = &sample->status->core;
    raft_time silence = SILENT_HEARTBEATS * sample->heartbeat_interval;

    for (uint32_t i = 0; i < core->peers_count; i++) {
        if (stall->is_waiting && core->peers[i].heard > stall->heard[i] + silence) {
            stall->has_peer_returned = true;
        }
        stall->heard[i] = core->peers[i].heard;
    }
}

static void note_refusals(struct raft_stall *stall, const struct raft_node_status *status,
                          bool has_committed)
{
    /* A leader with little space still commits the commands that free some. Each of them ends a
     * wait, but not a stall. */
    if (has_committed && !stall->is_stalled) {
        stall->has_refused = false;
    }

    if (status->space_refusals != stall->space_refusals) {
        stall->has_refused = true;
    }
    stall->space_refusals = status->space_refusals;

    if (!status->core.lacks_space) {
        stall->has_refused = false;
    }
}

/* Returns false if writes wait as before. Else sets why they do not. */
static bool find_end(const struct raft_stall *stall, const struct raft_node_status *status,
                     bool has_committed, enum raft_shm_stall_end *end)
{
    if (!shows_commits(status)) {
        *end = RAFT_SHM_STALL_UNSEEN;
        return true;
    }

    /* After a refusal, a stall lasts until the leader would accept a write again. */
    if (stall->is_stalled && stall->has_refused) {
        return false;
    }

    if (has_committed) {
        *end = RAFT_SHM_STALL_COMMITS;
        return true;
    }

    /* A new leader without space has nothing to commit, but would refuse the first write. */
    if (!stall->is_ready && status->core.lacks_space) {
        return false;
    }

    *end = RAFT_SHM_STALL_IDLE;
    return !has_open_entry(&status->core) && !stall->has_refused;
}

/* Returns whether the end of the wait has an event. */
static bool report_end(struct raft_stall *stall, raft_time now, enum raft_shm_stall_end end,
                       struct raft_shm_event *event)
{
    if (stall->is_stalled) {
        end_stall(stall, now, end, event);
        return true;
    }

    if (!stall->is_ready) {
        report_ready(stall, end, event);
        return true;
    }

    uint64_t waited_us = measure_wait_us(stall, now);
    if (end == RAFT_SHM_STALL_COMMITS && stall->has_peer_returned && waited_us >= NOTABLE_WAIT_US) {
        report_late_commit(stall, waited_us, event);
        return true;
    }

    return false;
}

static bool follow_leader(struct raft_stall *stall, const struct raft_stall_sample *sample,
                          struct raft_shm_event *event)
{
    const struct raft_node_status *status = sample->status;
    bool has_committed = status->core.commit > stall->commit;
    stall->commit = status->core.commit;
    note_refusals(stall, status, has_committed);
    note_peers(stall, sample);

    enum raft_shm_stall_end end;
    bool has_event = false;
    if (find_end(stall, status, has_committed, &end)) {
        has_event = report_end(stall, sample->now, end, event);
        stall->has_peer_returned = false;
        stall->is_waiting = false;
    }

    bool has_writes = has_open_entry(&status->core) || stall->has_refused;
    if (!stall->is_waiting && has_writes && shows_commits(status)) {
        stall->is_waiting = true;
        stall->since = sample->now;
    }
    return has_event;
}

bool raft_stall_next(struct raft_stall *stall, const struct raft_stall_sample *sample,
                     struct raft_shm_event *event)
{
    const struct raft_node_status *status = sample->status;
    bool leads = status->core.role == RAFT_ROLE_LEADER && (status->unknown & RAFT_KNOWN_ROLE) == 0;
    bool keeps_role = leads && stall->leads && status->core.term == stall->term;

    /* A stall ends with its leadership. The caller's next call then begins with the new role. */
    if (!keeps_role && stall->is_stalled) {
        end_stall(stall, sample->now, RAFT_SHM_STALL_LEFT, event);
        return true;
    }

    if (!keeps_role) {
        *stall = (struct raft_stall){.leads = leads,
                                     .term = status->core.term,
                                     .commit = status->core.commit,
                                     .space_refusals = status->space_refusals};
    }

    /* The limit comes before a commit: a loop that has waited for its disk sees both at once. */
    if (passes_limit(stall, sample)) {
        begin_stall(stall, sample, event);
        return true;
    }

    return leads && follow_leader(stall, sample, event);
}
