/* SPDX-License-Identifier: MIT */
/* Schedules the probes of a node, and reports each change that they show once. */
#include "probe/poller.h"

#include <string.h>
#include <sys/param.h>

#include "base/text.h"
#include "raft/config.h"
#include "raft/known.h"
#include "shm/cause.h"

enum { PAUSE_FACTOR = 4 }; /* A slow probe pauses so many times its own duration. */

void raft_probe_repeat(struct raft_probe_poller *poller, uint32_t index, uint64_t now_ms,
                       void (*done)(void *run, struct raft_probe_answer *answer))
{
    struct raft_probe_run *run = &poller->runs[index];
    if (run->is_asking || now_ms < run->due_ms) {
        return;
    }

    const struct raft_recipe_step *step = &poller->reading->recipe->probes[index];
    const struct raft_probe_request request = {.until = poller->reading->sources[index].rules.until,
                                               .timeout_ms = run->limit_ms,
                                               .done = done,
                                               .context = run};
    char why[RAFT_PROBE_TEXT_BYTES];

    /* The step may need a value that `setup` has not kept yet. */
    run->poller = poller;
    run->is_asking = raft_probe_call(poller->caller, step, nullptr, request, why);
    run->began_ms = now_ms;
    run->due_ms = now_ms + (run->is_asking ? RAFT_PROBE_STATE_MS : RAFT_PROBE_CALM_MS);
}

/* A zero byte would end the quote, so a binary response is escaped. */
static void keep_quote(struct raft_probe_poller *poller, uint32_t index, struct raft_span bytes)
{
    struct raft_probe_run *run = &poller->runs[index];
    char text[sizeof run->answer];
    const struct raft_span quote = raft_probe_quote(poller->caller, bytes, text, sizeof text);

    if (strlen(text) < quote.bytes) {
        raft_text_escape(quote, run->answer, sizeof run->answer);
    } else {
        memcpy(run->answer, text, quote.bytes + 1);
    }
}

/* Returns whether the reading has taken the text. */
static bool take_text(struct raft_probe_poller *poller, uint32_t index,
                      struct raft_probe_text *text, bool is_whole)
{
    struct raft_probe_run *run = &poller->runs[index];
    bool is_taken = is_whole && raft_probe_take(poller->reading, index, text);
    if (is_taken) {
        keep_quote(poller, index, text->bytes);
    }

    if (text->has_hit_limit && !run->has_hit_limit) {
        run->has_hit_limit = true;
        poller->caller->warn(poller->caller, "probe: " RAFT_PROBE_LIMIT);
    }
    return is_taken;
}

void raft_probe_take_answer(struct raft_probe_run *run, struct raft_probe_answer *answer,
                            uint64_t now_ms, uint64_t calm_ms)
{
    struct raft_probe_poller *poller = run->poller;
    uint32_t index = (uint32_t)(run - poller->runs);
    struct raft_probe_source *source = &poller->reading->sources[index];

    bool has_no_leader =
        (poller->told.unknown & RAFT_KNOWN_LEADER) == 0 && poller->told.core.leader == 0;
    uint64_t pause = has_no_leader ? RAFT_PROBE_QUICK_MS : calm_ms;
    uint64_t slow_pause = PAUSE_FACTOR * (now_ms - run->began_ms);

    source->is_error = !answer->is_success;
    if (take_text(poller, index, &answer->text, answer->failure == nullptr)) {
        run->read_ms = run->began_ms;
        /* An error or a single slow answer may come from an outage. Its end must be seen soon. */
        pause = MAX(pause, MIN(slow_pause, answer->is_success ? run->slow_ms : RAFT_PROBE_CALM_MS));
        if (answer->is_success) {
            run->slow_ms = MIN(slow_pause, RAFT_PROBE_STATE_MS);
        }
    } else if (answer->failure != nullptr) {
        run->read_ms = run->began_ms;
        source->has_failed = true;
        raft_text_format(run->failure, sizeof run->failure, "%s", answer->failure);
    } else {
        pause = 1; /* A new leader must be read twice. */
    }

    /* While a command hangs, its old reading is shown. So it gets only the time that it needs. */
    run->limit_ms = (uint32_t)MAX(RAFT_PROBE_STATE_MS, MIN(slow_pause, RAFT_PROBE_COMMAND_MS));
    run->status = answer->text.status;
    run->is_asking = false;
    run->due_ms = now_ms + pause;
}

bool raft_probe_take_line(struct raft_probe_poller *poller, uint32_t index, struct raft_span line)
{
    struct raft_probe_text text = {.bytes = line};
    bool is_taken = take_text(poller, index, &text, line.bytes < RAFT_PROBE_LINE_BYTES);
    raft_json_free(&text.json);
    return is_taken;
}

/* Without a rule for the role, a node leads if it names itself as the leader. */
static uint32_t find_role_probe(const struct raft_probe_reading *reading)
{
    uint32_t index = raft_probe_find(reading, RAFT_RECIPE_ROLE);
    if (index == RAFT_RECIPE_STEPS_MAX) {
        index = raft_probe_find(reading, RAFT_RECIPE_LEADER);
    }
    return index < RAFT_RECIPE_STEPS_MAX ? index : 0;
}

void raft_probe_quote_role(const struct raft_probe_poller *poller, char *line, size_t bytes)
{
    uint32_t index = find_role_probe(poller->reading);
    const struct raft_probe_run *run = &poller->runs[index];
    raft_text_format(line, bytes, "the probe of n%u ", poller->reading->id);

    if (poller->reading->sources[index].has_failed) {
        raft_text_append(line, bytes, "failed: %s", run->failure);
    } else if (run->answer[0] == '\0') {
        raft_text_append(line, bytes, "has matched nothing");
    } else {
        char safe[320];
        raft_text_escape((struct raft_span){run->answer, strlen(run->answer)}, safe, sizeof safe);
        raft_text_append(line, bytes, "read: %s", safe);
    }
}

/* -- changes ----------------------------------------------------------------------------------- */

void raft_probe_hide_unprepared(const struct raft_probe_poller *poller,
                                struct raft_node_status *status)
{
    if (!*poller->caller->is_set_up) {
        status->core.role = RAFT_ROLE_FOLLOWER;
        status->core.leader = 0;
        status->unknown |= RAFT_KNOWN_ROLE | RAFT_KNOWN_LEADER;
    }
}

bool raft_probe_has_loose_terms(const struct raft_probe_reading *reading)
{
    return raft_probe_find(reading, RAFT_RECIPE_ROLE) == RAFT_RECIPE_STEPS_MAX &&
           raft_probe_find(reading, RAFT_RECIPE_TERM) != RAFT_RECIPE_STEPS_MAX;
}

bool raft_probe_take_new_group(struct raft_probe_poller *poller)
{
    /* No role is shown before `setup` has succeeded, so there is no earlier history. */
    bool is_new = poller->reading->has_new_group && *poller->caller->is_set_up;
    poller->reading->has_new_group = false;
    if (is_new) {
        poller->told.core.term = 0;
    }
    return is_new;
}

/* What is new in a status, compared with `told`. A role or leader that becomes unknown is not. */
struct status_change {
    raft_term term; /* for the events; 0 = they name none */
    bool has_new_term;
    bool has_new_role; /* its event also has the term */
    bool has_new_leader;
};

/* Returns 0 if the term may be older than the role or the leader. */
static raft_term find_event_term(const struct raft_probe_reading *reading,
                                 const struct raft_node_status *now)
{
    if ((now->unknown & RAFT_SHM_LOOSE_TERM) != 0) {
        return 0;
    }

    if (now->core.role == RAFT_ROLE_FOLLOWER && reading->is_term_old) {
        return 0;
    }

    return now->core.term;
}

static bool needs_role_event(const struct raft_node_status *told,
                             const struct raft_node_status *now, bool has_new_term)
{
    if ((now->unknown & RAFT_KNOWN_ROLE) != 0) {
        return false;
    }

    if (now->core.role != told->core.role || has_new_term) {
        return true;
    }

    /* A follower also gets one if its term becomes unknown, or known again. */
    bool knows_term = (now->unknown & RAFT_KNOWN_TERM) == 0;
    bool knew_term = (told->unknown & RAFT_KNOWN_TERM) == 0;
    return now->core.role == RAFT_ROLE_FOLLOWER && told->core.term != 0 && knows_term != knew_term;
}

static struct status_change find_change(const struct raft_probe_poller *poller,
                                        const struct raft_node_status *now)
{
    const struct raft_node_status *told = &poller->told;
    struct status_change change = {.term = find_event_term(poller->reading, now)};
    change.has_new_term = change.term != 0 && change.term != told->core.term;
    change.has_new_role = needs_role_event(told, now, change.has_new_term);
    change.has_new_leader =
        (now->unknown & RAFT_KNOWN_LEADER) == 0 && now->core.leader != told->core.leader;
    return change;
}

static bool has_news(const struct raft_node_status *told, const struct raft_node_status *now,
                     const struct status_change *change)
{
    if (change->has_new_term || change->has_new_role || change->has_new_leader) {
        return true;
    }

    /* These fields have no event, but the status table shows them. */
    return now->unknown != told->unknown || now->core.commit != told->core.commit ||
           now->applied != told->applied || now->core.config_index != told->core.config_index ||
           !raft_config_equals(&now->core.config, &told->core.config) ||
           now->core.config_committed != told->core.config_committed;
}

/* Does one answer give a leader and its term? A term from another probe may not be its own. */
static bool reads_term_with_leader(const struct raft_probe_reading *reading)
{
    return !raft_probe_has_loose_terms(reading) && raft_probe_find(reading, RAFT_RECIPE_LEADER) ==
                                                       raft_probe_find(reading, RAFT_RECIPE_TERM);
}

static void report_change(const struct raft_probe_poller *poller,
                          const struct raft_node_status *now, const struct status_change *change,
                          struct raft_node_observer *observers)
{
    const struct raft_status *core = &now->core;

    /* After an unknown role, an event names no former role. */
    enum raft_role former_role = poller->has_told_role ? poller->told.core.role : core->role;

    raft_term leader_term = change->term;
    if (core->role == RAFT_ROLE_FOLLOWER && !reads_term_with_leader(poller->reading)) {
        leader_term = 0;
    }

    for (struct raft_node_observer *o = observers; o != nullptr; o = o->next) {
        if (o->role != nullptr && change->has_new_role) {
            o->role(o->context, former_role, core->role, change->term);
        }
        if (o->leader != nullptr && change->has_new_leader) {
            o->leader(o->context, core->leader, leader_term);
        }
        if (o->commit != nullptr) { /* It makes the server publish the whole status. */
            o->commit(o->context, core->commit, now->applied);
        }
    }
}

raft_term raft_probe_report(struct raft_probe_poller *poller, const struct raft_node_status *now,
                            struct raft_node_observer *observers)
{
    const struct status_change change = find_change(poller, now);
    if (has_news(&poller->told, now, &change)) {
        report_change(poller, now, &change, observers);
    }

    const struct raft_status former = poller->told.core;
    poller->told = *now;
    poller->has_told_role = (now->unknown & RAFT_KNOWN_ROLE) == 0;
    if (!change.has_new_role) {
        poller->told.core.role = former.role;
    }
    if (!change.has_new_leader) {
        poller->told.core.leader = former.leader;
    }
    if (!change.has_new_term) {
        poller->told.core.term = former.term;
    }

    return change.has_new_role && now->core.role == RAFT_ROLE_LEADER ? change.term : 0;
}
