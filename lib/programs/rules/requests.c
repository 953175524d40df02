/* SPDX-License-Identifier: MIT
 *
 * Keeps the newest Raft requests of a user's program in a ring, and finds the request that a reply
 * answers. A request has two numbers: its `id`, which its sender has chosen (-1 = none), and `seq`,
 * its position among all messages of the program. A reply names the id in `reply_to`.
 *
 * Ids can repeat, because the network duplicates messages and a restarted sender counts anew. If
 * two different requests have one id, both are "unsure", and no reply finds them. An element of the
 * ring with type 0 is unused.
 */
#include "rules/requests.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/assert.h"

static struct raft_program_request *request_at(const struct raft_program_requests *requests,
                                               uint64_t number)
{
    return &requests->list[number % RAFT_PROGRAM_REQUESTS];
}

static bool is_duplicate(const struct raft_program_request *one,
                         const struct raft_program_request *other)
{
    return one->type == other->type && one->is_pre == other->is_pre && one->term == other->term &&
           one->last.index == other->last.index && one->last.term == other->last.term &&
           one->prev.index == other->prev.index && one->prev.term == other->prev.term;
}

/* Looks for earlier requests with the same id. If they are equal, this one is a duplicate and takes
 * the earlier seq. Otherwise both are marked as unsure. */
static void check_reused_id(struct raft_program_requests *requests,
                            struct raft_program_request *request)
{
    if (request->id < 0) {
        return;
    }

    if (request->id > requests->newest) { /* No earlier request has so high an id. */
        requests->newest = request->id;
        return;
    }

    for (uint32_t i = 0; i < RAFT_PROGRAM_REQUESTS; i++) {
        struct raft_program_request *other = &requests->list[i];
        if (other == request || other->type == 0 || other->id != request->id) {
            continue;
        }

        if (is_duplicate(request, other)) {
            request->seq = MIN(request->seq, other->seq);
        } else {
            request->is_unsure = true;
            other->is_unsure = true;
        }
    }
}

static void fill(struct raft_program_request *request, const struct raft_program_message *message,
                 uint64_t seq)
{
    const struct raft_message *meaning = &message->meaning;
    const struct raft_append *append = &meaning->append;
    *request = (struct raft_program_request){.type = meaning->type,
                                             .missing = message->missing,
                                             .unread_hash = message->unread_hash,
                                             .id = message->id,
                                             .seq = seq,
                                             .delivery = seq,
                                             .term = meaning->term};

    if (meaning->type == RAFT_MESSAGE_VOTE) {
        request->is_pre = meaning->vote.pre;
        request->last = (struct raft_last){meaning->vote.last_index, meaning->vote.last_term};
        return;
    }

    request->prev = (struct raft_last){append->prev_index, append->prev_term};
    request->commit = append->commit;

    request->last = request->prev;
    if (append->count > 0) {
        request->last = (struct raft_last){append->prev_index + append->count,
                                           append->entries[append->count - 1].term};
    }
}

struct raft_program_request *raft_program_requests_add(struct raft_program_requests *requests,
                                                       const struct raft_program_message *message,
                                                       uint64_t seq)
{
    if (requests->list == nullptr) {
        requests->list = raft_calloc(RAFT_PROGRAM_REQUESTS, sizeof *requests->list);
    }

    struct raft_program_request *request = request_at(requests, requests->count++);
    raft_program_request_free_entries(request);
    fill(request, message, seq);
    check_reused_id(requests, request);
    return request;
}

/* A request that was not understood may be a pre-vote. If a request for a vote has the same id, a
 * reply could belong to either, so that one becomes unsure. */
void raft_program_requests_note_unknown(struct raft_program_requests *requests,
                                        const struct raft_program_message *message)
{
    bool is_request = message->id >= 0 && message->reply_to < 0;
    for (uint32_t i = 0; is_request && requests->list != nullptr && i < RAFT_PROGRAM_REQUESTS;
         i++) {
        struct raft_program_request *other = &requests->list[i];
        other->is_unsure |= other->type == RAFT_MESSAGE_VOTE && other->id == message->id;
    }
}

void raft_program_request_keep(struct raft_program_request *request,
                               const struct raft_append *append)
{
    size_t bytes = append->count * sizeof *append->entries;
    for (uint32_t i = 0; i < append->count; i++) {
        bytes += append->entries[i].bytes;
    }

    if (append->count == 0) {
        return;
    }

    request->entries = raft_malloc(bytes); /* the entries, and then their payloads */
    char *data = (char *)(request->entries + append->count);
    for (uint32_t i = 0; i < append->count; i++) {
        struct raft_entry *entry = &request->entries[i];
        *entry = append->entries[i];
        if (entry->bytes > 0) {
            memcpy(data, entry->data, entry->bytes);
            entry->data = data;
            data += entry->bytes;
        }
    }

    request->count = append->count;
    request->bytes = bytes;
}

void raft_program_request_free_entries(struct raft_program_request *request)
{
    free(request->entries);
    request->entries = nullptr;
    request->count = 0;
    request->bytes = 0;
}

struct raft_program_request *
raft_program_requests_find(const struct raft_program_requests *requests,
                           const struct raft_program_message *reply)
{
    enum raft_message_type type =
        reply->meaning.type == RAFT_MESSAGE_VOTE_REPLY ? RAFT_MESSAGE_VOTE : RAFT_MESSAGE_APPEND;
    uint64_t count =
        requests->count < RAFT_PROGRAM_REQUESTS ? requests->count : RAFT_PROGRAM_REQUESTS;

    struct raft_program_request *found = nullptr;
    bool has_id = reply->reply_to >= 0;

    /* A reply without an id is matched by its term. If this term has both a pre-vote and a real
     * request for a vote, it could answer either. So the search goes on after the first match. */
    bool must_see_all = !has_id && type == RAFT_MESSAGE_VOTE;

    for (uint64_t i = 1; i <= count && (found == nullptr || must_see_all); i++) {
        struct raft_program_request *request = request_at(requests, requests->count - i);
        bool matches =
            has_id ? request->id == reply->reply_to : request->term == reply->meaning.term;
        if (request->type != type || !matches) {
            continue;
        }

        if (request->is_unsure || (found != nullptr && found->is_pre != request->is_pre)) {
            return nullptr;
        }

        if (found == nullptr) {
            found = request;
        }
    }

    return found;
}

enum raft_message_type raft_program_requests_type(const struct raft_program_requests *requests,
                                                  int64_t id)
{
    for (uint32_t i = 0; id >= 0 && requests->list != nullptr && i < RAFT_PROGRAM_REQUESTS; i++) {
        if (requests->list[i].type != 0 && requests->list[i].id == id) {
            return requests->list[i].type;
        }
    }
    return (enum raft_message_type)0;
}

void raft_program_requests_finish(struct raft_program_requests *requests)
{
    for (uint32_t i = 0; requests->list != nullptr && i < RAFT_PROGRAM_REQUESTS; i++) {
        raft_program_request_free_entries(&requests->list[i]);
    }

    free(requests->list);
    *requests = (struct raft_program_requests){.count = 0};
}
