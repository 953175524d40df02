/* SPDX-License-Identifier: MIT
 *
 * Describes Raft's messages in the words of the paper. raft/known.h defines how a message marks
 * the fields that could not be read.
 */
#include "gate/wording.h"

#include <inttypes.h>

#include "base/text.h"
#include "gate/internal.h"
#include "raft/known.h"

#define SAY(...)    raft_text_append(text, bytes, __VA_ARGS__)
#define CLAUSE(...) raft_text_join(text, bytes, "; ", __VA_ARGS__)

/* This field tells whether the result of a reply was read, also for a vote. */
static bool has_result(const struct raft_message *reply)
{
    return reply->append_reply.hint_term != RAFT_UNREAD;
}

const char *raft_wording_name(const struct raft_message *message)
{
    switch (message->type) {
    case RAFT_MESSAGE_VOTE:
        return message->vote.pre ? "PreVote" : "RequestVote";
    case RAFT_MESSAGE_VOTE_REPLY:
        return has_result(message) && message->vote_reply.pre ? "PreVote reply"
                                                              : "RequestVote reply";
    case RAFT_MESSAGE_APPEND:
        return message->append.count == 0 ? "heartbeat" : "AppendEntries";
    case RAFT_MESSAGE_APPEND_REPLY:
        return "AppendEntries reply";
    case RAFT_MESSAGE_SNAPSHOT:
        return "InstallSnapshot";
    case RAFT_MESSAGE_TIMEOUT_NOW:
        return "TimeoutNow";
    case RAFT_MESSAGE_READ:
        return "ReadIndex";
    case RAFT_MESSAGE_READ_REPLY:
        return "ReadIndex reply";
    }
    return "message";
}

static void add_entry(const char *before, raft_index index, raft_term term, char *text,
                      size_t bytes)
{
    if (index == 0) {
        return;
    }

    SAY("%s entry %" PRIu64, before, index);
    if (term != 0 && term != RAFT_UNREAD) {
        SAY(" of term %" PRIu64, term);
    }
}

static void add_vote(const struct raft_message *message, char *text, size_t bytes)
{
    const struct raft_vote *vote = &message->vote;
    SAY("for term %" PRIu64 "%s", message->term, vote->transfer ? ", at the leader's request" : "");

    if (vote->last_index == 0 && vote->last_term != RAFT_UNREAD) {
        CLAUSE("log is empty");
    }
    add_entry("; log ends at", vote->last_index, vote->last_term, text, bytes);
}

static void add_append(const struct raft_append *append, char *text, size_t bytes)
{
    if (append->count > 0) {
        SAY("%u entr%s", append->count, append->count == 1 ? "y" : "ies");
    }
    add_entry(append->count > 0 ? " after" : "after", append->prev_index, append->prev_term, text,
              bytes);

    if (append->commit != RAFT_UNREAD) {
        CLAUSE("commit index %" PRIu64, append->commit);
    }
}

static void add_reply(const struct raft_message *message, char *text, size_t bytes)
{
    const struct raft_append_reply *reply = &message->append_reply;

    if (!has_result(message)) {
        SAY("result unknown");
    } else if (message->type == RAFT_MESSAGE_VOTE_REPLY) {
        SAY("%s", message->vote_reply.granted ? "granted" : "refused");
    } else if (reply->ok) {
        SAY("accepted");
        add_entry(" up to", reply->index, 0, text, bytes);
    } else {
        SAY("rejected");
        add_entry(" at", reply->index, 0, text, bytes);
        if (reply->hint_index != RAFT_UNREAD) {
            add_entry("; the logs may agree at", reply->hint_index, reply->hint_term, text, bytes);
        }
    }
}

void raft_wording_content(const struct raft_message *message, char *text, size_t bytes)
{
    text[0] = '\0';

    switch (message->type) {
    case RAFT_MESSAGE_VOTE:
        add_vote(message, text, bytes);
        return;
    case RAFT_MESSAGE_APPEND:
        add_append(&message->append, text, bytes);
        break;
    case RAFT_MESSAGE_VOTE_REPLY:
    case RAFT_MESSAGE_APPEND_REPLY:
        add_reply(message, text, bytes);
        break;
    case RAFT_MESSAGE_SNAPSHOT:
        add_entry("up to", message->snapshot.index, message->snapshot.term, text, bytes);
        break;
    case RAFT_MESSAGE_READ_REPLY:
        SAY(message->read_reply.refused ? "refused" : "entry %" PRIu64, message->read_reply.index);
        break;
    case RAFT_MESSAGE_TIMEOUT_NOW:
    case RAFT_MESSAGE_READ:
        break;
    }

    if (message->term != 0) {
        CLAUSE("term %" PRIu64, message->term);
    }
}

void raft_wording_message(const struct raft_message *message, bool is_outgoing, raft_id peer,
                          char *text, size_t bytes)
{
    char content[RAFT_GATE_TEXT];
    raft_wording_content(message, content, sizeof content);
    raft_text_format(text, bytes, "%s %s n%u: %s", raft_wording_name(message),
                     is_outgoing ? "to" : "from", peer, content);
}

void raft_wording_packet(const struct raft_packet *packet, bool is_outgoing, char *text,
                         size_t bytes)
{
    const struct raft_message *message = raft_gate_meaning(packet);
    if (message != nullptr) {
        raft_wording_message(message, is_outgoing, is_outgoing ? packet->to : packet->from, text,
                             bytes);
    } else {
        raft_gate_describe(packet, is_outgoing, text, bytes);
    }
}

void raft_wording_input(const struct raft_gate_message *input, char text[RAFT_GATE_TEXT])
{
    if (input->raft.type != 0) {
        raft_wording_message(&input->raft, input->is_outgoing, input->peer, text, RAFT_GATE_TEXT);
    } else {
        raft_text_format(text, RAFT_GATE_TEXT, "%s", input->text);
    }
}
