/* SPDX-License-Identifier: MIT */
/* Reads and writes the note of note.h. All keys that it adds are in this file. */
#include "traffic/note.h"

#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "notes/note_keys.h"

/* Beside these, the note has the objects "doubts" and "hints". */
static const struct raft_note_key keys[] = {
    {RAFT_NOTE_KEY(raft_traffic_note, format, "format"), .is_optional = true},
    {RAFT_NOTE_KEY(raft_traffic_note, unread, "unread"), .is_optional = true},
    {RAFT_NOTE_KEY(raft_traffic_note, needs_proto, "needs_proto"), .is_optional = true},
    {RAFT_NOTE_KEY(raft_traffic_note, group, "group"), .is_optional = true},
    {RAFT_NOTE_KEY(raft_traffic_note, mixed, "mixed"), .is_optional = true},
    {RAFT_NOTE_KEY(raft_traffic_note, hints.has_term, "has_term")},
    {.name = nullptr}};

static const struct raft_note_key doubt_keys[] = {
#define X(check, key, what)                                                                        \
    {RAFT_NOTE_KEY(raft_traffic_note, is_doubted[RAFT_LIVE_##check], key), .is_optional = true},
    RAFT_LIVE_CHECKS(X)
#undef X
        {.name = nullptr}};

bool raft_traffic_note_write(const struct raft_shm *shm, uint32_t slot,
                             const struct raft_traffic_note *note)
{
    struct raft_json *json = raft_note_encode(raft_traffic_write_record(&note->record), keys, note);
    (void)raft_note_encode(raft_json_add_object(json, "doubts"), doubt_keys, note);

    /* A field that was found has the hint null. */
    struct raft_json *hints = raft_json_add_object(json, "hints");
    for (enum raft_program_field field = 0; field < RAFT_PROGRAM_FIELD_COUNT; field++) {
        if ((note->hints.found & 1U << field) != 0) {
            raft_json_add_null(hints, raft_program_field_name(field));
        } else if ((note->hints.hinted & 1U << field) != 0) {
            raft_json_add_string(hints, raft_program_field_name(field), note->hints.texts[field]);
        }
    }

    return raft_note_checked_write(shm, slot, &note->checked, json);
}

bool raft_traffic_note_read(const struct raft_shm *shm, uint32_t slot,
                            struct raft_traffic_note *note)
{
    struct raft_json *json;
    memset(note, 0, sizeof *note);
    if (!raft_note_checked_read(shm, slot, &note->checked, &json)) {
        return false;
    }

    raft_traffic_read_record(json, &note->record);
    raft_note_decode(json, keys, note);
    raft_note_decode(raft_json_get(json, "doubts"), doubt_keys, note);

    const struct raft_json *hints = raft_json_get(json, "hints");
    for (enum raft_program_field field = 0; field < RAFT_PROGRAM_FIELD_COUNT; field++) {
        const char *name = raft_program_field_name(field);
        const char *text = raft_json_string(hints, name, nullptr);
        if (text != nullptr) {
            note->hints.hinted |= 1U << field;
            raft_text_format(note->hints.texts[field], RAFT_TRAFFIC_NOTE_TEXT, "%s", text);
        } else if (raft_json_get(hints, name) != nullptr) {
            note->hints.found |= 1U << field;
        }
    }

    raft_json_free(&json);
    return true;
}

/* -- the record -------------------------------------------------------------------------------- */

static void write_claim(const struct raft_traffic_claim *claim, struct raft_json *claims)
{
    char term[24];
    raft_text_format(term, sizeof term, "%llu", (unsigned long long)claim->term);
    struct raft_json *json = raft_json_add_object(claims, term);

    raft_json_add_count(json, "term", claim->term);
    raft_json_add_bool(json, "campaigned", claim->has_campaigned);
    raft_json_add_count(json, "clues", claim->clues);
    raft_json_add_bool(json, "vague", claim->is_vague);
    raft_json_add_string(json, "leader", claim->leader);
    raft_json_add_string(json, "line", claim->line);
    raft_json_add(json, "unread", raft_traffic_write_marks(&claim->marks));

    if (!claim->has_free_port) {
        return;
    }

    struct raft_json *ports = raft_json_add_object(json, "ports");
    for (uint32_t i = 0; i < claim->ports.count; i++) {
        const struct raft_traffic_port *port = &claim->ports.list[i];
        char node[16];
        raft_text_format(node, sizeof node, "n%u", port->node);
        if (!port->has_several) {
            raft_json_add_count(ports, node, port->port);
        }
    }
}

static void write_sample(const struct raft_traffic_sample *sample, struct raft_json *json,
                         const char *key)
{
    if (sample->is_taken) {
        raft_json_add(json, key, raft_traffic_write_marks(&sample->marks));
    }
}

struct raft_json *raft_traffic_write_record(const struct raft_traffic_record *record)
{
    struct raft_json *json = raft_json_object();
    struct raft_json *claims = raft_json_add_object(json, RAFT_NOTE_CLAIMS);
    struct raft_json *promise = raft_json_add_object(json, "promise");
    struct raft_json *commit = raft_json_add_object(json, "commit");

    raft_json_add_count(json, "node", record->node);
    raft_json_add_bool(json, "restarted", record->has_restarted);
    for (uint32_t i = 0; i < record->claims_count; i++) {
        write_claim(&record->claims[i], claims);
    }

    raft_json_add_count(promise, "term", record->promise.term);
    raft_json_add_count(promise, "vote", record->promise.vote);
    raft_json_add_string(promise, "line", record->promise.line);

    raft_json_add_count(commit, "term", record->commit.term);
    raft_json_add_count(commit, "index", record->commit.index);
    raft_json_add_bool(commit, "of_term", record->commit.is_of_term);
    raft_json_add_string(commit, "line", record->commit.line);

    raft_json_add_count(json, "had", record->had);
    write_sample(&record->votes, json, "vote_marks");
    write_sample(&record->appends, json, "append_marks");
    raft_json_add_string(json, "group_doubt", record->group_doubt);

    return json;
}

static uint64_t read_count(const struct raft_json *json, const char *key)
{
    return (uint64_t)raft_json_integer(json, key, 0);
}

static void read_text(const struct raft_json *json, const char *key, char *text, size_t bytes)
{
    raft_text_format(text, bytes, "%s", raft_json_string(json, key, ""));
}

static void read_claim(const struct raft_json *json, struct raft_traffic_record *record)
{
    struct raft_traffic_claim *claim = raft_traffic_add_claim(record, read_count(json, "term"));
    const struct raft_json *ports = raft_json_get(json, "ports");
    const char *node = nullptr;

    claim->has_campaigned = raft_json_bool(json, "campaigned", false);
    claim->is_vague = raft_json_bool(json, "vague", true);
    claim->clues = (uint32_t)read_count(json, "clues");
    claim->has_free_port = ports != nullptr;
    read_text(json, "leader", claim->leader, sizeof claim->leader);
    read_text(json, "line", claim->line, sizeof claim->line);
    raft_traffic_read_marks(raft_json_get(json, "unread"), &claim->marks);

    for (size_t i = 0; i < RAFT_NODES_MAX && (node = raft_json_key(ports, i)) != nullptr; i++) {
        claim->ports.list[claim->ports.count++] =
            (struct raft_traffic_port){.node = (raft_id)strtoul(node + 1, nullptr, 10),
                                       .port = (uint16_t)read_count(ports, node)};
    }
}

static void read_sample(const struct raft_json *json, struct raft_traffic_sample *sample)
{
    sample->is_taken = json != nullptr;
    raft_traffic_read_marks(json, &sample->marks);
}

void raft_traffic_read_record(const struct raft_json *json, struct raft_traffic_record *record)
{
    const struct raft_json *claims = raft_json_get(json, RAFT_NOTE_CLAIMS);
    const struct raft_json *promise = raft_json_get(json, "promise");
    const struct raft_json *commit = raft_json_get(json, "commit");
    const char *term = nullptr;

    record->node = (raft_id)read_count(json, "node");
    record->has_restarted = raft_json_bool(json, "restarted", false);

    record->claims_count = 0;
    for (size_t i = 0; (term = raft_json_key(claims, i)) != nullptr; i++) {
        read_claim(raft_json_get(claims, term), record);
    }

    record->promise.term = read_count(promise, "term");
    record->promise.vote = (raft_id)read_count(promise, "vote");
    read_text(promise, "line", record->promise.line, sizeof record->promise.line);

    record->commit.term = read_count(commit, "term");
    record->commit.index = read_count(commit, "index");
    record->commit.is_of_term = raft_json_bool(commit, "of_term", false);
    read_text(commit, "line", record->commit.line, sizeof record->commit.line);

    record->had = read_count(json, "had");
    read_sample(raft_json_get(json, "vote_marks"), &record->votes);
    read_sample(raft_json_get(json, "append_marks"), &record->appends);
    read_text(json, "group_doubt", record->group_doubt, sizeof record->group_doubt);
}
