/* SPDX-License-Identifier: MIT
 *
 * Repeats the "probes" of the recipe (spec/recipe.h): requests, commands or log files that show the
 * server's state. probes_poll() starts those that are due. on_answer() puts their values into
 * `reading` (probe/reading.h), and tell_observers() reports the changes. probes_write_note()
 * publishes the details as a "note", a JSON text in the status table. Read probes.h first.
 */
#include "probes.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/text.h"
#include "raft/config.h"
#include "raft/known.h"
#include "shm/cause.h"
#include "shm/notes.h"
#include "wire.h"

/* The pause between two requests of a probe: QUICK_MS without a leader, CALM_MS with one, WIRE_MS
 * while messages show the state. A slow probe pauses PAUSE_FACTOR times its own duration. */
enum { QUICK_MS = 50, CALM_MS = 250, WIRE_MS = 1000, PAUSE_FACTOR = 4 };
enum { AGAIN_MS = 10 };    /* after an early answer */
enum { START_MS = 10000 }; /* a server may take so long until its first answer */
enum { NOTE_MS = 250, SHOWN_BYTES = 2000, LINE_BYTES = 4096, READ_BYTES = 1 << 16 };

#define SET_UP_FILE "%s/.raftctl-setup"

struct probe_run {
    bool is_asking;
    bool has_hit_limit;       /* a rule was given up, and the user was told */
    uint32_t awaited_answers; /* of the cluster probe, before this one is asked again */
    uint64_t began_ms;
    uint64_t due_ms;
    uint64_t slow_ms;                /* the pause that the last good answer would need */
    uint32_t limit_ms;               /* for the next answer; 0 = the default */
    uint64_t read_ms;                /* when the request began that gave the reading or failure */
    long status;                     /* of HTTP, in the last answer; 0 = none */
    char failure[160];               /* of the last request that failed */
    char cause[RAFT_SHM_CAUSE_TEXT]; /* the trouble in the last answer; "" = none */
    char answer[SHOWN_BYTES]; /* the beginning of the last answer, or the last line with a value */
    ino_t inode;              /* of a file */
    off_t offset;             /* up to which it was read */
    size_t line_bytes;        /* in `line`; a line that fills it is skipped */
    char line[LINE_BYTES];
};

struct probes probes;
static struct raft_probe_reading *const reading = &probes.reading;
static struct probe_run runs[RAFT_RECIPE_STEPS_MAX];
static struct raft_node_status told; /* the status that the observers were last told */
static bool has_told_role;           /* the role in that status was known */
static uint64_t start_ms;
static uint64_t noted_ms; /* when the note was last written; 0 makes it due at once */

static void tell_limit(struct probe_run *run, const struct raft_probe_text *text)
{
    if (text->has_hit_limit && !run->has_hit_limit) {
        run->has_hit_limit = true;
        adapter_tell(&adapter.common, 0, "probe: " RAFT_PROBE_LIMIT);
    }
}

static bool reads_output(uint32_t index)
{
    const struct raft_recipe_step *step = &probes.recipe.probes[index];
    return step->source == RAFT_RECIPE_FILE && strcmp(step->target, "log") == 0;
}

/* -- what was read ----------------------------------------------------------------------------- */

void probes_status(struct raft_node_status *status)
{
    raft_probe_conclude(reading, status);
    status->unknown |= RAFT_SHM_POLLED;
    members_status(status);

    /* Until `setup` has succeeded, the role counts as unknown (probes.h). */
    if (!probes.is_set_up) {
        status->core.role = RAFT_ROLE_FOLLOWER;
        status->core.leader = 0;
        status->unknown |= RAFT_KNOWN_ROLE | RAFT_KNOWN_LEADER;
    }

    for (uint32_t i = 0; i < probes.recipe.probes_count; i++) {
        /* A server that raftctl has just started needs some time until its first answer. Until then
         * a failed probe does not make it silent. */
        bool is_starting = reading->sources[i].had == 0 && raft_clock_ms() < start_ms + START_MS &&
                           adapter.lines.program != NULL;
        if (reading->sources[i].has_failed && !is_starting) {
            status->unknown |= RAFT_SHM_SILENT;
        }
        if (reading->sources[i].has != 0) {
            status->unknown |= RAFT_SHM_ANSWERED;
        }
    }
}

/* A term is "loose" without a rule for the role: it may be older than the leader named with it. */
static bool has_loose_terms(void)
{
    return raft_probe_find(reading, RAFT_RECIPE_ROLE) == RAFT_RECIPE_STEPS_MAX &&
           raft_probe_find(reading, RAFT_RECIPE_TERM) != RAFT_RECIPE_STEPS_MAX;
}

/* What is new in a status, compared with `told`. A role or leader that becomes unknown is not. */
struct status_change {
    raft_term term; /* for the events; 0 = they name none */
    bool has_new_term;
    bool has_new_role; /* its event also has the term */
    bool has_new_leader;
};

/* Returns 0 if the term may be older than the role or the leader. */
static raft_term find_event_term(const struct raft_node_status *now)
{
    if ((now->unknown & RAFT_SHM_LOOSE_TERM) != 0) {
        return 0;
    }

    if (now->core.role == RAFT_ROLE_FOLLOWER && reading->is_term_old) {
        return 0;
    }

    return now->core.term;
}

static bool needs_role_event(const struct raft_node_status *now, bool has_new_term)
{
    if ((now->unknown & RAFT_KNOWN_ROLE) != 0) {
        return false;
    }

    if (now->core.role != told.core.role || has_new_term) {
        return true;
    }

    /* A follower also gets one if its term becomes unknown, or known again. */
    bool knows_term = (now->unknown & RAFT_KNOWN_TERM) == 0;
    bool knew_term = (told.unknown & RAFT_KNOWN_TERM) == 0;
    return now->core.role == RAFT_ROLE_FOLLOWER && told.core.term != 0 && knows_term != knew_term;
}

static struct status_change find_change(const struct raft_node_status *now)
{
    struct status_change change = {.term = find_event_term(now)};
    change.has_new_term = change.term != 0 && change.term != told.core.term;
    change.has_new_role = needs_role_event(now, change.has_new_term);
    change.has_new_leader =
        (now->unknown & RAFT_KNOWN_LEADER) == 0 && now->core.leader != told.core.leader;
    return change;
}

static bool has_news(const struct raft_node_status *now, const struct status_change *change)
{
    if (change->has_new_term || change->has_new_role || change->has_new_leader) {
        return true;
    }

    /* These fields have no event, but the status table shows them. */
    return now->unknown != told.unknown || now->core.commit != told.core.commit ||
           now->applied != told.applied || now->core.config_index != told.core.config_index ||
           !raft_config_equals(&now->core.config, &told.core.config) ||
           now->core.config_committed != told.core.config_committed;
}

/* Does one answer give a leader and its term? A term from another probe may not be its own. */
static bool reads_term_with_leader(void)
{
    return !has_loose_terms() && raft_probe_find(reading, RAFT_RECIPE_LEADER) ==
                                     raft_probe_find(reading, RAFT_RECIPE_TERM);
}

static void report_change(const struct raft_node_status *now, const struct status_change *change)
{
    const struct raft_status *core = &now->core;

    /* After an unknown role, an event names no former role. */
    enum raft_role former_role = has_told_role ? told.core.role : core->role;

    raft_term leader_term = change->term;
    if (core->role == RAFT_ROLE_FOLLOWER && !reads_term_with_leader()) {
        leader_term = 0;
    }

    for (struct raft_node_observer *o = adapter.common.base.observers; o != NULL; o = o->next) {
        if (o->role != NULL && change->has_new_role) {
            o->role(o->context, former_role, core->role, change->term);
        }
        if (o->leader != NULL && change->has_new_leader) {
            o->leader(o->context, core->leader, leader_term);
        }
        if (o->commit != NULL) { /* It makes the server publish the whole status. */
            o->commit(o->context, core->commit, now->applied);
        }
    }
}

/* Of role, leader and term, `told` keeps the last known values, not the unknown ones. */
static void remember_told(struct raft_node_status *now, const struct status_change *change)
{
    if (!change->has_new_role) {
        now->core.role = told.core.role;
    }
    if (!change->has_new_leader) {
        now->core.leader = told.core.leader;
    }
    if (!change->has_new_term) {
        now->core.term = told.core.term;
    }

    told = *now;
    has_told_role = (now->unknown & RAFT_KNOWN_ROLE) == 0;
}

/* Reports what differs from `told`. */
static void tell_observers(void)
{
    bool has_started = adapter.common.base.observers != NULL;
    if (!has_started || probes.recipe.reads_traffic) {
        return;
    }

    struct raft_node_status now = {.unknown = 0};
    probes_status(&now);
    if (raft_spec_is_connected(reading->spec)) {
        watch_terms(&now, runs[probes_find_role()].read_ms);
    }

    /* While messages give the state, the observers learn it from them (wire.c). */
    const struct status_change change = find_change(&now);
    if (!probes.has_wire_facts && has_news(&now, &change)) {
        report_change(&now, &change);
    }

    remember_told(&now, &change);
}

/* Adds what was seen of the first probe that has failed or lacks a field for the role. */
static void add_trouble(struct raft_json *note)
{
    static const enum raft_recipe_rule needed[] = {RAFT_RECIPE_ROLE, RAFT_RECIPE_SELF,
                                                   RAFT_RECIPE_LEADER};
    char text[RAFT_SHM_CAUSE_TEXT] = "";
    char said[100];
    for (uint32_t i = 0; i < probes.recipe.probes_count && text[0] == 0; i++) {
        const struct raft_probe_source *source = &reading->sources[i];
        const struct probe_run *run = &runs[i];
        const char *seen = source->has_failed ? run->failure : run->answer;
        raft_text_escape((struct raft_span){seen, strcspn(seen, "\n")}, said, sizeof said);

        if (source->has_failed) {
            (void)snprintf(text, sizeof text, "its last probe failed: %s", said);
        } else if (source->is_error && run->status != 0) {
            (void)snprintf(text, sizeof text, "its probe got HTTP %ld: %s", run->status, said);
        } else if (source->is_error) {
            (void)snprintf(text, sizeof text, "its probe command exited with an error: %s", said);
        }

        for (size_t k = 0; k < sizeof needed / sizeof needed[0] && run->read_ms != 0; k++) {
            if (text[0] == 0 && raft_probe_find(reading, needed[k]) == i &&
                (source->had >> needed[k] & 1) == 0) {
                (void)snprintf(text, sizeof text,
                               "the %s rule of the recipe does not match its response",
                               raft_recipe_rule_name(needed[k]));
            }
        }
    }

    raft_json_add_string(note, "trouble", text);
}

void probes_write_note(void)
{
    struct raft_json *note = raft_json_object();
    struct raft_json *list = raft_json_add_array(note, "probes");
    const char *cause = "";
    uint64_t read_ms = raft_clock_ms(); /* becomes the time of the oldest reading */

    raft_json_add_bool(note, "set_up", probes.is_set_up);
    identity_add_to_note(note);
    members_add_to_note(note);

    for (uint32_t i = 0; i < probes.recipe.probes_count; i++) {
        const struct raft_probe_source *source = &reading->sources[i];
        const struct probe_run *run = &runs[i];
        struct raft_json *probe = raft_json_add_object(list, NULL);
        struct raft_json *read = raft_json_add_object(probe, "read");
        bool is_request = probes.recipe.probes[i].source != RAFT_RECIPE_FILE;

        if (is_request && run->read_ms < read_ms) {
            read_ms = run->read_ms;
        }
        if (cause[0] == 0) {
            cause = run->cause;
        }

        raft_json_add_count(probe, "line", probes.recipe.probes[i].line);
        raft_json_add_string(probe, "failure", source->has_failed ? run->failure : NULL);
        if (run->status != 0) {
            raft_json_add_integer(probe, "http_status", run->status);
        }
        raft_json_add_bytes(probe, "answer", run->answer,
                            strnlen(run->answer, SHOWN_BYTES / probes.recipe.probes_count));

        for (enum raft_recipe_rule rule = 0; rule <= RAFT_RECIPE_SELF; rule++) {
            const char *value = (source->has >> rule & 1) != 0 ? source->values[rule] : NULL;
            if (source->rules.fields[rule] != NULL) {
                raft_json_add_string(read, raft_recipe_rule_name(rule), value);
            }
            if (rule == RAFT_RECIPE_SELF && value != NULL) {
                raft_json_add_string(note, "self", value);
            }
        }
    }

    /* Until `setup` has succeeded the role is unknown, whatever the probes read. */
    char unfinished[RAFT_SHM_CAUSE_TEXT];
    if (!probes.is_set_up) {
        setup_describe(unfinished, sizeof unfinished);
        cause = unfinished;
    }

    raft_json_add_string(note, "cause", cause);
    raft_json_add_string(note, "other_leader", raft_probe_other_leader(reading));
    raft_json_add_known(note, "read_ms", probes.recipe.probes_count > 0, (int64_t)read_ms);
    watch_leaders(note);
    add_trouble(note);

    (void)adapter_write_note(RAFT_SHM_NOTE_PROBED, adapter.slot, note); /* Repeated later. */
    (void)raft_shm_ring(adapter.shm); /* Wakes `raftctl config`, or the next note does. */
}

/* Learns from all notes how each node names itself (`self`), and whether `setup` has succeeded. */
static void read_notes(void)
{
    const struct raft_spec *spec = reading->spec;
    char path[PATH_MAX];
    bool has_self = raft_probe_find(reading, RAFT_RECIPE_SELF) != RAFT_RECIPE_STEPS_MAX;

    for (uint32_t i = 0; i < spec->nodes_count && (has_self || !probes.is_set_up); i++) {
        struct raft_json *note = adapter_read_note(RAFT_SHM_NOTE_PROBED, spec->nodes[i].slot);
        const char *self = raft_json_string(note, "self", NULL);
        if (self != NULL) {
            (void)snprintf(reading->selves[i], sizeof reading->selves[i], "%s", self);
        }
        probes.is_set_up |= raft_json_bool(note, "set_up", false);
        raft_json_free(&note);
    }

    (void)snprintf(path, sizeof path, SET_UP_FILE, adapter.common.folder);
    if (probes.is_set_up && probes.recipe.setup.count > 0 &&
        access(path, F_OK) != 0) { /* After an error, a later start repeats `setup`. */
        (void)raft_file_replace(path, (struct raft_span){"", 0}, 0);
    }
}

/* -- files ------------------------------------------------------------------------------------- */

static void save_answer(struct probe_run *run, struct raft_span text)
{
    (void)access_quote(text, run->answer, sizeof run->answer);
}

static void read_lines(uint32_t index, struct raft_span piece)
{
    struct probe_run *run = &runs[index];
    for (const char *at = piece.data; at < (const char *)piece.data + piece.bytes; at++) {
        if (*at != '\n' && *at != '\r' && run->line_bytes < LINE_BYTES) {
            run->line[run->line_bytes++] = *at;
        } else if (*at == '\n') {
            struct raft_probe_text text = {.bytes = {run->line, run->line_bytes}};
            if (text.bytes.bytes < LINE_BYTES && raft_probe_take(reading, index, &text)) {
                save_answer(run, text.bytes);
                tell_observers();
            }

            tell_limit(run, &text);
            raft_json_free(&text.json);
            run->line_bytes = 0;
        }
    }
}

void probes_take_output(struct raft_span text)
{
    for (uint32_t i = 0; i < probes.recipe.probes_count && probes.asker != NULL; i++) {
        if (reads_output(i)) {
            read_lines(i, text);
        }
    }
}

/* Reads what was added to a file. A file that was cut or replaced is read from its start. With
 * is_first its content is skipped: an earlier process wrote that. */
static void follow_file(uint32_t index, bool is_first)
{
    struct probe_run *run = &runs[index];
    const struct raft_recipe_words words = {&probes.recipe, reading->spec, server.parts->self,
                                            .folder = adapter.common.folder};
    char *name = raft_recipe_text(&words, probes.recipe.probes[index].target);
    char text[READ_BYTES];
    struct stat file = {.st_size = 0};
    (void)snprintf(text, sizeof text, "%s/%s", name[0] == '/' ? "" : server_folder(), name);
    free(name);

    int fd = open(text, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd >= 0 && fstat(fd, &file) == 0 &&
        (file.st_ino != run->inode || file.st_size < run->offset)) {
        run->inode = file.st_ino;
        run->offset = is_first ? file.st_size : 0;
        run->line_bytes = 0;
    }

    ssize_t got = fd >= 0 ? pread(fd, text, sizeof text, run->offset) : -1;
    (void)snprintf(run->failure, sizeof run->failure, "%s", strerror(errno));
    reading->sources[index].has_failed = got < 0;
    raft_file_close(&fd);

    if (got > 0) {
        run->offset += got;
    }
    run->due_ms = raft_clock_ms() + (got == READ_BYTES ? 0 : QUICK_MS);
    read_lines(index, (struct raft_span){text, got > 0 ? (size_t)got : 0});
}

/* -- requests ---------------------------------------------------------------------------------- */

/* Sets run->cause: why an answer is useless, or the trouble that a raftnode reports. */
static void update_cause(struct probe_run *run, const struct raft_probe_answer *answer,
                         const char *why_wrong)
{
    bool is_from_raftnode = probes.recipe.has_rest && answer->failure == NULL;
    const struct raft_json *json = is_from_raftnode ? answer->text.json : NULL;
    bool is_denied = answer->text.status == 401 || answer->text.status == 403;
    const char *text =
        is_denied ? "its probe was denied access (HTTP 401 or 403); check http_token or headers"
                  : why_wrong;

    if (text == NULL) {
        text = raft_json_string(json, "cause", members_cause(json != NULL));
    }
    char cause[sizeof run->cause];

    probes.lacks_vote = raft_json_bool(json, "lacks_vote", false);
    (void)snprintf(probes.founding, sizeof probes.founding, "%s",
                   raft_json_string(json, "founding", ""));

    raft_text_escape((struct raft_span){text, strlen(text)}, cause, sizeof cause);
    if (strcmp(cause, run->cause) != 0) {
        bool is_told = false; /* for another probe */
        for (uint32_t i = 0; i < probes.recipe.probes_count; i++) {
            is_told |= strcmp(cause, runs[i].cause) == 0;
        }

        if (why_wrong != NULL && !is_told) {
            adapter_tell(&adapter.common, 0, why_wrong);
        }

        memcpy(run->cause, cause, sizeof cause);
        probes_write_note();
    }
}

/* After an early answer (probes.h), makes its probe wait for the answer to a new request of the
 * cluster probe; an open one does not count. Counts these answers, and makes that probe due. */
static void wait_for_confirmation(uint32_t answered, bool is_early)
{
    uint32_t cluster_probe = identity_find_probe();
    for (uint32_t i = 0; i < probes.recipe.probes_count; i++) {
        if (is_early && i == answered && i != cluster_probe) {
            runs[i].awaited_answers = runs[cluster_probe].is_asking ? 2 : 1;
        } else if (answered == cluster_probe && runs[i].awaited_answers > 0) {
            runs[i].awaited_answers--;
        }

        if (runs[i].awaited_answers > 0) {
            runs[cluster_probe].due_ms = 0;
        }
    }
}

static void on_answer(void *context, struct raft_probe_answer *answer)
{
    struct probe_run *run = context;
    uint32_t index = (uint32_t)(run - runs);
    uint64_t now = raft_clock_ms();

    bool has_no_leader = (told.unknown & RAFT_KNOWN_LEADER) == 0 && told.core.leader == 0;
    uint64_t pause = CALM_MS;
    if (has_no_leader) {
        pause = QUICK_MS;
    } else if (probes.has_wire_facts) {
        pause = WIRE_MS;
    }
    uint64_t slow_pause = PAUSE_FACTOR * (now - run->began_ms);

    const char *why_wrong = identity_check(index, answer);
    bool is_early = why_wrong != NULL && why_wrong[0] == 0; /* "" = not confirmed yet */
    if (why_wrong != NULL) {
        save_answer(run, answer->text.bytes);
    }
    if (why_wrong != NULL && !is_early) {
        answer->failure = why_wrong;
    }

    reading->sources[index].is_error = !answer->is_success;
    if (answer->failure != NULL) {
        if (!reading->sources[index].has_failed) {
            noted_ms = 0; /* Publishes a new failure. */
        }
        run->read_ms = run->began_ms;
        reading->sources[index].has_failed = true;
        (void)snprintf(run->failure, sizeof run->failure, "%s", answer->failure);
    } else if (!is_early && raft_probe_take(reading, index, &answer->text)) {
        run->read_ms = run->began_ms;
        save_answer(run, answer->text.bytes);
        /* An error or a single slow answer may come from an outage. Its end must be seen soon. */
        pause = MAX(pause, MIN(slow_pause, answer->is_success ? run->slow_ms : CALM_MS));
        if (answer->is_success) {
            run->slow_ms = MIN(slow_pause, PROBE_MS);
        }
    } else {
        pause = is_early ? AGAIN_MS : 1; /* else a new leader, which must be read twice */
    }

    tell_limit(run, &answer->text);

    /* While a command hangs, its old reading is shown. So it gets only the time that it needs. */
    run->limit_ms = (uint32_t)MAX(PROBE_MS, MIN(slow_pause, COMMAND_MS));
    run->status = answer->text.status;

    if (!is_early) {
        update_cause(run, answer, why_wrong);
    }

    if (pause >= WIRE_MS) {
        noted_ms = 0; /* A rare answer is published at once. */
    }

    run->is_asking = false;
    run->due_ms = now + pause;
    wait_for_confirmation(index, is_early);
}

void probes_poll(void)
{
    char why[256];
    raft_probe_poll(probes.asker, adapter_is_frozen());
    uint64_t now = raft_clock_ms();

    for (uint32_t i = 0; i < probes.recipe.probes_count; i++) {
        const struct raft_recipe_step *step = &probes.recipe.probes[i];
        struct probe_run *run = &runs[i];
        if (reads_output(i) || run->is_asking || run->awaited_answers > 0) {
            continue;
        }

        if (now >= run->due_ms && step->source == RAFT_RECIPE_FILE) {
            follow_file(i, false);
        } else if (now >= run->due_ms) {
            const struct raft_probe_request request = {.until = reading->sources[i].rules.until,
                                                       .timeout_ms = run->limit_ms,
                                                       .done = on_answer,
                                                       .context = run};
            run->is_asking = clients_ask(step, (struct raft_recipe_words){0}, request, why);
            run->began_ms = now;
            run->due_ms = now + PROBE_MS;
        }

        raft_probe_wake(probes.asker, (uint32_t)(run->due_ms - now));
    }

    uint64_t interval_ms = probes.has_wire_facts && told.core.leader != 0 ? 2 * WIRE_MS : NOTE_MS;
    if (now >= noted_ms + interval_ms) {
        noted_ms = now;
        probes_write_note();
        read_notes();
        setup_poll();
        members_ask();
        stale_check(&told);
    }

    if (probes.recipe.probes_count > 0 || !setup_is_done()) {
        raft_probe_wake(probes.asker, (uint32_t)(noted_ms + interval_ms - now));
    }

    tell_observers();
}

/* -- start and end ----------------------------------------------------------------------------- */

void probes_note_unchecked(void)
{
    struct raft_json *note = wire_list_unchecked();

    for (uint32_t i = 0; i < probes.recipe.probes_count; i++) {
        if (probes.recipe.probes[i].source == RAFT_RECIPE_FILE &&
            (i == raft_probe_find(reading, RAFT_RECIPE_TERM) ||
             i == raft_probe_find(reading, RAFT_RECIPE_COMMIT))) {
            raft_json_add_string(note, raft_live_name(RAFT_LIVE_MONOTONE),
                                 "the recipe reads the term or the commit index from a log");
        }
    }

    if (has_loose_terms()) {
        raft_json_add_string(note, raft_live_name(RAFT_LIVE_ELECTION),
                             "the recipe does not read roles, so a leader's term may be outdated");
    }

    if (raft_spec_is_connected(reading->spec)) {
        raft_json_add_string(note, raft_live_name(RAFT_LIVE_MONOTONE),
                             "a remote node may restart without being noticed");
    }

    raft_json_add_string(note, raft_live_name(RAFT_LIVE_STATE_MACHINE),
                         "a probe does not show which entries a node has applied");

    (void)adapter_write_note(RAFT_SHM_NOTE_CHECKED, adapter.slot, note); /* It only adds reasons. */
}

enum raft_error probes_open(struct parts *parts)
{
    char path[PATH_MAX];

    reading->recipe = &probes.recipe;
    reading->spec = &parts->spec;
    reading->id = adapter.common.id;
    start_ms = raft_clock_ms();

    enum raft_error error = raft_recipe_read(&parts->spec, "the recipe", &probes.recipe,
                                             parts->message, sizeof parts->message);
    for (uint32_t i = 0; error == RAFT_OK && i < probes.recipe.probes_count; i++) {
        if (reads_output(i) && raft_spec_is_connected(&parts->spec)) {
            continue; /* There is no output, so the other probes give its fields. */
        }

        if (!raft_probe_rules_init(&reading->sources[i].rules, &probes.recipe.probes[i],
                                   parts->message, sizeof parts->message)) {
            return RAFT_INVALID;
        }

        if (probes.recipe.probes[i].source == RAFT_RECIPE_FILE && !reads_output(i)) {
            follow_file(i, true);
        }
    }

    if (error == RAFT_OK) {
        error = clients_open(parts);
    }
    if (error == RAFT_OK) {
        error = setup_open(parts);
    }

    probes.asker = error == RAFT_OK ? raft_probe_open() : NULL;
    if (probes.asker == NULL) {
        return error != RAFT_OK ? error
                                : raft_text_fail(parts->message, sizeof parts->message, RAFT_LIMIT,
                                                 "cannot start the probes: %s", strerror(errno));
    }

    (void)snprintf(path, sizeof path, SET_UP_FILE, adapter.common.folder);

    /* There is nothing to set up without steps, for a server that runs elsewhere, or after an
     * earlier success. */
    probes.is_set_up = probes.recipe.setup.count == 0 || !raft_spec_runs_program(&parts->spec) ||
                       access(path, F_OK) == 0;

    (void)mkdir(adapter.common.folder, 0700); /* for commands; it may be there */

    if (!probes.recipe.reads_traffic) {
        probes_note_unchecked();
    }

    lines_watch(server.ready, raft_probe_fd(probes.asker));
    raft_probe_wake(probes.asker, 0);
    return RAFT_OK;
}

void probes_close(void)
{
    raft_probe_close(&probes.asker);
    clients_close();
    setup_close();
    raft_json_free(&probes.members);
    for (uint32_t i = 0; i < probes.recipe.probes_count; i++) {
        raft_probe_rules_finish(&reading->sources[i].rules);
    }
}
