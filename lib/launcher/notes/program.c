/* SPDX-License-Identifier: MIT */
/* Reads and writes the notes of program.h. */
#include "notes/program.h"

#include "notes/note_keys.h"

static const struct raft_note_key clock_keys[] = {
    {RAFT_NOTE_KEY(raft_note_clock, is_off, "is_off")},
    {RAFT_NOTE_KEY(raft_note_clock, real_timer, "real_timer"), .is_optional = true},
    {.name = nullptr}};

static const struct raft_note_key command_keys[] = {
    {RAFT_NOTE_KEY(raft_note_command, program, "program")},
    {RAFT_NOTE_KEY(raft_note_command, arguments, "arguments")},
    {RAFT_NOTE_KEY(raft_note_command, once, "once"), .is_optional = true},
    {.name = nullptr}};

static const struct raft_note_key campaign_keys[] = {{"term", .type = RAFT_NOTE_64},
                                                     {.name = nullptr}};

static const struct raft_note_key progress_keys[] = {{"index", .type = RAFT_NOTE_64},
                                                     {.name = nullptr}};

static const struct raft_note_key applied_keys[] = {
    {RAFT_NOTE_KEY(raft_note_applied, index, "index")},
    {RAFT_NOTE_KEY(raft_note_applied, digest, "digest")},
    {RAFT_NOTE_KEY(raft_note_applied, node, "node")},
    {RAFT_NOTE_KEY(raft_note_applied, is_uncompared, "uncompared")},
    {RAFT_NOTE_KEY(raft_note_applied, line, "line")},
    {.name = nullptr}};

/* A cluster has only one kind of node, so a state takes the place and the keys of a command. */
static const struct raft_note_key state_keys[] = {
    {RAFT_NOTE_KEY(raft_note_state, index, "index")},
    {RAFT_NOTE_KEY(raft_note_state, hash, "digest")},
    {RAFT_NOTE_KEY(raft_note_state, node, "node")},
    {RAFT_NOTE_KEY(raft_note_state, digest, "line")},
    {RAFT_NOTE_KEY(raft_note_state, life, "life"), .is_optional = true},
    {.name = nullptr}};

static const struct raft_note_key coverage_keys[] = {
#define X(situation, key, words)                                                                   \
    {RAFT_NOTE_KEY(raft_note_coverage, counts[RAFT_SITUATION_##situation], key)},
    RAFT_SITUATIONS(X)
#undef X
        {.name = nullptr}};

static void write_note(const struct raft_shm *shm, enum raft_shm_note_kind kind, uint64_t number,
                       const struct raft_note_key *keys, const void *note)
{
    (void)raft_note_store(shm, kind, number, raft_note_encode(raft_json_object(), keys, note));
}

void raft_note_clock_write(const struct raft_shm *shm, uint32_t slot,
                           const struct raft_note_clock *note)
{
    write_note(shm, RAFT_SHM_NOTE_CLOCK, slot, clock_keys, note);
}

struct raft_note_clock raft_note_clock_read(const struct raft_shm *shm, uint32_t slot)
{
    struct raft_note_clock note = {.is_off = false};
    (void)raft_note_load_keys(shm, RAFT_SHM_NOTE_CLOCK, slot, clock_keys, &note);
    return note;
}

void raft_note_command_write(const struct raft_shm *shm, uint32_t slot,
                             const struct raft_note_command *note)
{
    write_note(shm, RAFT_SHM_NOTE_COMMAND, slot, command_keys, note);
}

struct raft_note_command raft_note_command_read(const struct raft_shm *shm, uint32_t slot)
{
    struct raft_note_command note = {.program = ""};
    (void)raft_note_load_keys(shm, RAFT_SHM_NOTE_COMMAND, slot, command_keys, &note);
    return note;
}

void raft_note_campaign_write(const struct raft_shm *shm, uint32_t slot, raft_term term)
{
    write_note(shm, RAFT_SHM_NOTE_CAMPAIGN, slot, campaign_keys, &term);
}

raft_term raft_note_campaign_read(const struct raft_shm *shm, uint32_t slot)
{
    raft_term term = 0;
    (void)raft_note_load_keys(shm, RAFT_SHM_NOTE_CAMPAIGN, slot, campaign_keys, &term);
    return term;
}

void raft_note_progress_write(const struct raft_shm *shm, uint32_t slot, int64_t index)
{
    write_note(shm, RAFT_SHM_NOTE_PROGRESS, slot, progress_keys, &index);
}

int64_t raft_note_progress_read(const struct raft_shm *shm, uint32_t slot)
{
    int64_t index = 0;
    (void)raft_note_load_keys(shm, RAFT_SHM_NOTE_PROGRESS, slot, progress_keys, &index);
    return index;
}

void raft_note_applied_write(const struct raft_shm *shm, const struct raft_note_applied *note)
{
    write_note(shm, RAFT_SHM_NOTE_APPLIED, (uint64_t)note->index, applied_keys, note);
}

bool raft_note_applied_read(const struct raft_shm *shm, int64_t index,
                            struct raft_note_applied *note)
{
    *note = (struct raft_note_applied){.index = -1};
    (void)raft_note_load_keys(shm, RAFT_SHM_NOTE_APPLIED, (uint64_t)index, applied_keys, note);
    return note->index == index;
}

void raft_note_state_write(const struct raft_shm *shm, const struct raft_note_state *note)
{
    write_note(shm, RAFT_SHM_NOTE_APPLIED, (uint64_t)note->index, state_keys, note);
}

bool raft_note_state_read(const struct raft_shm *shm, int64_t index, struct raft_note_state *note)
{
    *note = (struct raft_note_state){.index = -1};
    (void)raft_note_load_keys(shm, RAFT_SHM_NOTE_APPLIED, (uint64_t)index, state_keys, note);
    return note->index == index;
}

void raft_note_coverage_write(const struct raft_shm *shm, uint32_t slot,
                              const struct raft_note_coverage *note)
{
    write_note(shm, RAFT_SHM_NOTE_COVERAGE, slot, coverage_keys, note);
}

struct raft_note_coverage raft_note_coverage_read(const struct raft_shm *shm, uint32_t slot)
{
    struct raft_note_coverage note = {{0}};
    (void)raft_note_load_keys(shm, RAFT_SHM_NOTE_COVERAGE, slot, coverage_keys, &note);
    return note;
}
