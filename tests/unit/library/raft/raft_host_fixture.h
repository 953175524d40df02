/* SPDX-License-Identifier: MIT
 *
 * One core under test in a simple host. Its log is an array of terms. Its disk is a queue of
 * persists that complete when the test says so. The effects of the last step can be inspected.
 * raft_check runs after every step.
 */
#ifndef RAFT_TESTS_UNIT_RAFT_HOST_FIXTURE_H
#define RAFT_TESTS_UNIT_RAFT_HOST_FIXTURE_H

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "raft/state.h"
#include "unit/library/raft/raft_log_fixture.h"
#include "unit/library/raft/trace_fixture.h"

enum { FX_T = 150000, FX_BEAT = 15000, FX_NONCE = 1000 };

struct fx {
    void *memory;
    struct raft *raft;
    struct raft_limits limits;
    struct raft_options options;
    struct raft_config config;
    struct raft_status status; /* after the last step */
    raft_time now;
    uint64_t entropy;
    struct raft_effect effects[RAFT_EFFECTS_MAX]; /* of the last step */
    uint32_t count;
    struct fx_log log;
    struct fx_disk disk;
    struct fx_persist queue[FX_PERSISTS_MAX];
    uint32_t queued;
    raft_index applied;
    raft_time deadline;
    struct raft_event first; /* the start event, before the disk fills it in */
};

/* Options of node `id` of voters 1..voters. */
static inline void fx_init(struct fx *fx, raft_id id, uint32_t voters)
{
    memset(fx, 0, sizeof *fx);
    fx->limits = raft_limits_default();
    fx->limits.trail_runs_max = 32;
    fx->limits.persists_max = 8;
    fx->limits.proposals_max = 32;
    fx->limits.inflight_max = 4;
    fx->limits.batch_max = FX_ENTRIES_MAX;
    fx->options = (struct raft_options){.id = id,
                                        .election_timeout = FX_T,
                                        .heartbeat_interval = FX_BEAT,
                                        .pre_vote = false,
                                        .check_quorum = false};
    raft_config_voters(&fx->config, voters);
}

/* Adds one persist effect to the log and to the queue of the disk. */
static inline void fx_take_persist(struct fx *fx, const struct raft_event *event,
                                   const struct raft_effect *effect)
{
    struct fx_persist *p = &fx->queue[fx->queued++];
    raft_index count = 0;
    bool made = effect->persist.noop || effect->persist.config != nullptr;
    struct raft_config config;

    assert_true(fx->queued <= FX_PERSISTS_MAX);
    *p = (struct fx_persist){.seq = effect->persist.seq,
                             .term = effect->persist.term,
                             .vote = effect->persist.vote,
                             .commit = effect->persist.commit,
                             .truncate = effect->persist.truncate,
                             .append_first = effect->persist.append_first,
                             .append_last = effect->persist.append_last,
                             .keep_suffix = effect->persist.keep_suffix};
    if (effect->persist.install != 0) {
        assert_int_equal(event->type, RAFT_EVENT_SNAPSHOT_RECEIVED);
        assert_int_equal(event->received.snapshot.index, effect->persist.install);
        p->install = event->received.snapshot;
        fx_install(&fx->log, &p->install, p->keep_suffix);
    }
    if (p->truncate != 0) {
        assert_true(p->truncate <= fx->log.last);
        fx_truncate_log(&fx->log, p->truncate);
    }
    for (raft_index i = p->append_first; i != 0 && i <= p->append_last; i++) {
        raft_term term = p->term;

        if (event->type == RAFT_EVENT_RECEIVE && !made) {
            const struct raft_append *append = &event->receive->append;

            assert_int_equal(event->receive->type, RAFT_MESSAGE_APPEND);
            assert_true(i > append->prev_index && i <= append->prev_index + append->count);
            const struct raft_entry *entry = &append->entries[i - append->prev_index - 1];

            term = entry->term;
            if (entry->type == RAFT_ENTRY_CONFIG) {
                assert_true(raft_config_decode(entry->data, entry->bytes, &config));
                fx_add_config(p->configs, &p->configs_count, i, &config);
            }
        } else if (event->type == RAFT_EVENT_EDIT) {
            term = event->edit->append[i - p->append_first];
        } else {
            assert_true(made == (event->type != RAFT_EVENT_PROPOSE));
        }
        p->terms[count++] = term;
    }
    if (effect->persist.config != nullptr) {
        assert_true(count == 1 && !effect->persist.noop);
        fx_add_config(p->configs, &p->configs_count, p->append_first, effect->persist.config);
    }
    fx_append_log(&fx->log, p);
    assert_true(p->commit <= fx->log.last);
}

/* Executes one step, processes its effects and checks the core. The memory for effects contains
 * garbage before, so that a field that the core forgets to set is noticed. */
static inline void fx_step(struct fx *fx, struct raft_event *event)
{
    struct raft_effects effects;
    const char *broken;

    event->now = fx->now;
    event->entropy = fx->entropy;
    memset(fx->raft->effects, 0xa5, fx->count * sizeof *fx->effects); /* it writes no others */
    raft_step(fx->raft, event, &effects);
    fx->count = effects.count;
    memcpy(fx->effects, effects.list, effects.count * sizeof *effects.list);
    for (uint32_t i = 0; i < fx->count; i++) {
        const struct raft_effect *effect = &fx->effects[i];

        if (effect->type == RAFT_EFFECT_PERSIST) {
            fx_take_persist(fx, event, effect);
        } else if (effect->type == RAFT_EFFECT_APPLY) {
            assert_int_equal(effect->apply.first, fx->applied + 1);
            fx->applied = effect->apply.last;
            assert_true(fx->applied <= fx->log.last);
        } else if (effect->type == RAFT_EFFECT_RESTORE) {
            assert_true(effect->restore.index > fx->applied);
            fx->applied = effect->restore.index;
        } else if (effect->type == RAFT_EFFECT_DEADLINE) {
            fx->deadline = effect->deadline.at;
        } else if (effect->type == RAFT_EFFECT_TRACE) {
            trace_check(effect);
        }
    }
    broken = raft_check(fx->raft);
    if (broken != nullptr) {
        fail_msg("%s", broken);
    }
    raft_status(fx->raft, &fx->status);
    assert_int_equal(fx->status.last, fx->log.last);
    assert_int_equal(fx->status.commit, fx->applied);
    assert_int_equal(fx->status.deadline, fx->deadline);
}

/* Starts the core from the disk. Everything that was not durable is lost. */
static inline void fx_boot(struct fx *fx, bool fresh, uint64_t nonce)
{
    struct raft_run runs[FX_LOG_MAX];
    struct raft_event event = fx->first;
    uint32_t count = 0;

    free(fx->memory);
    fx->memory = malloc(raft_layout(&fx->limits));
    fx->raft = raft_init(fx->memory, raft_layout(&fx->limits), &fx->limits, &fx->options);
    fx->count = RAFT_EFFECTS_MAX;
    fx->log = fx->disk.log;
    fx->queued = 0;
    fx->applied = fx->disk.snapshot.index;
    fx->deadline = UINT64_MAX;
    for (raft_index i = fx->disk.first == 0 ? 1 : fx->disk.first; i <= fx->log.last; i++) {
        if (count == 0 || fx->log.terms[i] != fx->log.terms[i - 1]) {
            runs[count++] = (struct raft_run){i, fx->log.terms[i]};
        }
    }
    event.start.term = fx->disk.term;
    event.start.vote = fx->disk.vote;
    event.start.commit = fx->disk.commit;
    event.start.last = fx->log.last;
    event.start.first = fx->disk.first;
    event.start.snapshot = fx->disk.snapshot;
    event.start.runs = runs;
    event.start.runs_count = count;
    event.start.config = &fx->config;
    event.start.configs = fx->log.configs;
    event.start.configs_count = fx->log.configs_count;
    event.start.nonce = nonce;
    event.start.fresh = fresh;
    fx_step(fx, &event);
}

/* Starts the core from a disk with entries of these terms (a list that ends with 0). */
static inline void fx_start(struct fx *fx, raft_term term, const raft_term *terms)
{
    for (raft_index i = 0; terms != nullptr && terms[i] != 0; i++) {
        fx->disk.log.terms[++fx->disk.log.last] = terms[i];
    }
    fx->disk.term = term;
    fx_boot(fx, false, FX_NONCE);
}

static inline void fx_finish(struct fx *fx)
{
    free(fx->memory);
}

/* Completes the oldest persist on the disk, without an event for the core. */
static inline uint64_t fx_write_one(struct fx *fx)
{
    struct fx_persist p = fx->queue[0];

    assert_true(fx->queued > 0);
    fx->queued--;
    memmove(fx->queue, fx->queue + 1, fx->queued * sizeof *fx->queue);
    fx->disk.term = p.term;
    fx->disk.vote = p.vote;
    if (p.truncate != 0) {
        fx_truncate_log(&fx->disk.log, p.truncate);
    }
    if (p.install.index != 0) {
        assert_true(p.install.index > fx->disk.commit);
        fx_install(&fx->disk.log, &p.install, p.keep_suffix);
        fx->disk.snapshot = p.install;
        fx->disk.first = p.install.index + 1;
        fx->disk.commit = p.install.index;
    }
    fx_append_log(&fx->disk.log, &p);
    if (p.commit > fx->disk.commit) {
        fx->disk.commit = p.commit;
    }
    assert_true(fx->disk.commit <= fx->disk.log.last);
    return p.seq;
}

static inline void fx_persist_one(struct fx *fx)
{
    struct raft_event event = {.type = RAFT_EVENT_PERSISTED, .persisted = {fx_write_one(fx)}};

    fx_step(fx, &event);
}

static inline void fx_persist_all(struct fx *fx)
{
    while (fx->queued > 0) {
        fx_persist_one(fx);
    }
}

#endif
