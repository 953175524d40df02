/* SPDX-License-Identifier: MIT
 *
 * Encodes and decodes frames. To store another field, add a row to its table.
 */
#include "archive/format.h"

#include <stdlib.h>
#include <string.h>

#include <msgpack.h>

#include "base/array.h"
#include "base/hash.h"
#include "serializer/cursor.h"

enum { FRAME_ELEMENTS = 5, PAYLOAD_BYTES_MAX = 256 << 10, FIELDS_MAX = 32 };
enum { LEAD_FIXMAP = 0x80, LEAD_FIXSTR = 0xa0, LEAD_MAP16 = 0xde };

/* A member of a struct. A table ends with a row without a name. */
struct stored_field {
    const char *name; /* at most 31 bytes */
    enum { FIELD_NUMBER, FIELD_LIST, FIELD_TEXT } kind;
    size_t offset;
    size_t bytes;  /* of a number: 1, 4 or 8; of a text: its room */
    uint64_t max;  /* of a number */
    size_t count;  /* of a list's numbers */
    size_t stride; /* between them */
};

#define SIZE(member) sizeof(((TYPE *)nullptr)->member)
#define ROW(name, kind, member, max, count, stride)                                                \
    {name, kind, offsetof(TYPE, member), SIZE(member), max, count, stride}
#define UP_TO(name, member, max) ROW(name, FIELD_NUMBER, member, max, 1, 0)
#define NUMBER(name, member)     UP_TO(name, member, UINT64_MAX)
#define TEXT(name, member)       ROW(name, FIELD_TEXT, member, 0, 1, 0)
#define LIST(name, array, first)                                                                   \
    ROW(name, FIELD_LIST, first, UINT64_MAX, SIZE(array) / SIZE(array[0]), SIZE(array[0]))

#define TYPE struct raft_shm_event
static const struct stored_field event_fields[] = {
    NUMBER("time", time),
    NUMBER("type", type),
    NUMBER("node", node),
    NUMBER("a", numbers[0]),
    NUMBER("b", numbers[1]),
    NUMBER("c", numbers[2]),
    NUMBER("d", numbers[3]),
    TEXT("text", text),
    NUMBER("change", data.change),
    NUMBER("action", data.action),
    NUMBER("member_was", data.member_was),
    NUMBER("member_now", data.member_now),
    LIST("proof_ids", data.proofs, data.proofs[0].id),
    LIST("proof_senders", data.proofs, data.proofs[0].from),
    TEXT("kind", data.kind),
    TEXT("detail", data.detail),
    UP_TO("sides_count", data.nodes.count, RAFT_NODES_MAX),
    UP_TO("ids_count", data.nodes.nodes_count, RAFT_NODES_MAX),
    LIST("ids", data.nodes.ids, data.nodes.ids[0]),
    LIST("sides", data.nodes.sides, data.nodes.sides[0]),
    UP_TO("network_sides_count", data.network.count, RAFT_NODES_MAX),
    UP_TO("network_ids_count", data.network.nodes_count, RAFT_NODES_MAX),
    LIST("network_ids", data.network.ids, data.network.ids[0]),
    LIST("network_sides", data.network.sides, data.network.sides[0]),
    NUMBER("has_cuts", data.cuts),
    LIST("link_ids", data.links.ids, data.links.ids[0]),
    LIST("link_rows", data.links.rows, data.links.rows[0]),
    {.name = nullptr}};
#undef TYPE

#define TYPE struct raft_archive_state
#define OF_RULES(name, member, max)                                                                \
    ROW("network_" name, FIELD_LIST, view.topology.rules[0].member, max, RAFT_TOPOLOGY_RULES_MAX,  \
        sizeof(struct raft_topology_rule))
#define QUALITY(name, text, kind) OF_RULES(text, link.quality[RAFT_LINK_##name], UINT32_MAX),
static const struct stored_field state_fields[] = {
    NUMBER("time", view.now),
    UP_TO("frozen", view.frozen, 1),
    NUMBER("lacks", view.cluster.lacks),
    NUMBER("election_timeout", view.cluster.election_timeout),
    NUMBER("given_timeout", given_timeout),
    NUMBER("config_index", view.config_index),
    UP_TO("config_committed", view.config_committed, 1),
    UP_TO("members_count", view.config.count, RAFT_NODES_MAX),
    LIST("member_ids", view.config.members, view.config.members[0].id),
    LIST("member_flags", view.config.members, view.config.members[0].flags),
    UP_TO("voters", view.voters, RAFT_NODES_MAX),
    UP_TO("quorum", view.quorum, RAFT_NODES_MAX),
    UP_TO("nodes_count", view.nodes_count, RAFT_NODES_MAX),
    UP_TO("faults_count", faults_count, SIZE(faults) / SIZE(faults[0])),
    LIST("slot_ids", view.faults.ids, view.faults.ids[0]),
    UP_TO("network_count", view.topology.count, RAFT_TOPOLOGY_RULES_MAX),
    OF_RULES("from", from, UINT64_MAX),
    OF_RULES("to", to, UINT64_MAX),
    OF_RULES("both", both, 1),
    OF_RULES("zeros", zeros, UINT32_MAX),
    RAFT_LINK_QUALITIES(QUALITY) /* a row for each */
    {.name = nullptr}};
#undef QUALITY
#undef OF_RULES
#undef TYPE

#define TYPE struct raft_view_node
static const struct stored_field node_fields[] = {
    NUMBER("id", id),
    UP_TO("process", process, RAFT_SHM_PROCESS_BACKOFF),
    UP_TO("has_record", has_record, 1),
    UP_TO("stale", stale_leader, 1),
    UP_TO("silent", is_silent, 1),
    UP_TO("frozen", frozen, 1),
    NUMBER("member", member),
    NUMBER("incarnation", service.incarnation),
    NUMBER("record_incarnation", node.incarnation),
    NUMBER("unknown", node.unknown),
    UP_TO("role", node.role, RAFT_ROLE_LEADER),
    UP_TO("substate", node.substate, RAFT_SUBSTATE_COUNT - 1),
    NUMBER("term", node.term),
    NUMBER("vote", node.vote),
    NUMBER("promised_vote", node.promised_vote),
    NUMBER("leader", node.leader),
    NUMBER("config_index", node.config_index),
    UP_TO("members_count", node.config.count, RAFT_NODES_MAX),
    LIST("member_ids", node.config.members, node.config.members[0].id),
    LIST("member_flags", node.config.members, node.config.members[0].flags),
    {.name = nullptr}};
#undef TYPE

#define TYPE struct raft_archive_gap
static const struct stored_field gap_fields[] = {
    NUMBER("first", first), NUMBER("last", last), NUMBER("missing", missing), {.name = nullptr}};
#undef TYPE

#define TYPE struct raft_archive_check
static const struct stored_field check_fields[] = {UP_TO("state", result.state, RAFT_LIVE_BROKEN),
                                                   NUMBER("compared", result.judged),
                                                   TEXT("text", result.text),
                                                   TEXT("verdict", verdict),
                                                   {.name = nullptr}};
#undef TYPE

#define TYPE struct raft_archive_head
static const struct stored_field head_fields[] = {NUMBER("version", version), {.name = nullptr}};
#undef TYPE

static const struct stored_field commit_fields[] = {
    {.name = "commit", .bytes = sizeof(uint64_t), .max = UINT64_MAX, .count = 1},
    {.name = nullptr}};

static_assert(sizeof event_fields <= FIELDS_MAX * sizeof(struct stored_field) &&
                  sizeof state_fields <= FIELDS_MAX * sizeof(struct stored_field) &&
                  sizeof node_fields <= FIELDS_MAX * sizeof(struct stored_field),
              "the longest tables fit");

/* The maps with which each payload begins. A state goes on with its nodes and its faults. */
static const struct {
    const struct stored_field *fields;
    size_t bytes; /* of the struct of one map */
    size_t count;
} payloads[] = {
    [RAFT_ARCHIVE_FRAME_HEAD] = {head_fields, sizeof(struct raft_archive_head), 1},
    [RAFT_ARCHIVE_FRAME_EVENT] = {event_fields, sizeof(struct raft_shm_event), 1},
    [RAFT_ARCHIVE_FRAME_ROUTINE] = {event_fields, sizeof(struct raft_shm_event), 1},
    [RAFT_ARCHIVE_FRAME_GAP] = {gap_fields, sizeof(struct raft_archive_gap), 1},
    [RAFT_ARCHIVE_FRAME_STATE] = {state_fields, sizeof(struct raft_archive_state), 1},
    [RAFT_ARCHIVE_FRAME_COMMIT] = {commit_fields, sizeof(uint64_t), 1},
    [RAFT_ARCHIVE_FRAME_END] = {check_fields, sizeof(struct raft_archive_check), RAFT_LIVE_COUNT},
};

static uint32_t sum_frame(const struct raft_archive_frame *frame)
{
    uint64_t sum = raft_hash_word(RAFT_HASH_SEED, frame->kind);
    sum = raft_hash_word(raft_hash_word(sum, frame->seq), frame->real);
    sum = raft_hash_words(sum, frame->payload.data, frame->payload.bytes);
    return (uint32_t)(sum ^ sum >> 32);
}

/* -- encoding. The buffer grows, so no call of the packer can fail. -----------------------------*/

static int append_bytes(void *context, const char *data, size_t bytes)
{
    struct raft_archive_buffer *to = context;
    if (bytes > 0) {
        to->data = raft_array_reserve(to->data, &to->room, to->bytes + bytes, 1);
        memcpy(to->data + to->bytes, data, bytes);
        to->bytes += bytes;
    }
    return 0;
}

static uint64_t load_number(const struct stored_field *field, const char *object, size_t i)
{
    const void *at = object + field->offset + i * field->stride;
    if (field->bytes == 1) {
        return *(const uint8_t *)at;
    }
    if (field->bytes == 4) {
        return *(const uint32_t *)at;
    }
    return *(const uint64_t *)at;
}

/* Returns the bytes of a text, or the count of numbers up to the last one that is not 0. */
static size_t measure_field(const struct stored_field *field, const char *object)
{
    if (field->kind == FIELD_TEXT) {
        return strnlen(object + field->offset, field->bytes - 1);
    }

    size_t count = field->count;
    while (count > 0 && load_number(field, object, count - 1) == 0) {
        count--;
    }
    return count;
}

static void put_field(msgpack_packer *packer, const struct stored_field *field, const char *object,
                      size_t length)
{
    msgpack_pack_str(packer, strlen(field->name));
    msgpack_pack_str_body(packer, field->name, strlen(field->name));
    if (field->kind == FIELD_TEXT) { /* A binary, because a user's text need not be UTF-8. */
        msgpack_pack_bin(packer, length);
        msgpack_pack_bin_body(packer, object + field->offset, length);
        return;
    }

    if (field->kind == FIELD_LIST) {
        msgpack_pack_array(packer, length);
    }
    for (size_t i = 0; i < length; i++) {
        msgpack_pack_uint64(packer, load_number(field, object, i));
    }
}

static void put_map(msgpack_packer *packer, const struct stored_field *fields, const void *object)
{
    size_t lengths[FIELDS_MAX] = {0};
    size_t count = 0;
    for (size_t i = 0; fields[i].name != nullptr; i++) {
        lengths[i] = measure_field(&fields[i], object);
        if (lengths[i] > 0) {
            count++;
        }
    }

    msgpack_pack_map(packer, count);
    for (size_t i = 0; fields[i].name != nullptr; i++) {
        if (lengths[i] > 0) {
            put_field(packer, &fields[i], object, lengths[i]);
        }
    }
}

void raft_archive_put_frame(struct raft_archive_buffer *to, const struct raft_archive_frame *frame)
{
    msgpack_packer packer = {.data = to, .callback = append_bytes};
    msgpack_pack_array(&packer, FRAME_ELEMENTS);
    msgpack_pack_uint64(&packer, frame->kind);
    msgpack_pack_uint64(&packer, frame->seq);
    msgpack_pack_uint64(&packer, frame->real);
    msgpack_pack_uint64(&packer, sum_frame(frame));
    msgpack_pack_bin(&packer, frame->payload.bytes);
    msgpack_pack_bin_body(&packer, frame->payload.data, frame->payload.bytes);
}

void raft_archive_encode(struct raft_archive_buffer *to, struct raft_archive_frame frame,
                         const void *object)
{
    struct raft_archive_buffer payload = {.data = nullptr};
    msgpack_packer packer = {.data = &payload, .callback = append_bytes};
    for (size_t i = 0; i < payloads[frame.kind].count; i++) {
        put_map(&packer, payloads[frame.kind].fields,
                (const char *)object + i * payloads[frame.kind].bytes);
    }

    if (frame.kind == RAFT_ARCHIVE_FRAME_STATE) {
        const struct raft_archive_state *state = object;
        for (uint32_t i = 0; i < state->view.nodes_count; i++) {
            put_map(&packer, node_fields, &state->view.nodes[i]);
        }
        for (uint32_t i = 0; i < state->faults_count; i++) {
            put_map(&packer, event_fields, &state->faults[i]);
        }
    }

    frame.payload = (struct raft_span){payload.data, payload.bytes};
    raft_archive_put_frame(to, &frame);
    free(payload.data);
}

/* -- decoding -----------------------------------------------------------------------------------*/

static void take_field(struct raft_reader *reader, const struct stored_field *field, char *object)
{
    if (field->kind == FIELD_TEXT) {
        struct raft_span text = raft_cursor_bytes(reader, (uint32_t)field->bytes - 1);
        if (text.bytes > 0) {
            memcpy(object + field->offset, text.data, text.bytes);
        }
        return;
    }

    size_t count =
        field->kind == FIELD_LIST ? raft_cursor_array(reader, (uint32_t)field->count) : 1;
    for (size_t i = 0; i < count; i++) {
        void *at = object + field->offset + i * field->stride;
        uint64_t value = raft_cursor_uint(reader, field->max);
        if (field->bytes == 1) {
            *(uint8_t *)at = (uint8_t)value;
        } else if (field->bytes == 4) {
            *(uint32_t *)at = (uint32_t)value;
        } else {
            *(uint64_t *)at = value;
        }
    }
}

/* Reads a key and returns its field; nullptr = there is none. */
static const struct stored_field *take_key(struct raft_reader *reader,
                                           const struct stored_field *fields)
{
    /* A key is a msgpack fixstr: its first byte is 0xa0 plus its length, which is below 32. */
    uint64_t bytes = raft_reader_number(reader, 1) - LEAD_FIXSTR;
    raft_reader_require(reader, bytes > 0 && bytes < 32);
    const char *name = (const char *)raft_reader_take(reader, bytes);

    for (const struct stored_field *field = fields; !reader->bad && field->name != nullptr;
         field++) {
        if (field->name[0] == name[0] && strlen(field->name) == bytes &&
            memcmp(field->name, name, bytes) == 0) {
            return field;
        }
    }
    return nullptr;
}

static void take_map(struct raft_reader *reader, const struct stored_field *fields, void *object)
{
    /* A map of up to 15 fields has its count in its first byte. A longer one has it in the next
     * two. */
    uint64_t lead = raft_reader_number(reader, 1);
    uint64_t count = lead == LEAD_MAP16 ? raft_reader_number(reader, 2) : lead - LEAD_FIXMAP;
    raft_reader_require(reader, lead == LEAD_MAP16 || count < 16);

    for (uint64_t i = 0; i < count && !reader->bad; i++) {
        const struct stored_field *field = take_key(reader, fields);
        if (field != nullptr) {
            take_field(reader, field, object);
        } else {
            raft_cursor_skip(reader, 1);
        }
    }
}

bool raft_archive_decode(const struct raft_archive_frame *frame, void *object)
{
    struct raft_reader reader;
    size_t bytes = payloads[frame->kind].bytes;
    raft_reader_init(&reader, frame->payload);
    memset(object, 0, payloads[frame->kind].count * bytes);

    for (size_t i = 0; i < payloads[frame->kind].count && reader.left > 0; i++) {
        take_map(&reader, payloads[frame->kind].fields, (char *)object + i * bytes);
    }

    if (frame->kind == RAFT_ARCHIVE_FRAME_STATE) {
        struct raft_archive_state *state = object;
        state->view.seq = frame->seq;
        for (uint32_t i = 0; i < state->view.nodes_count; i++) {
            take_map(&reader, node_fields, &state->view.nodes[i]);
            raft_reader_require(&reader, state->view.nodes[i].id != 0);
        }
        for (uint32_t i = 0; i < state->faults_count; i++) {
            take_map(&reader, event_fields, &state->faults[i]);
        }
    }

    /* The caller must not see a half-filled object. */
    if (reader.bad) {
        memset(object, 0, payloads[frame->kind].count * bytes);
    }
    return !reader.bad;
}

/* Reads the frame that begins at an offset. Returns its end; 0 = no intact frame begins there. */
static size_t read_frame(const struct raft_archive_buffer *from, size_t offset,
                         struct raft_archive_frame *frame)
{
    struct raft_reader reader;
    raft_reader_init(&reader, (struct raft_span){from->data + offset, from->bytes - offset});
    raft_cursor_tuple(&reader, FRAME_ELEMENTS);
    frame->kind = (uint32_t)raft_cursor_uint(&reader, UINT8_MAX);
    frame->seq = raft_cursor_uint(&reader, INT64_MAX);
    frame->real = raft_cursor_uint(&reader, UINT64_MAX);
    uint64_t sum = raft_cursor_uint(&reader, UINT32_MAX);
    frame->payload = raft_cursor_bytes(&reader, PAYLOAD_BYTES_MAX);

    bool is_intact = !reader.bad && frame->payload.bytes > 0 && sum == sum_frame(frame);
    return is_intact ? from->bytes - reader.left : 0;
}

/* Returns the version in the head of a segment; 0 = it cannot be read. */
static uint32_t read_version(const struct raft_archive_frame *frame)
{
    struct raft_archive_head head;
    return raft_archive_decode(frame, &head) ? head.version : 0;
}

bool raft_archive_take_frame(const struct raft_archive_buffer *from, size_t *offset,
                             struct raft_archive_frame *frame, bool *has_skipped)
{
    /* After damaged bytes, each offset is tried until a frame with the right checksum begins
     * there. */
    for (; *offset < from->bytes; ++*offset, *has_skipped = true) {
        size_t end = read_frame(from, *offset, frame);
        if (end == 0) {
            continue;
        }

        /* A segment of another version is skipped to its end, because its frames may mean other
         * things. */
        bool is_known =
            frame->kind != RAFT_ARCHIVE_FRAME_HEAD || read_version(frame) == RAFT_ARCHIVE_VERSION;
        *offset = is_known ? end : from->bytes;
        return is_known;
    }
    return false;
}

bool raft_archive_has_newer_head(const struct raft_archive_buffer *segment)
{
    struct raft_archive_frame frame;
    return segment->bytes > 0 && read_frame(segment, 0, &frame) != 0 &&
           frame.kind == RAFT_ARCHIVE_FRAME_HEAD && read_version(&frame) > RAFT_ARCHIVE_VERSION;
}
