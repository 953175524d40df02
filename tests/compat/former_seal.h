/* SPDX-License-Identifier: MIT
 *
 * The seals of early builds of version 0.2, which only sign. Its nodes and those of this version
 * form one cluster while it is upgraded. So this file changes only if that version is given up.
 */
#ifndef FORMER_SEAL_H
#define FORMER_SEAL_H

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "comms/seal.h"

enum {
    TAG_BYTES = crypto_aead_xchacha20poly1305_ietf_ABYTES,
    NUMBERS_BYTES = RAFT_SEAL_BYTES - TAG_BYTES, /* ours, theirs and number */
    NODES = RAFT_NODES_MAX + 1,
    WORDS = RAFT_SEAL_WINDOW / 64 + 1, /* the newest word is never full */
    ASKERS = 1024
};

_Static_assert(crypto_aead_xchacha20poly1305_ietf_NPUBBYTES == NUMBERS_BYTES,
               "the three numbers are the nonce: no two datagrams have the same");
_Static_assert(crypto_aead_xchacha20poly1305_ietf_KEYBYTES == RAFT_KEY_BYTES, "size of the key");

/* The numbers that were accepted, divided by two: bits in a ring, as in RFC 6479. */
struct window {
    uint64_t last;
    uint64_t seen[WORDS];
};

/* What is known about one peer. */
struct place {
    raft_id node;             /* 0 = free, or a client */
    uint64_t ours;            /* of the present pairing; 0 = none */
    uint64_t theirs;          /* of the present pairing */
    uint64_t next;            /* our token in the next pairing */
    uint64_t sent;            /* number of the last datagram; never begins again */
    struct window windows[2]; /* for even and odd numbers */
};

/* The last small datagram to a node. */
struct kept {
    uint64_t used;    /* when the place of this node was used last, to replace the oldest one */
    uint64_t number;  /* of the datagram */
    uint64_t refused; /* the oldest number that the node has refused; 0 = none */
    uint32_t bytes;
    uint8_t data[RAFT_SEAL_KEPT_MAX];
};

/* A process that got greetings. */
struct asker {
    uint64_t token;
    uint64_t offer;   /* our token in the greeting */
    uint64_t number;  /* of the datagram that was answered last */
    uint64_t when_ms; /* when that was */
};

struct former_seal {
    uint8_t key[RAFT_KEY_BYTES];
    uint64_t tokens; /* the last one that was drawn */
    uint64_t uses;
    uint64_t clients_given; /* places that were offered to clients */
    struct place nodes[NODES];
    struct kept kept[NODES];
    struct asker askers[ASKERS];
    struct place clients[RAFT_SEAL_CLIENTS];
};

/* A seal as numbers. */
struct numbers {
    uint64_t ours;
    uint64_t theirs;
    uint64_t number;
};

static inline struct former_seal *former_seal_create(const struct raft_seal_options *options)
{
    uint8_t cluster[8];
    struct former_seal *seal = calloc(1, sizeof *seal);
    if (seal == NULL || sodium_init() < 0) {
        free(seal);
        return NULL;
    }
    (void)raft_bytes_put(cluster, options->cluster, sizeof cluster);
    int status = crypto_generichash(seal->key, sizeof seal->key, cluster, sizeof cluster,
                                    options->key, sizeof options->key);
    ASSERT(status == 0);
    seal->tokens = options->random / RAFT_SEAL_CLIENTS;
    return seal;
}

static inline void former_seal_destroy(struct former_seal **seal)
{
    if (*seal != NULL) {
        sodium_memzero((*seal)->key, RAFT_KEY_BYTES);
        free(*seal);
        *seal = NULL;
    }
}

/* Draws a token that was never used; for a client it names its place. */
static uint64_t draw_token(struct former_seal *seal, uint32_t client)
{
    seal->tokens = (seal->tokens + 1) % (UINT64_MAX / RAFT_SEAL_CLIENTS);
    seal->tokens += seal->tokens == 0;
    return seal->tokens * RAFT_SEAL_CLIENTS + client;
}

static struct place *find_client(struct former_seal *seal, uint64_t token)
{
    return &seal->clients[token % RAFT_SEAL_CLIENTS];
}

/* Returns NULL for an unknown node. */
static struct place *find_node(struct former_seal *seal, raft_id node)
{
    for (uint32_t i = 0; i < NODES; i++) {
        if (seal->nodes[i].node == node) {
            seal->kept[i].used = ++seal->uses;
            return &seal->nodes[i];
        }
    }
    return NULL;
}

/* Finds a node, or gives it the place that was not used for the longest time. */
static struct place *take_node(struct former_seal *seal, raft_id node)
{
    struct place *place = find_node(seal, node);
    uint32_t oldest = 0;
    if (place != NULL) {
        return place;
    }
    for (uint32_t i = 1; i < NODES; i++) {
        oldest = seal->kept[i].used < seal->kept[oldest].used ? i : oldest;
    }
    seal->nodes[oldest] = (struct place){.node = node, .next = draw_token(seal, 0)};
    seal->kept[oldest] = (struct kept){.used = ++seal->uses};
    return &seal->nodes[oldest];
}

static struct kept *kept_of(struct former_seal *seal, const struct place *place)
{
    return &seal->kept[place - seal->nodes];
}

/* -- sending ------------------------------------------------------------------------------------*/

static void make_tag(const struct former_seal *seal, const uint8_t *datagram, size_t bytes,
                     uint8_t tag[TAG_BYTES])
{
    uint8_t nothing[1] = {0}; /* There is no text to encrypt. */
    int status = crypto_aead_xchacha20poly1305_ietf_encrypt_detached(
        nothing, tag, NULL, nothing, 0, datagram, bytes, NULL, datagram + bytes - NUMBERS_BYTES,
        seal->key);
    ASSERT(status == 0);
}

/* Returns the number of the next datagram. */
static uint64_t find_number(const struct place *place, bool is_queued)
{
    uint64_t next = place->sent + 1;
    return next + (next % 2 != is_queued);
}

static inline size_t former_seal_sign(struct former_seal *seal, const struct raft_seal_party *to,
                                      uint8_t *datagram, size_t bytes)
{
    bool is_client = to->node == 0;
    struct place *place = is_client ? find_client(seal, to->ours) : take_node(seal, to->node);
    uint64_t ours = place->ours != 0 ? place->ours : place->next;
    place->sent = find_number(place, to->is_queued);
    uint8_t *at = datagram + bytes;
    at = raft_bytes_put(at, to->ours != 0 ? to->ours : ours, 8);
    at = raft_bytes_put(at, to->ours != 0 ? to->theirs : place->theirs, 8);
    at = raft_bytes_put(at, place->sent, 8);
    make_tag(seal, datagram, bytes + NUMBERS_BYTES, at);
    return bytes + RAFT_SEAL_BYTES;
}

static inline bool former_seal_keep(struct former_seal *seal, const struct raft_seal_party *to,
                                    struct raft_span datagram)
{
    const struct place *place = take_node(seal, to->node);
    if (datagram.bytes <= RAFT_SEAL_KEPT_MAX) {
        struct kept *kept = kept_of(seal, place);
        kept->number = find_number(place, to->is_queued);
        kept->bytes = (uint32_t)datagram.bytes;
        memcpy(kept->data, datagram.data, datagram.bytes);
    }
    return place->ours != 0;
}

static inline size_t former_seal_again(struct former_seal *seal, raft_id node, uint8_t *buffer)
{
    const struct place *place = find_node(seal, node);
    if (place == NULL) {
        return 0;
    }
    struct kept *kept = kept_of(seal, place);
    size_t bytes = kept->bytes;
    memcpy(buffer, kept->data, bytes);
    kept->bytes = 0; /* Another greeting may refuse it too. */
    return bytes;
}

/* -- receiving ----------------------------------------------------------------------------------*/

static bool check_tag(const struct former_seal *seal, struct raft_span datagram)
{
    const uint8_t *data = datagram.data;
    const uint8_t *tag = data + datagram.bytes - TAG_BYTES;
    uint8_t nothing[1] = {0}; /* There is no text to encrypt. */
    return crypto_aead_xchacha20poly1305_ietf_decrypt_detached(nothing, NULL, nothing, 0, tag, data,
                                                               datagram.bytes - TAG_BYTES,
                                                               tag - NUMBERS_BYTES, seal->key) == 0;
}

/* Returns false if the number was taken before or is too old. */
static bool take_number(struct place *place, uint64_t whole)
{
    struct window *window = &place->windows[whole % 2];
    uint64_t number = whole / 2;
    uint64_t word = number / 64;
    uint64_t bit = UINT64_C(1) << number % 64;
    if (number < window->last && window->last - number >= RAFT_SEAL_WINDOW) {
        return false;
    }
    for (uint64_t i = window->last / 64 + 1; i <= word && i <= window->last / 64 + WORDS; i++) {
        window->seen[i % WORDS] = 0;
    }
    if (number > window->last) {
        window->last = number;
    }
    bool is_new = (window->seen[word % WORDS] & bit) == 0;
    window->seen[word % WORDS] |= bit;
    return is_new;
}

/* Whether the node has refused the datagram that was kept. */
static bool is_refused(const struct kept *kept, uint64_t refused)
{
    return refused != 0 && kept->bytes > 0 && kept->number >= refused;
}

/* Begins a pairing: the sender named our next token, so it is alive. */
static void begin_pairing(struct former_seal *seal, const struct raft_seal_incoming *incoming,
                          struct place *place, const struct numbers *numbers,
                          struct raft_seal_verdict *verdict)
{
    bool is_node = incoming->node != 0;
    place->ours = place->next;
    place->theirs = numbers->ours;
    place->next = draw_token(seal, is_node ? 0 : (uint32_t)(place - seal->clients));
    memset(place->windows, 0, sizeof place->windows);
    (void)take_number(place, numbers->number); /* It is the first one. */
    verdict->is_paired = true;
    verdict->answer = incoming->is_greeting ? RAFT_SEAL_GREETING : RAFT_SEAL_SILENCE;
    if (is_node) {
        struct kept *kept = kept_of(seal, place);
        if (is_refused(kept, kept->refused)) {
            verdict->answer = RAFT_SEAL_AGAIN;
        }
        kept->refused = 0;
    }
}

/* Chooses our token for a greeting to a client: the one that it was offered before, or that of
 * another place. */
static uint64_t offer_place(struct former_seal *seal, const struct asker *asker, uint64_t token)
{
    const struct place *offered = find_client(seal, asker->offer);
    if (asker->token == token && (offered->next == asker->offer ||
                                  (offered->ours == asker->offer && offered->theirs == token))) {
        return asker->offer;
    }
    uint32_t client = (uint32_t)(seal->clients_given++ % RAFT_SEAL_CLIENTS);
    struct place *place = &seal->clients[client];
    if (place->next == 0) {
        place->next = draw_token(seal, client);
    }
    return place->next;
}

/* Chooses our token for a greeting to a node. The present one if we are paired already: the node
 * has sent this before it knew, or does not know yet. */
static uint64_t offer_pairing(const struct place *place, uint64_t token)
{
    return place->theirs == token ? place->ours : place->next;
}

/* Decides whether a datagram without the present tokens gets a greeting. A live sender needs
 * another one if the first was lost; a recording of any length must not cause many. */
static void consider_greeting(struct former_seal *seal, const struct raft_seal_incoming *incoming,
                              const struct place *place, const struct numbers *numbers,
                              struct raft_seal_verdict *verdict)
{
    struct asker *asker = &seal->askers[numbers->ours / RAFT_SEAL_CLIENTS % ASKERS];
    if (asker->token == numbers->ours && numbers->number <= asker->number) {
        return;
    }
    verdict->is_new = true;
    if (asker->token == numbers->ours &&
        incoming->now_ms < asker->when_ms + RAFT_SEAL_GREETING_MS) {
        return;
    }
    uint64_t offer = incoming->node != 0 ? offer_pairing(place, numbers->ours)
                                         : offer_place(seal, asker, numbers->ours);
    *asker = (struct asker){.token = numbers->ours,
                            .offer = offer,
                            .number = numbers->number,
                            .when_ms = incoming->now_ms};
    verdict->answer = RAFT_SEAL_GREETING;
    verdict->from.ours = offer;
    verdict->from.theirs = numbers->ours;
    verdict->refused = numbers->number;
}

static void judge_stale(struct former_seal *seal, const struct raft_seal_incoming *incoming,
                        struct place *place, const struct numbers *numbers,
                        struct raft_seal_verdict *verdict)
{
    verdict->result = RAFT_SEAL_STALE;
    if (incoming->is_greeting && numbers->theirs != 0 && numbers->theirs != place->ours) {
        return; /* It answers a datagram that this process did not send. */
    }
    consider_greeting(seal, incoming, place, numbers, verdict);
}

/* Notes which datagrams the peer has refused. */
static void note_refusal(struct former_seal *seal, const struct raft_seal_incoming *incoming,
                         const struct place *place, const struct numbers *numbers)
{
    struct kept *kept = kept_of(seal, place);
    bool is_ours = numbers->theirs == place->next ||
                   (numbers->theirs == place->ours && numbers->ours != place->theirs);
    if (is_ours && incoming->refused != 0 &&
        (kept->refused == 0 || incoming->refused < kept->refused)) {
        kept->refused = incoming->refused;
    }
}

static inline void former_seal_verify(struct former_seal *seal,
                                      const struct raft_seal_incoming *incoming,
                                      struct raft_seal_verdict *verdict)
{
    struct raft_span datagram = incoming->datagram;
    ASSERT(datagram.bytes >= RAFT_SEAL_BYTES);
    *verdict = (struct raft_seal_verdict){.from.node = incoming->node};
    if (!check_tag(seal, datagram)) {
        verdict->result = RAFT_SEAL_FORGED;
        return;
    }
    const uint8_t *at = (const uint8_t *)datagram.data + datagram.bytes - RAFT_SEAL_BYTES;
    const struct numbers numbers = {.ours = raft_bytes_get(at, 8),
                                    .theirs = raft_bytes_get(at + 8, 8),
                                    .number = raft_bytes_get(at + 16, 8)};
    struct place *place =
        incoming->node != 0 ? take_node(seal, incoming->node) : find_client(seal, numbers.theirs);
    if (incoming->node != 0 && incoming->is_greeting) {
        note_refusal(seal, incoming, place, &numbers);
    }
    if (numbers.theirs != 0 && numbers.theirs == place->next) {
        begin_pairing(seal, incoming, place, &numbers, verdict);
    } else if (numbers.theirs == 0 || numbers.theirs != place->ours ||
               numbers.ours != place->theirs) {
        judge_stale(seal, incoming, place, &numbers, verdict);
        return;
    } else if (!take_number(place, numbers.number)) {
        verdict->result = RAFT_SEAL_REPEATED;
        return;
    } else if (incoming->node != 0 && incoming->is_greeting &&
               is_refused(kept_of(seal, place), incoming->refused)) {
        verdict->answer = RAFT_SEAL_AGAIN; /* It was sent while the pairing began. */
    }
    verdict->from.ours = place->ours;
    verdict->from.theirs = place->theirs;
}

#endif
