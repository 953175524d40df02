/* SPDX-License-Identifier: MIT
 *
 * Checks the rules of Raft that concern several nodes, and publishes verdicts. A "verdict" says
 * that a user's program has broken a rule (rules/rules.h), and quotes the messages that prove it.
 *
 * Each adapter sees only the messages of its own program. So the adapters share what they see in
 * "notes": JSON texts in the status table, each under a kind and a number (shm/notes.h).
 *   - CHECKED, for each node: the last term that it has led. This shows two leaders of one term.
 *   - APPLIED, for each index: the first command applied there. This shows different commands.
 *   - PROVED, for each check: its first verdict. view/checks.c reads these.
 */
#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>

#include "adapter.h"
#include "adapter/internal.h"
#include "dialect/keys.h"
#include "live/live.h"
#include "rules/rules.h"
#include "shm/cause.h"
#include "shm/event_text.h"
#include "shm/notes.h"

enum { LINE_BYTES = 300 }; /* the size of a message that a note quotes */

static bool is_published[RAFT_PROGRAM_RULE_COUNT];
static bool has_compared; /* an applied command was compared with that of another node */
static char first_append[2 * LINE_BYTES]; /* as text; of the last term that this node has led */

bool adapter_write_note(enum raft_shm_note_kind kind, uint64_t number, struct raft_json *note)
{
    char *text = raft_json_text(note);
    bool is_written = raft_shm_note_write(adapter.shm, kind, number, text);
    free(text);
    raft_json_free(&note);
    return is_written;
}

struct raft_json *adapter_read_note(enum raft_shm_note_kind kind, uint64_t number)
{
    char text[RAFT_SHM_NOTE_BYTES];
    char why[128];
    struct raft_json *note = NULL;
    size_t bytes = raft_shm_note_read(adapter.shm, kind, number, text);
    return raft_json_parse(text, bytes, &note, why, sizeof why) == RAFT_OK ? note : NULL;
}

/* Publishes which checks cannot be made, and the newest term in which this node has led. */
void adapter_publish_checked(struct raft_adapter *common)
{
    struct raft_json *note = raft_json_object();
    for (enum raft_live_check check = 0; check < RAFT_LIVE_COUNT; check++) {
        char why[RAFT_LIVE_WHY_BYTES];
        if (raft_adapter_unread(common, check, why, sizeof why)) {
            raft_json_add_string(note, raft_live_name(check), why);
        }
    }

    /* A term that has gone back stays in the note when the node is restarted. */
    struct raft_json *former = adapter_read_note(RAFT_SHM_NOTE_CHECKED, adapter.slot);
    const char *back = raft_json_string(former, "went_back", raft_facts_went_back(common->facts));
    if (back != NULL) {
        raft_json_add_string(note, "went_back", back);
        raft_json_add_string(note, raft_live_name(RAFT_LIVE_MONOTONE), back);
    }
    raft_json_free(&former);

    raft_json_add_bool(note, "applied", has_compared);
    raft_json_add_count(note, "leader", common->led != 0 ? common->id : 0);
    raft_json_add_count(note, "term", common->led);
    raft_json_add_string(note, "line", first_append);

    /* Without the note, the status table still shows which fields are unknown. */
    (void)adapter_write_note(RAFT_SHM_NOTE_CHECKED, adapter.slot, note);
}

/* -- verdicts ---------------------------------------------------------------------------------- */

/* Adds a cause to a verdict if the node's folder has only the files of raftctl. */
static void add_cause_if_nothing_stored(struct raft_json *note)
{
    char causes[1024];
    DIR *folder = opendir(adapter.common.folder);
    bool is_empty = folder != NULL;
    for (const struct dirent *file; is_empty && (file = readdir(folder)) != NULL;) {
        is_empty = raft_program_matches(". .. .raftctl*", file->d_name);
    }
    if (folder != NULL) {
        closedir(folder);
    }

    if (is_empty) {
        (void)snprintf(causes, sizeof causes,
                       "%s\nthe program stored nothing in its data directory, so it loses its "
                       "state when it restarts",
                       raft_json_string(note, "causes", ""));
        raft_json_add_string(note, "causes", causes);
    }
}

/* Only the first verdict of each rule is published. After an edit by hand, a correct program can
 * break a rule, so there is no verdict. */
static bool may_publish(enum raft_program_rule rule)
{
    return !is_published[rule] && !raft_shm_is_edited(adapter.shm);
}

/* Writes a verdict as an event, and its note unless the check has one. Frees the note. */
static void write_verdict(const struct raft_program_verdict *verdict, raft_id node,
                          const char *text, struct raft_json *note)
{
    char earlier[RAFT_SHM_NOTE_BYTES];
    enum raft_live_check check = raft_adapter_rule(verdict->rule)->check;
    is_published[verdict->rule] = true;

    if (raft_shm_note_read(adapter.shm, RAFT_SHM_NOTE_PROVED, check, earlier) == 0) {
        /* Without the note, the event still has the text. */
        (void)adapter_write_note(RAFT_SHM_NOTE_PROVED, check, note);
    } else {
        raft_json_free(&note);
    }

    struct raft_shm_event event = {.type = RAFT_SHM_EVENT_PROGRAM,
                                   .node = node,
                                   .program = {.check_number = check + 1, .term = verdict->term},
                                   .data.change = RAFT_SHM_CHANGE_VERDICT};
    for (uint32_t i = 0; i < RAFT_SHM_PROOFS; i++) {
        event.data.proofs[i].from = verdict->proofs[i].id >= 0 ? verdict->proofs[i].from : 0;
        event.data.proofs[i].id = verdict->proofs[i].id;
    }

    (void)fprintf(stderr, "%s\n", text);
    raft_shm_event_set_text(&event, text);
    (void)raft_shm_event_write(adapter.shm, adapter.slot, &event);
}

/* `other` is a message that another adapter has seen, to be quoted too; NULL = none. */
static void publish(const struct raft_program_verdict *verdict, raft_id node, const char *text,
                    const char *other)
{
    if (!may_publish(verdict->rule)) {
        return;
    }

    struct raft_json *note = raft_adapter_describe(&adapter.common, verdict, node, text, other);
    if (raft_adapter_rule(verdict->rule)->check == RAFT_LIVE_PROMISES &&
        verdict->rule != RAFT_PROGRAM_RULE_LOG_CUT) {
        add_cause_if_nothing_stored(note);
    }

    write_verdict(verdict, node, text, note);
}

void adapter_tell_proof(const struct adapter_proof *proof)
{
    const struct raft_program_verdict verdict = {.rule = proof->rule, .term = proof->term};
    if (!may_publish(verdict.rule)) {
        return;
    }

    struct raft_json *note = raft_json_object();
    raft_json_add_string(note, "text", proof->text);
    raft_json_add_string(note, "rule", raft_adapter_rule(verdict.rule)->rule);
    raft_json_add_id(note, "node", 'n', adapter.common.id);
    raft_json_add_count(note, "cluster_time_ms", adapter.common.now / 1000);

    struct raft_json *messages = raft_json_add_array(note, "messages");
    for (uint32_t i = 0; i < proof->lines_max && proof->lines[i] != NULL; i++) {
        raft_json_add_string(messages, NULL, proof->lines[i]);
    }

    raft_json_add_string(note, "causes", proof->causes);
    raft_json_add_bool(note, "cause_is_proved", proof->has_one_cause);
    if (proof->follows_restart) {
        add_cause_if_nothing_stored(note);
    }

    write_verdict(&verdict, adapter.common.id, proof->text, note);
}

void adapter_tell_broken(void *context, const struct raft_program_verdict *verdict,
                         const char *text)
{
    (void)context;
    publish(verdict, adapter.common.id, text, NULL);
}

/* Each adapter writes its note before it reads those of the others. So of two leaders of one term,
 * at least the later one sees the other. */
void adapter_compare_leaders(struct raft_adapter *common, int64_t message_id)
{
    raft_adapter_newest(common, first_append, sizeof first_append);
    adapter_publish_checked(common);

    for (uint32_t slot = 0; slot < RAFT_NODES_MAX; slot++) {
        char text[128];
        struct raft_json *note = adapter_read_note(RAFT_SHM_NOTE_CHECKED, slot);
        if (slot != adapter.slot && raft_json_integer(note, "term", 0) == (int64_t)common->led) {
            (void)snprintf(text, sizeof text, "n%u and n%u both lead term %llu",
                           (raft_id)raft_json_integer(note, "leader", 0), common->id,
                           (unsigned long long)common->led);
            publish(VERDICT(ONE_LEADER, common->led, {common->id, message_id}), common->id, text,
                    raft_json_string(note, "line", ""));
        }

        raft_json_free(&note);
    }
}

void adapter_note_entry(struct raft_adapter *common, uint64_t hash, const char *note)
{
    (void)common;
    /* Without the note, a verdict still names the entry. */
    (void)raft_shm_note_write(adapter.shm, RAFT_SHM_NOTE_ENTRY, hash, note);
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

    struct raft_json *progress = raft_json_object();
    raft_json_add_integer(progress, "index", own.index);
    /* If this fails, the next entry writes the note. */
    (void)adapter_write_note(RAFT_SHM_NOTE_PROGRESS, adapter.slot, progress);

    /* The first node that applies an index writes its note, and the others compare with that. The
     * table has fewer notes than indexes, so this one may be of another index. Then it is
     * replaced. */
    struct raft_json *note = adapter_read_note(RAFT_SHM_NOTE_APPLIED, (uint64_t)own.index);
    const struct raft_program_applied first = {.node = (raft_id)raft_json_integer(note, "node", 0),
                                               .index = own.index,
                                               .digest = raft_json_integer(note, "digest", 0),
                                               .is_uncompared =
                                                   raft_json_bool(note, "uncompared", false)};

    if (raft_json_integer(note, "index", -1) != own.index) {
        raft_json_free(&note);
        raft_adapter_newest(common, text, LINE_BYTES);
        note = raft_json_object();
        raft_json_add_integer(note, "index", own.index);
        raft_json_add_integer(note, "digest", own.digest);
        raft_json_add_integer(note, "node", own.node);
        raft_json_add_bool(note, "uncompared", own.is_uncompared);
        raft_json_add_string(note, "line", text);
        /* If this fails, the next node that applies the entry writes the note. */
        (void)adapter_write_note(RAFT_SHM_NOTE_APPLIED, (uint64_t)own.index, note);
        return;
    }

    raft_id node = raft_rules_compare_applied(&first, &own, &verdict, text, sizeof text);
    if (node != 0) {
        publish(&verdict, node, text, raft_json_string(note, "line", ""));
    } else if (!has_compared && first.node != own.node) {
        has_compared = true;
        adapter_publish_checked(common);
    }

    raft_json_free(&note);
}

/* Publishes whether the program runs without the cluster's clock, or has a timer that does. */
void adapter_note_clock(void)
{
    struct raft_json *note = raft_json_object();
    raft_json_add_bool(note, "is_off", !raft_program_has_clock(adapter.lines.program));
    raft_json_add_string(note, "real_timer", raft_program_real_timer(adapter.lines.program));
    (void)adapter_write_note(RAFT_SHM_NOTE_CLOCK, adapter.slot, note); /* The node still works. */
}
