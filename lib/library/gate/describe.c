/* SPDX-License-Identifier: MIT
 *
 * Describes messages in a compact notation, and the other inputs and the hits of breakpoints.
 *
 * A message of a user's own program is a line of text (RAFT_PACKET_LINE) with a "meaning": the Raft
 * message that raftctl has read from it. Fields that it could not read are RAFT_UNREAD.
 */
#include <stdio.h>
#include <string.h>

#include "app/apps.h"
#include "app/words.h"
#include "base/text.h"
#include "gate/internal.h"
#include "gate/wording.h"
#include "raft/known.h"

typedef unsigned long long ull;

/* Adds "7^2" for entry 7 of term 2, "7^-" if its term is not known, or "-". */
static void add_entry(raft_index index, raft_term term, char *text, size_t bytes)
{
    const char *without_term = index != 0 ? "%llu^-" : "-";
    raft_text_append(text, bytes, term == RAFT_UNREAD ? without_term : "%llu^%llu", (ull)index,
                     (ull)term);
}

/* Adds ", 2 after 7^2, commit 5": the number of entries, the previous entry, the commit index. */
static void add_append(const struct raft_append *append, char *text, size_t bytes)
{
    bool is_unread = append->prev_term == RAFT_UNREAD && append->prev_index + append->count == 0;
    raft_text_append(text, bytes, is_unread ? ", - after " : ", %u after ", append->count);
    add_entry(append->prev_index, append->prev_term, text, bytes);
    raft_text_append(text, bytes, append->commit == RAFT_UNREAD ? ", commit -" : ", commit %llu",
                     (ull)append->commit);
}

static void add_append_reply(const struct raft_append_reply *reply, char *text, size_t bytes)
{
    bool has_hint = reply->hint_index != RAFT_UNREAD;

    /* A program's reply may show neither an index nor a hint. */
    if (!has_hint && reply->index == 0) {
        raft_text_append(text, bytes, reply->ok ? ", accepts" : ", refuses");
        return;
    }

    raft_text_append(text, bytes, reply->ok ? ", has up to %llu" : ", refuses %llu",
                     (ull)reply->index);
    if (has_hint && !reply->ok) {
        raft_text_append(text, bytes, ", may agree at ");
        add_entry(reply->hint_index, reply->hint_term, text, bytes);
    }
}

void raft_gate_message_text(const struct raft_message *message, char *text, size_t bytes)
{
    enum raft_message_type type = message->type;
    bool is_reply = type == RAFT_MESSAGE_VOTE_REPLY || type == RAFT_MESSAGE_APPEND_REPLY;

    /* Both kinds of reply use the hints of append_reply (raft/known.h). hint_index is RAFT_UNREAD
     * in a program's message, and hint_term is RAFT_UNREAD if its result is unknown. */
    bool lacks_term =
        is_reply && message->term == 0 && message->append_reply.hint_index == RAFT_UNREAD;
    (void)snprintf(text, bytes, lacks_term ? "no term" : "term %llu", (ull)message->term);

    if (is_reply && message->append_reply.hint_term == RAFT_UNREAD) {
        raft_text_append(text, bytes, ", result not read");
        return;
    }

    switch (type) {
    case RAFT_MESSAGE_VOTE:
        raft_text_append(text, bytes, "%s%s, log ends with ", message->vote.pre ? " pre" : "",
                         message->vote.transfer ? " transfer" : "");
        add_entry(message->vote.last_index, message->vote.last_term, text, bytes);
        break;
    case RAFT_MESSAGE_VOTE_REPLY:
        raft_text_append(text, bytes, "%s, %s", message->vote_reply.pre ? " pre" : "",
                         message->vote_reply.granted ? "granted" : "refused");
        break;
    case RAFT_MESSAGE_APPEND:
        add_append(&message->append, text, bytes);
        break;
    case RAFT_MESSAGE_APPEND_REPLY:
        add_append_reply(&message->append_reply, text, bytes);
        break;
    case RAFT_MESSAGE_READ_REPLY:
        raft_text_append(text, bytes, message->read_reply.refused ? ", refuses" : ", entry %llu",
                         (ull)message->read_reply.index);
        break;
    case RAFT_MESSAGE_TIMEOUT_NOW:
    case RAFT_MESSAGE_READ:
        break;
    case RAFT_MESSAGE_SNAPSHOT:
        raft_text_append(text, bytes, ", snapshot of ");
        add_entry(message->snapshot.index, message->snapshot.term, text, bytes);
        break;
    }
}

const struct raft_message *raft_gate_meaning(const struct raft_packet *packet)
{
    if (packet->kind == RAFT_PACKET_LINE) {
        return packet->line.meaning.type != 0 ? &packet->line.meaning : nullptr;
    }
    return packet->kind == RAFT_PACKET_MESSAGE ? &packet->message : nullptr;
}

uint32_t raft_gate_type(const struct raft_packet *packet)
{
    static const uint32_t types[] = {[RAFT_PACKET_LINE] = RAFT_BREAK_OTHER,
                                     [RAFT_PACKET_REQUEST] = RAFT_BREAK_REQUEST,
                                     [RAFT_PACKET_REPLY] = RAFT_BREAK_REPLY,
                                     [RAFT_PACKET_FETCH] = RAFT_BREAK_FETCH,
                                     [RAFT_PACKET_CHUNK] = RAFT_BREAK_CHUNK,
                                     [RAFT_PACKET_STATE] = 0}; /* No breakpoint applies to it. */

    const struct raft_message *message = raft_gate_meaning(packet);
    if (message == nullptr) {
        return (size_t)packet->kind < sizeof types / sizeof types[0] ? types[packet->kind] : 0;
    }

    bool is_heartbeat = message->type == RAFT_MESSAGE_APPEND && message->append.count == 0;
    return is_heartbeat ? (uint32_t)RAFT_BREAK_HEARTBEAT : (uint32_t)message->type;
}

uint32_t raft_gate_request_text(struct raft_span command, bool is_read, char *text, size_t bytes)
{
    struct raft_app_words words;
    const char *name = is_read ? "read" : "command";
    if (!raft_app_describe(command, &words)) {
        (void)snprintf(text, bytes, "%s of a client, %zu bytes", name, command.bytes);
        return 0;
    }

    const size_t room_min = sizeof " ..."; /* for an argument that is cut */
    size_t used = (size_t)snprintf(text, bytes, "%s of a client: %s", name, words.verb);
    size_t content_at = used - strlen(words.verb);

    for (size_t i = 0; i < words.count && used + room_min <= bytes; i++) {
        text[used++] = ' ';
        raft_text_escape(words.arguments[i], text + used, bytes - used);
        used += strlen(text + used);
    }
    return (uint32_t)content_at;
}

uint32_t raft_gate_describe(const struct raft_packet *packet, bool is_outgoing, char *text,
                            size_t bytes)
{
    char content[RAFT_GATE_TEXT - 40] = "";
    const char *name = raft_break_type_name(raft_gate_type(packet));
    const struct raft_message *message = raft_gate_meaning(packet);

    switch (packet->kind) {
    case RAFT_PACKET_MESSAGE:
    case RAFT_PACKET_LINE:
        if (message != nullptr) {
            raft_gate_message_text(message, content, sizeof content);
        } else {
            struct raft_span line = packet->line.text; /* etcd's have binary data after a NUL. */
            line.bytes = line.bytes > 0 ? strnlen(line.data, line.bytes) : 0;
            raft_text_escape(line, content, sizeof content);
        }
        break;
    case RAFT_PACKET_REQUEST:
        if (packet->request.seq == 0 && packet->request.read == RAFT_READ_NOT) { /* a hello */
            (void)snprintf(text, bytes, "question of a client: who is the leader");
            return 0;
        }
        return raft_gate_request_text(packet->request.command,
                                      packet->request.read != RAFT_READ_NOT, text, bytes);
    case RAFT_PACKET_REPLY:
        (void)snprintf(text, bytes, "reply to a client");
        return 0;
    case RAFT_PACKET_FETCH:
        (void)snprintf(content, sizeof content, "snapshot of entry %llu from byte %llu",
                       (ull)packet->fetch.index, (ull)packet->fetch.offset);
        break;
    case RAFT_PACKET_CHUNK:
        (void)snprintf(content, sizeof content, "snapshot of entry %llu from byte %llu, %zu bytes",
                       (ull)packet->chunk.index, (ull)packet->chunk.offset,
                       packet->chunk.data.bytes);
        break;
    case RAFT_PACKET_HINT:
        name = "hint";
        break;
    case RAFT_PACKET_STATE:
        name = "state";
        (void)snprintf(content, sizeof content, "digest %016llx after entry %llu",
                       (ull)packet->state.digests[0].digest, (ull)packet->state.digests[0].index);
        break;
    }

    (void)snprintf(text, bytes, "%s %s n%u: ", name, is_outgoing ? "to" : "from",
                   is_outgoing ? packet->to : packet->from);
    size_t content_at = strlen(text);
    raft_text_append(text, bytes, "%s", content);
    return (uint32_t)content_at;
}

void raft_gate_call_text(const struct raft_gate_input *input, struct raft_gate_message *message)
{
    const struct raft_operation *call = (const struct raft_operation *)input;
    const struct raft_log_write *write = &call->write;
    if (call->kind == RAFT_OPERATION_PERSIST) {
        char vote[24];
        (void)snprintf(vote, sizeof vote, write->vote != 0 ? "vote n%u" : "no vote", write->vote);
        (void)snprintf(message->text, sizeof message->text, "write %llu: term %llu, %s, %u entr%s",
                       (ull)call->number, (ull)write->term, vote, write->count,
                       write->count == 1 ? "y" : "ies");
    } else if (call->kind == RAFT_OPERATION_READ) {
        (void)snprintf(message->text, sizeof message->text, "read entries from %llu",
                       (ull)call->first);
    } else {
        (void)snprintf(message->text, sizeof message->text, "%s snapshot of entry %llu",
                       call->kind == RAFT_OPERATION_STORE ? "store a" : "read a piece of the",
                       (ull)call->snapshot.index);
    }
}

/* Begins with the type as breakpoints name it, which scripts match: "append from n1". */
static void describe_hit_packet(const struct raft_packet *packet, bool is_outgoing, char *text,
                                size_t bytes)
{
    uint32_t content_at = raft_gate_describe(packet, is_outgoing, text, bytes);
    const struct raft_message *message = raft_gate_meaning(packet);
    if (message == nullptr) {
        return;
    }

    raft_wording_content(message, text + content_at, bytes - content_at);
    if (raft_gate_type(packet) != RAFT_BREAK_HEARTBEAT) {
        raft_text_append(text, bytes, " (%s)", raft_wording_name(message));
    }
}

void raft_gate_hit_text(const struct raft_moment *moment, const struct raft_packet *packet,
                        char *text, size_t bytes)
{
    static const char *const verbs[RAFT_POINT_COUNT] = {
        [RAFT_POINT_BEFORE_SEND] = "sends",
        [RAFT_POINT_AFTER_SEND] = "has sent",
        [RAFT_POINT_BEFORE_PROCESS] = "processes",
        [RAFT_POINT_AFTER_PROCESS] = "has processed",
        [RAFT_POINT_BEFORE_PERSIST] = "persists write",
        [RAFT_POINT_AFTER_PERSIST] = "has persisted write",
        [RAFT_POINT_BEFORE_APPLY] = "applies entry",
        [RAFT_POINT_AFTER_APPLY] = "has applied entry",
        [RAFT_POINT_ROLE] = "becomes",
        [RAFT_POINT_SUBSTATE] = "enters substate",
        [RAFT_POINT_TERM] = "begins term",
        [RAFT_POINT_COMMIT] = "commits up to entry",
        [RAFT_POINT_TIMER] = "has a due timer",
        [RAFT_POINT_SNAPSHOT] = "gets",
    };

    char what[RAFT_GATE_TEXT - 40] = "";
    bool is_outgoing =
        moment->point == RAFT_POINT_BEFORE_SEND || moment->point == RAFT_POINT_AFTER_SEND;
    if (packet != nullptr) {
        describe_hit_packet(packet, is_outgoing, what, sizeof what);
    } else if (moment->type == RAFT_BREAK_REQUEST) {
        (void)snprintf(what, sizeof what, "a request of a client");
    } else if (moment->type == RAFT_BREAK_OTHER) {
        (void)snprintf(what, sizeof what, "bytes from n%u", moment->peer);
    } else if (moment->point == RAFT_POINT_ROLE) {
        bool is_pre = moment->value == RAFT_ROLE_CANDIDATE &&
                      moment->fields[RAFT_BREAK_FIELD_SUBSTATE] == RAFT_SUBSTATE_PRE_VOTE;
        (void)snprintf(what, sizeof what, "%s%s in term %llu", is_pre ? "pre-" : "",
                       raft_role_name((enum raft_role)moment->value),
                       (ull)moment->fields[RAFT_BREAK_FIELD_TERM]);
    } else if (moment->point == RAFT_POINT_SUBSTATE) {
        (void)snprintf(what, sizeof what, "%s",
                       raft_substate_name((enum raft_substate)moment->value));
    } else if (moment->point != RAFT_POINT_TIMER) {
        (void)snprintf(what, sizeof what, "%llu", (ull)moment->value);
    }

    (void)snprintf(text, bytes, "n%u %s%s%s", moment->node, verbs[moment->point],
                   what[0] != '\0' ? " " : "", what);
}
