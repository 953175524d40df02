/* SPDX-License-Identifier: MIT */
/* Encodes and decodes the metadata of configuration entries, and keeps it by log index. */
#include "node/metadata.h"

#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/assert.h"
#include "base/bytes.h"
#include "comms/endpoint.h"

/* Metadata is a list of notes (raft/config.h): member id u32 (little endian), kind u8, size u8 and
 * the content. ENDPOINT and HTTP have an address as text. FOLDER has the id of a voter's data
 * folder. FOUNDING has the id of the cluster's bootstrap, and is stored with the first member.
 * DIGEST has an index and a digest. It is stored with the last member, so that it sorts last. */
enum { ENDPOINT = 1, HTTP = 2, FOLDER = 3, FOUNDING = 4, DIGEST = UINT8_MAX };
enum { NUMBER_NOTE_BYTES = RAFT_CONFIG_NOTE_HEAD + 8 }; /* of a FOLDER or FOUNDING note */
enum { TEXT_MAX = 72 };                                 /* "[" host "]:" port */
static_assert((2 * (RAFT_CONFIG_NOTE_HEAD + TEXT_MAX) + NUMBER_NOTE_BYTES) * RAFT_NODES_MAX +
                      NUMBER_NOTE_BYTES + RAFT_METADATA_DIGEST_BYTES <=
                  RAFT_CONFIG_NOTES_MAX,
              "there is room for all notes of each member");

struct config_note {
    raft_id id;
    uint8_t kind;
    struct raft_span content;
};

static struct raft_member_place *find_or_add_member(struct raft_member_place *places,
                                                    uint32_t *count, raft_id id);
static bool pop_note(struct raft_span *metadata, struct config_note *note);
static uint8_t *write_endpoint(uint8_t *to, raft_id id, uint8_t kind,
                               const struct raft_endpoint *endpoint);
static uint8_t *write_number(uint8_t *to, raft_id id, uint8_t kind, uint64_t number);
static uint8_t *write_note(uint8_t *to, const struct config_note *note);

void raft_metadata_list_add(struct raft_metadata_list *metadata, raft_index index,
                            struct raft_span bytes)
{
    metadata->list = raft_array_reserve(metadata->list, &metadata->room, metadata->count + 1,
                                        sizeof *metadata->list);

    uint32_t at = metadata->count++;
    for (; at > 0 && metadata->list[at - 1].index > index; at--) {
        metadata->list[at] = metadata->list[at - 1];
    }

    struct raft_metadata *item = &metadata->list[at];
    *item = (struct raft_metadata){.index = index, .bytes = bytes.bytes};
    if (bytes.bytes > 0) {
        item->data = raft_malloc(bytes.bytes);
        memcpy(item->data, bytes.data, bytes.bytes);
    }
}

void raft_metadata_list_truncate(struct raft_metadata_list *metadata, raft_index first)
{
    while (metadata->count > 0 && metadata->list[metadata->count - 1].index >= first) {
        free(metadata->list[--metadata->count].data);
    }
}

void raft_metadata_list_drop(struct raft_metadata_list *metadata, raft_index last)
{
    uint32_t count = 0;
    while (count < metadata->count && metadata->list[count].index <= last) {
        free(metadata->list[count++].data);
    }

    metadata->count -= count;
    for (uint32_t i = 0; count > 0 && i < metadata->count; i++) {
        metadata->list[i] = metadata->list[i + count];
    }
}

void raft_metadata_list_trim(struct raft_metadata_list *metadata, raft_index applied)
{
    uint32_t count = metadata->count;
    while (count > 0 && metadata->list[count - 1].index > applied) {
        count--;
    }

    if (count > 1) { /* list[count - 1] applies at `applied`, and stays. */
        raft_metadata_list_drop(metadata, metadata->list[count - 2].index);
    }
}

struct raft_span raft_metadata_list_at(const struct raft_metadata_list *metadata, raft_index index)
{
    uint32_t count = metadata->count;
    while (count > 0 && metadata->list[count - 1].index > index) {
        count--;
    }

    return count == 0 ? (struct raft_span){nullptr, 0}
                      : (struct raft_span){metadata->list[count - 1].data,
                                           metadata->list[count - 1].bytes};
}

void raft_metadata_list_finish(struct raft_metadata_list *metadata)
{
    raft_metadata_list_truncate(metadata, 0);
    free(metadata->list);
    *metadata = (struct raft_metadata_list){.count = 0};
}

uint32_t raft_metadata_read_endpoints(struct raft_span metadata,
                                      struct raft_member_place places[RAFT_NODES_MAX])
{
    uint32_t count = 0;
    for (struct config_note note; pop_note(&metadata, &note);) {
        char text[UINT8_MAX + 1] = "";
        struct raft_endpoint endpoint = {.id = note.id};
        memcpy(text, note.content.data, note.content.bytes);

        /* Skip the notes that are no address, have a zero byte in their text, or cannot be
         * parsed. */
        if ((note.kind != ENDPOINT && note.kind != HTTP) || strlen(text) != note.content.bytes ||
            raft_endpoint_read_name(text, &endpoint) != RAFT_OK) {
            continue;
        }

        struct raft_member_place *member = find_or_add_member(places, &count, note.id);
        *(note.kind == HTTP ? &member->http : &member->endpoint) = endpoint;
    }

    return count;
}

void raft_metadata_write_digest(const struct raft_config *config, struct raft_digest digest,
                                uint8_t note[RAFT_METADATA_DIGEST_BYTES])
{
    uint8_t content[8 + 8];
    (void)raft_bytes_put(raft_bytes_put(content, digest.index, 8), digest.digest, 8);

    raft_id last = config->members[config->count - 1].id;
    (void)write_note(note, &(struct config_note){last, DIGEST, {content, sizeof content}});
}

struct raft_digest raft_metadata_take_digest(struct raft_span *metadata)
{
    struct config_note last = {.kind = 0};
    for (struct raft_span rest = *metadata; pop_note(&rest, &last);) {
    }

    if (last.kind != DIGEST) {
        return (struct raft_digest){.digest = 0};
    }

    metadata->bytes -= RAFT_CONFIG_NOTE_HEAD + last.content.bytes;
    if (last.content.bytes != 8 + 8) {
        return (struct raft_digest){.digest = 0};
    }

    const uint8_t *content = last.content.data;
    return (struct raft_digest){raft_bytes_get(content, 8), raft_bytes_get(content + 8, 8)};
}

void raft_metadata_read_folders(struct raft_span metadata, struct raft_voter_folders *voter_folders)
{
    voter_folders->founding = 0;
    voter_folders->count = 0;

    for (struct config_note note; pop_note(&metadata, &note);) {
        uint64_t number = note.content.bytes == 8 ? raft_bytes_get(note.content.data, 8) : 0;
        if (note.kind == FOUNDING) {
            voter_folders->founding = number;
        } else if (note.kind == FOLDER) { /* A member has at most one note of a kind. */
            voter_folders->voters[voter_folders->count++] =
                (struct raft_voter_folder){note.id, number};
        }
    }
}

const struct raft_voter_folder *
raft_metadata_find_voter(const struct raft_voter_folders *voter_folders, raft_id id)
{
    for (uint32_t i = 0; i < voter_folders->count; i++) {
        if (voter_folders->voters[i].id == id) {
            return &voter_folders->voters[i];
        }
    }

    return nullptr;
}

size_t raft_metadata_write(const struct raft_config *config, struct raft_span former,
                           const struct raft_member_places *given,
                           const struct raft_voter_folders *voter_folders, uint8_t *metadata)
{
    struct raft_member_place places[2 * RAFT_NODES_MAX]; /* the former and the new members */
    uint32_t count = raft_metadata_read_endpoints(former, places);
    uint8_t *to = metadata;

    for (uint32_t i = 0; given != nullptr && i < given->count; i++) {
        const struct raft_member_place *from = &given->list[i];
        if (raft_config_flags(config, from->id) == 0) { /* It is no member. */
            continue;
        }

        struct raft_member_place *member = find_or_add_member(places, &count, from->id);
        if (from->endpoint.port != 0) {
            member->endpoint = from->endpoint;
        }
        if (from->http.port != 0) {
            member->http = from->http;
        }
    }

    for (uint32_t i = 0; i < config->count; i++) {
        raft_id id = config->members[i].id;
        const struct raft_member_place *member = find_or_add_member(places, &count, id);
        const struct raft_voter_folder *voter = raft_metadata_find_voter(voter_folders, id);

        to = write_endpoint(to, id, ENDPOINT, &member->endpoint);
        to = write_endpoint(to, id, HTTP, &member->http);
        if (voter != nullptr) {
            to = write_number(to, id, FOLDER, voter->folder);
        }
        if (i == 0 && voter_folders->founding != 0) {
            to = write_number(to, id, FOUNDING, voter_folders->founding);
        }
    }

    return (size_t)(to - metadata);
}

/* Returns the addresses of a member; adds the member if it is missing. */
static struct raft_member_place *find_or_add_member(struct raft_member_place *places,
                                                    uint32_t *count, raft_id id)
{
    for (uint32_t i = 0; i < *count; i++) {
        if (places[i].id == id) {
            return &places[i];
        }
    }

    places[*count] = (struct raft_member_place){.id = id};
    return &places[(*count)++];
}

/* Removes the first note from a list that raft/config.h has validated. False: the list is empty. */
static bool pop_note(struct raft_span *metadata, struct config_note *note)
{
    const uint8_t *from = metadata->data;
    if (metadata->bytes == 0) {
        return false;
    }

    size_t bytes = (size_t)RAFT_CONFIG_NOTE_HEAD + from[5];
    note->id =
        (raft_id)from[0] | (raft_id)from[1] << 8 | (raft_id)from[2] << 16 | (raft_id)from[3] << 24;
    note->kind = from[4];
    note->content = (struct raft_span){from + RAFT_CONFIG_NOTE_HEAD, from[5]};

    *metadata = (struct raft_span){from + bytes, metadata->bytes - bytes};
    return true;
}

static uint8_t *write_endpoint(uint8_t *to, raft_id id, uint8_t kind,
                               const struct raft_endpoint *endpoint)
{
    char text[TEXT_MAX];
    if (endpoint->port == 0) { /* The member has no such address. */
        return to;
    }

    raft_endpoint_text(endpoint, text, sizeof text);
    return write_note(to, &(struct config_note){id, kind, {text, strlen(text)}});
}

static uint8_t *write_number(uint8_t *to, raft_id id, uint8_t kind, uint64_t number)
{
    uint8_t bytes[8];
    (void)raft_bytes_put(bytes, number, sizeof bytes);
    return write_note(to, &(struct config_note){id, kind, {bytes, sizeof bytes}});
}

static uint8_t *write_note(uint8_t *to, const struct config_note *note)
{
    for (unsigned shift = 0; shift < 32; shift += 8) {
        *to++ = (uint8_t)(note->id >> shift);
    }

    *to++ = note->kind;
    *to++ = (uint8_t)note->content.bytes;
    return raft_bytes_put_span(to, note->content);
}
