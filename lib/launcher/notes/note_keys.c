/* SPDX-License-Identifier: MIT */
/* Converts the structs of notes to JSON and back. */
#include "notes/note_keys.h"

#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/text.h"

static void encode_member(struct raft_json *json, const struct raft_note_key *key, const void *at)
{
    if (key->type == RAFT_NOTE_TEXT || key->type == RAFT_NOTE_STRING) {
        const char *text = key->type == RAFT_NOTE_TEXT ? at : *(char *const *)at;
        if (!key->is_optional || (text != nullptr && text[0] != 0)) {
            raft_json_add_string(json, key->name, text);
        }
        return;
    }

    static const int64_t zero;
    if (key->is_optional && memcmp(at, &zero, key->bytes) == 0) {
        return;
    }

    if (key->type == RAFT_NOTE_BOOL) {
        raft_json_add_bool(json, key->name, *(const bool *)at);
    } else if (key->type == RAFT_NOTE_U32) {
        raft_json_add_count(json, key->name, *(const uint32_t *)at);
    } else {
        raft_json_add_integer(json, key->name, *(const int64_t *)at);
    }
}

struct raft_json *raft_note_encode(struct raft_json *json, const struct raft_note_key *keys,
                                   const void *note)
{
    for (const struct raft_note_key *key = keys; key->name != nullptr; key++) {
        encode_member(json, key, (const char *)note + key->offset);
    }
    return json;
}

void raft_note_decode(const struct raft_json *json, const struct raft_note_key *keys, void *note)
{
    for (const struct raft_note_key *key = keys; key->name != nullptr; key++) {
        void *at = (char *)note + key->offset;
        const char *text = raft_json_string(json, key->name, nullptr);

        if (key->type == RAFT_NOTE_BOOL) {
            *(bool *)at = raft_json_bool(json, key->name, *(bool *)at);
        } else if (key->type == RAFT_NOTE_U32) {
            *(uint32_t *)at = (uint32_t)raft_json_integer(json, key->name, *(uint32_t *)at);
        } else if (key->type == RAFT_NOTE_64) {
            *(int64_t *)at = raft_json_integer(json, key->name, *(int64_t *)at);
        } else if (key->type == RAFT_NOTE_TEXT && text != nullptr) {
            raft_text_format(at, key->bytes, "%s", text);
        } else if (text != nullptr) {
            free(*(char **)at);
            *(char **)at = raft_strdup(text);
        }
    }
}

bool raft_note_store(const struct raft_shm *shm, enum raft_shm_note_kind kind, uint64_t number,
                     struct raft_json *json)
{
    char *text = raft_json_text(json);
    bool is_written = raft_shm_note_write(shm, kind, number, text);
    free(text);
    raft_json_free(&json);
    return is_written;
}

struct raft_json *raft_note_load(const struct raft_shm *shm, enum raft_shm_note_kind kind,
                                 uint64_t number)
{
    char text[RAFT_SHM_NOTE_BYTES];
    char why[128];
    struct raft_json *json = nullptr;
    size_t bytes = raft_shm_note_read(shm, kind, number, text);
    return bytes > 0 && raft_json_parse(text, bytes, &json, why, sizeof why) == RAFT_OK ? json
                                                                                        : nullptr;
}

bool raft_note_load_keys(const struct raft_shm *shm, enum raft_shm_note_kind kind, uint64_t number,
                         const struct raft_note_key *keys, void *note)
{
    struct raft_json *json = raft_note_load(shm, kind, number);
    bool exists = json != nullptr;
    raft_note_decode(json, keys, note);
    raft_json_free(&json);
    return exists;
}
