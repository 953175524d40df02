/* SPDX-License-Identifier: MIT
 *
 * Decodes one message of etcd from its protocol buffer: first into a struct etcd_message, and from
 * that into a message of Raft. The numbers of fields and types are those of etcd's
 * raftpb/raft.proto.
 *
 * Each field begins with a key: 8 times its number, plus its wire type. A heartbeat of member 1 for
 * member 2 in term 5 begins like this:
 *
 *     08 08    10 02    18 01    20 05
 *     type 8   to 2     from 1   term 5
 *
 * A missing field counts as 0. Up to 3.6, etcd writes every number, but 3.7 omits unset ones, such
 * as the type of a normal entry.
 */
#include <stdio.h>

#include "base/array.h"
#include "base/protobuf.h"
#include "etcd/etcd.h"

enum message_field {
    FIELD_TYPE = 1,
    FIELD_TO = 2,
    FIELD_FROM = 3,
    FIELD_TERM = 4,
    FIELD_LOG_TERM = 5,
    FIELD_INDEX = 6,
    FIELD_ENTRY = 7,
    FIELD_COMMIT = 8,
    FIELD_REJECT = 10,
    FIELD_REJECT_HINT = 11,
    FIELD_CONTEXT = 12
};

enum entry_field { ENTRY_TYPE = 1, ENTRY_TERM = 2, ENTRY_INDEX = 3, ENTRY_DATA = 4 };

/* Terms and indexes stay below this, so that sums of them fit into int64_t. */
#define NUMBER_END (UINT64_C(1) << 62)

/* What a type of etcd means. All zeros: etcd does not send it. */
static const struct etcd_type {
    enum raft_message_type type;
    const char *name; /* of a type that has no equivalent in raft/types.h */
    bool is_heartbeat;
    bool is_pre_vote;
} types[] = {
    [2] = {.name = "proposal"},
    [3] = {.type = RAFT_MESSAGE_APPEND},
    [4] = {.type = RAFT_MESSAGE_APPEND_REPLY},
    [5] = {.type = RAFT_MESSAGE_VOTE},
    [6] = {.type = RAFT_MESSAGE_VOTE_REPLY},
    [8] = {.type = RAFT_MESSAGE_APPEND, .is_heartbeat = true},
    [9] = {.type = RAFT_MESSAGE_APPEND_REPLY, .is_heartbeat = true},
    [13] = {.name = "request for a leader transfer"},
    [14] = {.type = RAFT_MESSAGE_TIMEOUT_NOW},
    [15] = {.type = RAFT_MESSAGE_READ},
    [16] = {.type = RAFT_MESSAGE_READ_REPLY},
    [17] = {.type = RAFT_MESSAGE_VOTE, .is_pre_vote = true},
    [18] = {.type = RAFT_MESSAGE_VOTE_REPLY, .is_pre_vote = true},
};

/* A message as etcd sends it. */
struct etcd_message {
    const struct etcd_type *kind;
    uint64_t to;
    uint64_t from;
    raft_term term;
    raft_term log_term; /* of the entry `index` */
    raft_index index;   /* by type: the previous, the last, the acknowledged or the refused entry */
    raft_index commit;
    bool is_rejection;
    raft_index reject_hint;
    bool has_context;
    bool changes_members;       /* one of its entries does */
    struct raft_entry *entries; /* owned; they borrow their data */
    uint32_t entries_count;
    size_t entries_room;
};

/* -- the protocol buffer ----------------------------------------------------------------------- */

static struct raft_proto_record read_field(struct raft_reader *reader)
{
    const struct raft_proto_record record = raft_proto_read_record(reader);

    /* Raft's messages have no other wire types. */
    raft_reader_require(reader,
                        record.wire == RAFT_PROTO_VARINT || record.wire == RAFT_PROTO_LENGTH);
    return record;
}

/* Decodes an entry and adds it to the message. Returns false if it is malformed. */
static bool add_entry(struct etcd_message *message, struct raft_span bytes)
{
    struct raft_reader reader = {.next = bytes.data, .left = bytes.bytes};
    struct raft_entry entry = {.index = 0};
    bool is_config = false;
    while (reader.left > 0 && !reader.bad) {
        const struct raft_proto_record record = read_field(&reader);
        if (record.field == ENTRY_TYPE) {
            is_config = record.number != 0;
        } else if (record.field == ENTRY_TERM) {
            entry.term = record.number;
        } else if (record.field == ENTRY_INDEX) {
            entry.index = record.number;
        } else if (record.field == ENTRY_DATA && record.wire == RAFT_PROTO_LENGTH) {
            entry.data = record.content.data;
            entry.bytes = (uint32_t)record.number;
        }
    }
    entry.type = entry.bytes > 0 ? RAFT_ENTRY_COMMAND : RAFT_ENTRY_NOOP;

    /* The first entries of a cluster only add the initial members. They have term 1, which no
     * leader has. */
    if (is_config && entry.term > 1) {
        message->changes_members = true;
    }

    message->entries = raft_array_reserve(message->entries, &message->entries_room,
                                          message->entries_count + 1, sizeof entry);
    message->entries[message->entries_count++] = entry;
    return !reader.bad;
}

/* Ignores the fields that are not needed. */
static void set_field(struct etcd_message *message, const struct raft_proto_record *record)
{
    uint64_t value = record->number;
    switch (record->field) {
    case FIELD_TYPE:
        message->kind = value < sizeof types / sizeof types[0] ? &types[value] : &types[0];
        break;
    case FIELD_TO:
        message->to = value;
        break;
    case FIELD_FROM:
        message->from = value;
        break;
    case FIELD_TERM:
        message->term = value;
        break;
    case FIELD_LOG_TERM:
        message->log_term = value;
        break;
    case FIELD_INDEX:
        message->index = value;
        break;
    case FIELD_COMMIT:
        message->commit = value;
        break;
    case FIELD_REJECT:
        message->is_rejection = value != 0;
        break;
    case FIELD_REJECT_HINT:
        message->reject_hint = value;
        break;
    case FIELD_CONTEXT:
        message->has_context = value != 0;
        break;
    default:
        break;
    }
}

/* Returns false if the bytes are malformed. message->entries must be freed in any case. */
static bool decode(struct raft_span bytes, struct etcd_message *message)
{
    struct raft_reader reader = {.next = bytes.data, .left = bytes.bytes};
    *message = (struct etcd_message){.kind = &types[0]};

    while (reader.left > 0 && !reader.bad) {
        const struct raft_proto_record record = read_field(&reader);
        if (record.field == FIELD_ENTRY && record.wire == RAFT_PROTO_LENGTH) {
            raft_reader_require(&reader, add_entry(message, record.content));
        } else {
            set_field(message, &record);
        }
    }

    return !reader.bad;
}

/* -- the message of Raft ----------------------------------------------------------------------- */

static bool is_valid(const struct etcd_message *message)
{
    if (message->kind->type == 0 && message->kind->name == nullptr) {
        return false;
    }

    if (message->term >= NUMBER_END || message->log_term >= NUMBER_END ||
        message->index >= NUMBER_END || message->commit >= NUMBER_END) {
        return false;
    }

    /* The entries of an append follow its previous entry. Those of a proposal have no index yet. */
    if (message->kind->type == RAFT_MESSAGE_APPEND) {
        for (uint32_t i = 0; i < message->entries_count; i++) {
            if (message->entries[i].index != message->index + i + 1 ||
                message->entries[i].term == 0) {
                return false;
            }
        }
    }

    return true;
}

static bool is_acknowledgement(const struct etcd_message *reply)
{
    if (reply->is_rejection) {
        return false;
    }

    /* The reply to an append of an older term has no index, and `reject` is not set. */
    return reply->kind->is_heartbeat || reply->index != 0;
}

static struct raft_message find_meaning(const struct etcd_message *message)
{
    const struct etcd_type *kind = message->kind;
    struct raft_message meaning = {.type = kind->type, .term = message->term};

    if (kind->type == RAFT_MESSAGE_VOTE) {
        meaning.vote = (struct raft_vote){
            .pre = kind->is_pre_vote,
            .transfer = message->has_context, /* Only the vote for a transfer has one. */
            .last_index = message->index,
            .last_term = message->log_term,
        };
    } else if (kind->type == RAFT_MESSAGE_VOTE_REPLY) {
        meaning.vote_reply.pre = kind->is_pre_vote;
        meaning.vote_reply.granted = !message->is_rejection;
    } else if (kind->type == RAFT_MESSAGE_APPEND) {
        meaning.append = (struct raft_append){
            .prev_index = message->index,
            .prev_term = message->log_term,
            .commit = message->commit,
            .count = message->entries_count,
            .entries = message->entries,
        };
    } else if (kind->type == RAFT_MESSAGE_APPEND_REPLY) {
        meaning.append_reply.ok = is_acknowledgement(message);
        meaning.append_reply.index = message->index;
        meaning.append_reply.hint_index = message->reject_hint;
    } else if (kind->type == RAFT_MESSAGE_READ_REPLY) {
        meaning.read_reply.index = message->index;
    }

    return meaning;
}

bool raft_etcd_read(struct raft_span bytes, struct raft_etcd_message *message)
{
    struct etcd_message sent;
    bool is_decoded = decode(bytes, &sent);

    /* It is filled also after an error: the caller's finish frees the entries. An id -1 = none. */
    *message = (struct raft_etcd_message){
        .common = {.id = -1,
                   .reply_to = -1,
                   .meaning = find_meaning(&sent),
                   .entries = sent.entries},
        .sender = sent.from,
        .receiver = sent.to,
        .is_heartbeat = sent.kind->is_heartbeat,
        .changes_members = sent.changes_members,
    };

    struct raft_program_message *common = &message->common;
    if (sent.kind->name != nullptr) {
        (void)snprintf(common->type, sizeof common->type, "%s", sent.kind->name);
    }

    /* A heartbeat of etcd has no previous entry. */
    if (sent.kind->type == RAFT_MESSAGE_APPEND && sent.kind->is_heartbeat) {
        common->missing = RAFT_PROGRAM_BIT(PREV_LOG_INDEX);
    }

    return is_decoded && is_valid(&sent);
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
