/* SPDX-License-Identifier: MIT */
/* Reads and writes the notes of checked.h. The reason for a check has the check's name as key. */
#include "notes/checked.h"

#include <string.h>

#include "base/text.h"
#include "notes/note_keys.h"

static const struct raft_note_key keys[] = {
#define X(check, key, what)                                                                        \
    {RAFT_NOTE_KEY(raft_note_checked, unchecked[RAFT_LIVE_##check], key), .is_optional = true},
    RAFT_LIVE_CHECKS(X)
#undef X
#define X(check, key, what)                                                                        \
    {RAFT_NOTE_KEY(raft_note_checked, doubts[RAFT_LIVE_##check], key "_doubt"),                    \
     .is_optional = true},
        RAFT_LIVE_CHECKS(X)
#undef X
            {RAFT_NOTE_KEY(raft_note_checked, went_back, "went_back"), .is_optional = true},
    {RAFT_NOTE_KEY(raft_note_checked, has_compared, "applied")},
    {RAFT_NOTE_KEY(raft_note_checked, leader, "leader")},
    {RAFT_NOTE_KEY(raft_note_checked, term, "term")},
    {RAFT_NOTE_KEY(raft_note_checked, line, "line")},
    {.name = nullptr}};

bool raft_note_checked_write(const struct raft_shm *shm, uint32_t slot,
                             const struct raft_note_checked *note, struct raft_json *extension)
{
    struct raft_json *json = extension != nullptr ? extension : raft_json_object();
    return raft_note_store(shm, RAFT_SHM_NOTE_CHECKED, slot, raft_note_encode(json, keys, note));
}

bool raft_note_checked_read(const struct raft_shm *shm, uint32_t slot,
                            struct raft_note_checked *note, struct raft_json **extension)
{
    struct raft_json *json = raft_note_load(shm, RAFT_SHM_NOTE_CHECKED, slot);
    bool exists = json != nullptr;
    *note = (struct raft_note_checked){
        .has_claims = raft_json_key(raft_json_get(json, RAFT_NOTE_CLAIMS), 0) != nullptr};
    raft_note_decode(json, keys, note);

    if (extension != nullptr) {
        *extension = json;
    } else {
        raft_json_free(&json);
    }
    return exists;
}

void raft_note_checked_forget_claims(const struct raft_shm *shm, uint32_t slot)
{
    struct raft_note_checked former;
    if (!raft_note_checked_read(shm, slot, &former, nullptr)) {
        return;
    }

    struct raft_note_checked note = {};
    memcpy(note.doubts, former.doubts, sizeof note.doubts);
    (void)raft_note_checked_write(shm, slot, &note, nullptr); /* It needs no more space. */
}

void raft_note_choose_group(const struct raft_shm *shm, const char *group, char *chosen,
                            size_t chosen_bytes)
{
    char first[RAFT_SHM_NOTE_BYTES];
    bool is_agreed = raft_shm_note_write_once(shm, RAFT_SHM_NOTE_GROUP, 0, group) &&
                     raft_shm_note_read(shm, RAFT_SHM_NOTE_GROUP, 0, first) > 0;
    raft_text_format(chosen, chosen_bytes, "%s", is_agreed ? first : group);
}
