/* SPDX-License-Identifier: MIT
 *
 * Decodes one message of etcd from its protocol buffer. The numbers of fields and types are those
 * of etcd's raftpb/raft.proto. While a message is read, fields[N] holds the value of field N.
 */
#include <stdio.h>

#include "base/array.h"
#include "base/reader.h"
#include "etcd/etcd.h"

enum { TYPE = 1, TO, FROM, TERM, LOG_TERM, INDEX, ENTRIES, COMMIT, REJECT = 10, HINT, CONTEXT };
enum { ENTRY_TERM = 2, ENTRY_INDEX, ENTRY_DATA, FIELDS = 16 }; /* An entry has TYPE too. */
enum { HEARTBEAT = 8, HEARTBEAT_REPLY, PRE_VOTE = 17, PRE_VOTE_REPLY, TYPES }; /* of messages */

/* The types that etcd sends. Those with a name have no equivalent in raft/types.h. */
static const struct {
    enum raft_message_type type;
    const char *name;
} types[TYPES] = {[2].name = "proposal",
                  [3].type = RAFT_MESSAGE_APPEND,
                  [4].type = RAFT_MESSAGE_APPEND_REPLY,
                  [5].type = RAFT_MESSAGE_VOTE,
                  [6].type = RAFT_MESSAGE_VOTE_REPLY,
                  [HEARTBEAT].type = RAFT_MESSAGE_APPEND,
                  [HEARTBEAT_REPLY].type = RAFT_MESSAGE_APPEND_REPLY,
                  [13].name = "request for a leader transfer",
                  [14].type = RAFT_MESSAGE_TIMEOUT_NOW,
                  [15].type = RAFT_MESSAGE_READ,
                  [16].type = RAFT_MESSAGE_READ_REPLY,
                  [PRE_VOTE].type = RAFT_MESSAGE_VOTE,
                  [PRE_VOTE_REPLY].type = RAFT_MESSAGE_VOTE_REPLY};

/* Reads 7 bits from each byte, the lowest first. A byte below 128 is the last one. */
static uint64_t read_varint(struct raft_reader *reader)
{
    uint64_t value = 0;
    for (unsigned shift = 0, byte = 128; byte >= 128 && !reader->bad; shift += 7) {
        byte = (unsigned)raft_reader_number(reader, 1);
        raft_reader_require(reader, shift < 63 || byte <= 1);
        value |= (uint64_t)(byte & 127) << shift;
    }

    return value;
}

/* Reads field N, and stores its number or the length of its string in fields[N]. Returns the string
 * if N is `wanted`; else data is NULL. The field's key is 8 * N, plus 0 for a number or 2 for a
 * string. Raft's messages have no other wire types. */
static struct raft_span read_field(struct raft_reader *reader, uint64_t *fields, uint64_t wanted)
{
    uint64_t key = read_varint(reader);
    uint64_t value = read_varint(reader);
    uint64_t number = key / 8;
    bool is_string = key % 8 == 2;
    fields[number < FIELDS ? number : 0] = value; /* fields[0] is never read. */

    raft_reader_require(reader, key % 8 == 0 || is_string);
    const uint8_t *data = is_string ? raft_reader_take(reader, value) : NULL;
    return (struct raft_span){number == wanted ? data : NULL, (size_t)value};
}

/* Sets *changes_members for a change of the configuration (type not 0). The first entries of a
 * cluster do not count: they add the initial members, and have term 1, which no leader has. */
static bool read_entry(struct raft_span bytes, struct raft_entry *entry, bool *changes_members)
{
    uint64_t fields[FIELDS] = {0};
    struct raft_reader reader = {.next = bytes.data, .left = bytes.bytes};
    while (reader.left > 0 && !reader.bad) {
        struct raft_span data = read_field(&reader, fields, ENTRY_DATA);
        if (data.data != NULL) {
            *entry = (struct raft_entry){.data = data.data, .bytes = (uint32_t)data.bytes};
        }
    }

    entry->index = fields[ENTRY_INDEX];
    entry->term = fields[ENTRY_TERM];
    entry->type = entry->bytes > 0 ? RAFT_ENTRY_COMMAND : RAFT_ENTRY_NOOP;
    *changes_members |= fields[TYPE] != 0 && entry->term > 1;
    return !reader.bad;
}

static void fill_raft_message(struct raft_program_message *common, const uint64_t *fields,
                              uint32_t count)
{
    struct raft_message *meaning = &common->meaning;
    bool is_ok = fields[REJECT] == 0;
    if (meaning->type == RAFT_MESSAGE_VOTE) { /* Only the vote for a transfer has a context. */
        meaning->vote = (struct raft_vote){fields[TYPE] == PRE_VOTE, fields[CONTEXT] != 0,
                                           fields[INDEX], fields[LOG_TERM]};
    } else if (meaning->type == RAFT_MESSAGE_VOTE_REPLY) {
        meaning->vote_reply = (struct raft_vote_reply){fields[TYPE] == PRE_VOTE_REPLY, is_ok};
    } else if (meaning->type == RAFT_MESSAGE_APPEND) {
        meaning->append = (struct raft_append){fields[INDEX], fields[LOG_TERM], fields[COMMIT],
                                               count, common->entries};
    } else if (meaning->type == RAFT_MESSAGE_APPEND_REPLY) {
        /* The reply to a leader of an older term has no index, and `reject` is not set. */
        meaning->append_reply.ok = is_ok && (fields[INDEX] != 0 || fields[TYPE] == HEARTBEAT_REPLY);
        meaning->append_reply.index = fields[INDEX];
        meaning->append_reply.hint_index = fields[HINT];
    } else if (meaning->type == RAFT_MESSAGE_READ_REPLY) {
        meaning->read_reply.index = fields[INDEX];
    }

    common->missing = fields[TYPE] == HEARTBEAT ? RAFT_PROGRAM_BIT(PREV_LOG_INDEX) : 0;
}

bool raft_etcd_read(struct raft_span bytes, struct raft_etcd_message *message)
{
    struct raft_program_message *common = &message->common;
    struct raft_reader reader = {.next = bytes.data, .left = bytes.bytes};
    uint64_t fields[FIELDS] = {0};
    size_t room = 0;
    uint32_t count = 0;

    *message = (struct raft_etcd_message){.common = {.id = -1, .reply_to = -1}}; /* -1 = none */
    while (reader.left > 0 && !reader.bad) {
        struct raft_span entry = read_field(&reader, fields, ENTRIES);
        if (entry.data != NULL) { /* etcd writes type, term and index: at least 6 bytes. */
            common->entries =
                raft_array_reserve(common->entries, &room, count + 1, sizeof *common->entries);
            reader.bad = entry.bytes < 6 ||
                         !read_entry(entry, &common->entries[count++], &message->changes_members);
        }
    }

    uint64_t type = fields[TYPE] < TYPES ? fields[TYPE] : 0;
    for (uint32_t i = 0; i < count && types[type].type == RAFT_MESSAGE_APPEND; i++) {
        raft_reader_require(&reader, common->entries[i].index == fields[INDEX] + i + 1);
    }

    common->meaning = (struct raft_message){.type = types[type].type, .term = fields[TERM]};
    fill_raft_message(common, fields, count);
    (void)snprintf(common->type, sizeof common->type, "%s",
                   types[type].name != NULL ? types[type].name : "");

    message->sender = fields[FROM];
    message->receiver = fields[TO];
    message->is_heartbeat = type == HEARTBEAT || type == HEARTBEAT_REPLY;

    /* Terms and indexes stay below 2^62, so that sums of them fit into int64_t. */
    return !reader.bad && (types[type].type != 0 || types[type].name != NULL) &&
           (fields[TERM] | fields[LOG_TERM] | fields[INDEX] | fields[COMMIT]) >> 62 == 0;
}

void raft_etcd_address(struct raft_etcd_message *message, raft_id from, raft_id to, int64_t id,
                       int64_t reply_to)
{
    struct raft_program_message *common = &message->common;
    common->from = common->meaning.from = from;
    common->to = common->meaning.to = to;
    common->id = id;
    common->reply_to = reply_to;
    common->meaning.id = (uint64_t)(reply_to >= 0 ? reply_to : id);
}
