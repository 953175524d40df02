/* SPDX-License-Identifier: MIT */
/* Reads and writes the notes of node_notes.h. */
#include "shm/node_notes.h"

#include <string.h>

#include "base/text.h"
#include "shm/notes.h"

static const char with_digest[] = "{\"has_digest\":true}";
static const char without_digest[] = "{\"has_digest\":false}";

static struct raft_shm_sentence read_sentence(const struct raft_shm *shm,
                                              enum raft_shm_note_kind kind, uint32_t number)
{
    char text[RAFT_SHM_NOTE_BYTES];
    struct raft_shm_sentence sentence;
    (void)raft_shm_note_read(shm, kind, number, text);
    raft_text_format(sentence.text, sizeof sentence.text, "%s", text);
    return sentence;
}

void raft_shm_advice_write(const struct raft_shm *shm, uint32_t slot, const char *text)
{
    (void)raft_shm_note_write(shm, RAFT_SHM_NOTE_ADVICE, slot, text);
}

struct raft_shm_sentence raft_shm_advice_read(const struct raft_shm *shm, uint32_t slot)
{
    return read_sentence(shm, RAFT_SHM_NOTE_ADVICE, slot);
}

void raft_shm_space_write(const struct raft_shm *shm, uint32_t slot, const char *text)
{
    (void)raft_shm_note_write(shm, RAFT_SHM_NOTE_SPACE, slot, text);
}

struct raft_shm_sentence raft_shm_space_read(const struct raft_shm *shm, uint32_t slot)
{
    return read_sentence(shm, RAFT_SHM_NOTE_SPACE, slot);
}

static const enum raft_shm_note_kind warning_notes[RAFT_SHM_WARNINGS] = {
    [RAFT_SHM_UNVERIFIED] = RAFT_SHM_NOTE_UNVERIFIED,
    [RAFT_SHM_SNAPSHOT_FAILS] = RAFT_SHM_NOTE_NO_SNAPSHOT};

void raft_shm_warning_write(const struct raft_shm *shm, uint32_t slot, enum raft_shm_warning what,
                            const char *text)
{
    /* Even an empty note would take a page of memory. */
    if (strcmp(raft_shm_warning_read(shm, slot, what).text, text) != 0) {
        (void)raft_shm_note_write(shm, warning_notes[what], slot, text);
    }
}

struct raft_shm_sentence raft_shm_warning_read(const struct raft_shm *shm, uint32_t slot,
                                               enum raft_shm_warning what)
{
    return read_sentence(shm, warning_notes[what], slot);
}

void raft_shm_contradiction_write(const struct raft_shm *shm, enum raft_shm_contradiction what,
                                  const char *text)
{
    if (what == RAFT_SHM_CONTRADICTED_STATE) {
        (void)raft_shm_note_write_once(shm, RAFT_SHM_NOTE_CONTRADICTED, what, text);
    } else {
        (void)raft_shm_note_write(shm, RAFT_SHM_NOTE_CONTRADICTED, what, text);
    }
}

struct raft_shm_sentence raft_shm_contradiction_read(const struct raft_shm *shm,
                                                     enum raft_shm_contradiction what)
{
    return read_sentence(shm, RAFT_SHM_NOTE_CONTRADICTED, what);
}

void raft_shm_digest_write(const struct raft_shm *shm, uint32_t slot, bool has_digest)
{
    (void)raft_shm_note_write(shm, RAFT_SHM_NOTE_DIGEST, slot,
                              has_digest ? with_digest : without_digest);
}

enum raft_shm_digest raft_shm_digest_read(const struct raft_shm *shm, uint32_t slot)
{
    const struct raft_shm_sentence note = read_sentence(shm, RAFT_SHM_NOTE_DIGEST, slot);
    if (strcmp(note.text, with_digest) == 0) {
        return RAFT_SHM_DIGEST_PRESENT;
    }

    return strcmp(note.text, without_digest) == 0 ? RAFT_SHM_DIGEST_ABSENT
                                                  : RAFT_SHM_DIGEST_UNKNOWN;
}
