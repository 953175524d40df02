/* SPDX-License-Identifier: MIT */
/* Reads and writes the note of missed.h. The key of a report is the word for its obstacle, and then
 * its relay_kind if it has one. */
#include "notes/missed.h"

#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "notes/note_keys.h"

static const char *const words[] = {[RAFT_NOTE_OTHER] = "",        [RAFT_NOTE_NO_RELAY] = "off",
                                    [RAFT_NOTE_BYPASS] = "bypass", [RAFT_NOTE_STREAM] = "stream",
                                    [RAFT_NOTE_NO_WIRE] = "wire",  [RAFT_NOTE_USES_TCP] = "tcp"};

void raft_note_missed_add(struct raft_note_missed *note, enum raft_note_obstacle obstacle,
                          int relay_kind, const char *text)
{
    for (uint32_t i = 0; i < note->count; i++) {
        if (note->reports[i].obstacle == obstacle && note->reports[i].relay_kind == relay_kind) {
            return;
        }
    }

    if (note->count < RAFT_NOTE_REPORTS_MAX) {
        struct raft_note_report *report = &note->reports[note->count++];
        report->obstacle = obstacle;
        report->relay_kind = relay_kind;
        raft_text_format(report->text, sizeof report->text, "%s", text);
    }
}

const char *raft_note_missed_find(const struct raft_note_missed *note,
                                  enum raft_note_obstacle obstacle)
{
    for (uint32_t i = 0; i < note->count; i++) {
        if (note->reports[i].obstacle == obstacle) {
            return note->reports[i].text;
        }
    }
    return nullptr;
}

void raft_note_missed_write(const struct raft_shm *shm, uint32_t slot,
                            const struct raft_note_missed *note)
{
    struct raft_json *json = raft_json_object();
    for (uint32_t i = 0; i < note->count; i++) {
        const struct raft_note_report *report = &note->reports[i];
        char key[24];
        raft_text_format(key, sizeof key, "%s", words[report->obstacle]);
        if (report->relay_kind != RAFT_NOTE_NOT_OF_RELAY) {
            raft_text_append(key, sizeof key, "%d", report->relay_kind);
        }
        raft_json_add_string(json, key, report->text);
    }

    (void)raft_note_store(shm, RAFT_SHM_NOTE_MISSED, slot, json);
}

void raft_note_missed_read(const struct raft_shm *shm, uint32_t slot, struct raft_note_missed *note)
{
    struct raft_json *json = raft_note_load(shm, RAFT_SHM_NOTE_MISSED, slot);
    const char *key;
    note->count = 0;

    for (size_t i = 0; (key = raft_json_key(json, i)) != nullptr; i++) {
        /* The search ends at the latest with the empty word. */
        enum raft_note_obstacle obstacle = RAFT_NOTE_USES_TCP;
        while (!raft_text_starts_with(key, words[obstacle])) {
            obstacle--;
        }

        const char *number = key + strlen(words[obstacle]);
        int relay_kind = number[0] != 0 ? (int)strtol(number, nullptr, 10) : RAFT_NOTE_NOT_OF_RELAY;
        raft_note_missed_add(note, obstacle, relay_kind, raft_json_string(json, key, ""));
    }

    raft_json_free(&json);
}
