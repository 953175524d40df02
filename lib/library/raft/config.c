/* SPDX-License-Identifier: MIT */
/* Edits, validates and encodes a configuration: the list of members. */
#include "raft/config.h"

#include <string.h>

/* Offsets and sizes in the payload, which config.h describes. Each record begins with an id u32. */
enum { MEMBER_FLAGS = 4, MEMBER_BYTES = 5, NOTE_KIND = 4, NOTE_SIZE = 5 };

static uint32_t find_slot(const struct raft_config *config, raft_id id);
static bool is_valid_member(uint32_t flags);
static uint32_t read_id(const uint8_t *from);
static bool are_valid_notes(const struct raft_config *config, const uint8_t *from, size_t bytes);

uint32_t raft_config_flags(const struct raft_config *config, raft_id id)
{
    uint32_t slot = find_slot(config, id);
    return slot < config->count && config->members[slot].id == id ? config->members[slot].flags : 0;
}

bool raft_config_set(struct raft_config *config, raft_id id, uint32_t flags)
{
    uint32_t slot = find_slot(config, id);
    struct raft_member *member = &config->members[slot];
    size_t rest_bytes = (config->count - slot) * sizeof *member;

    if (slot < config->count && member->id == id) {
        member->flags = flags;
        if (flags == 0) {
            memmove(member, member + 1, rest_bytes - sizeof *member);
            config->count--;
        }
        return true;
    }

    if (flags == 0) {
        return true;
    }

    if (config->count == RAFT_NODES_MAX) {
        return false;
    }

    memmove(member + 1, member, rest_bytes);
    *member = (struct raft_member){id, flags};
    config->count++;
    return true;
}

void raft_config_voters(struct raft_config *config, uint32_t count)
{
    memset(config, 0, sizeof *config);
    for (raft_id id = 1; id <= count && id <= RAFT_NODES_MAX; id++) {
        config->members[config->count++] = (struct raft_member){id, RAFT_MEMBER_VOTER};
    }
}

bool raft_config_is_joint(const struct raft_config *config)
{
    return raft_config_count(config, RAFT_MEMBER_OLD_VOTER) > 0;
}

bool raft_config_equals(const struct raft_config *one, const struct raft_config *other)
{
    return one->count == other->count &&
           memcmp(one->members, other->members, one->count * sizeof one->members[0]) == 0;
}

uint32_t raft_config_count(const struct raft_config *config, uint32_t flags)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < config->count; i++) {
        if ((config->members[i].flags & flags) != 0) {
            count++;
        }
    }
    return count;
}

bool raft_config_is_valid(const struct raft_config *config)
{
    raft_id former = 0;
    if (config->count > RAFT_NODES_MAX) {
        return false;
    }

    for (uint32_t i = 0; i < config->count; i++) {
        const struct raft_member *member = &config->members[i];
        if (member->id <= former || !is_valid_member(member->flags)) {
            return false;
        }
        former = member->id;
    }

    return raft_config_count(config, RAFT_MEMBER_VOTER) > 0;
}

size_t raft_config_encode(const struct raft_config *config, uint8_t bytes[RAFT_CONFIG_BYTES_MAX])
{
    uint8_t *to = bytes;
    *to++ = (uint8_t)config->count;

    for (uint32_t i = 0; i < config->count; i++) {
        for (unsigned shift = 0; shift < 32; shift += 8) {
            *to++ = (uint8_t)(config->members[i].id >> shift);
        }
        *to++ = (uint8_t)config->members[i].flags;
    }

    return (size_t)(to - bytes);
}

bool raft_config_decode(const void *data, size_t bytes, struct raft_config *config)
{
    const uint8_t *from = data;
    size_t notes_offset = bytes < 1 ? 0 : 1 + (size_t)MEMBER_BYTES * from[0];
    if (bytes < 1 || from[0] > RAFT_NODES_MAX || bytes < notes_offset) {
        return false;
    }

    memset(config, 0, sizeof *config);
    config->count = *from++;
    for (uint32_t i = 0; i < config->count; i++, from += MEMBER_BYTES) {
        config->members[i] = (struct raft_member){read_id(from), from[MEMBER_FLAGS]};
    }

    return raft_config_is_valid(config) && are_valid_notes(config, from, bytes - notes_offset);
}

struct raft_span raft_config_notes(struct raft_span payload)
{
    const uint8_t *data = payload.data;
    size_t notes_offset = 1 + (size_t)MEMBER_BYTES * data[0];
    return (struct raft_span){data + notes_offset, payload.bytes - notes_offset};
}

/* Returns the position of a member, or where it belongs. */
static uint32_t find_slot(const struct raft_config *config, raft_id id)
{
    uint32_t slot = 0;
    while (slot < config->count && config->members[slot].id < id) {
        slot++;
    }
    return slot;
}

static bool is_valid_member(uint32_t flags)
{
    switch (flags) {
    case RAFT_MEMBER_VOTER:
    case RAFT_MEMBER_VOTER | RAFT_MEMBER_OLD_VOTER:
    case RAFT_MEMBER_OLD_VOTER:
    case RAFT_MEMBER_OLD_VOTER | RAFT_MEMBER_LEARNER:
    case RAFT_MEMBER_LEARNER:
    case RAFT_MEMBER_LEARNER | RAFT_MEMBER_JOINING:
        return true;
    }
    return false;
}

static uint32_t read_id(const uint8_t *from)
{
    uint32_t id = 0;
    for (unsigned byte = 0; byte < 4; byte++) {
        id |= (uint32_t)from[byte] << 8 * byte;
    }
    return id;
}

static bool are_valid_notes(const struct raft_config *config, const uint8_t *from, size_t bytes)
{
    uint64_t former = 0;
    if (bytes > RAFT_CONFIG_NOTES_MAX) {
        return false;
    }

    while (bytes > 0) {
        size_t head = RAFT_CONFIG_NOTE_HEAD;
        size_t note = bytes < head ? head : head + from[NOTE_SIZE];
        if (note > bytes) {
            return false;
        }

        /* Notes ascend by id and kind, and each is about a member. */
        uint64_t sort_key = (uint64_t)read_id(from) << 8 | from[NOTE_KIND];
        if (sort_key <= former || raft_config_flags(config, read_id(from)) == 0) {
            return false;
        }

        former = sort_key;
        from += note;
        bytes -= note;
    }

    return true;
}
