/* SPDX-License-Identifier: MIT
 *
 * Collects the clues that choose the causes of a wrong answer or a lost write (rules/causes.h).
 *
 * For a wrong answer it replays the events of the cluster, and looks at two periods. That of the
 * "conflict" lasts from its first request to its last answer. That of the "read" is the time in
 * which a get that may be stale was open. All times here are wall times in microseconds.
 */
#include "chaos/causes.h"

#include "base/text.h"
#include "chaos/events.h"
#include "rules/causes.h"
#include "view/reading.h"

/* A probe may show a new leader this much later than its first answer. */
enum { PROBE_LAG_US = 1000000 };

struct time_span {
    uint64_t begin;
    uint64_t end;
};

struct replay {
    struct time_span conflict;
    struct time_span read;
    uint64_t write; /* when the last write before the read began */
    raft_id reader; /* the node that was asked; 0 = the conflict has no such get */
    struct raft_reading reading;
    uint32_t clock_faults; /* that are active */
    bool is_blind;         /* no leader was known at some time of the conflict */
    bool is_reader_unknown;
    uint32_t clues;
};

static bool overlap(struct time_span one, struct time_span other)
{
    return one.begin <= other.end && other.begin <= one.end;
}

/* A paused leader counts too: it answers as a leader when it resumes. */
static uint32_t count_leaders(const struct raft_reading *reading)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < reading->nodes_count; i++) {
        if (reading->nodes[i].state.role == RAFT_READING_LEADER) {
            count++;
        }
    }
    return count;
}

static void note_reader(struct replay *replay)
{
    const struct raft_reading_node *node = raft_reading_find(&replay->reading, replay->reader);
    bool has_rivals = count_leaders(&replay->reading) > 1;
    if (node == nullptr || node->state.role == RAFT_READING_UNKNOWN) {
        replay->is_reader_unknown = true;
        return;
    }

    /* A follower may pass a read on to either of two leaders. */
    if (node->state.role != RAFT_READING_LEADER) {
        replay->clues |= RAFT_ANSWER_BY_FOLLOWER | (has_rivals ? RAFT_ANSWER_BY_OLD_LEADER : 0);
        return;
    }

    if (node->state.is_replaced) {
        replay->clues |= RAFT_ANSWER_BY_OLD_LEADER;
    } else if (has_rivals &&
               node->state.term == 0) { /* Without terms, either may be the old one. */
        replay->clues |= RAFT_ANSWER_BY_OLD_LEADER | RAFT_ANSWER_BY_LEADER;
    } else {
        replay->clues |= RAFT_ANSWER_BY_LEADER;
    }
}

/* Notes the states that the nodes had between two events. */
static void note_states(struct replay *replay, struct time_span period)
{
    if (overlap(period, replay->conflict)) {
        uint32_t leaders = count_leaders(&replay->reading);
        replay->is_blind |= leaders == 0;
        replay->clues |= leaders > 1 ? RAFT_ANSWER_ELECTION : 0;
        replay->clues |= replay->clock_faults > 0 ? RAFT_ANSWER_WRONG_CLOCK : 0;
    }

    if (replay->reader != 0 && overlap(period, replay->read)) {
        note_reader(replay);
    }
}

static void note_new_leader(struct replay *replay, uint64_t time)
{
    if (time < replay->conflict.begin || time > replay->conflict.end + PROBE_LAG_US) {
        return;
    }

    replay->clues |= RAFT_ANSWER_ELECTION;
    if (replay->reader != 0 && time >= replay->write && time <= replay->read.end + PROBE_LAG_US) {
        replay->clues |= RAFT_ANSWER_BY_NEW_LEADER;
    }
}

static void note_event(struct replay *replay, const struct raft_shm_event *event)
{
    uint64_t time = event->real / 1000;
    raft_reading_event(&replay->reading, event);

    const struct raft_reading_node *node = raft_reading_find(&replay->reading, event->node);
    if (node != nullptr && node->state.role == RAFT_READING_LEADER &&
        (node->before.role != RAFT_READING_LEADER || node->before.term < node->state.term)) {
        note_new_leader(replay, time);
    }

    if (event->type == RAFT_SHM_EVENT_FAULT &&
        raft_fault_kind_stored(event->data.kind) == RAFT_FAULT_CLOCK) {
        if (event->fault.is_made) {
            replay->clock_faults++;
        } else if (replay->clock_faults > 0) { /* Its beginning may be in a gap. */
            replay->clock_faults--;
        }
    }

    if (!overlap((struct time_span){time, time}, replay->conflict)) {
        return;
    }
    if (event->type == RAFT_SHM_EVENT_PROCESS &&
        event->process.state == RAFT_SHM_PROCESS_STARTING) {
        replay->clues |= RAFT_ANSWER_RESTART;
    }
    if (event->data.change == RAFT_SHM_CHANGE_POWER_CUT) {
        replay->clues |= RAFT_ANSWER_POWER_CUT;
    }
}

/* Returns what the faults of the whole run can have done. */
static uint32_t find_fault_clues(const struct chaos *chaos)
{
    uint32_t clues = 0;
    if (chaos_has_cut_power(chaos)) {
        clues |= RAFT_ANSWER_POWER_CUT;
    }
    if (chaos->made[RAFT_FAULT_CRASH] > 0) {
        clues |= RAFT_ANSWER_RESTART;
    }
    if (chaos->before.nodes.count > 1 && chaos_count_faults(chaos) > 0) {
        clues |= RAFT_ANSWER_ELECTION;
    }
    return clues;
}

static void replay_events(const struct chaos *chaos, struct replay *replay)
{
    struct raft_archive *record = chaos_record_open(chaos, 0);
    struct raft_archive_item item;
    struct time_span period = {.begin = 0};
    bool has_gap = false; /* since the last event */
    raft_reading_begin(&replay->reading, chaos->call->view);

    while (raft_archive_next(record, &item)) {
        if (item.kind == RAFT_ARCHIVE_GAP) {
            raft_reading_gap(&replay->reading);
            has_gap = true;
        }
        if (item.kind != RAFT_ARCHIVE_EVENT) {
            continue;
        }

        period.end = item.event.real / 1000;
        if (has_gap && overlap(period, replay->conflict)) {
            replay->clues |= find_fault_clues(chaos);
        }
        has_gap = false;

        note_states(replay, period);
        note_event(replay, &item.event);
        period.begin = period.end;
    }

    note_states(replay, (struct time_span){period.begin, UINT64_MAX});
    raft_archive_close(&record);
}

/* Adds the readers that the events can neither show nor rule out. */
static uint32_t complete_readers(const struct chaos *chaos, const struct replay *replay)
{
    uint32_t clues = replay->clues;
    bool has_peers = chaos->before.nodes.count > 1;

    /* While no leader is known, one may have been elected unseen. */
    if (replay->is_blind || chaos->call->view->leader == 0) {
        clues |= find_fault_clues(chaos) & RAFT_ANSWER_ELECTION;
    }
    if (replay->reader == 0) {
        return clues;
    }

    bool may_be_new = chaos->call->view->leader == 0 || replay->is_reader_unknown;
    if (may_be_new && (clues & (RAFT_ANSWER_ELECTION | RAFT_ANSWER_RESTART)) != 0) {
        clues |= RAFT_ANSWER_BY_NEW_LEADER;
    }

    if (!replay->is_reader_unknown) {
        clues |= RAFT_ANSWER_ROLE_SEEN;
    } else if (has_peers && (clues & RAFT_ANSWER_ELECTION) != 0) {
        clues |= RAFT_ANSWER_BY_FOLLOWER | RAFT_ANSWER_BY_OLD_LEADER;
    } else if (has_peers) {
        clues |= RAFT_ANSWER_BY_FOLLOWER;
    }

    /* A leader that was elected after the write has not acknowledged it. */
    if ((clues & RAFT_ANSWER_BY_NEW_LEADER) != 0) {
        clues &= ~(uint32_t)RAFT_ANSWER_BY_LEADER;
    }
    return clues;
}

static uint32_t find_cluster_clues(const struct chaos *chaos)
{
    static struct raft_spec spec;
    uint32_t clues = RAFT_ANSWER_SHARED;
    if (chaos->recipe != nullptr) {
        clues |= RAFT_ANSWER_RECIPE;
    }
    if (chaos->app == APP_BANK) {
        clues |= RAFT_ANSWER_BANK;
    }
    if (chaos_is_native(chaos) && call_spec(chaos->call, &spec) == EXIT_DONE && spec.lease_reads) {
        clues |= RAFT_ANSWER_LEASES;
    }
    return clues;
}

static uint32_t find_request_clues(const struct chaos *chaos, const struct chaos_conflict *conflict)
{
    uint32_t clues = 0;
    if (conflict->has_refused_write) {
        clues |= RAFT_ANSWER_REFUSED_WRITE;
    }
    if (conflict->has_wrong_cas) {
        clues |= RAFT_ANSWER_WRONG_CAS;
    }

    /* A write that is applied twice brings back an old value, but removes no key. */
    if ((chaos->faults & RAFT_FAULT_BIT(DUPLICATE)) != 0 && chaos->made[RAFT_FAULT_LINK] > 0 &&
        !conflict->lacks_key) {
        clues |= RAFT_ANSWER_DUPLICATED;
    }
    return clues;
}

static void write_causes(const struct chaos *chaos, uint32_t clues, char text[CHAOS_CAUSES_BYTES])
{
    if (chaos->kind == RAFT_KIND_EMBEDDED) {
        clues |= RAFT_ANSWER_EMBEDDED;
    }

    text[0] = 0;
    raft_rules_answer_causes(clues, text, CHAOS_CAUSES_BYTES);
}

void chaos_causes_of_answers(const struct chaos *chaos, const struct chaos_answers *answers,
                             uint64_t zero_us, char text[CHAOS_CAUSES_BYTES])
{
    static struct replay replay;
    const struct chaos_conflict *conflict = &answers->conflict;

    /* The times of requests are rounded down to milliseconds. */
    replay = (struct replay){
        .conflict = {zero_us + conflict->begin_ms * 1000, zero_us + (answers->wrong_ms + 1) * 1000},
        .read = {zero_us + conflict->read.begin_ms * 1000,
                 zero_us + (conflict->read.end_ms + 1) * 1000},
        .write = zero_us + conflict->write_ms * 1000,
        .reader = conflict->read.node};
    replay_events(chaos, &replay);

    write_causes(chaos,
                 complete_readers(chaos, &replay) | find_request_clues(chaos, conflict) |
                     find_cluster_clues(chaos),
                 text);
}

void chaos_causes_of_late_read(const struct chaos *chaos, char text[CHAOS_CAUSES_BYTES])
{
    write_causes(
        chaos, RAFT_ANSWER_BY_OLD_LEADER | RAFT_ANSWER_ROLE_SEEN | find_cluster_clues(chaos), text);
}

void chaos_causes_of_loss(const struct chaos *chaos, uint64_t restarts,
                          char text[CHAOS_CAUSES_BYTES])
{
    uint32_t clues = find_fault_clues(chaos) | find_cluster_clues(chaos);
    if (chaos_count_restarts(chaos) == restarts) {
        clues &= ~(uint32_t)(RAFT_ANSWER_RESTART | RAFT_ANSWER_POWER_CUT);
    }
    write_causes(chaos, clues, text);
}
