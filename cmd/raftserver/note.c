/* SPDX-License-Identifier: MIT
 *
 * Publishes what the probes have read as a "note" in the status table, and reads the notes of the
 * other nodes. Read probes.h first.
 */
#include <string.h>

#include "base/clock.h"
#include "base/text.h"
#include "probe/marker.h"
#include "probes.h"
#include "raft/known.h"
#include "shm/cause.h"
#include "traffic.h"
#include "traffic_note.h"
#include "wire.h"

static_assert((int)RAFT_RECIPE_STEPS_MAX <= (int)RAFT_NOTE_PROBES_MAX &&
                  (int)RAFT_RECIPE_OK <= (int)RAFT_NOTE_RULES_MAX,
              "the note has room for each probe and each of its rules");

static struct raft_probe_reading *const reading = &probes.reading;
static const struct raft_probe_run *const runs = probes.poller.runs;
static struct raft_note_ports unanswered;
static char causes[RAFT_RECIPE_STEPS_MAX][RAFT_SHM_CAUSE_TEXT]; /* of each last answer; "" = none */
static char ailment[RAFT_SHM_CAUSE_TEXT];     /* what the rule `unhealthy` finds; "" = nothing */
static char version[RAFT_NOTE_VERSION_BYTES]; /* as published; "" = unknown */
static uint64_t claimed_ms;        /* when a node of an application last became a leader */
static bool has_noted_after_start; /* the note says that its steps have succeeded */

/* Writes what was seen of the first probe that has failed or lacks a field for the role. */
static void describe_trouble(char text[RAFT_SHM_CAUSE_TEXT])
{
    static const enum raft_recipe_rule needed[] = {RAFT_RECIPE_ROLE, RAFT_RECIPE_SELF,
                                                   RAFT_RECIPE_LEADER};
    char said[100];
    for (uint32_t i = 0; i < probes.recipe.probes_count && text[0] == 0; i++) {
        const struct raft_probe_source *source = &reading->sources[i];
        const struct raft_probe_run *run = &runs[i];
        const char *seen = source->has_failed ? run->failure : run->answer;
        raft_text_escape((struct raft_span){seen, strcspn(seen, "\n")}, said, sizeof said);

        if (source->has_failed) {
            (void)snprintf(text, RAFT_SHM_CAUSE_TEXT, "its last probe failed: %s", said);
        } else if (source->is_error && run->status != 0) {
            (void)snprintf(text, RAFT_SHM_CAUSE_TEXT, "its probe got HTTP %ld: %s", run->status,
                           said);
        } else if (source->is_error && probes.recipe.probes[i].source == RAFT_RECIPE_GRPC) {
            (void)snprintf(text, RAFT_SHM_CAUSE_TEXT, "its probe got %s", said);
        } else if (source->is_error) {
            (void)snprintf(text, RAFT_SHM_CAUSE_TEXT, "its probe command exited with an error: %s",
                           said);
        }

        for (size_t k = 0; k < sizeof needed / sizeof needed[0] && run->read_ms != 0; k++) {
            if (text[0] == 0 && raft_probe_find(reading, needed[k]) == i &&
                (source->had >> needed[k] & 1) == 0) {
                (void)snprintf(text, RAFT_SHM_CAUSE_TEXT,
                               "the %s rule of the recipe does not match its response",
                               raft_recipe_rule_name(needed[k]));
            }
        }
    }
}

static void add_probe(struct raft_note_probed *note, uint32_t index)
{
    const struct raft_probe_source *source = &reading->sources[index];
    const struct raft_probe_run *run = &runs[index];
    struct raft_note_probe *probe = &note->probes[index];
    int answer_bytes = (int)(sizeof run->answer / probes.recipe.probes_count);

    probe->line = probes.recipe.probes[index].line;
    probe->http_status = (uint32_t)run->status;
    probe->has_failed = source->has_failed;
    raft_text_format(probe->failure, sizeof probe->failure, "%s", run->failure);
    raft_text_format(probe->answer, sizeof probe->answer, "%.*s", answer_bytes, run->answer);

    for (enum raft_recipe_rule rule = 0; rule <= RAFT_RECIPE_SELF; rule++) {
        if (source->rules.fields[rule] != nullptr) {
            struct raft_note_value *value = &probe->values[probe->values_count++];
            value->is_found = (source->has >> rule & 1) != 0;
            raft_text_format(value->rule, sizeof value->rule, "%s", raft_recipe_rule_name(rule));
            raft_text_format(value->text, sizeof value->text, "%s", source->values[rule]);
        }
    }

    if ((source->has >> RAFT_RECIPE_SELF & 1) != 0) {
        note->has_self = true;
        raft_text_format(note->self, sizeof note->self, "%s", source->values[RAFT_RECIPE_SELF]);
    }
}

/* Tells the node that runs `setup` whether this one leads. */
static void add_hidden_role(struct raft_note_probed *note)
{
    struct raft_node_status status = {.unknown = RAFT_KNOWN_ALL};
    if (probes.recipe.reads_traffic) {
        traffic_status(&status);
    } else {
        raft_probe_conclude(reading, &status);
    }

    note->leads = status.core.role == RAFT_ROLE_LEADER && (status.unknown & RAFT_KNOWN_ROLE) == 0;
    note->term = status.core.term;
}

/* A deposed leader may not know it yet, so the highest term counts. */
raft_id note_find_hidden_leader(const struct raft_probe_caller *caller)
{
    const struct raft_spec *spec = caller->words.spec;
    raft_id leader = 0;
    raft_term term = 0;

    for (uint32_t i = 0; i < spec->nodes_count; i++) {
        struct raft_note_probed note;
        (void)raft_note_probed_read(adapter.shm, spec->nodes[i].slot, &note); /* Else all zeros. */
        if (note.leads && (leader == 0 || note.term > term)) {
            leader = spec->nodes[i].id;
            term = note.term;
        }
    }

    return leader;
}

static bool awaits_after_start(void)
{
    const struct raft_probe_sequence *steps = &probes.caller.after_start;
    return !raft_spec_is_connected(reading->spec) && steps->done < steps->steps->count;
}

static void add_after_start(struct raft_note_probed *note)
{
    const struct raft_probe_sequence *steps = &probes.caller.after_start;
    struct raft_shm_service service;
    if (raft_shm_service_read(adapter.shm, adapter.slot, &service)) {
        note->process = raft_note_probed_process(service.incarnation);
    }

    has_noted_after_start = !awaits_after_start();
    if (awaits_after_start()) {
        raft_text_format(note->unfinished, sizeof note->unfinished,
                         "after_start step %u is unfinished: %s", steps->done + 1,
                         steps->failure[0] != 0 ? steps->failure : "no response yet");
    }
}

static bool is_role_overdue(void)
{
    uint32_t index = probes_find_role();
    return reading->sources[index].has_failed ||
           (runs[index].is_asking && raft_clock_ms() >= runs[index].began_ms + RAFT_PROBE_CALM_MS);
}

void probes_write_note(void)
{
    struct raft_note_probed note = {.probes_count = probes.recipe.probes_count,
                                    .is_set_up = probes.is_set_up,
                                    .may_repeat_terms = raft_recipe_has_new_group(&probes.recipe)};
    uint64_t read_ms = raft_clock_ms(); /* becomes the time of the oldest reading */

    identity_add_to_note(&note);
    members_add_to_note(&note);
    replicas_add_to_note(&note);
    add_after_start(&note);

    for (uint32_t i = 0; i < probes.recipe.probes_count; i++) {
        bool is_request = probes.recipe.probes[i].source != RAFT_RECIPE_FILE;
        if (is_request && runs[i].read_ms < read_ms) {
            read_ms = runs[i].read_ms;
        }
        if (note.cause[0] == 0) {
            memcpy(note.cause, causes[i], sizeof note.cause);
        }

        add_probe(&note, i);
    }

    probes.has_noted_setup = probes.is_set_up;
    note.unanswered = unanswered;
    note.led_until = is_role_overdue() ? probes.led_until : 0;

    /* Until `setup` has succeeded the role is unknown, whatever the probes read. */
    if (!probes.is_set_up) {
        raft_probe_describe_setup(&probes.caller, nodes_are_all_up(), note.cause,
                                  sizeof note.cause);
        add_hidden_role(&note);
    }

    const char *other_leader = raft_probe_other_leader(reading);
    raft_text_format(note.other_leader, sizeof note.other_leader, "%s",
                     other_leader != nullptr ? other_leader : "");
    note.read_ms = probes.recipe.probes_count > 0 ? (int64_t)read_ms : INT64_MAX;
    watch_leaders(&note);
    if (claimed_ms != 0) {
        note.from_ms = claimed_ms;
    }

    describe_trouble(note.trouble);
    memcpy(note.ailment, ailment, sizeof ailment);
    memcpy(note.version, version, sizeof version);

    raft_note_probed_write(adapter.shm, adapter.slot, &note);
    (void)raft_shm_ring(adapter.shm); /* Wakes `raftctl config`, or the next note does. */
}

void probes_note_unanswered(uint16_t port)
{
    for (uint32_t i = 0; i < unanswered.count; i++) {
        if (unanswered.list[i] == port) {
            return;
        }
    }

    if (unanswered.count < RAFT_NOTE_PORTS_MAX && probes.asker != nullptr) {
        unanswered.list[unanswered.count++] = port;
        probes_write_note();
    }
}

/* Learns from all notes how each node names itself (`self`), to which cluster it belongs, and
 * whether `setup` has succeeded. */
void note_read_all(void)
{
    const struct raft_spec *spec = reading->spec;
    uint32_t self_probe = raft_probe_find(reading, RAFT_RECIPE_SELF);
    bool has_self = self_probe != RAFT_RECIPE_STEPS_MAX;
    bool is_needed = has_self || !probes.is_set_up || split_is_possible();

    for (uint32_t i = 0; i < spec->nodes_count && is_needed; i++) {
        struct raft_note_probed note;
        (void)raft_note_probed_read(adapter.shm, spec->nodes[i].slot, &note);

        /* This node writes its own note afterwards, so that note may still lack the name. */
        if (has_self && spec->nodes[i].id == reading->id) {
            add_probe(&note, self_probe);
        }

        if (note.has_self) {
            (void)snprintf(reading->selves[i], sizeof reading->selves[i], "%.*s",
                           (int)sizeof reading->selves[i] - 1, note.self);
        }
        probes.is_set_up |= note.is_set_up;
        split_take_note(spec->nodes[i].slot, &note);
    }

    split_compare();

    if (probes.is_set_up && probes.recipe.setup.count > 0) {
        (void)raft_probe_mark_setup(adapter.common.folder, true); /* The next call tries again. */
    }
}

/* Of several leaders of an application, the view takes the newest. A probe that fails does not end
 * a claim, or a former leader would become the newest one with its next answer. */
void note_take_role(const struct raft_node_status *now)
{
    static bool is_claiming;
    if (raft_spec_has_votes(reading->spec) || (now->unknown & RAFT_KNOWN_ROLE) != 0) {
        return;
    }

    bool leads = now->core.role == RAFT_ROLE_LEADER;
    if (leads && !is_claiming) {
        claimed_ms = raft_clock_ms();
        probes_write_note();
    }
    is_claiming = leads;
}

/* Publishes why an answer is useless, or the trouble that a raftnode reports. */
static void update_cause(uint32_t index, const struct raft_probe_answer *answer,
                         const char *why_wrong)
{
    bool is_from_raftnode = probes.recipe.has_rest && answer->failure == nullptr;
    const struct raft_json *json = is_from_raftnode ? answer->text.json : nullptr;
    bool is_denied = answer->text.status == 401 || answer->text.status == 403;
    const char *text =
        is_denied ? "its probe was denied access (HTTP 401 or 403); check http_token or headers"
                  : why_wrong;

    if (text == nullptr) {
        text = raft_json_string(json, "cause", members_cause(json != nullptr));
    }
    char cause[RAFT_SHM_CAUSE_TEXT];

    probes.lacks_vote = raft_json_bool(json, "lacks_vote", false);
    (void)snprintf(probes.founding, sizeof probes.founding, "%s",
                   raft_json_string(json, "founding", ""));

    raft_text_escape((struct raft_span){text, strlen(text)}, cause, sizeof cause);
    if (strcmp(cause, causes[index]) != 0) {
        bool is_told = false; /* for another probe */
        for (uint32_t i = 0; i < probes.recipe.probes_count; i++) {
            is_told |= strcmp(cause, causes[i]) == 0;
        }

        if (why_wrong != nullptr && !is_told) {
            adapter_tell(&adapter.common, 0, why_wrong);
        }

        memcpy(causes[index], cause, sizeof cause);
        probes_write_note();
    }
}

/* Publishes each change of the server's own view of its health. */
static void update_ailment(void)
{
    const char *reason = raft_probe_read_ailment(reading);
    char text[sizeof ailment] = "";
    struct raft_shm_event event = {.data.change = RAFT_SHM_CHANGE_AILING};
    if (reason != nullptr) {
        raft_text_escape((struct raft_span){reason, strlen(reason)}, event.data.detail,
                         sizeof event.data.detail);
        raft_text_format(text, sizeof text, "it reports that it is unhealthy: %s",
                         event.data.detail);
    }

    if (strcmp(text, ailment) == 0) {
        return;
    }

    memcpy(ailment, text, sizeof ailment);
    probes_write_note();
    server_tell_change(event,
                       reason != nullptr ? text : "it no longer reports that it is unhealthy");
}

void note_take_answer(uint32_t index, const struct raft_probe_answer *answer, const char *why_wrong)
{
    update_cause(index, answer, why_wrong);
    update_ailment();
}

bool note_has_news(void)
{
    const char *shown = raft_probe_read_version(reading);
    char text[sizeof version] = "";
    raft_text_escape((struct raft_span){shown, strlen(shown)}, text, sizeof text);
    if (strcmp(text, version) != 0) {
        memcpy(version, text, sizeof version);
        return true;
    }

    /* `wait healthy` waits for this news. */
    if (!has_noted_after_start && !awaits_after_start()) {
        return true;
    }

    /* The other nodes wait for this news, and without a probe nothing wakes this one again. */
    return probes.is_set_up && !probes.has_noted_setup;
}

/* -- what the safety checks cannot compare ------------------------------------------------------
 */

void probes_add_unchecked(struct raft_note_checked *note)
{
    const char *reasons[RAFT_LIVE_COUNT] = {nullptr};
    for (uint32_t i = 0; i < probes.recipe.probes_count; i++) {
        if (probes.recipe.probes[i].source == RAFT_RECIPE_FILE &&
            (i == raft_probe_find(reading, RAFT_RECIPE_TERM) ||
             i == raft_probe_find(reading, RAFT_RECIPE_COMMIT))) {
            reasons[RAFT_LIVE_MONOTONE] =
                "the recipe reads the term or the commit index from a log";
        }
    }

    if (raft_recipe_has_new_group(&probes.recipe) && reasons[RAFT_LIVE_MONOTONE] == nullptr) {
        reasons[RAFT_LIVE_MONOTONE] = "the server may create its Raft group again";
    }

    if (raft_probe_has_loose_terms(reading)) {
        reasons[RAFT_LIVE_ELECTION] =
            "the recipe does not read roles, so a leader's term may be outdated";
    }

    if (raft_spec_is_connected(reading->spec)) {
        reasons[RAFT_LIVE_MONOTONE] = "a remote node may restart without being noticed";
    }

    reasons[RAFT_LIVE_STATE_MACHINE] =
        replicas_explain_limit("a probe does not show which entries a node has applied");

    for (enum raft_live_check check = 0; check < RAFT_LIVE_COUNT; check++) {
        const char *why =
            reasons[check] != nullptr ? reasons[check] : wire_explain_unchecked(check);
        raft_text_format(note->unchecked[check], sizeof note->unchecked[check], "%s",
                         why != nullptr ? why : "");
    }
}

void probes_note_unchecked(void)
{
    /* The record of the traffic shares this note. */
    if (probes.recipe.taps_traffic) {
        traffic_note_write();
        return;
    }

    struct raft_note_checked note = {.has_compared = replicas_has_compared()};
    probes_add_unchecked(&note);
    (void)raft_note_checked_write(adapter.shm, adapter.slot, &note,
                                  nullptr); /* It only adds reasons. */
}
