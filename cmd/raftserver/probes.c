/* SPDX-License-Identifier: MIT
 *
 * Runs the recipe in real time. probe/poller.h makes the decisions about probes. This file follows
 * log files, checks that the right server answers, and tells the observers what has changed. Read
 * probes.h first.
 */
#include "probes.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/text.h"
#include "notes/verdict.h"
#include "probe/marker.h"
#include "raft/config.h"
#include "raft/known.h"
#include "shm/cause.h"
#include "traffic_note.h"

enum { WIRE_MS = 1000 };    /* the pause of a probe while messages show the state */
enum { AGAIN_MS = 10 };     /* after an early answer */
enum { START_MS = 10000 };  /* a server may take so long until its first answer */
enum { QUOTE_BYTES = 508 }; /* of the response that shows a leader */
enum { NOTE_MS = RAFT_PROBE_SETUP_MS, LINE_BYTES = RAFT_PROBE_LINE_BYTES, READ_BYTES = 1 << 16 };

/* What only real time needs for a probe. */
struct probe_input {
    uint32_t awaited_answers; /* of the cluster probe, before this one is asked again */
    ino_t inode;              /* of a file */
    off_t offset;             /* up to which it was read */
    size_t line_bytes;        /* in `line`; a line that fills it is skipped */
    char line[LINE_BYTES];
};

struct probes probes = {.poller = {.caller = &probes.caller, .reading = &probes.reading}};
static struct raft_probe_reading *const reading = &probes.reading;
static struct raft_probe_poller *const poller = &probes.poller;
static struct raft_probe_run *const runs = probes.poller.runs;
static struct probe_input inputs[RAFT_RECIPE_STEPS_MAX];
static uint64_t start_ms;
static uint64_t noted_ms; /* when the note was last written; 0 makes it due at once */

static void warn(const struct raft_probe_caller *, const char *text)
{
    adapter_tell(&adapter.common, 0, text);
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
    raft_probe_hide_unprepared(poller, status);

    /* A server that was restored alone logs its election before it shows its cluster. */
    if (status->core.role == RAFT_ROLE_LEADER && split_awaits_comparison() &&
        raft_clock_ms() < start_ms + START_MS) {
        status->core.role = RAFT_ROLE_FOLLOWER;
        status->core.leader = 0;
        status->unknown |= RAFT_KNOWN_ROLE | RAFT_KNOWN_LEADER;
    }

    for (uint32_t i = 0; i < probes.recipe.probes_count; i++) {
        /* A server that raftctl has just started needs some time until its first answer. Until then
         * a failed probe does not make it silent. */
        bool is_starting = reading->sources[i].had == 0 && raft_clock_ms() < start_ms + START_MS &&
                           adapter.lines.program != nullptr;
        if (reading->sources[i].has_failed && !is_starting) {
            status->unknown |= RAFT_SHM_SILENT;
        }
        if (reading->sources[i].has != 0) {
            status->unknown |= RAFT_SHM_ANSWERED;
        }
    }
}

uint64_t probes_find_read_time(enum raft_recipe_rule rule)
{
    uint32_t index = raft_probe_find(reading, rule);
    bool is_file = probes.recipe.probes[index].source == RAFT_RECIPE_FILE;
    return is_file ? raft_clock_ms() : runs[index].read_ms;
}

void probes_add_applied(struct raft_node_status *status)
{
    raft_index applied = 0;
    if (raft_probe_read_applied(reading, &applied)) {
        status->applied = applied;
        status->unknown &= ~(uint32_t)RAFT_KNOWN_APPLIED;
    }
}

void probes_hide_unprepared(struct raft_node_status *status)
{
    if (!probes.is_set_up) {
        raft_probe_hide_unprepared(poller, status);
    }
}

/* The traffic reports all other changes. This makes the server publish the whole status. */
static void tell_applied(void)
{
    static bool was_set_up;
    struct raft_node_status now = {.unknown = RAFT_KNOWN_ALL};
    probes_add_applied(&now);
    now.core.config = voters_list_members();
    split_hide_state(&now);

    bool shows_role_anew = probes.recipe.setup.count > 0 && probes.is_set_up != was_set_up;
    if (now.applied == poller->told.applied && now.unknown == poller->told.unknown &&
        raft_config_equals(&now.core.config, &poller->told.core.config) && !shows_role_anew) {
        return;
    }
    was_set_up = probes.is_set_up;
    poller->told = now;

    raft_node_status(&adapter.common.base, &now);
    for (struct raft_node_observer *o = adapter.common.base.observers; o != nullptr; o = o->next) {
        if (o->commit != nullptr) {
            o->commit(o->context, now.core.commit, now.applied);
        }
    }
}

/* Keeps what shows that the node leads this term, in case another node leads it too. */
static void note_leadership(raft_term term)
{
    struct raft_note_evidence evidence = {.term = term};
    raft_probe_quote_role(poller, evidence.line, QUOTE_BYTES);
    raft_note_evidence_write(adapter.shm, term * RAFT_NODES_MAX + adapter.slot, &evidence);
}

static void tell_observers(void)
{
    bool has_started = adapter.common.base.observers != nullptr;
    if (!has_started) {
        return;
    }

    if (probes.recipe.reads_traffic) {
        tell_applied();
        return;
    }

    if (raft_probe_take_new_group(poller)) {
        server_tell_change((struct raft_shm_event){.data.change = RAFT_SHM_CHANGE_ANEW},
                           "it has created a new Raft group, so the checks begin anew");
    }

    struct raft_node_status now = {.unknown = 0};
    probes_status(&now);
    if (raft_spec_is_connected(reading->spec)) {
        watch_terms(&now, runs[probes_find_role()].read_ms);
    }

    note_take_role(&now);

    bool is_new =
        now.core.role != poller->told.core.role || now.core.term != poller->told.core.term;
    if (is_new && now.core.role == RAFT_ROLE_LEADER && !probes.has_wire_facts) {
        note_leadership(now.core.term);
        stale_tell_predecessors();
    }

    /* While messages give the state, the observers learn it from them (wire.c). */
    (void)raft_probe_report(poller, &now,
                            probes.has_wire_facts ? nullptr : adapter.common.base.observers);
}

/* -- files ------------------------------------------------------------------------------------- */

static void read_lines(uint32_t index, struct raft_span piece)
{
    struct probe_input *input = &inputs[index];
    for (const char *at = piece.data; at < (const char *)piece.data + piece.bytes; at++) {
        if (*at != '\n' && *at != '\r' && input->line_bytes < LINE_BYTES) {
            input->line[input->line_bytes++] = *at;
        } else if (*at == '\n') {
            if (raft_probe_take_line(poller, index,
                                     (struct raft_span){input->line, input->line_bytes})) {
                tell_observers();
            }
            input->line_bytes = 0;
        }
    }
}

void probes_take_output(struct raft_span text)
{
    for (uint32_t i = 0; i < probes.recipe.probes_count && probes.asker != nullptr; i++) {
        if (reads_output(i)) {
            read_lines(i, text);
        }
    }
}

bool probes_match(const char *pattern, const char *output)
{
    char why[256];
    struct raft_probe_field *rule = raft_probe_field_make(pattern, why, sizeof why);
    struct raft_probe_text text = {.bytes = {output, strlen(output)}};
    bool matches = raft_probe_field_holds(rule, &text);

    raft_probe_field_free(&rule);
    raft_json_free(&text.json);
    return matches;
}

/* Reads what was added to a file. A file that was cut or replaced is read from its start. With
 * is_first its content is skipped: an earlier process wrote that. */
static void follow_file(uint32_t index, bool is_first)
{
    struct probe_input *input = &inputs[index];
    char *name = raft_recipe_text(&probes.caller.words, probes.recipe.probes[index].target);
    char text[READ_BYTES];
    struct stat file = {.st_size = 0};
    (void)snprintf(text, sizeof text, "%s/%s", name[0] == '/' ? "" : server_folder(), name);
    free(name);

    int fd = open(text, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd >= 0 && fstat(fd, &file) == 0 &&
        (file.st_ino != input->inode || file.st_size < input->offset)) {
        input->inode = file.st_ino;
        input->offset = is_first ? file.st_size : 0;
        input->line_bytes = 0;
    }

    ssize_t got = fd >= 0 ? pread(fd, text, sizeof text, input->offset) : -1;
    (void)snprintf(runs[index].failure, sizeof runs[index].failure, "%s", strerror(errno));
    reading->sources[index].has_failed = got < 0;
    raft_file_close(&fd);

    if (got > 0) {
        input->offset += got;
    }
    runs[index].due_ms = raft_clock_ms() + (got == READ_BYTES ? 0 : RAFT_PROBE_QUICK_MS);
    read_lines(index, (struct raft_span){text, got > 0 ? (size_t)got : 0});
}

/* -- requests ---------------------------------------------------------------------------------- */

/* After an early answer (probes.h), makes its probe wait for the answer to a new request of the
 * cluster probe; an open one does not count. Counts these answers, and makes that probe due. */
static void wait_for_confirmation(uint32_t answered, bool is_early)
{
    uint32_t cluster_probe = identity_find_probe();
    for (uint32_t i = 0; i < probes.recipe.probes_count; i++) {
        if (is_early && i == answered && i != cluster_probe) {
            inputs[i].awaited_answers = runs[cluster_probe].is_asking ? 2 : 1;
        } else if (answered == cluster_probe && inputs[i].awaited_answers > 0) {
            inputs[i].awaited_answers--;
        }

        if (inputs[i].awaited_answers > 0) {
            runs[cluster_probe].due_ms = 0;
        }
    }
}

static void on_answer(void *context, struct raft_probe_answer *answer)
{
    struct raft_probe_run *run = context;
    uint32_t index = (uint32_t)(run - runs);
    uint64_t now = raft_clock_ms();

    nodes_refresh(); /* The answer may name a new node. */

    const char *why_wrong = identity_check(index, answer);
    if (why_wrong != nullptr) {
        (void)raft_probe_quote(&probes.caller, answer->text.bytes, run->answer, sizeof run->answer);
    }

    /* The server is not confirmed yet, so the answer is early. */
    if (why_wrong != nullptr && why_wrong[0] == 0) {
        run->status = answer->text.status;
        run->is_asking = false;
        run->due_ms = now + AGAIN_MS;
        wait_for_confirmation(index, true);
        return;
    }

    if (why_wrong != nullptr) {
        answer->failure = why_wrong;
    }
    bool is_new_failure = answer->failure != nullptr && !reading->sources[index].has_failed;
    raft_probe_take_answer(run, answer, now, probes.has_wire_facts ? WIRE_MS : RAFT_PROBE_CALM_MS);
    if (index == probes_find_role() && answer->failure == nullptr) {
        struct raft_node_status status = {};
        probes_status(&status);
        probes.led_until = status.core.role == RAFT_ROLE_LEADER ? raft_shm_now(adapter.shm) : 0;
    }

    if (index == probes_find_role() && !raft_spec_has_votes(reading->spec)) {
        claims_take_answer(answer->failure == nullptr && probes.led_until != 0, run->began_ms);
    }

    note_take_answer(index, answer, why_wrong);
    replicas_compare();

    /* A new failure and a rare answer are published at once, and so is one that clients await. */
    if (is_new_failure || (answer->failure == nullptr && split_awaits_comparison()) ||
        run->due_ms >= now + WIRE_MS) {
        noted_ms = 0;
    }

    wait_for_confirmation(index, false);
}

void probes_ask_again(void)
{
    for (uint32_t i = 0; i < probes.recipe.probes_count; i++) {
        if (!runs[i].is_asking) {
            runs[i].due_ms = 0;
        }
    }
    raft_probe_wake(probes.asker, 0);
}

static void review_leadership(void)
{
    if (raft_spec_has_votes(reading->spec)) {
        stale_check(&poller->told);
    } else if (probes.recipe.probes[probes_find_role()].source == RAFT_RECIPE_FILE) {
        claims_take_log(poller->has_told_role && poller->told.core.role == RAFT_ROLE_LEADER);
    }
}

void probes_poll(void)
{
    raft_probe_poll(probes.asker, adapter_is_frozen());
    uint64_t now = raft_clock_ms();

    for (uint32_t i = 0; i < probes.recipe.probes_count; i++) {
        const struct raft_recipe_step *step = &probes.recipe.probes[i];
        struct raft_probe_run *run = &runs[i];
        if (reads_output(i) || run->is_asking || inputs[i].awaited_answers > 0) {
            continue;
        }

        if (now >= run->due_ms && step->source == RAFT_RECIPE_FILE) {
            follow_file(i, false);
        } else {
            raft_probe_repeat(poller, i, now, on_answer);
        }

        raft_probe_wake(probes.asker, (uint32_t)(run->due_ms - now));
    }

    uint64_t interval_ms =
        probes.has_wire_facts && poller->told.core.leader != 0 ? 2 * WIRE_MS : NOTE_MS;
    if (note_has_news() || now >= noted_ms + interval_ms) {
        noted_ms = now;
        nodes_refresh();
        note_read_all();
        probes_write_note();
        raft_probe_run_setup(&probes.caller, nodes_are_all_up(), now);
        members_ask();
        review_leadership();
    }

    if (probes.recipe.probes_count > 0 || !raft_probe_is_prepared(&probes.caller) ||
        !probes.has_noted_setup) {
        raft_probe_wake(probes.asker, (uint32_t)(noted_ms + interval_ms - now));
    }

    tell_observers();
}

/* -- start and end ----------------------------------------------------------------------------- */

enum raft_error probes_open(struct parts *parts)
{
    reading->recipe = &probes.recipe;
    reading->spec = &parts->spec;
    reading->id = adapter.common.id;
    start_ms = raft_clock_ms();
    probes.caller = (struct raft_probe_caller){
        .words = {&probes.recipe, &parts->spec, parts->self, .folder = adapter.common.folder},
        .host = &raft_probe_real_time,
        .is_set_up = &probes.is_set_up,
        .reading = reading,
        .leads = clients_is_leader,
        .find_leader = note_find_hidden_leader,
        .warn = warn};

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

    if (error == RAFT_OK &&
        !raft_probe_caller_init(&probes.caller, parts->message, sizeof parts->message)) {
        return RAFT_INVALID;
    }

    probes.asker = error == RAFT_OK ? raft_probe_open() : nullptr;
    probes.caller.context = probes.asker;
    if (probes.asker == nullptr) {
        return error != RAFT_OK ? error
                                : raft_text_fail(parts->message, sizeof parts->message, RAFT_LIMIT,
                                                 "cannot start the probes: %s", strerror(errno));
    }

    /* There is nothing to set up without steps, for a server that runs elsewhere, or after an
     * earlier success. */
    probes.is_set_up = probes.recipe.setup.count == 0 || !raft_spec_runs_program(&parts->spec) ||
                       raft_probe_mark_setup(adapter.common.folder, false);

    (void)mkdir(adapter.common.folder, 0700); /* for commands; it may be there */

    if (probes.recipe.reads_traffic) {
        poller->told.unknown = RAFT_KNOWN_ALL;
    } else if (probes.recipe.taps_traffic) {
        traffic_note_open();
    } else {
        probes_note_unchecked();
    }

    lines_watch(server.ready, raft_probe_fd(probes.asker));
    raft_probe_wake(probes.asker, 0);
    return RAFT_OK;
}

void probes_close(void)
{
    raft_probe_close(&probes.asker);
    raft_probe_caller_finish(&probes.caller);
    raft_json_free(&probes.members);
    for (uint32_t i = 0; i < probes.recipe.probes_count; i++) {
        raft_probe_rules_finish(&reading->sources[i].rules);
    }
}
