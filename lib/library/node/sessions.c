/* SPDX-License-Identifier: MIT
 *
 * Remembers the last command of each client, so that a repeated one is not applied twice.
 *
 * Sessions lie in an array of slots, found by a hash of the client and linked from the least to the
 * most recently used. The "watermark" is the log index of the last command of the session that was
 * evicted last. sessions.h has the rules.
 */
#include "node/sessions.h"

#include <stdlib.h>
#include <string.h>

#include "app/app.h"
#include "base/assert.h"
#include "base/bytes.h"
#include "base/hash.h"
#include "node/sessions_table.h"

static const uint32_t none = RAFT_SESSIONS_NONE;

enum { ROOM_KEPT_MAX = 256 }; /* larger result blocks are freed */

static uint32_t find_session(const struct raft_sessions *sessions, const uint8_t client[16]);
static uint32_t add_session(struct raft_sessions *sessions, const uint8_t client[16]);
static void evict_oldest(struct raft_sessions *sessions);
static void unlink_from_lru(struct raft_sessions *sessions, uint32_t slot);
static void link_newest(struct raft_sessions *sessions, uint32_t slot);
static void store_result(struct raft_session *session, struct raft_span result);
static struct raft_span result_of(const struct raft_session *session);
static uint64_t hash_session(const struct raft_session *session);

void raft_session_name_put(const struct raft_session_name *name,
                           uint8_t bytes[RAFT_SESSION_NAME_BYTES])
{
    memcpy(bytes, name->client, sizeof name->client);
    uint8_t *to = raft_bytes_put(bytes + sizeof name->client, name->seq, 8);
    (void)raft_bytes_put(to, name->known, 8);
}

bool raft_session_name_take(struct raft_span payload, struct raft_session_name *name)
{
    const uint8_t *bytes = payload.data;
    if (payload.bytes < RAFT_SESSION_NAME_BYTES) {
        return false;
    }

    memcpy(name->client, bytes, sizeof name->client);
    name->seq = raft_bytes_get(bytes + 16, 8);
    name->known = raft_bytes_get(bytes + 24, 8);
    return true;
}

struct raft_sessions *raft_sessions_create(uint32_t count_max, size_t bytes_max)
{
    ASSERT(count_max > 0 && count_max <= RAFT_SESSIONS_MAX);
    struct raft_sessions *sessions = raft_calloc(1, sizeof *sessions);
    sessions->count_max = count_max;
    sessions->bytes_max = bytes_max;
    sessions->oldest = sessions->newest = none;

    sessions->slots = raft_calloc(count_max, sizeof *sessions->slots);
    sessions->buckets = raft_malloc(2 * (size_t)count_max * sizeof *sessions->buckets);
    memset(sessions->buckets, 0xff, 2 * (size_t)count_max * sizeof *sessions->buckets); /* none */
    sessions->free = none;
    return sessions;
}

void raft_sessions_destroy(struct raft_sessions **sessions)
{
    struct raft_sessions *old = *sessions;
    *sessions = nullptr;
    if (old == nullptr) {
        return;
    }

    for (uint32_t i = 0; i < old->touched; i++) {
        raft_sessions_release(old->slots[i].result);
    }

    free(old->slots);
    free(old->buckets);
    free(old);
}

enum raft_session_verdict raft_sessions_judge(const struct raft_sessions *sessions,
                                              const struct raft_session_name *name,
                                              struct raft_session_answer *answer)
{
    if (name->seq == 0) { /* A node's own command has no session. */
        return RAFT_SESSION_RUN;
    }

    uint32_t slot = find_session(sessions, name->client);

    /* The session may have been evicted. A command that ran in it has a `known` below the watermark
     * (sessions.h). */
    if (slot == none) {
        return name->known >= sessions->watermark ? RAFT_SESSION_RUN : RAFT_SESSION_EXPIRED;
    }

    const struct raft_session *session = &sessions->slots[slot];
    if (name->seq != session->seq) {
        return name->seq > session->seq ? RAFT_SESSION_RUN : RAFT_SESSION_EXPIRED;
    }

    *answer = (struct raft_session_answer){
        .index = session->index,
        .term = session->term,
        .result = result_of(session),
    };
    return RAFT_SESSION_REPEAT;
}

static bool is_large(const struct raft_session *session)
{
    return session->bytes > RAFT_SESSIONS_LARGE_BYTES;
}

/* Subtracts the session's result from the totals that the limits apply to. */
static void uncount_result(struct raft_sessions *sessions, const struct raft_session *session)
{
    sessions->bytes -= session->bytes;
    if (!is_large(session)) {
        sessions->small_bytes -= session->bytes;
    }
    if (is_large(session)) {
        sessions->large_count--;
    }
}

void raft_sessions_note(struct raft_sessions *sessions, const struct raft_session_name *name,
                        const struct raft_session_answer *answer)
{
    if (name->seq == 0) {
        return;
    }

    ASSERT(sessions->newest == none || answer->index > sessions->slots[sessions->newest].index);
    uint32_t slot = find_session(sessions, name->client);
    if (slot == none) {
        slot = add_session(sessions, name->client);
    } else {
        unlink_from_lru(sessions, slot);
    }

    struct raft_session *session = &sessions->slots[slot];
    sessions->sum -= session->hash;
    uncount_result(sessions, session);

    session->seq = name->seq;
    session->index = answer->index;
    session->term = answer->term;
    session->details = (struct raft_session_details){.fingerprint = 0};
    store_result(session, answer->result);

    session->hash = hash_session(session);
    sessions->sum += session->hash;
    sessions->bytes += session->bytes;
    if (!is_large(session)) {
        sessions->small_bytes += session->bytes;
    }
    if (is_large(session)) {
        sessions->large_count++;
    }

    link_newest(sessions, slot);

    /* The newest session always stays, whatever the size of its result. */
    while (sessions->count > 1 && (sessions->small_bytes > sessions->bytes_max ||
                                   sessions->large_count > RAFT_SESSIONS_LARGE_MAX)) {
        evict_oldest(sessions);
    }
}

uint64_t raft_sessions_fingerprint(struct raft_span command)
{
    return raft_hash_words(RAFT_HASH_SEED, command.data, command.bytes) | 1;
}

void raft_sessions_note_command(struct raft_sessions *sessions,
                                const struct raft_session_name *name,
                                const struct raft_session_answer *answer, struct raft_span command,
                                bool is_cut)
{
    if (name->seq == 0) {
        return;
    }

    raft_sessions_note(sessions, name, answer);
    sessions->slots[sessions->newest].details =
        (struct raft_session_details){raft_sessions_fingerprint(command), is_cut};
}

struct raft_session_details raft_sessions_details(const struct raft_sessions *sessions,
                                                  const uint8_t client[16])
{
    uint32_t slot = find_session(sessions, client);
    return slot != none ? sessions->slots[slot].details
                        : (struct raft_session_details){.fingerprint = 0};
}

uint32_t raft_sessions_count(const struct raft_sessions *sessions)
{
    return sessions->count;
}

uint64_t raft_sessions_digest(const struct raft_sessions *sessions)
{
    uint64_t hash = raft_hash_word(RAFT_HASH_SEED, sessions->sum);
    hash = raft_hash_word(hash, sessions->count);
    return raft_hash_word(hash, sessions->watermark);
}

static uint32_t *find_bucket(const struct raft_sessions *sessions, const uint8_t client[16])
{
    uint64_t hash = raft_hash_words(RAFT_HASH_SEED, client, 16);
    /* Scales 32 bits of the hash to the number of buckets, which is faster than a division. */
    return &sessions->buckets[(hash >> 32) * 2 * sessions->count_max >> 32];
}

static uint32_t find_session(const struct raft_sessions *sessions, const uint8_t client[16])
{
    uint32_t slot = *find_bucket(sessions, client);
    while (slot != none && memcmp(sessions->slots[slot].client, client, 16) != 0) {
        slot = sessions->slots[slot].chain;
    }
    return slot;
}

/* Returns a slot for the client: a freed one, or else the first that was never used. */
static uint32_t add_session(struct raft_sessions *sessions, const uint8_t client[16])
{
    if (sessions->count == sessions->count_max) {
        evict_oldest(sessions);
    }

    uint32_t slot = sessions->free != none ? sessions->free : sessions->touched++;
    uint32_t *bucket = find_bucket(sessions, client);
    struct raft_session *session = &sessions->slots[slot];
    if (slot == sessions->free) {
        sessions->free = session->chain;
    }

    memcpy(session->client, client, sizeof session->client);
    session->chain = *bucket;
    *bucket = slot;
    sessions->count++;
    return slot;
}

static void evict_oldest(struct raft_sessions *sessions)
{
    uint32_t slot = sessions->oldest;
    struct raft_session *session = &sessions->slots[slot];

    uint32_t *link = find_bucket(sessions, session->client);
    while (*link != slot) {
        link = &sessions->slots[*link].chain;
    }
    *link = session->chain;

    unlink_from_lru(sessions, slot);
    sessions->watermark = session->index;
    sessions->sum -= session->hash;
    uncount_result(sessions, session);
    sessions->count--;

    raft_sessions_release(session->result);
    *session = (struct raft_session){.chain = sessions->free};
    sessions->free = slot;
}

static void unlink_from_lru(struct raft_sessions *sessions, uint32_t slot)
{
    const struct raft_session *session = &sessions->slots[slot];
    if (session->older != none) {
        sessions->slots[session->older].newer = session->newer;
    } else {
        sessions->oldest = session->newer;
    }

    if (session->newer != none) {
        sessions->slots[session->newer].older = session->older;
    } else {
        sessions->newest = session->older;
    }
}

static void link_newest(struct raft_sessions *sessions, uint32_t slot)
{
    struct raft_session *session = &sessions->slots[slot];
    session->older = sessions->newest;
    session->newer = none;

    if (sessions->newest != none) {
        sessions->slots[sessions->newest].newer = slot;
    } else {
        sessions->oldest = slot;
    }

    sessions->newest = slot;
}

/* Copies the result. Reuses the old block if it fits, is small, and no snapshot refers to it. */
static void store_result(struct raft_session *session, struct raft_span result)
{
    struct raft_session_result *kept = session->result;
    ASSERT(result.bytes <= RAFT_APP_RESULT_BYTES_MAX);

    if (kept == nullptr || kept->references > 1 || result.bytes > kept->room ||
        kept->room > ROOM_KEPT_MAX) {
        raft_sessions_release(kept);
        kept = result.bytes > 0 ? raft_malloc(sizeof *kept + result.bytes) : nullptr;
        if (kept != nullptr) {
            *kept = (struct raft_session_result){.references = 1, .room = (uint32_t)result.bytes};
        }
        session->result = kept;
    }

    if (kept != nullptr) {
        raft_bytes_put_span(kept->bytes, result);
    }
    session->bytes = (uint32_t)result.bytes;
}

void raft_sessions_release(struct raft_session_result *result)
{
    if (result != nullptr && --result->references == 0) {
        free(result);
    }
}

static struct raft_span result_of(const struct raft_session *session)
{
    return (struct raft_span){session->result != nullptr ? session->result->bytes : nullptr,
                              session->bytes};
}

static uint64_t hash_session(const struct raft_session *session)
{
    uint64_t hash = raft_hash_words(RAFT_HASH_SEED, session->client, sizeof session->client);
    hash = raft_hash_word(hash, session->seq);
    hash = raft_hash_word(hash, session->index);
    hash = raft_hash_word(hash, session->term);
    return raft_hash_words(hash, result_of(session).data, session->bytes);
}
