/* SPDX-License-Identifier: MIT */
/* Reads and writes the notes of run.h. */
#include "notes/run.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/text.h"
#include "notes/note_keys.h"

static const struct raft_note_key owner_keys[] = {
    {RAFT_NOTE_KEY(raft_owner, pid, "pid")},
    {RAFT_NOTE_KEY(raft_owner, start_ticks, "start_ticks")},
    {.name = nullptr}};

static const struct raft_note_key passed_keys[] = {
#define X(check, key, what) {RAFT_NOTE_KEY(raft_note_passed, counts[RAFT_LIVE_##check], key)},
    RAFT_LIVE_CHECKS(X)
#undef X
        {.name = nullptr}};

/* Beside these, "began" maps faults such as "f3" to their indexes. */
static const struct raft_note_key idle_keys[] = {
    {RAFT_NOTE_KEY(raft_note_idle, disk, "disk")},
    {RAFT_NOTE_KEY(raft_note_idle, disk_seq, "disk_seq")},
    {RAFT_NOTE_KEY(raft_note_idle, partition, "partition")},
    {.name = nullptr}};

bool raft_note_owner_write(const struct raft_shm *shm, struct raft_owner owner)
{
    return raft_note_store(shm, RAFT_SHM_NOTE_OWNER, 0,
                           raft_note_encode(raft_json_object(), owner_keys, &owner));
}

struct raft_owner raft_note_owner_read(const struct raft_shm *shm)
{
    struct raft_owner owner = {.pid = 0};
    (void)raft_note_load_keys(shm, RAFT_SHM_NOTE_OWNER, 0, owner_keys, &owner);
    return owner;
}

void raft_note_passed_write(const struct raft_shm *shm, const struct raft_note_passed *note)
{
    (void)raft_note_store(shm, RAFT_SHM_NOTE_PASSED, 0,
                          raft_note_encode(raft_json_object(), passed_keys, note));
}

struct raft_note_passed raft_note_passed_read(const struct raft_shm *shm)
{
    struct raft_note_passed note = {{0}};
    (void)raft_note_load_keys(shm, RAFT_SHM_NOTE_PASSED, 0, passed_keys, &note);
    return note;
}

void raft_note_situations_write(const struct raft_shm *shm, const struct raft_json *list)
{
    char *text = raft_json_text(list);
    (void)raft_shm_note_write(shm, RAFT_SHM_NOTE_SITUATIONS, 0, text);
    free(text);
}

struct raft_json *raft_note_situations_read(const struct raft_shm *shm)
{
    return raft_note_load(shm, RAFT_SHM_NOTE_SITUATIONS, 0);
}

void raft_note_idle_write(const struct raft_shm *shm, const struct raft_note_idle *note)
{
    struct raft_json *json = raft_note_encode(raft_json_object(), idle_keys, note);
    struct raft_json *began = raft_json_add_object(json, "began");
    for (uint32_t i = 0; i < note->starts_count; i++) {
        char name[24];
        raft_text_format(name, sizeof name, "f%" PRIu64, note->starts[i].fault);
        raft_json_add_integer(began, name, note->starts[i].index);
    }

    (void)raft_note_store(shm, RAFT_SHM_NOTE_IDLE_FAULTS, 0, json);
}

struct raft_note_idle raft_note_idle_read(const struct raft_shm *shm)
{
    struct raft_note_idle note = {.starts_count = 0};
    struct raft_json *json = raft_note_load(shm, RAFT_SHM_NOTE_IDLE_FAULTS, 0);
    raft_note_decode(json, idle_keys, &note);

    const struct raft_json *began = raft_json_get(json, "began");
    const char *name;
    for (size_t i = 0; i <= RAFT_FAULTS_MAX && (name = raft_json_key(began, i)) != nullptr; i++) {
        note.starts[note.starts_count++] =
            (struct raft_note_start){name[0] == 'f' ? strtoull(name + 1, nullptr, 10) : 0,
                                     raft_json_integer(began, name, -1)};
    }

    raft_json_free(&json);
    return note;
}
