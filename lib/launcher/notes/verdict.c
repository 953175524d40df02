/* SPDX-License-Identifier: MIT */
/* Reads and writes verdicts and their evidence. A failed write is ignored: the process that has
 * found a verdict reports it too. */
#include "notes/verdict.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/text.h"
#include "notes/note_keys.h"
#include "shm/run.h"

static_assert((int)RAFT_LIVE_COUNT <= (int)RAFT_SHM_NOTE_CHECKS, "each check has a note");

static const struct raft_note_key keys[] = {
    {RAFT_NOTE_KEY(raft_note_verdict, text, "text")},
    {RAFT_NOTE_KEY(raft_note_verdict, rule, "rule")},
    {RAFT_NOTE_KEY(raft_note_verdict, causes, "causes")},
    {RAFT_NOTE_KEY(raft_note_verdict, time_ms, "cluster_time_ms")},
    {RAFT_NOTE_KEY(raft_note_verdict, is_cause_proved, "cause_is_proved"), .is_optional = true},
    {RAFT_NOTE_KEY(raft_note_verdict, is_after_edit, "edited"), .is_optional = true},
    {RAFT_NOTE_KEY(raft_note_verdict, is_after_file_edit, "edited_files"), .is_optional = true},
    {RAFT_NOTE_KEY(raft_note_verdict, zero_us, "zero_us"), .is_optional = true},
    {RAFT_NOTE_KEY(raft_note_verdict, end_us, "end_us"), .is_optional = true},
    {RAFT_NOTE_KEY(raft_note_verdict, restored, "restored"), .is_optional = true},
    {.name = nullptr}};

static const enum raft_shm_note_kind kinds[] = {[RAFT_NOTE_BY_ADAPTER] = RAFT_SHM_NOTE_PROVED,
                                                [RAFT_NOTE_BY_COMMAND] = RAFT_SHM_NOTE_FOUND};

struct raft_note_verdict raft_note_verdict_make(const char *text, const char *rule,
                                                const char *causes)
{
    return (struct raft_note_verdict){.text = raft_strdup(text),
                                      .rule = rule != nullptr ? raft_strdup(rule) : nullptr,
                                      .causes = causes != nullptr ? raft_strdup(causes) : nullptr,
                                      .messages = raft_json_array(),
                                      .time_ms = -1};
}

void raft_note_verdict_finish(struct raft_note_verdict *verdict)
{
    free(verdict->text);
    free(verdict->rule);
    free(verdict->causes);
    raft_json_free(&verdict->messages);
    *verdict = (struct raft_note_verdict){.text = nullptr};
}

static void copy_lines(struct raft_json *to, const struct raft_json *from)
{
    for (size_t i = 0; i < raft_json_count(from); i++) {
        raft_json_add_string(to, nullptr, raft_json_string_at(from, i));
    }
}

void raft_note_add_messages(struct raft_json *json, const struct raft_json *messages)
{
    copy_lines(raft_json_add_array(json, "messages"), messages);
}

char *raft_note_verdict_text(const struct raft_note_verdict *verdict)
{
    struct raft_json *json = raft_note_encode(raft_json_object(), keys, verdict);
    raft_json_add_id(json, "node", 'n', verdict->node);
    raft_note_add_messages(json, verdict->messages);

    char *text = raft_json_text(json);
    raft_json_free(&json);
    return text;
}

struct raft_note_verdict raft_note_verdict_parse(const char *text)
{
    char why[128];
    struct raft_json *json = nullptr;
    if (text[0] == 0 || raft_json_parse(text, strlen(text), &json, why, sizeof why) != RAFT_OK) {
        return (struct raft_note_verdict){.text = nullptr};
    }

    struct raft_note_verdict verdict = raft_note_verdict_make("", nullptr, nullptr);
    raft_note_decode(json, keys, &verdict);
    verdict.node = raft_text_node(raft_json_string(json, "node", ""));
    copy_lines(verdict.messages, raft_json_get(json, "messages"));
    raft_json_free(&json);
    return verdict;
}

void raft_note_verdict_write(const struct raft_shm *shm, enum raft_note_finder finder,
                             enum raft_live_check check, const struct raft_note_verdict *verdict)
{
    struct raft_note_verdict earlier = raft_note_verdict_read(shm, finder, check);
    bool accuses = earlier.text != nullptr && !earlier.is_after_edit;
    raft_note_verdict_finish(&earlier);
    if (accuses && verdict->is_after_edit) {
        return;
    }

    struct raft_note_verdict dated = *verdict;
    dated.restored = raft_shm_restored(shm);
    char *text = raft_note_verdict_text(&dated);
    (void)raft_shm_note_write(shm, kinds[finder], check, text);
    free(text);
}

struct raft_note_verdict raft_note_verdict_read(const struct raft_shm *shm,
                                                enum raft_note_finder finder,
                                                enum raft_live_check check)
{
    char text[RAFT_SHM_NOTE_BYTES];
    (void)raft_shm_note_read(shm, kinds[finder], check, text);
    return raft_note_verdict_parse(text);
}

void raft_note_verdict_drop_former(const struct raft_shm *shm, struct raft_note_verdict *verdict)
{
    if (verdict->restored < raft_shm_restored(shm)) {
        raft_note_verdict_finish(verdict);
    }
}

/* -- evidence, stored as "INDEX TERM LINE" ----------------------------------------------------- */

static enum raft_shm_note_kind find_evidence_kind(const struct raft_shm *shm)
{
    return raft_kinds[raft_shm_kind(shm)].is_server ? RAFT_SHM_NOTE_LEADERSHIP
                                                    : RAFT_SHM_NOTE_ENTRY;
}

void raft_note_evidence_write(const struct raft_shm *shm, uint64_t number,
                              const struct raft_note_evidence *evidence)
{
    char text[RAFT_SHM_NOTE_BYTES];
    raft_text_format(text, sizeof text, "%" PRIu64 " %" PRIu64 " %s", evidence->index,
                     evidence->term, evidence->line);
    (void)raft_shm_note_write(shm, find_evidence_kind(shm), number, text);
}

bool raft_note_evidence_next(const struct raft_shm *shm, uint32_t *cursor,
                             struct raft_note_evidence *evidence)
{
    enum raft_shm_note_kind kind = find_evidence_kind(shm);
    while (*cursor < raft_shm_note_places[kind].count) {
        char text[RAFT_SHM_NOTE_BYTES];
        char *rest;
        (void)raft_shm_note_read(shm, kind, (*cursor)++, text);
        evidence->index = strtoull(text, &rest, 10);
        evidence->term = strtoull(rest, &rest, 10);
        if (*rest == ' ') {
            raft_text_format(evidence->line, sizeof evidence->line, "%s", rest + 1);
            return true;
        }
    }
    return false;
}
