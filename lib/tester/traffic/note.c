/* SPDX-License-Identifier: MIT */
/* Reads and writes the note of note.h. claims.c has the keys of its record. */
#include "traffic/note.h"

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
    {.name = NULL}};

static const struct raft_note_key doubt_keys[] = {
#define X(check, key, what)                                                                        \
    {RAFT_NOTE_KEY(raft_traffic_note, is_doubted[RAFT_LIVE_##check], key), .is_optional = true},
    RAFT_LIVE_CHECKS(X)
#undef X
        {.name = NULL}};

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
        const char *text = raft_json_string(hints, name, NULL);
        if (text != NULL) {
            note->hints.hinted |= 1U << field;
            raft_text_format(note->hints.texts[field], RAFT_TRAFFIC_NOTE_TEXT, "%s", text);
        } else if (raft_json_get(hints, name) != NULL) {
            note->hints.found |= 1U << field;
        }
    }

    raft_json_free(&json);
    return true;
}
