/* SPDX-License-Identifier: MIT
 *
 * Checks the rules of Raft that concern several nodes, and publishes verdicts. A "verdict" says
 * that a user's program has broken a rule (rules/rules.h), and quotes the messages that prove it.
 *
 * Each adapter sees only the messages of its own program. So the adapters share what they see in
 * "notes" in the status table (lib/launcher/notes).
 *   - For each node: the last term that it has led. This shows two leaders of one term.
 *   - For each index: the first command applied there. This shows different commands.
 *   - For each check: its first verdict. view/checks.c reads these.
 */
#include <dirent.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "adapter.h"
#include "adapter/internal.h"
#include "base/assert.h"
#include "base/text.h"
#include "dialect/keys.h"
#include "live/live.h"
#include "notes/checked.h"
#include "notes/edits.h"
#include "notes/program.h"
#include "notes/verdict.h"
#include "rules/rules.h"
#include "shm/cause.h"
#include "shm/event_text.h"
#include "shm/marks.h"

enum { LINE_BYTES = 300 }; /* the size of a message that a note quotes */

static bool is_published[RAFT_PROGRAM_RULE_COUNT];
static raft_term published_terms[RAFT_PROGRAM_RULE_COUNT]; /* of the last verdict of each */
static bool has_compared; /* an applied command was compared with that of another node */
static char first_append[2 * LINE_BYTES]; /* as text; of the last term that this node has led */

/* Publishes which checks cannot be made, and the newest term in which this node has led. */
void adapter_publish_checked(struct raft_adapter *common)
{
    struct raft_note_checked note;
    (void)raft_note_checked_read(adapter.shm, adapter.slot, &note, nullptr);
    for (enum raft_live_check check = 0; check < RAFT_LIVE_COUNT; check++) {
        if (!raft_adapter_unread(common, check, note.unchecked[check], RAFT_LIVE_WHY_BYTES)) {
            note.unchecked[check][0] = '\0';
        }
    }

    /* A term that has gone back stays in the note when the node is restarted. */
    const char *back = raft_facts_went_back(common->facts);
    if (note.went_back[0] == 0 && back != nullptr) {
        raft_text_format(note.went_back, sizeof note.went_back, "%s", back);
    }
    if (note.went_back[0] != 0) {
        raft_text_format(note.unchecked[RAFT_LIVE_MONOTONE], sizeof note.unchecked[0], "%s",
                         note.went_back);
    }

    note.has_compared = has_compared;
    note.leader = common->led != 0 ? common->id : 0;
    note.term = common->led;
    raft_text_format(note.line, sizeof note.line, "%s", first_append);

    /* Without the note, the status table still shows which fields are unknown. */
    (void)raft_note_checked_write(adapter.shm, adapter.slot, &note, nullptr);
}

/* -- verdicts ---------------------------------------------------------------------------------- */

/* Adds a cause to a verdict if the node's folder has only the files of raftctl. */
static void add_cause_if_nothing_stored(struct raft_note_verdict *note)
{
    char causes[1024];
    DIR *folder = opendir(adapter.common.folder);
    bool is_empty = folder != nullptr;
    for (const struct dirent *file; is_empty && (file = readdir(folder)) != nullptr;) {
        is_empty = raft_program_matches(". .. .raftctl*", file->d_name);
    }
    if (folder != nullptr) {
        closedir(folder);
    }

    if (is_empty) {
        (void)snprintf(causes, sizeof causes,
                       "%s\nthe program stored nothing in its data directory, so it loses its "
                       "state when it restarts",
                       note->causes);
        free(note->causes);
        note->causes = raft_strdup(causes);
    }
}

/* Only the first verdict of each rule in a term is published. */
static bool may_publish(const struct raft_program_verdict *verdict)
{
    return !is_published[verdict->rule] || verdict->term > published_terms[verdict->rule];
}

/* Writes a verdict as an event, and its note unless the check has one. Frees the note. */
static void write_verdict(const struct raft_program_verdict *verdict,
                          struct raft_note_verdict *note)
{
    enum raft_live_check check = raft_adapter_rule(verdict->rule)->check;
    is_published[verdict->rule] = true;
    published_terms[verdict->rule] = verdict->term;
    raft_note_edits_mark(adapter.shm, check, note);

    struct raft_note_verdict earlier =
        raft_note_verdict_read(adapter.shm, RAFT_NOTE_BY_ADAPTER, check);
    raft_note_verdict_drop_former(adapter.shm, &earlier);
    if (earlier.text == nullptr) {
        raft_note_verdict_write(adapter.shm, RAFT_NOTE_BY_ADAPTER, check, note);
    }
    raft_note_verdict_finish(&earlier);

    /* After an edit, a correct program can break the rule, so no event accuses it. */
    if (note->is_after_edit) {
        raft_note_verdict_finish(note);
        return;
    }

    struct raft_shm_event event = {.type = RAFT_SHM_EVENT_PROGRAM,
                                   .node = note->node,
                                   .program = {.check_number = check + 1, .term = verdict->term},
                                   .data.change = RAFT_SHM_CHANGE_VERDICT};
    for (uint32_t i = 0; i < RAFT_SHM_PROOFS; i++) {
        event.data.proofs[i].from = verdict->proofs[i].id >= 0 ? verdict->proofs[i].from : 0;
        event.data.proofs[i].id = verdict->proofs[i].id;
    }

    (void)fprintf(stderr, "%s\n", note->text);
    raft_shm_event_set_text(&event, note->text);
    (void)raft_shm_event_write(adapter.shm, adapter.slot, &event);
    raft_note_verdict_finish(note);
}

/* `other` is a message that another adapter has seen, to be quoted too; nullptr = none. */
static void publish(const struct raft_program_verdict *verdict, raft_id node, const char *text,
                    const char *other)
{
    if (!may_publish(verdict)) {
        return;
    }

    struct raft_note_verdict note =
        raft_adapter_describe(&adapter.common, verdict, node, text, other);
    if (raft_adapter_rule(verdict->rule)->check == RAFT_LIVE_PROMISES &&
        verdict->rule != RAFT_PROGRAM_RULE_LOG_CUT) {
        add_cause_if_nothing_stored(&note);
    }

    write_verdict(verdict, &note);
}

void adapter_tell_proof(const struct adapter_proof *proof)
{
    const struct raft_program_verdict verdict = {.rule = proof->rule, .term = proof->term};
    if (!may_publish(&verdict)) {
        return;
    }

    struct raft_note_verdict note =
        raft_note_verdict_make(proof->text, raft_adapter_rule(verdict.rule)->rule, proof->causes);
    note.node = adapter.common.id;
    note.time_ms = (int64_t)(adapter.common.now / 1000);
    note.is_cause_proved = proof->has_one_cause;
    for (uint32_t i = 0; i < proof->lines_max && proof->lines[i] != nullptr; i++) {
        raft_json_add_string(note.messages, nullptr, proof->lines[i]);
    }

    if (proof->follows_restart) {
        add_cause_if_nothing_stored(&note);
    }

    write_verdict(&verdict, &note);
}

void adapter_tell_broken(void *, const struct raft_program_verdict *verdict, const char *text)
{
    publish(verdict, adapter.common.id, text, nullptr);
}

/* Each adapter writes its note before it reads those of the others. So of two leaders of one term,
 * at least the later one sees the other. */
void adapter_compare_leaders(struct raft_adapter *common, int64_t message_id)
{
    raft_adapter_newest(common, first_append, sizeof first_append);
    adapter_publish_checked(common);

    for (uint32_t slot = 0; slot < RAFT_NODES_MAX; slot++) {
        char text[128];
        struct raft_note_checked note;
        (void)raft_note_checked_read(adapter.shm, slot, &note, nullptr);
        if (slot != adapter.slot && note.term == common->led) {
            (void)snprintf(text, sizeof text, "n%u and n%u both lead term %llu", note.leader,
                           common->id, (unsigned long long)common->led);
            publish(VERDICT(ONE_LEADER, common->led, {common->id, message_id}), common->id, text,
                    note.line);
        }
    }
}

void adapter_note_entry(struct raft_adapter *, uint64_t hash,
                        const struct raft_note_evidence *evidence)
{
    raft_note_evidence_write(adapter.shm, hash, evidence);
}

/* -- what was committed before this process ---------------------------------------------------- */

static void compare_with_past(void *context, const struct raft_entry *entry, uint64_t)
{
    const struct raft_shm_mark *past = context;
    if (entry->index != past->index || entry->term == past->term) {
        return;
    }

    /* A program may leave a term at 0, and a user may have removed the entry on purpose. */
    if (entry->term == 0 || raft_shm_is_edited(adapter.shm)) {
        return;
    }

    char text[RAFT_SHM_DETAIL];
    raft_text_format(text, sizeof text,
                     "entry %" PRIu64 " of term %" PRIu64 " was committed, but after a restart n%u "
                     "has committed one of term %" PRIu64 " in its place",
                     past->index, past->term, adapter.common.id, entry->term);
    adapter_tell_proof(&(struct adapter_proof){
        .rule = RAFT_PROGRAM_RULE_COMPLETE_LEADER,
        .term = entry->term,
        .text = text,
        .causes = "a node acknowledges an entry before it has written and synced it",
        .follows_restart = true});
}

void adapter_follow_past(void)
{
    static struct raft_shm_mark past;
    static struct raft_node_observer observer = {.context = &past, .applied = compare_with_past};
    raft_shm_marks_raise(adapter.shm, adapter.slot, &past);
    raft_node_observe(&adapter.common.base, &observer);
}

/* -- applied commands -------------------------------------------------------------------------- */

void adapter_take_applied(struct raft_adapter *common, const struct raft_program_message *message)
{
    struct raft_program_verdict verdict;
    struct raft_program_applied own;
    char text[RAFT_SHM_DETAIL];
    if (!raft_rules_read_applied(adapter.common.facts, message, &own)) {
        return;
    }

    raft_note_progress_write(adapter.shm, adapter.slot, own.index);

    /* The first node that applies an index writes its note, and the others compare with that. */
    struct raft_note_applied note;
    if (!raft_note_applied_read(adapter.shm, own.index, &note)) {
        note = (struct raft_note_applied){.index = own.index,
                                          .digest = own.digest,
                                          .node = own.node,
                                          .is_uncompared = own.is_uncompared};
        raft_adapter_newest(common, note.line, LINE_BYTES);
        raft_note_applied_write(adapter.shm, &note);
        return;
    }

    const struct raft_program_applied first = {.node = note.node,
                                               .index = note.index,
                                               .digest = note.digest,
                                               .is_uncompared = note.is_uncompared};
    raft_id node = raft_rules_compare_applied(&first, &own, &verdict, text, sizeof text);
    if (node != 0) {
        publish(&verdict, node, text, note.line);
    } else if (!has_compared && first.node != own.node) {
        has_compared = true;
        adapter_publish_checked(common);
    }
}

/* Publishes whether the program runs without the cluster's clock, or has a timer that does. */
void adapter_note_clock(void)
{
    struct raft_note_clock note = {.is_off = !raft_program_has_clock(adapter.lines.program)};
    const char *timer = raft_program_real_timer(adapter.lines.program);
    raft_text_format(note.real_timer, sizeof note.real_timer, "%s", timer != nullptr ? timer : "");
    raft_note_clock_write(adapter.shm, adapter.slot, &note);
}
